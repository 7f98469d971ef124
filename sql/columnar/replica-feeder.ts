/**
 * Feeds one columnar replica from the SQL server. It sends a snapshot of the table to the child process that holds the
 * replica, and then the committed changes from the CDC feed. After any error the replica is abandoned, and a new one
 * must be created.
 */

import { type Env, type TemporaryFiles, type Ts, yieldNow } from '../../base/index.ts';
import { recordRange, type TableInfo } from '../../engine/index.ts';
import {
  type ChangeFeed,
  type CommittedChange,
  encodeChanges,
  type FeedSubscription,
  PACKED_PAIRS,
  type Scanner,
  type Storage,
} from '../../tikv-lite/index.ts';
import { pack } from '../offload/packing.ts';
import { countOf, encodePairs, encodeRows } from '../offload/pairs.ts';
import { LOAD_PAIRS, MAX_IN_FLIGHT_BYTES } from './limits.ts';
import { orderBytes, type ReplicaAck, type ReplicaCommand, type ReplicaSize, tsBytes } from './replica-frames.ts';

export interface ReplicaFeederOptions {
  readonly env: Pick<Env, 'clock' | 'timers'>;
  readonly storage: Storage;
  readonly feed: ChangeFeed;
  readonly temporaryFiles: TemporaryFiles | undefined;
  /** The replica process may restore the replica from disk. */
  readonly mayResume: boolean;
  /** Sends a command to the replica process. */
  send(...parts: readonly Uint8Array[]): void;
  /** Called on failure. `readyMs` is how long the replica had been ready. */
  failed(reason: string, readyMs: number): void;
}

export class ReplicaFeeder {
  #table: TableInfo;
  readonly #options: ReplicaFeederOptions;
  #subscription: FeedSubscription | undefined;
  #underWay = 0;
  #taken: (() => void)[] = [];
  #isEnded = false;
  #resumed: ((ts: Ts | undefined) => void) | undefined;
  #readySinceMs = 0;
  /** The replica was restored from the files of an earlier process. */
  hasResumed = false;
  /** The number of rows read during the initial load. */
  loadedRows = 0;
  /** The replica has caught up and is following new commits. */
  isReady = false;
  /** The size that the replica process last reported. */
  size: ReplicaSize | undefined;

  constructor(table: TableInfo, options: ReplicaFeederOptions) {
    this.#table = table;
    this.#options = options;
  }

  get table(): TableInfo {
    return this.#table;
  }

  /** Never rejects. */
  async start(): Promise<void> {
    try {
      await this.#load();
    } catch (error) {
      this.fail(error);
    }
  }

  async #load(): Promise<void> {
    const { storage, feed, temporaryFiles } = this.#options;
    const resumedTs = this.#options.mayResume ? await this.#resume() : undefined;
    this.hasResumed = resumedTs !== undefined;
    const baseTs = resumedTs ?? (await storage.currentTs());
    const snapshot = storage.snapshot(baseTs);
    const release = snapshot.hold();
    try {
      const range = recordRange(this.#table.id);
      if (resumedTs === undefined) {
        this.#send('begin', pack({ table: this.#table, baseTs }));
        const scanner = snapshot.scan(range, {});
        await this.#loadPages(scanner);
        scanner.close();
      }
      if (this.#isEnded) return;
      this.#subscription = feed.subscribe({
        ranges: [range],
        after: baseTs,
        withoutIndexes: true,
        ...(temporaryFiles && { temporaryFiles }),
        listener: {
          changes: (changes) => this.#change(changes),
          resolved: (ts) => this.#send('resolve', tsBytes(ts)),
        },
        failed: (error) => this.fail(error),
      });
      await this.#subscription.reach(await storage.currentTs());
      this.isReady = true;
      this.#readySinceMs = this.#options.env.clock.monotonicMs();
    } finally {
      release();
    }
  }

  #resume(): Promise<Ts | undefined> {
    const answer = new Promise<Ts | undefined>((resolve) => {
      this.#resumed = resolve;
    });
    this.#send('resume', pack(this.#table));
    return answer;
  }

  async #loadPages(scanner: Scanner): Promise<void> {
    const { timers } = this.#options.env;
    while (!this.#isEnded) {
      const packed = await scanner.nextPacked?.(PACKED_PAIRS);
      const page = packed === undefined ? encodePairs(await scanner.next(LOAD_PAIRS)) : encodeRows(packed);
      packed?.release?.();
      const count = countOf(page);
      if (count === 0) return;
      this.loadedRows += count;
      this.#send('load', page);
      await this.#untilTaken();
      await yieldNow(timers);
    }
  }

  #change(changes: readonly CommittedChange[]): Promise<void> | undefined {
    this.#send('change', encodeChanges(changes));
    return this.#underWay > MAX_IN_FLIGHT_BYTES ? this.#untilTaken() : undefined;
  }

  #send(order: ReplicaCommand, ...parts: readonly Uint8Array[]): void {
    if (this.#isEnded) return;
    const kind = orderBytes(order);
    this.#underWay += parts.reduce((sum, part) => sum + part.length, kind.length);
    this.#options.send(kind, ...parts);
  }

  async #untilTaken(): Promise<void> {
    while (this.#underWay > MAX_IN_FLIGHT_BYTES && !this.#isEnded) {
      await new Promise<void>((resolve) => this.#taken.push(resolve));
    }
  }

  copied({ bytes, resumedTs, size, failure }: ReplicaAck): void {
    this.size = size;
    this.#resumed?.(resumedTs);
    this.#resumed = undefined;
    this.#underWay -= bytes;
    if (failure !== undefined) this.fail(failure);
    this.#wake();
  }

  #wake(): void {
    const taken = this.#taken;
    this.#taken = [];
    for (const resolve of taken) resolve();
  }

  /** Applies a new table definition. Rows written under that definition arrive after this call. */
  define(table: TableInfo): void {
    if (table === this.#table) return;
    this.#table = table;
    this.#send('define', pack(table));
  }

  get reachedTs(): Ts | undefined {
    return this.#subscription?.resolvedTs;
  }

  /** Resolves when every commit up to `ts` has been sent to the replica. Rejects if the replica has ended. */
  async reach(ts: Ts): Promise<void> {
    if (this.#subscription === undefined) throw new Error('the columnar replica is still loading');
    await this.#subscription.reach(ts);
  }

  fail(error: unknown): void {
    if (this.#isEnded) return;
    const readyMs = this.isReady ? this.#options.env.clock.monotonicMs() - this.#readySinceMs : 0;
    this.end();
    this.#options.failed(error instanceof Error ? error.message : String(error), readyMs);
  }

  /** Stops replication. If `isUnwanted` is set, the replica's files are removed too. */
  end(isUnwanted = false): void {
    if (this.#isEnded) return;
    this.#send(isUnwanted ? 'forget' : 'end');
    this.#resumed?.(undefined);
    this.#isEnded = true;
    this.isReady = false;
    this.#subscription?.close();
    this.#wake();
  }
}
