/**
 * Performs storage reads in the server on behalf of the child processes (helpers) that run its expensive queries. The
 * reads of all queries share one queue, which yields to the event loop after each short time slice, so a large scan
 * does not block other connections.
 */

import {
  type Clock,
  chain,
  defined,
  isPromise,
  type Key,
  type KvPair,
  type Timers,
  type ValueOrPromise,
} from '../../base/index.ts';
import { BatchTooLargeError, type DagStream, PACKED_PAIRS, type Reader, type Scanner } from '../../tikv-lite/index.ts';
import { openDagRows } from '../execution/executor/dag-rows.ts';
import { countExaminedPackedRows, countExaminedPairs } from '../execution/executor/examined-rows.ts';
import type { StatementContext } from '../statement/statement-context.ts';
import { READ_PROXY_SLICE_MS } from './limits.ts';
import { pack } from './packing.ts';
import { encodeBatchTooLarge, encodePairs, encodeRows } from './pairs.ts';
import { type FragmentStarter, OpenFragmentStreams } from './parts.ts';
import type { ProxiedReadRequest } from './task.ts';

export class ReadProxy {
  readonly #clock: Clock;
  readonly #timers: Timers;
  readonly #queue: (() => void)[] = [];
  #isServing = false;

  constructor({ clock, timers }: { readonly clock: Clock; readonly timers: Timers }) {
    this.#clock = clock;
    this.#timers = timers;
  }

  /** Calls `work` now or in a later event loop iteration. Helpers wait for their responses, which bounds the queue. */
  take(work: () => void): void {
    this.#queue.push(work);
    if (this.#isServing) return;
    this.#isServing = true;
    this.#serveQueuedReads();
  }

  #serveQueuedReads(): void {
    const untilMs = this.#clock.monotonicMs() + READ_PROXY_SLICE_MS;
    for (let work = this.#queue.shift(); work !== undefined; work = this.#queue.shift()) {
      work();
      if (this.#clock.monotonicMs() < untilMs) continue;
      this.#timers.nextTurn(() => this.#serveQueuedReads());
      return;
    }
    this.#isServing = false;
  }
}

type StatementReadCounters = Pick<StatementContext, 'evaluation' | 'rowsExamined' | 'bytesExamined' | 'usage'>;

/** Serves the reads of one query. */
export class QueryReadHandler {
  readonly #reader: Reader | undefined;
  readonly #statement: StatementReadCounters;
  readonly #scans = new Map<number, Scanner>();
  readonly #streams = new Map<number, DagStream>();
  readonly #fragmentStreams: OpenFragmentStreams | undefined;

  /** `reader` is undefined for a query without tables. `nodes` is given for a query that uses columnar nodes. */
  constructor(reader: Reader | undefined, statement: StatementReadCounters, nodes?: FragmentStarter) {
    this.#reader = reader;
    this.#statement = statement;
    this.#fragmentStreams = nodes && new OpenFragmentStreams(nodes);
  }

  #requireReader(): Reader {
    return defined(this.#reader, 'a query that reads tables has a reader');
  }

  handleRequest(call: ProxiedReadRequest): ValueOrPromise<Buffer> {
    switch (call.kind) {
      case 'page':
        return this.#serveScanPage(call);
      case 'rows':
        return this.#serveStreamRows(call);
      case 'end':
        return chain(this.#closeScanOrStream(call.scan), () => encodePairs([]));
      case 'get':
        return this.#serveGet(call);
      default:
        return defined(this.#fragmentStreams, 'a query with plan fragments has columnar nodes').handleCall(call);
    }
  }

  #serveGet({ keys, maxBytes }: Extract<ProxiedReadRequest, { kind: 'get' }>): ValueOrPromise<Buffer> {
    const bytes = chain(this.#requireReader().batchGet(keys, maxBytes), (found) => encodePairs(pairsOf(keys, found)));
    if (!isPromise(bytes)) return bytes;
    return bytes.catch((error: unknown) => {
      if (error instanceof BatchTooLargeError) return encodeBatchTooLarge(error);
      throw error;
    });
  }

  /**
   * Returns the next batch of a pushed-down plan. If the stores cannot run it, for example over uncommitted writes, it
   * runs here.
   */
  #serveStreamRows({ stream, first }: Extract<ProxiedReadRequest, { kind: 'rows' }>): ValueOrPromise<Buffer> {
    if (first !== undefined) {
      const statement = this.#statement;
      const context = { reader: this.#requireReader(), evaluation: statement.evaluation, statement };
      this.#streams.set(stream, openDagRows(context, first.dag, first.ranges, first.parameters, first.source));
    }
    return chain(this.#streams.get(stream)?.next() ?? null, (batch) => {
      if (batch !== null) return pack(batch);
      return chain(this.#closeScanOrStream(stream), () => pack(null));
    });
  }

  #serveScanPage({ scan, first, maxPairs }: Extract<ProxiedReadRequest, { kind: 'page' }>): ValueOrPromise<Buffer> {
    if (first !== undefined) {
      const { start, end, reverse, limit } = first;
      const options = limit === undefined ? { reverse } : { reverse, limit };
      this.#scans.set(scan, this.#requireReader().scan({ start, end }, options));
    }
    const scanner = this.#scans.get(scan);
    if (scanner === undefined) return encodePairs([]);
    const packed = maxPairs < PACKED_PAIRS ? undefined : scanner.nextPacked?.(maxPairs);
    return chain(packed, (rows) => {
      if (rows === undefined) return chain(scanner.next(maxPairs), (pairs) => this.#encode(scan, pairs));
      countExaminedPackedRows(this.#statement, rows);
      const bytes = encodeRows(rows);
      rows.release?.();
      return bytes;
    });
  }

  #encode(scan: number, pairs: readonly KvPair[]): Buffer {
    if (pairs.length === 0) this.#scans.delete(scan);
    countExaminedPairs(this.#statement, pairs);
    return encodePairs(pairs);
  }

  #closeScanOrStream(number: number): ValueOrPromise<void> {
    this.#scans.get(number)?.close();
    this.#scans.delete(number);
    const stream = this.#streams.get(number);
    this.#streams.delete(number);
    return stream?.close();
  }

  /** Closes the scans and streams that are open now. New ones may be opened meanwhile. */
  async close(): Promise<void> {
    this.#fragmentStreams?.close();
    for (const scanner of this.#scans.values()) scanner.close();
    this.#scans.clear();
    const streams = [...this.#streams.values()];
    this.#streams.clear();
    for (const stream of streams) await stream.close();
  }
}

function pairsOf(keys: readonly Key[], found: ReadonlyMap<Key, Uint8Array>): readonly KvPair[] {
  const pairs: KvPair[] = [];
  for (const key of keys) {
    const value = found.get(key);
    if (value !== undefined) pairs.push({ key, value });
  }
  return pairs;
}
