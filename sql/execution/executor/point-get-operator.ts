/**
 * A point get inside a larger plan, which reads at most one row by a unique key. The fast path for standalone point
 * reads is in `point-select.ts`.
 */

import { chain, type Key, nextKey, type ValueOrPromise } from '../../../base/index.ts';
import {
  type Batch,
  batchOf,
  type CompiledPredicate,
  compileConjunction,
  emptyVectors,
  type FieldType,
  type IndexCodec,
  isClusteredKey,
  type Operator,
  type RowAppender,
  recordAppender,
} from '../../../engine/index.ts';
import type { PhysicalPointGet } from '../../planning/plan/physical-plan.ts';
import { type TableCodec, tableCodec } from '../../schema/table/table-codec.ts';
import type { ReadSource } from '../../statement/usage.ts';
import type { ExecutionContext, OperatorFactory } from './execution-context.ts';
import { compileKey, type PointKeyBuilder } from './key-function.ts';
import { indexSource } from './plan-usage.ts';
import { PointLocker } from './point-locker.ts';
import { effectiveRowLock } from './scan-locker.ts';

interface CompiledPointGet {
  readonly plan: PhysicalPointGet;
  readonly source: ReadSource;
  readonly codec: TableCodec;
  /** The record key, or the index key where the row is found through a unique index. */
  readonly key: PointKeyBuilder;
  readonly viaIndex: boolean;
  /** The index entry determines all the columns that are read. */
  readonly isCovered: boolean;
  readonly append: RowAppender;
  readonly predicate: CompiledPredicate | undefined;
  readonly output: readonly FieldType[];
}

export function compilePointGet(plan: PhysicalPointGet): OperatorFactory {
  const compiled: CompiledPointGet = {
    plan,
    source: indexSource(plan.table, plan.index),
    codec: tableCodec(plan.table),
    key: compileKey(plan),
    viaIndex: plan.index !== undefined && !isClusteredKey(plan.index),
    isCovered: isCoveredByIndex(plan),
    append: recordAppender(plan.table, plan.offsets),
    predicate: plan.conditions.length === 0 ? undefined : compileConjunction(plan.conditions),
    output: plan.columns.map((column) => column.type),
  };
  return (context) => new PointGet(compiled, context);
}

function isCoveredByIndex({ table, index, offsets }: PhysicalPointGet): boolean {
  const clustered = table.pkIsHandle || table.isCommonHandle ? table.indexes.find(({ primary }) => primary) : undefined;
  const parts = [...(index?.columns ?? []), ...(clustered?.columns ?? [])].filter(
    ({ prefixLength }) => prefixLength < 0,
  );
  return offsets.every((offset) => offset < 0 || parts.some(({ columnOffset }) => columnOffset === offset));
}

class PointGet implements Operator {
  readonly output: readonly FieldType[];
  readonly #compiledPointGet: CompiledPointGet;
  readonly #context: ExecutionContext;
  #done = false;

  constructor(get: CompiledPointGet, context: ExecutionContext) {
    this.#compiledPointGet = get;
    this.#context = context;
    this.output = get.output;
  }

  open(): void {
    this.#done = false;
  }

  next(): ValueOrPromise<Batch | null> {
    if (this.#done) return null;
    this.#done = true;
    const key = this.#compiledPointGet.key(this.#context.evaluation);
    if (key === undefined) return null;
    const { locks, reader } = this.#context;
    const lock = effectiveRowLock(this.#compiledPointGet.plan.lock, locks);
    if (lock !== undefined && locks !== undefined) return this.#readLocked(new PointLocker(locks, lock), key);
    if (!this.#compiledPointGet.viaIndex) return chain(reader.get(key), (value) => this.#decode(key, value));
    const fetched = reader.prefetcher?.lookUp({ start: key, end: nextKey(key) }, 1, false, this.#indexCodec().layout);
    return chain(fetched?.then(() => reader.get(key)) ?? reader.get(key), (entry) => {
      if (entry === undefined || this.#isLeftover(entry)) return this.#decode(key, undefined);
      const record = this.#recordKey(key, entry);
      return chain(reader.get(record), (value) => this.#decode(record, value));
    });
  }

  #readLocked(locker: PointLocker, key: Key): ValueOrPromise<Batch | null> {
    const finish = (record: Key, value: Uint8Array | undefined): ValueOrPromise<Batch | null> =>
      this.#decode(record, value) ?? chain(locker.releaseUnmatched(), () => null);
    return chain(locker.read(key), (found) => {
      if (!this.#compiledPointGet.viaIndex || found === undefined) return finish(key, found);
      if (this.#isLeftover(found)) return finish(key, undefined);
      const record = this.#recordKey(key, found);
      return chain(this.#compiledPointGet.isCovered ? locker.readCovered(record) : locker.read(record), (value) =>
        finish(record, value),
      );
    });
  }

  #indexCodec(): IndexCodec {
    const { plan, codec } = this.#compiledPointGet;
    return codec.indexCodec(plan.index as NonNullable<typeof plan.index>);
  }

  #isLeftover(entry: Uint8Array): boolean {
    return this.#indexCodec().isLeftover?.(entry) === true;
  }

  #recordKey(entryKey: Key, entry: Uint8Array): Key {
    return this.#compiledPointGet.codec.recordKey(this.#indexCodec().decodeHandle(entryKey, entry));
  }

  #decode(key: Key, value: Uint8Array | undefined): Batch | null {
    this.#context.statement.usage.countPointRead(this.#compiledPointGet.source, value !== undefined);
    if (value === undefined) return null;
    this.#context.statement.rowsExamined++;
    this.#context.statement.bytesExamined += value.length;
    const { append, output, predicate } = this.#compiledPointGet;
    const { evaluation } = this.#context;
    const vectors = emptyVectors(output.length);
    append(vectors, key, value, evaluation.timeZone);
    const batch = batchOf(vectors, output, 1);
    return predicate !== undefined && predicate.select(batch, evaluation).length === 0 ? null : batch;
  }

  close(): void {}
}
