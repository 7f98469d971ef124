/**
 * Reads of many small ranges, such as those of an IN list: entries are gathered over all of them before anything is decoded,
 * and the records of one batch are asked for together. Where each range is one whole key, the keys are. Rows come in key
 * order and are not locked.
 */

import { chain, isPromise, type Key, type KeyRange, type KvPair, type ValueOrPromise } from '../../base/index.ts';
import { type Batch, emptyVectors, type FieldType, type Operator } from '../../engine/index.ts';
import type { Scanner } from '../../tikv-lite/index.ts';
import type { PhysicalScan } from '../plan/physical-plan.ts';
import { countPairs } from './examined-rows.ts';
import type { ExecutionContext } from './execution-context.ts';
import type { CompiledScan } from './scan-operator.ts';
import { batchOf, gather } from './table-access.ts';

const FIRST_BATCH = 128;
const MAX_BATCH = 1024;
/** Pairs that a range is asked for first, and by how much more next: most hold a handful, and large pages go through whole files. */
const FIRST_OF_RANGE = 64;
const GROWTH = 4;
/** Ranges whose first pairs are read from disk beside each other. */
const MAX_AHEAD = 16;
/** Ranges that are asked for together. */
const MAX_KNOWN = 128;

export function hasManyRanges({ lock, ranges, givenBy }: PhysicalScan): boolean {
  if (givenBy !== undefined) return true;
  return (
    lock === undefined && (ranges.condition !== undefined || ranges.points.some(({ values }) => values.length > 1))
  );
}

interface StartedScan {
  readonly scanner: Scanner;
  readonly page: ValueOrPromise<readonly KvPair[]>;
}

export class RangesOperator implements Operator {
  readonly output: readonly FieldType[];
  readonly #scan: CompiledScan;
  readonly #context: ExecutionContext;
  #ranges: readonly KeyRange[] = [];
  #at = 0;
  #scanner: Scanner | undefined;
  /** Of the next ranges, with what they were asked for already. */
  #ahead: StartedScan[] = [];
  /** Pairs to ask the present range for. */
  #pageSize = FIRST_OF_RANGE;
  #batchSize: number;

  constructor(scan: CompiledScan, context: ExecutionContext, wanted: number) {
    this.#scan = scan;
    this.#context = context;
    this.output = scan.output;
    this.#batchSize = Math.max(1, Math.min(FIRST_BATCH, scan.plan.conditions.length === 0 ? wanted : FIRST_BATCH));
  }

  open(): void {
    const ranges = this.#scan.ranges(this.#context);
    this.#ranges = this.#scan.plan.reverse ? ranges.toReversed() : ranges;
  }

  next(): ValueOrPromise<Batch | null> {
    for (;;) {
      this.#context.evaluation.checkInterrupted();
      const pairs = this.#scan.hasWholeKeys ? this.#getKeys() : (this.#scanKnown() ?? this.#fill([]));
      const batch = isPromise(pairs) ? pairs.then((late) => this.#answer(late)) : this.#answer(pairs);
      if (isPromise(batch)) return batch.then((late) => (late === undefined ? this.next() : late));
      if (batch !== undefined) return batch;
    }
  }

  /** The pairs under the next keys; undefined behind the last one. */
  #getKeys(): ValueOrPromise<readonly KvPair[] | undefined> {
    if (this.#at >= this.#ranges.length) return undefined;
    const keys: Key[] = [];
    for (; keys.length < this.#batchSize && this.#at < this.#ranges.length; this.#at++) {
      keys.push((this.#ranges[this.#at] as KeyRange).start);
    }
    return this.#pairsOf(keys);
  }

  #pairsOf(keys: readonly Key[]): ValueOrPromise<readonly KvPair[]> {
    return chain(this.#context.reader.batchGet(keys), (found) => {
      const pairs: KvPair[] = [];
      for (const key of keys) {
        const value = found.get(key);
        if (value !== undefined) pairs.push({ key, value });
      }
      return pairs;
    });
  }

  /** The pairs of all ranges, where these are few and at hand: then they cost much less together. */
  #scanKnown(): readonly KvPair[] | undefined {
    const { length } = this.#ranges;
    if (this.#at > 0 || this.#scanner !== undefined || length === 0 || length > MAX_KNOWN) return undefined;
    if (this.#scan.plan.reverse) return undefined;
    const pairs = this.#context.reader.scanCached?.(this.#ranges, this.#batchSize);
    if (pairs !== undefined) this.#at = length;
    return pairs;
  }

  /** Adds pairs of this range and the next ones until a batch is full; undefined behind the last one. */
  #fill(pairs: KvPair[]): ValueOrPromise<readonly KvPair[] | undefined> {
    while (pairs.length < this.#batchSize) {
      const range = this.#ranges[this.#at];
      if (range === undefined) return pairs.length === 0 ? undefined : pairs;
      const wanted = Math.min(this.#pageSize, this.#batchSize - pairs.length);
      const page = this.#scanner === undefined ? this.#begin(range, wanted) : this.#scanner.next(wanted);
      if (isPromise(page)) {
        return page.then((late) => {
          this.#take(pairs, late);
          return this.#fill(pairs);
        });
      }
      this.#take(pairs, page);
    }
    return pairs;
  }

  /** The first pairs of the range. Where they have to come from disk, those of the next ranges are on their way, too. */
  #begin(range: KeyRange, wanted: number): ValueOrPromise<readonly KvPair[]> {
    const { scanner, page } = this.#ahead.shift() ?? this.#start(range, wanted);
    this.#scanner = scanner;
    if (!isPromise(page) || this.#ahead.length > 0) return page;
    const last = Math.min(this.#ranges.length, this.#at + Math.min(MAX_AHEAD, wanted));
    for (let at = this.#at + 1; at < last; at++) this.#ahead.push(this.#start(this.#ranges[at] as KeyRange, wanted));
    return page;
  }

  #start(range: KeyRange, wanted: number): StartedScan {
    const scanner = this.#context.reader.scan(range, { reverse: this.#scan.plan.reverse, limit: wanted });
    const page = scanner.next(wanted);
    // Whoever gets to it hears of its failure.
    if (isPromise(page)) page.catch(() => undefined);
    return { scanner, page };
  }

  #take(pairs: KvPair[], page: readonly KvPair[]): void {
    for (const pair of page) pairs.push(pair);
    if (page.length > 0) {
      this.#pageSize *= GROWTH;
      return;
    }
    this.#scanner?.close();
    this.#scanner = undefined;
    this.#pageSize = FIRST_OF_RANGE;
    this.#at++;
  }

  /** Null at the end, undefined where no row passes. */
  #answer(pairs: readonly KvPair[] | undefined): ValueOrPromise<Batch | null | undefined> {
    if (pairs === undefined) return null;
    countPairs(this.#context.statement, pairs);
    if (pairs.length >= this.#batchSize) this.#batchSize = Math.min(MAX_BATCH, this.#batchSize * 2);
    if (!this.#scan.lookup) return this.#decode(pairs);
    const { plan, codec } = this.#scan;
    const index = codec.indexCodec(plan.index as NonNullable<typeof plan.index>);
    const keys = pairs.map(({ key, value }) => codec.recordKey(index.decodeHandle(key, value)));
    return chain(this.#pairsOf(keys), (records) => this.#decode(records));
  }

  #decode(pairs: readonly KvPair[]): Batch | undefined {
    const { append, output, predicate } = this.#scan;
    const { evaluation } = this.#context;
    const vectors = emptyVectors(output.length);
    for (const { key, value } of pairs) append(vectors, key, value, evaluation.timeZone);
    const batch = batchOf(vectors, output, pairs.length);
    const rows = predicate?.select(batch, evaluation);
    const passed = rows === undefined ? batch : gather(batch, rows);
    return passed.length === 0 ? undefined : passed;
  }

  close(): void {
    this.#scanner?.close();
    this.#scanner = undefined;
    for (const { scanner } of this.#ahead) scanner.close();
    this.#ahead = [];
  }
}
