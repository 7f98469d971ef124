/**
 * Binds aggregate functions: infers the result type, casts the arguments, and splits an aggregate into partial and
 * final aggregation for pushdown.
 */

import type { Collation } from '../../charset/collation.ts';
import { replaceMissingCharacters } from '../../charset/unmapped-codes.ts';
import { sqlErrors } from '../../errors/sql-errors.ts';
import type { FieldType } from '../../types/field-type.ts';
import { charsetOf, fieldTypes, TEXT_BYTES } from '../../types/field-types.ts';
import { castNode, castTo, castToText } from '../cast/implicit-cast.ts';
import { isVector } from '../cast/vector-cast.ts';
import { aggregateCollations } from '../collation-aggregation.ts';
import { quotientType, roundedToDeclaredScale, withComputedScale } from '../computed-scale.ts';
import type { ResolveOptions } from '../definition.ts';
import type { Expression } from '../expression.ts';
import { numericClassOf, precisionOf } from '../functions/arithmetic-types.ts';
import { areByteOperands } from '../functions/bit.ts';
import {
  bigintType,
  binaryCollation,
  bytesType,
  decimalType,
  doubleType,
  jsonType,
  NOT_FIXED_DECIMALS,
  stringType,
  withNullable,
} from '../result-types.ts';
import { geometryType } from '../spatial/arguments.ts';
import { refuseGeometries, requiresNumericArguments } from '../spatial/refuse-geometries.ts';

export interface OrderByItem {
  readonly expression: Expression;
  readonly descending: boolean;
}

export interface AggregateOptions {
  readonly distinct?: boolean;
  /** GROUP_CONCAT only. */
  readonly separator?: string;
  readonly orderBy?: readonly OrderByItem[];
}

export interface AggregateDescriptor {
  readonly name: string;
  readonly args: readonly Expression[];
  readonly distinct: boolean;
  readonly separator: string;
  readonly orderBy: readonly OrderByItem[];
  readonly type: FieldType;
}

const DEFAULT_GROUP_CONCAT_LENGTH = 1024;
/** GROUP_CONCAT returns VARCHAR up to this many characters, and a TEXT type above it. */
const MAX_GROUP_CONCAT_VARCHAR = 512;

const ALIASES: Readonly<Record<string, string>> = {
  std: 'stddev_pop',
  stddev: 'stddev_pop',
  variance: 'var_pop',
  approx_count_distinct: 'count',
};

/** MySQL's limit. The result of a bitwise aggregate over no rows has the declared length of its argument. */
const MAX_BITWISE_BYTES = 511;

const ARGUMENT_COUNTS: Readonly<Record<string, readonly [number, number]>> = {
  count: [0, Number.POSITIVE_INFINITY],
  sum: [1, 1],
  avg: [1, 1],
  min: [1, 1],
  max: [1, 1],
  bit_and: [1, 1],
  bit_or: [1, 1],
  bit_xor: [1, 1],
  stddev_pop: [1, 1],
  stddev_samp: [1, 1],
  var_pop: [1, 1],
  var_samp: [1, 1],
  group_concat: [1, Number.POSITIVE_INFINITY],
  approx_percentile: [2, 2],
  st_collect: [1, 1],
  json_arrayagg: [1, 1],
  json_objectagg: [2, 2],
  any_value: [1, 1],
  'count merge': [1, 1],
  'avg merge': [2, 2],
};

export function isAggregateName(name: string): boolean {
  return (ALIASES[name] ?? name) in ARGUMENT_COUNTS;
}

/** GROUP_CONCAT with ORDER BY or DISTINCT prints a BIT value as a number, because MySQL stores it as one for sorting. */
function castBitToNumber(arg: Expression): Expression {
  if (arg.type.name !== 'bit') return arg;
  return castTo(castNode(arg, bigintType(true)), 'text', binaryCollation);
}

/** COUNT(*) is `count` without arguments. Throws SqlError 1305, 1582, 1267. */
export function resolveAggregate(
  name: string,
  args: readonly Expression[],
  options: AggregateOptions,
  resolve: ResolveOptions,
): AggregateDescriptor {
  const canonical = ALIASES[name] ?? name;
  const counts = ARGUMENT_COUNTS[canonical];
  if (counts === undefined) throw sqlErrors.spDoesNotExist('FUNCTION', name);
  if (args.length < counts[0] || args.length > counts[1]) throw sqlErrors.wrongParamcountToNativeFct(name);
  refuseGeometries(canonical, args);
  if (args.some(isVector) && requiresNumericArguments(canonical)) throw sqlErrors.wrongArguments(canonical);
  const minMax = canonical === 'min' || canonical === 'max' || canonical === 'any_value';
  const distinct = (options.distinct === true || name === 'approx_count_distinct') && !minMax;
  if (distinct || canonical === 'min' || canonical === 'max')
    for (const arg of args) resolve.strings?.requireExact(arg, arg.type.collation);
  const rounded = distinct ? args.map(roundedToDeclaredScale) : args;
  const isSorted = canonical === 'group_concat' && (distinct || (options.orderBy?.length ?? 0) > 0);
  const { args: converted, type } = resolveSignature(
    canonical,
    isSorted ? rounded.map(castBitToNumber) : rounded,
    resolve,
  );
  return {
    name: canonical,
    args: converted,
    distinct,
    separator: replaceMissingCharacters(options.separator ?? ',', type.charset),
    orderBy: options.orderBy ?? [],
    type,
  };
}

type AggregateSignature = Pick<AggregateDescriptor, 'args' | 'type'>;

function concatType(length: number, collation: Collation): FieldType {
  if (length <= MAX_GROUP_CONCAT_VARCHAR) return stringType(length, collation);
  const bytes = length * charsetOf(collation).maxBytes;
  if (bytes <= TEXT_BYTES.plain) return fieldTypes.text(collation);
  return bytes <= TEXT_BYTES.medium ? fieldTypes.mediumtext(collation) : fieldTypes.longtext(collation);
}

function resolveSignature(name: string, args: readonly Expression[], resolve: ResolveOptions): AggregateSignature {
  const arg = args[0];
  switch (name) {
    case 'count':
    case 'count merge':
      return { args, type: withNullable(bigintType(false, 21), false) };
    case 'sum':
    case 'avg':
      return sumSignature(name, arg!, resolve);
    case 'avg merge':
      return { args, type: averageType(arg!.type, resolve) };
    case 'bit_and':
    case 'bit_or':
    case 'bit_xor':
      if (areByteOperands(args) && arg!.type.length > MAX_BITWISE_BYTES)
        throw sqlErrors.invalidBitwiseAggregateOperandsSize();
      if (areByteOperands(args)) return { args, type: withNullable(bytesType(arg!.type.length), false) };
      return { args: [castTo(arg!, 'int', binaryCollation)], type: withNullable(bigintType(true, 21), false) };
    case 'stddev_pop':
    case 'stddev_samp':
    case 'var_pop':
    case 'var_samp':
      return { args: [castTo(arg!, 'real', binaryCollation)], type: doubleType() };
    case 'group_concat': {
      const shown = args.map((each) => (isVector(each) ? castTo(each, 'text', resolve.collationConnection) : each));
      const { collation } = aggregateCollations(shown, 'group_concat', resolve, false);
      return {
        args: shown.map((each) => castTo(each, 'text', collation)),
        type: concatType(resolve.groupConcatMaxLength ?? DEFAULT_GROUP_CONCAT_LENGTH, collation),
      };
    }
    case 'approx_percentile':
      return percentileSignature(arg!, args[1]!);
    case 'st_collect':
      return { args, type: geometryType };
    case 'json_arrayagg':
    case 'json_objectagg':
      return { args, type: jsonType() };
    case 'min':
    case 'max':
      return minMaxSignature(arg!);
    default:
      return { args, type: withNullable(arg!.type, true) };
  }
}

/** For MIN and MAX, ENUM and SET compare as strings, and YEAR is not zero-filled. */
function minMaxSignature(arg: Expression): AggregateSignature {
  const { type } = arg;
  if (type.class === 'enum' || type.class === 'set') {
    const text = castToText(arg, type.collation);
    return { args: [text], type: withNullable(text.type, true) };
  }
  return { args: [arg], type: withNullable(type.name === 'year' ? { ...type, zerofill: false } : type, true) };
}

const PERCENTILE_TYPE_CLASSES: ReadonlySet<string> = new Set(['int', 'decimal', 'real', 'datetime', 'time', 'null']);

/** A fraction such as 0.5 is refused, because other systems read it as the median. */
function percentileSignature(arg: Expression, percentage: Expression): AggregateSignature {
  const isFixed = percentage.kind === 'constant' || percentage.kind === 'parameter';
  if (!isFixed || percentage.type.class !== 'int' || !PERCENTILE_TYPE_CLASSES.has(arg.type.class))
    throw sqlErrors.wrongArguments('APPROX_PERCENTILE');
  return { args: [arg, percentage], type: minMaxSignature(arg).type };
}

function sumSignature(name: 'sum' | 'avg', arg: Expression, resolve: ResolveOptions): AggregateSignature {
  const numeric = arg.type.class === 'enum' || arg.type.class === 'set' ? 'real' : numericClassOf(arg);
  if (numeric === 'real') {
    const type = doubleType(arg.type.class === 'real' ? arg.type.scale : NOT_FIXED_DECIMALS);
    return { args: [castTo(arg, 'real', binaryCollation)], type: name === 'avg' ? averageType(type, resolve) : type };
  }
  const { integer, scale } = precisionOf(arg.type);
  const converted = castTo(arg, numeric, binaryCollation);
  const digits = arg.type.computedScale ?? scale;
  const summed = withComputedScale(decimalType(integer + scale, scale), digits);
  if (name === 'avg') return { args: [converted], type: averageType(summed, resolve) };
  return { args: [converted], type: withComputedScale(decimalType(Math.min(integer + scale + 22, 65), scale), digits) };
}

function averageType(type: FieldType, resolve: ResolveOptions): FieldType {
  if (type.class === 'real') {
    return type.scale < NOT_FIXED_DECIMALS
      ? doubleType(Math.min(type.scale + resolve.divPrecisionIncrement, 30))
      : doubleType();
  }
  const { integer, scale } = precisionOf(type);
  const increment = resolve.divPrecisionIncrement;
  return quotientType(decimalType(Math.min(integer + scale + increment, 65), Math.min(scale + increment, 30)), type, 0);
}

/**
 * An aggregate split into partial and final aggregation. Aggregates that need all rows in one place cannot be split.
 */
export interface TwoPhaseAggregate {
  /**
   * The partial aggregates, which run close to the data. Their results are the input columns of the final aggregate.
   */
  readonly partial: readonly AggregateDescriptor[];
  /** `columns` refer to the partial results, in order. */
  final(columns: readonly Expression[]): AggregateDescriptor;
}

export function splitAggregate(whole: AggregateDescriptor, resolve: ResolveOptions): TwoPhaseAggregate | undefined {
  if (whole.distinct || (whole.name.startsWith('bit_') && whole.type.class === 'bytes')) return undefined;
  const merge = (name: string, columns: readonly Expression[]): AggregateDescriptor => ({
    ...whole,
    name,
    args: columns,
  });
  switch (whole.name) {
    case 'count':
      return { partial: [whole], final: (columns) => merge('count merge', columns) };
    case 'sum':
    case 'min':
    case 'max':
    case 'bit_and':
    case 'bit_or':
    case 'bit_xor':
    case 'any_value':
      return { partial: [whole], final: (columns) => merge(whole.name, columns) };
    case 'avg':
      return {
        partial: [resolveAggregate('sum', whole.args, {}, resolve), resolveAggregate('count', whole.args, {}, resolve)],
        final: (columns) => merge('avg merge', columns),
      };
    default:
      return undefined;
  }
}

export function aggregateNames(): readonly string[] {
  return Object.keys(ARGUMENT_COUNTS).filter((name) => !name.includes(' '));
}
