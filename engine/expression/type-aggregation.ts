/**
 * Type aggregation: finds the common type of the branches of CASE, IF and COALESCE, or of the columns of a UNION (MySQL
 * manual, "Flow Control Functions"; MySQL's field_type_merge).
 */

import { vectorType } from '../embedding/vector-value.ts';
import { type FieldType, type TypeName, withVectorFormat } from '../types/field-type.ts';
import { resolveCast } from './cast/explicit-cast.ts';
import { castNode, castTo, castToText } from './cast/implicit-cast.ts';
import { castToVector } from './cast/vector-cast.ts';
import { aggregateCollations } from './collation-aggregation.ts';
import { hasComputedScale, roundedToDeclaredScale } from './computed-scale.ts';
import type { ResolvedResultType, ResolveOptions } from './definition.ts';
import type { Expression } from './expression.ts';
import { precisionOf } from './functions/arithmetic-types.ts';
import { isNumeric, isTemporal } from './functions/type-groups.ts';
import {
  bigintType,
  byteLength,
  datetimeType,
  decimalType,
  doubleType,
  nullType,
  stringType,
  textLength,
  withNullable,
} from './result-types.ts';

/**
 * Returns the type that can hold all of `expressions`. Throws error 1267, 1270 or 1271 for an illegal mix of
 * collations.
 */
export function aggregateTypes(
  expressions: readonly Expression[],
  operation: string,
  options: ResolveOptions,
): ResolvedResultType {
  const values = expressions.filter((expression) => expression.type.class !== 'null');
  const nullable = expressions.some((expression) => expression.type.nullable || expression.type.class === 'null');
  if (values.length === 0) return { type: nullType() };
  const nonString = commonNonStringType(values.map((value) => value.type));
  if (nonString !== undefined) return { type: withNullable(nonString, nullable) };
  const { collation, coercibility } = aggregateCollations(values, operation, options, false);
  const lengthOf = collation.charset === 'binary' ? byteLength : textLength;
  const length = values.reduce((longest, value) => Math.max(longest, lengthOf(value.type)), 0);
  const type = stringType(length, collation);
  const isLarge = type.name.startsWith('var') && values.some((value) => /text|blob/.test(value.type.name));
  const name = type.class === 'bytes' ? 'blob' : 'text';
  return { type: withNullable(isLarge ? { ...type, name } : type, nullable), coercibility };
}

/** Returns undefined if the common type is a string. */
export function commonNonStringType(types: readonly FieldType[]): FieldType | undefined {
  const [first] = types as [FieldType, ...FieldType[]];
  if (types.every((type) => isNumeric(type.class))) return aggregateNumbers(types);
  if (types.every((type) => isTemporal(type.class))) return aggregateTemporals(types);
  if (types.every((type) => type.class === 'json')) return first;
  if (types.some((type) => type.vector !== undefined)) {
    const type = vectorType(
      types.map(({ vector }) => vector?.dimension).reduce((one, other) => (one === other ? one : undefined)),
    );
    return types.some(({ vector }) => vector?.format === 'binary') ? withVectorFormat(type, 'binary') : type;
  }
  if (types.every((type) => type.geometry !== undefined)) {
    const isOneKind = types.every((type) => type.geometry?.kind === first.geometry?.kind);
    return { ...first, geometry: { kind: (isOneKind && first.geometry?.kind) || 'geometry' } };
  }
  return undefined;
}

const BIGINT_DIGITS = 20;
const INT_WIDTHS: readonly TypeName[] = ['year', 'tinyint', 'smallint', 'mediumint', 'int', 'bigint'];

function aggregateNumbers(types: readonly FieldType[]): FieldType {
  const [first, ...rest] = types as [FieldType, ...FieldType[]];
  if (types.some((type) => type.class === 'real')) {
    const float = types.find((type) => type.name === 'float');
    const followsBigint = types.slice(0, float && types.indexOf(float)).some(({ name }) => name === 'bigint');
    return float !== undefined && !followsBigint && types.every(fitsFloat)
      ? { ...float, scale: realScale(types) }
      : doubleType(realScale(types));
  }
  if (types.every((type) => type.class === 'int')) return rest.reduce(widerInt, first);
  return widestDecimal(types);
}

/** As in MySQL, INT combined with FLOAT gives DOUBLE. BIGINT does so only if it comes before the FLOAT. */
function fitsFloat({ name, class: typeClass }: FieldType): boolean {
  return name === 'float' || (typeClass === 'int' && name !== 'int' && name !== 'bit');
}

function realScale(types: readonly FieldType[]): number {
  return types.reduce((scale, type) => Math.max(scale, type.scale), 0);
}

function yearAsSmallint(type: FieldType): FieldType {
  return type.name === 'year' ? { ...type, name: 'smallint', zerofill: false } : type;
}

function widerInt(left: FieldType, right: FieldType): FieldType {
  if (left.class !== 'int') return widestDecimal([left, right]);
  if (left.name === 'bit' && right.name === 'bit') return left.length >= right.length ? left : right;
  // YEAR cannot hold the values of other integer types.
  if ((left.name === 'year') !== (right.name === 'year')) return widerInt(yearAsSmallint(left), yearAsSmallint(right));
  const length = Math.max(left.length, right.length);
  if (left.unsigned === right.unsigned) {
    if (left.name === 'bit' || right.name === 'bit') return bigintType(true);
    const wider = INT_WIDTHS.indexOf(left.name) >= INT_WIDTHS.indexOf(right.name) ? left : right;
    return { ...wider, length, zerofill: wider.name === 'year' };
  }
  const [unsigned, signed] = left.unsigned ? [left, right] : [right, left];
  const needed = INT_WIDTHS.indexOf(unsigned.name) + 1;
  if (unsigned.name === 'bigint' || unsigned.name === 'bit') return widestDecimal([left, right]);
  const name = INT_WIDTHS[Math.max(needed, INT_WIDTHS.indexOf(signed.name))] ?? 'bigint';
  return { ...signed, name, length: Math.max(length, 11), zerofill: false };
}

function widestDecimal(types: readonly FieldType[]): FieldType {
  let integer = 0;
  let scale = 0;
  for (const type of types) {
    const digits = precisionOf(type);
    integer = Math.max(integer, digits.integer);
    scale = Math.max(scale, digits.scale);
  }
  return decimalType(
    Math.min(integer + scale, 65),
    scale,
    types.every((type) => type.unsigned),
  );
}

function aggregateTemporals(types: readonly FieldType[]): FieldType {
  const [first] = types as [FieldType, ...FieldType[]];
  const scale = types.reduce((most, type) => Math.max(most, type.scale), 0);
  if (types.every((type) => type.name === first.name)) return types.find((type) => type.scale === scale) ?? first;
  return datetimeType(scale);
}

/**
 * IF and CASE return a decimal with the scale of the chosen branch. This pads it to the common scale, for storing or
 * sending it.
 */
export function padToCommonScale(expression: Expression): Expression {
  const hasBranches = expression.kind === 'call' && (expression.name === 'if' || expression.name === 'case');
  return hasBranches && expression.type.class === 'decimal' ? resolveCast(expression, expression.type) : expression;
}

/** Like `castToAggregated`, for a column of a UNION or VALUES: no value has more digits than the column. */
export function castToResultColumn(expression: Expression, type: FieldType): Expression {
  const cast = castToAggregated(expression, type);
  if (!hasComputedScale(cast)) return cast;
  return cast.type.scale === type.scale ? roundedToDeclaredScale(cast) : resolveCast(cast, type);
}

/**
 * Casts an expression to a type made by `aggregateTypes`; values that need no change are left alone. Decimals are padded
 * to the common scale, except in CASE and IF, whose branches keep the digits they have. Quotients keep their extra digits.
 */
export function castToAggregated(
  expression: Expression,
  type: FieldType,
  options: { readonly keepDigits?: boolean } = {},
): Expression {
  const from = expression.type;
  switch (type.class) {
    case 'null':
      return expression;
    case 'string':
    case 'bytes':
      if (type.vector !== undefined) return castToVector(expression);
      return from.class === 'null' ? expression : castToText(expression, type.collation);
    case 'decimal':
      if (options.keepDigits === true || from.class === 'null') return castTo(expression, 'decimal', type.collation);
      if ((from.computedScale ?? 0) > type.scale) return expression;
      // The result of a function such as ASCII may have more digits than MySQL declares.
      if (from.class === 'int' && expression.kind !== 'constant')
        return resolveCast(expression, { ...type, length: Math.max(type.length, BIGINT_DIGITS + type.scale) });
      return from.class === 'decimal' && from.scale === type.scale ? expression : resolveCast(expression, type);
    case 'int':
      return from.class === 'int' || from.class === 'null' ? expression : castNode(expression, type);
    case 'enum':
    case 'set':
      return expression;
    case 'real':
    case 'datetime':
    case 'time':
    case 'json':
      return castTo(expression, type.class, type.collation);
  }
}
