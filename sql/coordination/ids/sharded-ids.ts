/**
 * Sharded ids, as in TiDB: the values of an AUTO_RANDOM column, and the row ids of a table with SHARD_ROW_ID_BITS. The
 * low bits come from the table's counter and make the id unique. The shard bits above them are a hash of the
 * transaction's start timestamp, so transactions write to different regions, but each writes to only one.
 */

import { chain, type Ts, type ValueOrPromise } from '../../../base/index.ts';
import { type ColumnInfo, sqlErrors, type TableInfo } from '../../../engine/index.ts';
import type { IdSeries } from './id-series.ts';
import type { AutoIncrementIdSource } from './statement-ids.ts';

export interface ShardLayout {
  readonly shardBits: number;
  /** The number of low bits, which come from the counter. */
  readonly counterBits: number;
}

/** Row ids are positive 64-bit integers. */
const ROW_ID_BITS = 63;
/** 2^64 divided by the golden ratio, the multiplier of Fibonacci hashing. */
const HASH_MULTIPLIER = 0x9e37_79b9_7f4a_7c15n;

/** Returns undefined for a column without AUTO_RANDOM. */
export function columnLayout({ autoRandom, type }: ColumnInfo): ShardLayout | undefined {
  if (autoRandom === undefined) return undefined;
  const { shardBits, rangeBits } = autoRandom;
  return { shardBits, counterBits: rangeBits - shardBits - (type.unsigned ? 0 : 1) };
}

/** Returns undefined for a table without SHARD_ROW_ID_BITS. */
export function rowIdLayout({ shardRowIdBits: shardBits }: TableInfo): ShardLayout | undefined {
  return shardBits === undefined ? undefined : { shardBits, counterBits: ROW_ID_BITS - shardBits };
}

export function largestCounter({ counterBits }: ShardLayout): bigint {
  return (1n << BigInt(counterBits)) - 1n;
}

function shardPrefix({ shardBits, counterBits }: ShardLayout, startTs: Ts): bigint {
  const once = BigInt.asUintN(64, startTs * HASH_MULTIPLIER);
  const hash = BigInt.asUintN(64, (once ^ (once >> 32n)) * HASH_MULTIPLIER);
  return (hash >> BigInt(64 - shardBits)) << BigInt(counterBits);
}

/** Returns the id of a row that the transaction inserts into a table without a primary key. */
export function shardedRowId(table: TableInfo, counter: bigint, startTs: Ts): bigint {
  const layout = rowIdLayout(table);
  return layout === undefined ? counter : shardPrefix(layout, startTs) | counter;
}

/** Returns the counter value that would generate the id, or 0 if the column's counter cannot generate it. */
export function counterValueOfId(column: ColumnInfo, id: bigint): bigint {
  const layout = columnLayout(column);
  if (layout === undefined) return id;
  const isInRange = id >> BigInt(layout.shardBits + layout.counterBits) === 0n;
  return isInRange ? id & largestCounter(layout) : 0n;
}

/** The source of one statement's AUTO_RANDOM values. It adds the shard bits to the values of a counter. */
export class AutoRandomIds implements AutoIncrementIdSource {
  readonly #counter: AutoIncrementIdSource;
  readonly #column: ColumnInfo;
  readonly #shardPrefix: bigint;
  readonly #maxCounter: bigint;

  constructor(counter: AutoIncrementIdSource, column: ColumnInfo, layout: ShardLayout, startTs: Ts) {
    this.#counter = counter;
    this.#column = column;
    this.#shardPrefix = shardPrefix(layout, startTs);
    this.#maxCounter = largestCounter(layout);
  }

  /** Throws error 1467 once the counter has used all its bits. */
  allocate(series: IdSeries): ValueOrPromise<bigint> {
    return chain(this.#counter.allocate({ ...series, max: this.#maxCounter + 1n }), (value) => {
      if (value > this.#maxCounter) throw sqlErrors.autoIncrementReadFailed();
      return this.#shardPrefix | value;
    });
  }

  rebase(used: bigint): ValueOrPromise<void> {
    const value = counterValueOfId(this.#column, used);
    return value > 0n ? this.#counter.rebase(value) : undefined;
  }

  publish(upcoming?: readonly bigint[]): ValueOrPromise<void> {
    return this.#counter.publish(upcoming?.map((id) => counterValueOfId(this.#column, id)));
  }

  mark(): bigint {
    return this.#counter.mark();
  }

  returnUnusedId(mark: bigint, after: bigint): void {
    this.#counter.returnUnusedId(mark, after);
  }

  flush(): ValueOrPromise<void> {
    return this.#counter.flush();
  }
}
