/**
 * An index lookup with both the index scan and the table reads pushed down to the stores. Index entries are taken in
 * growing groups. Each group's records are read in key order and then restored to index order. With asynchronous
 * stores, a bounded number of groups is prefetched, starting after the first group. A group whose rows turn out to be
 * too large is read again in smaller groups, one at a time.
 */

import {
  chain,
  defined,
  isPromise,
  type Key,
  type KeyRange,
  nextKey,
  reportIfBug,
  type ValueOrPromise,
} from '../../../base/index.ts';
import {
  type Batch,
  batchBytes,
  batchOf,
  type Datum,
  emptyVectors,
  encodeIntHandle,
  type FieldType,
  type Operator,
} from '../../../engine/index.ts';
import { type DagStream, MAX_BATCH_BYTES, PageSizer } from '../../../tikv-lite/index.ts';
import type { PhysicalLookup } from '../../planning/plan/physical-plan.ts';
import { tableCodec } from '../../schema/table/table-codec.ts';
import type { PushdownStreamOpener } from './dag-parameters.ts';
import type { ExecutionContext } from './execution-context.ts';
import type { CompiledReader } from './reader-operator.ts';

/** The initial and maximum number of entries in a group. */
const FIRST_BATCH_ROWS = 256;
const MAX_BATCH_ROWS = 2048;
/** The maximum number of groups prefetched in addition to the current one. */
const MAX_PREFETCHED_BATCHES = 3;

type Handle = number | bigint;

/** A group whose rows did not fit into one batch. */
interface WideGroup {
  readonly handles: readonly Handle[];
}

/** The rows of a group in index order, or null after the last group. */
type LookupBatch = Batch | WideGroup | null;

export class LookupOperator implements Operator {
  readonly output: readonly FieldType[];
  readonly #reader: CompiledReader;
  readonly #lookup: PhysicalLookup;
  readonly #context: ExecutionContext;
  readonly #recordPrefix: Key;
  #openDag: PushdownStreamOpener | undefined;
  #indexEntries: DagStream | undefined;
  /** The last group of entries requested. The next request is chained to it. */
  #pendingHandles: ValueOrPromise<readonly Handle[]> = [];
  #lookupBatchSize = FIRST_BATCH_ROWS;
  #isAtEnd = false;
  readonly #prefetchedBatches: ValueOrPromise<LookupBatch>[] = [];
  #maxPrefetched = 0;
  readonly #sizer = new PageSizer(MAX_BATCH_BYTES);
  /** The handles of wide groups that have not been read again. They precede those of the prefetched groups. */
  #deferredHandles: readonly Handle[] = [];

  constructor(reader: CompiledReader, lookup: PhysicalLookup, context: ExecutionContext) {
    this.#reader = reader;
    this.#lookup = lookup;
    this.#context = context;
    this.output = reader.output;
    this.#recordPrefix = tableCodec(reader.plan.scan.table).recordPrefix;
  }

  open(): void {
    const { ranges, source, start } = this.#reader;
    this.#openDag = start(this.#context);
    this.#indexEntries = this.#openDag(this.#lookup.dag, ranges(this.#context), source);
  }

  next(): ValueOrPromise<Batch | null> {
    for (;;) {
      this.#context.evaluation.checkInterrupted();
      const group = this.#nextDeferredGroup() ?? this.#prefetchedBatches.shift() ?? this.#nextLookupBatch();
      if (isPromise(group)) {
        this.#prefetch();
        return group.then((late) => (late === null ? null : (this.#rowsOf(late) ?? this.next())));
      }
      const rows = group === null ? null : this.#rowsOf(group);
      if (rows !== undefined) return rows;
    }
  }

  /** Returns undefined if the group has no rows, or must be read again. It also adjusts the prefetch window. */
  #rowsOf(group: Batch | WideGroup): Batch | undefined {
    if ('handles' in group) {
      this.#deferredHandles = [...group.handles, ...this.#deferredHandles];
      this.#maxPrefetched = 0;
      return undefined;
    }
    const isWide = this.#sizer.limit(this.#lookupBatchSize) < this.#lookupBatchSize;
    this.#maxPrefetched = isWide ? 0 : Math.min(MAX_PREFETCHED_BATCHES, this.#maxPrefetched * 2 + 1);
    return group.length === 0 ? undefined : group;
  }

  #nextDeferredGroup(): ValueOrPromise<LookupBatch> | undefined {
    if (this.#deferredHandles.length === 0) return undefined;
    const count = this.#sizer.limit(this.#deferredHandles.length);
    const handles = this.#deferredHandles.slice(0, count);
    this.#deferredHandles = this.#deferredHandles.slice(count);
    return this.#fetchRecords(handles);
  }

  #prefetch(): void {
    while (this.#prefetchedBatches.length < this.#maxPrefetched && !this.#isAtEnd) {
      const group = this.#nextLookupBatch();
      // The error is reported when the group is awaited.
      if (isPromise(group)) group.catch(reportIfBug);
      this.#prefetchedBatches.push(group);
    }
  }

  #nextLookupBatch(): ValueOrPromise<LookupBatch> {
    const size = this.#lookupBatchSize;
    this.#lookupBatchSize = Math.min(MAX_BATCH_ROWS, size * 2);
    this.#pendingHandles = chain(this.#pendingHandles, () => this.#collectHandles([], size));
    return chain(this.#pendingHandles, (handles) => (handles.length === 0 ? null : this.#fetchRecords(handles)));
  }

  /** Collects the handles of about `size` entries. */
  #collectHandles(handles: Handle[], size: number): ValueOrPromise<readonly Handle[]> {
    while (handles.length < size && !this.#isAtEnd) {
      const batch = this.#indexEntries?.next() ?? null;
      if (isPromise(batch)) return batch.then((late) => this.#collectHandles(this.#appendHandles(handles, late), size));
      this.#appendHandles(handles, batch);
    }
    return handles;
  }

  #appendHandles(handles: Handle[], batch: Batch | null): Handle[] {
    if (batch === null) this.#isAtEnd = true;
    else for (const handle of batch.columns.at(-1)?.values ?? []) handles.push(handle as Handle);
    return handles;
  }

  #fetchRecords(handles: readonly Handle[]): ValueOrPromise<LookupBatch> {
    if (this.#sizer.limit(handles.length) < handles.length) return { handles };
    const keys = handles.map((handle) => `${this.#recordPrefix}${encodeIntHandle(handle)}` as Key).sort();
    const ranges = keys.map((start): KeyRange => ({ start, end: nextKey(start) }));
    const rows = defined(this.#openDag, 'the lookup is open')(this.#reader.plan.dag, ranges);
    const batches: Batch[] = [];
    let [count, bytes] = [0, 0];
    const isTooLarge = (): boolean => bytes > 2 * MAX_BATCH_BYTES && handles.length > 1;
    const collected = collectBatches(rows, (batch) => {
      batches.push(batch);
      count += batch.length;
      bytes += batchBytes(batch);
      this.#context.evaluation.memory.holdInTransit?.(this.#lookup, bytes * (1 + this.#maxPrefetched));
      return !isTooLarge();
    });
    return chain(collected, () => {
      this.#sizer.record(count, bytes);
      return chain<void, LookupBatch>(rows.close(), () =>
        isTooLarge() ? { handles } : restoreIndexOrder(handles, batches, this.output),
      );
    });
  }

  close(): ValueOrPromise<void> {
    this.#isAtEnd = true;
    this.#prefetchedBatches.length = 0;
    this.#deferredHandles = [];
    return this.#indexEntries?.close();
  }
}

/** Passes batches to `add` until the stream ends or it returns false. */
function collectBatches(rows: DagStream, add: (batch: Batch) => boolean): ValueOrPromise<void> {
  for (;;) {
    const batch = rows.next();
    if (isPromise(batch))
      return batch.then((late) => (late !== null && add(late) ? collectBatches(rows, add) : undefined));
    if (batch === null || !add(batch)) return undefined;
  }
}

/** Returns the rows of `batches` in the order of `handles`, without their last column, which is the handle. */
function restoreIndexOrder(handles: readonly Handle[], batches: readonly Batch[], types: readonly FieldType[]): Batch {
  const places = new Map<Handle, { readonly batch: Batch; readonly row: number }>();
  for (const batch of batches) {
    const column = batch.columns.at(-1)?.values ?? [];
    for (let row = 0; row < batch.length; row++) places.set(column[row] as Handle, { batch, row });
  }
  const vectors = emptyVectors(types.length);
  let length = 0;
  for (const handle of handles) {
    const place = places.get(handle);
    if (place === undefined) continue;
    length++;
    for (let i = 0; i < vectors.length; i++) {
      (vectors[i] as Datum[]).push((place.batch.columns[i] as Batch['columns'][number]).values[place.row] as Datum);
    }
  }
  return batchOf(vectors, types, length);
}
