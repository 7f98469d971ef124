/**
 * Evaluates a plan's key ranges to byte ranges, which are in scan order and never overlap. A range may contain more rows
 * than the conditions allow (prefix indexes, rounded values), so the plan keeps those conditions as filters.
 */

import { defined, type Key, type KeyRange, prefixNextKey, prefixRange } from '../../../base/index.ts';
import {
  checkMemoryFor,
  type Datum,
  type EvaluationContext,
  encodeHandleValues,
  encodeIntHandle,
  encodeKeyDatum,
  fieldTypes,
  handleInIndexKey,
  INT64_MAX,
  INT64_MIN,
  type IndexInfo,
  isGlobalIndex,
  NO_ROW,
  partitionLeaves,
  type TableInfo,
  type TimeZone,
  tablePrefix,
  withTablePrefix,
} from '../../../engine/index.ts';
import {
  hasUnsignedSuffix,
  isUniqueKeyLookup,
  type KeyPart,
  rangeKeyParts,
} from '../../planning/optimizer/access-path.ts';
import { skipScanKeyParts } from '../../planning/optimizer/skipping-paths.ts';
import { isRestricted } from '../../planning/plan/key-ranges.ts';
import type { KeyCondition, KeyRanges, PhysicalScan, SkipScanSpec } from '../../planning/plan/physical-plan.ts';
import { partitionFunction } from '../../schema/partition/partition-function.ts';
import { keyBound } from '../../schema/table/key-bounds.ts';
import { tableCodec } from '../../schema/table/table-codec.ts';
import type { ExecutionContext } from './execution-context.ts';
import { compileKeyCondition, type KeyPartLayout } from './key-conditions.ts';
import { type KeyTree, MAX_KEY_SENTINEL } from './key-intervals.ts';
import {
  type CompiledValue,
  compileBound,
  compileValue,
  encodeKeyBounds,
  evaluateBound,
  MIN_NOT_NULL,
  sortKeysAscending,
} from './key-limits.ts';
import { PaddedKeyOrder } from './padded-key-order.ts';
import { compilePartitionPruner, valuesByPartition } from './partition-pruning.ts';

/** Returns a function for a scan's ranges in one execution: its own, or those supplied by an index join. */
export function compileScanRanges(plan: PhysicalScan): (context: ExecutionContext) => readonly KeyRange[] {
  const { givenBy, readsAllIf } = plan;
  const given = ({ runtimeScanRanges: givenRanges }: ExecutionContext): readonly KeyRange[] =>
    givenRanges.get(givenBy as number) ?? [];
  if (givenBy !== undefined && readsAllIf === undefined) return given;
  const own = compileRanges(plan);
  if (readsAllIf === undefined) return ({ evaluation }) => own(evaluation);
  const { value } = compileValue(readsAllIf);
  return (context) => (value(NO_ROW, context.evaluation) ? own(context.evaluation) : given(context));
}

/** Evaluates the ranges of one scan; compiled once per plan. */
export type KeyRangeBuilder = (context: EvaluationContext) => readonly KeyRange[];

/** Encodes one value of a key part. */
type KeyPartEncoder = (position: number, value: Datum, zone: TimeZone) => string;

/** Compiles a scan's ranges. Except in a global index, they are repeated for each partition that is read. */
export function compileRanges(plan: PhysicalScan): KeyRangeBuilder {
  const { table, index, ranges, partitions, paddedOrder } = plan;
  const order = paddedOrder?.sorts === 'ranges' ? paddedKeyOrder(plan) : undefined;
  const compile = (some: KeyRanges): KeyRangeBuilder => {
    const inKeyOrder = compileTableRanges(table, index, some);
    return order === undefined ? inKeyOrder : (context) => order.sort(inKeyOrder(context), ({ start }) => start, false);
  };
  const own = compile(ranges);
  if (partitions === undefined || isGlobalIndex(index)) return own;
  const chosen = compilePartitionPruner(table, partitions);
  const leaves = partitionLeaves(defined(table.partitioning, 'only a partitioned table has partitions to read'));
  return (context) => {
    const found = own(context);
    if (found.length === 0) return found;
    const read = chosen(context);
    const isMany = read.length > 1 && read.length * found.length > MAX_REPEATED_RANGES;
    const split = isMany ? splitByPartition(plan, context) : undefined;
    if (isMany && split === undefined) checkMemoryFor(context.memory, read.length * found.length * RANGE_BYTES);
    return read.flatMap((at) => {
      const { id, partition } = leaves[at]!;
      const prefix = tablePrefix(id);
      return (split === undefined ? found : compile(split(partition))(context)).map((range) =>
        rangeWithPrefix(prefix, range),
      );
    });
  };
}

const MAX_REPEATED_RANGES = 4096;
const RANGE_BYTES = 256;

/** If the ranges list values of the partitioning column, returns a function that keeps those of one partition. */
function splitByPartition(
  { table, index, ranges, partitions }: PhysicalScan,
  context: EvaluationContext,
): ((partition: number) => KeyRanges) | undefined {
  const [column, other] = partitionFunction(table).partitions.offsets;
  const at = rangeKeyParts(table, index).findIndex(({ offset }) => offset === column);
  const point = ranges.points[at];
  if (point === undefined || point.values.length === 1 || other !== undefined || partitions?.condition === undefined)
    return undefined;
  const values = valuesByPartition(table, point, context);
  return (
    values &&
    ((partition) => ({ ...ranges, points: ranges.points.with(at, { ...point, values: values.get(partition) ?? [] }) }))
  );
}

export function paddedKeyOrder(plan: PhysicalScan): PaddedKeyOrder {
  return new PaddedKeyOrder(plan, keyPrefix(plan.table, plan.index).length);
}

function rangeWithPrefix(prefix: Key, { start, end }: KeyRange): KeyRange {
  return { start: withTablePrefix(prefix, start), end: end && withTablePrefix(prefix, end) };
}

function compileTableRanges(table: TableInfo, index: IndexInfo | undefined, ranges: KeyRanges): KeyRangeBuilder {
  if (index === undefined && !table.isCommonHandle) return compileIntRanges(table, ranges);
  const parts = rangeKeyParts(table, index);
  const [prefix, encode] = [keyPrefix(table, index), keyPartEncoder(table, index)];
  if (hasUnsignedSuffix(table, index)) return compileUnsignedSuffixRanges(parts, ranges, prefix, encode);
  return compileKeyRanges(parts, ranges, prefix, encode, isUniqueKeyLookup({ table, index, ranges }));
}

/** Compiles the ranges of an index whose last part is an unsigned handle. Within a group, they are in value order. */
function compileUnsignedSuffixRanges(
  parts: readonly KeyPart[],
  ranges: KeyRanges,
  prefix: string,
  encode: KeyPartEncoder,
): KeyRangeBuilder {
  const part = parts.length - 1;
  const { points, low, high } = ranges;
  const point = points[part];
  const isBounded = points.length === part && (low !== undefined || high !== undefined);
  const bounds: KeyCondition | undefined = isBounded ? { kind: 'bounds', part, low, high } : undefined;
  const ofHandle: KeyCondition | undefined = point === undefined ? bounds : { kind: 'points', part, ...point };
  return compileKeyRanges(
    parts,
    ofHandle === undefined
      ? ranges
      : { points: points.slice(0, part), low: undefined, high: undefined, condition: ofHandle },
    prefix,
    (position, value, zone) =>
      position === part ? inValueOrder(encodeIntHandle(value as number | bigint), true) : encode(position, value, zone),
    false,
    part,
  );
}

/** Returns what all keys of an index, or of the table's rows, start with. */
export function keyPrefix(table: TableInfo, index: IndexInfo | undefined): Key {
  const codec = tableCodec(table);
  return index === undefined ? codec.recordPrefix : codec.indexCodec(index).prefix;
}

/** Stands for the unknown leading parts of a key while the ranges of its other parts are computed. */
const ANY_PREFIX = 'g';

/** Compiles the ranges of a skip scan. The function that an execution gets returns those of one group by its key prefix. */
export function compileSkipScanRanges(
  { table, index }: PhysicalScan,
  { parts, ranges }: SkipScanSpec,
): (context: EvaluationContext) => (group: Key) => readonly KeyRange[] {
  const encode = keyPartEncoder(table, index);
  const encodeRest: KeyPartEncoder = (position, value, zone) => encode(parts + position, value, zone);
  const rangesOf = compileKeyRanges(skipScanKeyParts(table, index).slice(parts), ranges, ANY_PREFIX, encodeRest, false);
  return (context) => {
    const found = rangesOf(context);
    return (group) =>
      found.map(({ start, end }) => ({
        start: (group + start.slice(ANY_PREFIX.length)) as Key,
        end: rangeEndKey(group, end?.startsWith(ANY_PREFIX) === true ? end.slice(ANY_PREFIX.length) : undefined),
      }));
  };
}

function keyPartEncoder(table: TableInfo, index: IndexInfo | undefined): KeyPartEncoder {
  if (index === undefined) return primaryKeyPartEncoder(table);
  const codec = tableCodec(table).indexCodec(index);
  const { length } = index.columns;
  // An integer handle follows the index columns as a signed number, whatever its type.
  const ofHandle: KeyPartEncoder = table.isCommonHandle
    ? primaryKeyPartEncoder(table)
    : (_position, value) => encodeKeyDatum(value, fieldTypes.bigint());
  return (position, value, zone) =>
    position < length ? codec.encodeColumn(position, value, zone) : ofHandle(position - length, value, zone);
}

/** Returns an encoder for the individual parts of a common handle. */
function primaryKeyPartEncoder(table: TableInfo): KeyPartEncoder {
  const primary = defined(
    table.indexes.find((index) => index.primary),
    'a clustered table has a primary key',
  );
  const singles = primary.columns.map((part) => ({ ...table, indexes: [{ ...primary, columns: [part] }] }));
  return (position, value, zone) => encodeHandleValues(singles[position] as TableInfo, [value], zone);
}

function compileKeyRanges(
  parts: readonly KeyPart[],
  ranges: KeyRanges,
  prefix: string,
  encode: KeyPartEncoder,
  keepsKeys = false,
  unsignedPart?: number,
): KeyRangeBuilder {
  const points = ranges.points.map((point) => ({ ...point, values: point.values.map(compileValue) }));
  const low = compileBound(ranges.low);
  const high = compileBound(ranges.high);
  const space: KeyPartLayout = {
    parts: parts.map((part, position) => ({ ...part, minimum: position === unsignedPart ? '' : MIN_NOT_NULL })),
    encode,
  };
  const condition = ranges.condition && compileKeyCondition(ranges.condition, space);
  /** This is the common case for joins, which look up one value per part for each row. */
  const isPlain = points.every(({ values }) => values.length === 1);
  const encodePoint = (position: number, { value, type: from }: CompiledValue, context: EvaluationContext) => {
    const datum = value(NO_ROW, context);
    if (datum === null)
      return points[position]?.nullSafe === true ? encode(position, null, context.timeZone) : undefined;
    const bound = keyBound(datum, from, (parts[position] as (typeof parts)[number]).type);
    return bound.kind === 'value' && bound.exact ? encode(position, bound.floor, context.timeZone) : undefined;
  };
  const onlyPrefix = (context: EvaluationContext): string[] => {
    let whole = prefix;
    for (let position = 0; position < points.length; position++) {
      const part = encodePoint(position, points[position]?.values[0] as CompiledValue, context);
      if (part === undefined) return [];
      whole += part;
    }
    return [whole];
  };
  const allPrefixes = (context: EvaluationContext): string[] => {
    let prefixes = [prefix];
    for (const [position, { values }] of points.entries()) {
      const encoded: string[] = [];
      for (const value of values) {
        const part = encodePoint(position, value, context);
        if (part !== undefined) encoded.push(part);
      }
      prefixes = prefixCrossProduct(prefixes, sortKeysAscending(encoded));
    }
    return prefixes;
  };
  const prefixesOf = isPlain ? onlyPrefix : allPrefixes;
  return (context) => {
    const prefixes = prefixesOf(context);
    if (condition !== undefined) {
      const tree = condition(context);
      const [only, second] = prefixes;
      if (only !== undefined && second === undefined)
        return keyTreeToRanges(only, tree, points.length, keepsKeys, unsignedPart);
      return prefixes.flatMap((start) => keyTreeToRanges(start, tree, points.length, keepsKeys, unsignedPart));
    }
    if (low === undefined && high === undefined) return (prefixes as Key[]).map(prefixRange);
    const position = points.length;
    const part = space.parts[position] as KeyPartLayout['parts'][number];
    const limits = encodeKeyBounds(low, high, part, context, (value) => encode(position, value, context.timeZone));
    if (limits === undefined) return [];
    return prefixes
      .map((start): KeyRange => ({ start: (start + limits.start) as Key, end: rangeEndKey(start, limits.end) }))
      .filter((range) => range.end === undefined || range.start < range.end);
  };
}

/** Returns every prefix concatenated with every part. */
function prefixCrossProduct(prefixes: readonly string[], parts: readonly string[]): string[] {
  const all: string[] = [];
  for (const prefix of prefixes) for (const part of parts) all.push(prefix + part);
  return all;
}

function rangeEndKey(prefix: string, end: string | undefined): Key | undefined {
  return end === undefined ? prefixNextKey(prefix as Key) : ((prefix + end) as Key);
}

/**
 * Returns the ranges of a tree under `prefix`, which covers the parts before `part`. A part's condition is usable only
 * if all earlier parts are points. Adjacent ranges are merged, unless `keepsKeys` asks for one range per key.
 * `unsignedPart` is the position of an unsigned handle in an index entry.
 */
function keyTreeToRanges(
  prefix: string,
  tree: KeyTree | undefined,
  part: number,
  keepsKeys: boolean,
  unsignedPart?: number,
): KeyRange[] {
  if (tree?.intervals.length === 0) return [];
  if (tree?.part !== part) return [prefixRange(prefix as Key)];
  if (part === unsignedPart) return unsignedRanges(prefix + handleInIndexKey('', false), tree);
  const ranges: KeyRange[] = [];
  let before: string | undefined;
  for (const { start, end, isPoint, next } of tree.intervals) {
    const found =
      isPoint && next !== undefined
        ? keyTreeToRanges(prefix + start, next, part + 1, keepsKeys, unsignedPart)
        : [{ start: (prefix + start) as Key, end: rangeEndKey(prefix, end === MAX_KEY_SENTINEL ? undefined : end) }];
    for (const range of found) {
      const last = before === start && !keepsKeys ? ranges.at(-1) : undefined;
      if (last?.end === range.start) ranges[ranges.length - 1] = { start: last.start, end: range.end };
      else ranges.push(range);
    }
    before = end;
  }
  return ranges;
}

/* ------------------------------------------------------------------ integer handles */

/**
 * Compiles record ranges for integer handles. Unsigned values from 2^63 up are stored before 0 and need a separate
 * range.
 */
function compileIntRanges(table: TableInfo, ranges: KeyRanges): KeyRangeBuilder {
  const codec = tableCodec(table);
  const prefix = codec.recordPrefix;
  const whole = [prefixRange(prefix)];
  if (codec.handleOffset < 0 && !isRestricted(ranges)) return () => whole;
  const type = table.columns[codec.handleOffset]?.type ?? fieldTypes.bigint();
  const key = (value: bigint): Key => (prefix + encodeIntHandle(value)) as Key;
  const between = (from: bigint, to: bigint): KeyRange[] => {
    if (from > to) return [];
    return [{ start: key(from), end: prefixNextKey(key(to)) }];
  };
  const spread = (from: bigint, to: bigint): KeyRange[] => {
    if (!type.unsigned) return between(from, to);
    const low = between(from, to < INT64_MAX ? to : INT64_MAX);
    const high = to > INT64_MAX ? between(from > INT64_MAX ? from : INT64_MAX + 1n, to) : [];
    return [...low, ...high];
  };
  if (ranges.condition !== undefined) {
    const space: KeyPartLayout = {
      parts: [{ type, descending: false, prefix: false, minimum: '' }],
      encode: (_part, value) => inValueOrder(encodeIntHandle(value as number | bigint), type.unsigned),
    };
    const condition = compileKeyCondition(ranges.condition, space);
    if (type.unsigned) return (context) => unsignedRanges(prefix, condition(context));
    const keepsKeys = isUniqueKeyLookup({ table, index: undefined, ranges });
    return (context) => keyTreeToRanges(prefix, condition(context), 0, keepsKeys);
  }
  const minimum = type.unsigned ? 0n : INT64_MIN;
  const maximum = type.unsigned ? 2n ** 64n - 1n : INT64_MAX;
  const [point] = ranges.points;
  if (point !== undefined) {
    const values = point.values.map(compileValue);
    const [only, second] = values;
    return (context) => {
      if (only !== undefined && second === undefined && only.type.class === 'int') {
        const datum = only.value(NO_ROW, context);
        if (typeof datum === 'number' && datum >= 0) return [prefixRange((prefix + encodeIntHandle(datum)) as Key)];
      }
      const numbers = values.length > 1 ? nonNegativeIntegers(values, context) : undefined;
      if (numbers !== undefined) return numbers.map((value) => prefixRange((prefix + encodeIntHandle(value)) as Key));
      const found = new Set<bigint>();
      for (const { value, type: from } of values) {
        const datum = value(NO_ROW, context);
        if (datum === null) continue;
        const bound = keyBound(datum, from, type);
        if (bound.kind === 'value' && bound.exact) found.add(BigInt(bound.floor as number | bigint));
      }
      const sorted = [...found].sort((left, right) => (left < right ? -1 : 1));
      return sorted.flatMap((value) => spread(value, value));
    };
  }
  const low = compileBound(ranges.low);
  const high = compileBound(ranges.high);
  if (low === undefined && high === undefined) return type.unsigned ? () => spread(minimum, maximum) : () => whole;
  return (context) => {
    const lower = low === undefined ? undefined : evaluateBound(low, type, context, 'below');
    const upper = high === undefined ? undefined : evaluateBound(high, type, context, 'above');
    if (lower === null || upper === null || lower?.kind === 'above' || upper?.kind === 'below') return [];
    let from = minimum;
    let to = maximum;
    if (lower?.kind === 'value') {
      from = BigInt(lower.floor as number | bigint);
      if (low?.open === true || !lower.exact) from += 1n;
    }
    if (upper?.kind === 'value') {
      to = BigInt(upper.floor as number | bigint);
      if (high?.open === true && upper.exact) to -= 1n;
    }
    return spread(from, to);
  };
}

/** Returns the distinct values in ascending order, or undefined unless all are integers that need no conversion. */
function nonNegativeIntegers(values: readonly CompiledValue[], context: EvaluationContext): number[] | undefined {
  const numbers: number[] = [];
  for (const { value, type, isPlain } of values) {
    const datum = isPlain && type.class === 'int' ? value(NO_ROW, context) : undefined;
    if (typeof datum !== 'number' || datum < 0) return undefined;
    numbers.push(datum);
  }
  return numbers.sort((left, right) => left - right).filter((value, i) => i === 0 || value !== numbers[i - 1]);
}

/** Converts a handle between key order and value order, by inverting the first bit if it is unsigned. */
function inValueOrder(handle: string, isUnsigned: boolean): string {
  return isUnsigned && handle !== '' ? String.fromCharCode(handle.charCodeAt(0) ^ 0x80) + handle.slice(1) : handle;
}

/** The first byte of 2^63 in value order, and of 0 in key order. */
const SIGN_BOUNDARY_BYTE = '\x80';

/** Returns ranges in value order. Unsigned handles from 2^63 up come last, although their keys sort first. */
function unsignedRanges(prefix: string, tree: KeyTree | undefined): KeyRange[] {
  const intervals = tree?.intervals ?? [{ start: '', end: MAX_KEY_SENTINEL }];
  const key = (handle: string): Key => (prefix + inValueOrder(handle, true)) as Key;
  const low = intervals.filter(({ start }) => start < SIGN_BOUNDARY_BYTE);
  const high = intervals.filter(({ end }) => end > SIGN_BOUNDARY_BYTE);
  return [
    ...low.map(({ start, end }) => ({
      start: start === '' ? ((prefix + SIGN_BOUNDARY_BYTE) as Key) : key(start),
      end: end < SIGN_BOUNDARY_BYTE ? key(end) : prefixNextKey(prefix as Key),
    })),
    ...high.map(({ start, end }) => ({
      start: start <= SIGN_BOUNDARY_BYTE ? (prefix as Key) : key(start),
      end: end === MAX_KEY_SENTINEL ? ((prefix + SIGN_BOUNDARY_BYTE) as Key) : key(end),
    })),
  ];
}
