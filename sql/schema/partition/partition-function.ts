/**
 * Maps rows to partitions. RANGE and LIST compare values in a memcomparable encoding, so a multi-column bound
 * is a single string with the right order.
 */

import { assert, defined, partitionPoint } from '../../../base/index.ts';
import {
  type ColumnInfo,
  compileExpression,
  type DateTime,
  type Datum,
  type Expression,
  encodeInValueOrder,
  encodeKeyDatum,
  type FieldType,
  fieldTypes,
  type IndexInfo,
  type PartitioningInfo,
  type PartitionPart,
  type PartitionRule,
  type SqlError,
  sqlErrors,
  type TableInfo,
  type TimeZone,
  timestampToUtc,
} from '../../../engine/index.ts';
import { PLAIN_EVALUATION } from '../../statement/sessionless-evaluation.ts';
import { compileKeyHash } from './key-hash.ts';
import { bindPartitionExpression } from './partition-expression.ts';
import { MAXVALUE, valuesOf } from './partition-value.ts';

type Row = readonly Datum[];

/** One level of partitioning: it chooses a partition, or a subpartition within one. */
export interface PartitionSelector {
  readonly rule: PartitionRule;
  /** The offsets of the partition columns, in definition order. */
  readonly offsets: readonly number[];
  /** The partition function, which references columns by offset. Undefined for KEY and COLUMNS partitioning. */
  readonly expression: Expression | undefined;
  /** Types of the parts of a key. */
  readonly types: readonly FieldType[];
  /** Encodes one part of a key. */
  readonly encode: (value: Datum, type: FieldType) => string;
  /** For RANGE, the upper bounds in ascending order. Otherwise empty. */
  readonly bounds: readonly string[];
  /** For LIST, the partition of each encoded value. */
  readonly listed: ReadonlyMap<string, number>;
  /** Returns the position of the row's partition, or -1 if there is none. TIMESTAMP values must be in UTC. */
  choose(row: Row): number;
}

/** Sorts above every encoded value, because no type flag is this large. */
const MAXVALUE_KEY = '\xff';

export class PartitionFunction {
  readonly partitioning: PartitioningInfo;
  readonly partitions: PartitionSelector;
  readonly subpartitions: PartitionSelector | undefined;
  /** Whether two values of a LIST are equal. Earlier releases compared some strings differently, and accepted that. */
  readonly hasRepeatedValues: boolean;
  readonly #subpartitionsPerPartition: number;
  /** The offsets of the partition columns that are TIMESTAMPs. */
  readonly #timestampOffsets: readonly number[];

  constructor(table: TableInfo, partitioning: PartitioningInfo) {
    this.partitioning = partitioning;
    this.partitions = makeSelector(table, partitioning, partitioning.partitions);
    const { subpartitions: rule, partitions } = partitioning;
    const valueCount = partitions.reduce((sum, { values }) => sum + values.length, 0);
    this.hasRepeatedValues = partitioning.method === 'list' && this.partitions.listed.size < valueCount;
    this.#subpartitionsPerPartition = Math.max(1, partitions[0]?.subpartitions.length ?? 0);
    this.subpartitions = rule && makeSelector(table, rule, partitions[0]?.subpartitions ?? []);
    this.#timestampOffsets = this.offsets.filter((offset) => table.columns[offset]?.type.name === 'timestamp');
  }

  /** The offsets of all partition and subpartition columns. */
  get offsets(): readonly number[] {
    return [...new Set([...this.partitions.offsets, ...(this.subpartitions?.offsets ?? [])])];
  }

  /**
   * Returns the row's position in the table's `partitionLeaves`, or -1 if no partition accepts it. `row[i]` is table
   * column i.
   */
  leafOf(row: Row, zone: TimeZone): number {
    const values = this.#inUtc(row, zone);
    const partition = this.partitions.choose(values);
    if (partition < 0 || this.subpartitions === undefined) return partition;
    return partition * this.#subpartitionsPerPartition + this.subpartitions.choose(values);
  }

  /** Returns error 1526 for a row that no partition accepts. */
  noPartitionError(row: Row, zone: TimeZone): SqlError {
    const { expression } = this.partitions;
    if (expression === undefined) return sqlErrors.noPartitionForGivenValue('from column_list');
    const value = compileExpression(expression).evaluateRow(this.#inUtc(row, zone), PLAIN_EVALUATION);
    return sqlErrors.noPartitionForGivenValue(value === null ? 'NULL' : String(value));
  }

  #inUtc(row: Row, zone: TimeZone): Row {
    if (this.#timestampOffsets.length === 0) return row;
    const values = row.slice();
    for (const offset of this.#timestampOffsets) {
      const value = values[offset] ?? null;
      if (value !== null) values[offset] = timestampToUtc(value as DateTime, zone);
    }
    return values;
  }
}

const partitionFunctionCache = new WeakMap<TableInfo['columns'], PartitionFunction>();

/** Compiled once per schema version. */
export function partitionFunction(table: TableInfo): PartitionFunction {
  const { partitioning } = table;
  assert(partitioning !== undefined, `table ${table.name} is not partitioned`);
  let found = partitionFunctionCache.get(table.columns);
  if (found?.partitioning !== partitioning) {
    found = new PartitionFunction(table, partitioning);
    partitionFunctionCache.set(table.columns, found);
  }
  return found;
}

/* ------------------------------------------------------------------ choosing */

type PartitionWithValues = PartitionPart & { readonly values?: readonly string[] };

function makeSelector(table: TableInfo, rule: PartitionRule, parts: readonly PartitionWithValues[]): PartitionSelector {
  const expression =
    rule.expression === undefined ? undefined : bindPartitionExpression(rule.expression, table.columns);
  const offsets = expression === undefined ? partitionColumnOffsets(table, rule) : columnsIn(expression);
  const types =
    expression === undefined
      ? offsets.map((offset) => (table.columns[offset] as ColumnInfo).type)
      : [fieldTypes.bigint({ unsigned: expression.type.unsigned })];
  const encode = rule.method === 'range' && expression === undefined ? encodeInValueOrder : encodeKeyDatum;
  const own = {
    rule,
    offsets,
    expression,
    types,
    encode,
    bounds: [],
    listed: new Map<string, number>(),
  };
  const count = parts.length;
  if (rule.method === 'hash') {
    const value = compileValueFunction(defined(expression, 'HASH partitioning has no expression'));
    return { ...own, choose: (row) => hashPartitionIndex(value(row), count, rule.linear) };
  }
  if (rule.method === 'key') {
    const hash = compileKeyHash(table, offsets, rule);
    return { ...own, choose: (row) => hashPartitionIndex(hash(row), count, rule.linear) };
  }
  const keyOf = compileSortKeyFunction(own);
  if (rule.method === 'list') {
    const listed = new Map(
      parts.flatMap(({ values = [] }, at) => values.map((text) => [keyOfValues(text, own), at] as const)),
    );
    return { ...own, listed, choose: (row) => listed.get(keyOf(row)) ?? -1 };
  }
  const bounds = parts.map(({ values = [] }) => boundKey(values, own));
  return { ...own, bounds, choose: (row) => rangeOf(bounds, keyOf(row)) };
}

/** Returns the position of the range that contains the key, or -1 if it is above the last one. */
export function rangeOf(bounds: readonly string[], key: string): number {
  const at = partitionPoint(0, bounds.length, (index) => bounds[index]! <= key);
  return at === bounds.length ? -1 : at;
}

/** Returns whether rows with equal keys in a unique index could be in different partitions. MySQL has no such keys. */
export function isUniqueAcrossPartitions(table: TableInfo, { unique, columns }: IndexInfo): boolean {
  if (!unique || table.partitioning === undefined) return false;
  return !partitionFunction(table).offsets.every((offset) =>
    columns.some((part) => part.columnOffset === offset && part.prefixLength < 0),
  );
}

function partitionColumnOffsets(table: TableInfo, { columns }: PartitionRule): readonly number[] {
  if (columns.length === 0) {
    const primary = table.indexes.find((index) => index.primary) ?? table.indexes.find((index) => index.unique);
    return (primary?.columns ?? []).map(({ columnOffset }) => columnOffset);
  }
  return columns.map((name) => {
    const wanted = name.toLowerCase();
    const found = table.columns.find((column) => column.name.toLowerCase() === wanted);
    return defined(found, `partition column ${name} is missing from table ${table.name}`).offset;
  });
}

function columnsIn(expression: Expression): readonly number[] {
  if (expression.kind === 'column') return [expression.index];
  return expression.kind === 'call' ? [...new Set(expression.args.flatMap(columnsIn))] : [];
}

export function compileValueFunction(expression: Expression): (row: Row) => number | bigint | null {
  const { evaluateRow } = compileExpression(expression);
  return (row) => evaluateRow(row, PLAIN_EVALUATION) as number | bigint | null;
}

function compileSortKeyFunction({
  expression,
  offsets,
  types,
  encode,
}: Pick<PartitionSelector, 'expression' | 'offsets' | 'types' | 'encode'>): (row: Row) => string {
  if (expression !== undefined) {
    const value = compileValueFunction(expression);
    const type = types[0] as FieldType;
    return (row) => encodeKeyDatum(value(row), type);
  }
  return (row) => {
    let key = '';
    for (let i = 0; i < offsets.length; i++) {
      key += encode(row[offsets[i] as number] ?? null, types[i] as FieldType);
    }
    return key;
  };
}

type KeyEncoding = Pick<PartitionSelector, 'types' | 'encode'>;

function keyOfValues(text: string, { types, encode }: KeyEncoding): string {
  return valuesOf(text, types)
    .map((value, i) => encode(value, types[i] as FieldType))
    .join('');
}

/** Encodes the values of VALUES LESS THAN. */
export function boundKey(values: readonly string[], { types, encode }: KeyEncoding): string {
  return values
    .map((text, i) =>
      text === MAXVALUE ? MAXVALUE_KEY : keyOfValues(text, { types: [types[i] as FieldType], encode }),
    )
    .join('');
}

const NULL_HASH = -(2n ** 63n);

/** Computes MySQL's HASH partition number. Values are treated as signed, and NULL as the smallest value. */
export function hashPartitionIndex(value: number | bigint | null, count: number, linear: boolean): number {
  if (linear) return linearHashPartitionIndex(value ?? NULL_HASH, count);
  if (typeof value === 'number') return Math.abs(value % count);
  const rest = BigInt.asIntN(64, value ?? NULL_HASH) % BigInt(count);
  return Number(rest < 0n ? -rest : rest);
}

function linearHashPartitionIndex(value: number | bigint, count: number): number {
  let mask = 1;
  while (mask < count) mask *= 2;
  const low = Number(BigInt.asUintN(32, BigInt(value)));
  const part = (low & (mask - 1)) >>> 0;
  return part < count ? part : (low & (mask / 2 - 1)) >>> 0;
}
