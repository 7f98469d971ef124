/**
 * Converts expressions to and from tipb.Expr. Parameters are sent as constants, n-ary AND and OR as nested pairs, and
 * IS NOT and other negations as NOT. Column names, which error messages quote, are appended to the column position,
 * where TiKV ignores them.
 *
 * Incoming expressions are validated: unknown signatures and shapes throw WireError.
 */

import { decodeDouble, decodeInt64, decodeUint64PreferNumber, encodeInt64, encodeUint64 } from '../../../base/index.ts';
import { tipb } from '../../../base/rpc/index.ts';
import {
  type AggregateDescriptor,
  type CallExpression,
  type DateTime,
  type Datum,
  type Decimal,
  type Expression,
  type FieldType,
  fieldTypes,
  findFunction,
} from '../../../engine/index.ts';
import { functionOf, LIKE_SIGNATURE, signatureOf } from '../signatures.ts';
import { dateTimeBytes, dateTimeFromBytes, decimalBytes, decimalFromBytes, doubleBytes } from './datum.ts';
import { fieldTypeFromProto, fieldTypeToProto } from './field-type.ts';

const { ExprType } = tipb;
const BACKSLASH = 92;
const COLUMN_REF_BYTES = 8;
const MAX_DEPTH = 200;
const NANOS_PER_MICRO = 1000;

/** A request that is malformed or asks for what is not known here. */
export class WireError extends Error {
  override readonly name = 'WireError';
}

function newProtoExpr(tp: tipb.ExprType, type: FieldType, val?: Uint8Array, children: tipb.Expr[] = []): tipb.Expr {
  return { tp, val, children, fieldType: fieldTypeToProto(type), orderBy: [] };
}

/** `encoded` is a binary string. */
function encodedConstant(tp: tipb.ExprType, type: FieldType, encoded: string): tipb.Expr {
  return newProtoExpr(tp, type, Buffer.from(encoded, 'latin1'));
}

/** Positions of columns and values of parameters, as the request has them. */
export interface EncodeScope {
  column(index: number): number;
  parameter(index: number): Datum;
}

export function expressionToProto(expression: Expression, scope: EncodeScope): tipb.Expr {
  switch (expression.kind) {
    case 'column': {
      const position = Buffer.from(encodeInt64(scope.column(expression.index)), 'latin1');
      const val = Buffer.concat([position, Buffer.from(expression.name, 'utf8')]);
      return newProtoExpr(ExprType.ColumnRef, expression.type, val);
    }
    case 'constant':
      return constantToProto(expression.value, expression.type);
    case 'parameter':
      return constantToProto(scope.parameter(expression.index), expression.type);
    case 'call':
      return callToProto(expression, scope);
  }
}

function callToProto(call: CallExpression, scope: EncodeScope): tipb.Expr {
  const sig = signatureOf(call);
  if (sig === undefined) throw new WireError(`function ${call.name} cannot be pushed down: it has no tipb signature`);
  let children = call.args.map((arg) => expressionToProto(arg, scope));
  if (sig === LIKE_SIGNATURE) children = likeArgsToProto(call, children);
  if (call.name === 'and' || call.name === 'or') {
    return children.reduce((left, right) => scalarFunctionExpr(sig, call.type, [left, right]));
  }
  return scalarFunctionExpr(sig, call.type, children);
}

function scalarFunctionExpr(sig: number, type: FieldType, children: tipb.Expr[]): tipb.Expr {
  return { ...newProtoExpr(ExprType.ScalarFunc, type, undefined, children), sig };
}

/** In tipb, the escape character of LIKE is passed as its code. */
function likeArgsToProto(call: CallExpression, children: readonly tipb.Expr[]): tipb.Expr[] {
  const mark = call.args[2];
  const code = mark?.kind === 'constant' ? String(mark.value).charCodeAt(0) : BACKSLASH;
  return [...children.slice(0, 2), constantToProto(code, fieldTypes.int())];
}

function constantToProto(value: Datum, type: FieldType): tipb.Expr {
  if (value === null) return newProtoExpr(ExprType.Null, type);
  switch (type.class) {
    case 'int':
    case 'enum':
    case 'set':
      return type.class === 'int' && !type.unsigned
        ? encodedConstant(ExprType.Int64, type, encodeInt64(value as number | bigint))
        : encodedConstant(ExprType.Uint64, type, encodeUint64(value as number | bigint));
    case 'real':
      return encodedConstant(ExprType.Float64, type, doubleBytes(value as number));
    case 'decimal':
      return encodedConstant(ExprType.MysqlDecimal, type, decimalBytes(value as Decimal));
    case 'string':
      return newProtoExpr(ExprType.String, type, Buffer.from(value as string, 'utf8'));
    case 'bytes':
      return newProtoExpr(ExprType.Bytes, type, value as Uint8Array);
    case 'datetime':
      return encodedConstant(ExprType.MysqlTime, type, dateTimeBytes(value as DateTime));
    case 'time':
      return encodedConstant(ExprType.MysqlDuration, type, encodeInt64(Math.round(Number(value) * NANOS_PER_MICRO)));
    default:
      throw new WireError(`a constant of type ${type.name} cannot be pushed down`);
  }
}

/* ------------------------------------------------------------------ from the wire */

/** `columns`: types of the rows that the expression is computed over. */
export function expressionFromProto(message: tipb.Expr, columns: readonly FieldType[], depth = 0): Expression {
  if (depth > MAX_DEPTH) throw new WireError('an expression is nested too deeply');
  const type = message.fieldType === undefined ? fieldTypes.bigint() : fieldTypeFromProto(message.fieldType);
  switch (message.tp ?? ExprType.Null) {
    case ExprType.ColumnRef:
      return columnFromProto(message, columns);
    case ExprType.ScalarFunc:
      return callFromProto(message, type, columns, depth);
    default:
      return { kind: 'constant', value: constantFromProto(message, type), type };
  }
}

function columnFromProto(message: tipb.Expr, columns: readonly FieldType[]): Expression {
  const val = Buffer.from(message.val ?? []);
  if (val.length < COLUMN_REF_BYTES) throw new WireError('a column reference has no column offset');
  const index = Number(decodeInt64(val.toString('latin1', 0, COLUMN_REF_BYTES)));
  const type = columns[index];
  if (type === undefined) throw new WireError(`column ${index} is out of range: there are ${columns.length} columns`);
  const name = val.toString('utf8', COLUMN_REF_BYTES);
  return { kind: 'column', index, type, name: name === '' ? `Column#${index}` : name };
}

function callFromProto(message: tipb.Expr, type: FieldType, columns: readonly FieldType[], depth: number): Expression {
  const sig = message.sig ?? 0;
  const name = functionOf(sig);
  if (name === undefined) throw new WireError(`function signature ${sig} is not supported`);
  const args = message.children.map((child) => expressionFromProto(child, columns, depth + 1));
  const call: CallExpression = { kind: 'call', name, args: name === 'like' ? likeArgsFromProto(args) : args, type };
  const definition = findFunction(name);
  const isShaped = definition !== undefined && args.length >= definition.minArgs && args.length <= definition.maxArgs;
  if (!isShaped || signatureOf(call) === undefined)
    throw new WireError(
      `function signature ${sig} does not accept the number or types of its ${args.length} arguments`,
    );
  return call;
}

function likeArgsFromProto(args: readonly Expression[]): readonly Expression[] {
  const [text, pattern, mark] = args;
  if (text === undefined || pattern === undefined)
    throw new WireError('a LIKE expression lacks its string or its pattern');
  const code = mark?.kind === 'constant' ? Number(mark.value) : BACKSLASH;
  if (code === BACKSLASH) return [text, pattern];
  const value = String.fromCharCode(code);
  return [text, pattern, { kind: 'constant', value, type: fieldTypes.varchar(1) }];
}

function constantFromProto({ tp, val }: tipb.Expr, type: FieldType): Datum {
  const bytes = Buffer.from(val ?? []);
  const text = bytes.toString('latin1');
  switch (tp) {
    case ExprType.Null:
    case undefined:
      return null;
    case ExprType.Int64:
      return decodeInt64(text);
    case ExprType.Uint64:
      return decodeUint64PreferNumber(text);
    case ExprType.Float32:
    case ExprType.Float64:
      return decodeDouble(text);
    case ExprType.MysqlDecimal:
      return decimalFromBytes(text);
    case ExprType.String:
      return type.class === 'bytes' ? new Uint8Array(bytes) : bytes.toString('utf8');
    case ExprType.Bytes:
      return type.class === 'string' ? bytes.toString('utf8') : new Uint8Array(bytes);
    case ExprType.MysqlTime:
      return dateTimeFromBytes(text);
    case ExprType.MysqlDuration:
      return Number(decodeInt64(text)) / NANOS_PER_MICRO;
    default:
      throw new WireError(`expression type ${tp} is not supported`);
  }
}

/* ------------------------------------------------------------------ aggregates */

const AGGREGATE_EXPR_TYPES: ReadonlyMap<string, tipb.ExprType> = new Map<string, tipb.ExprType>([
  ['count', ExprType.Count],
  ['sum', ExprType.Sum],
  ['min', ExprType.Min],
  ['max', ExprType.Max],
  ['any_value', ExprType.First],
  ['bit_and', ExprType.Agg_BitAnd],
  ['bit_or', ExprType.Agg_BitOr],
  ['bit_xor', ExprType.Agg_BitXor],
]);
const AGGREGATE_NAMES = new Map([...AGGREGATE_EXPR_TYPES].map(([name, tp]) => [tp, name]));

/** COUNT(*) counts a constant. */
export function aggregateToProto({ name, args, type }: AggregateDescriptor, scope: EncodeScope): tipb.Expr {
  const children =
    args.length === 0 ? [constantToProto(1, fieldTypes.bigint())] : args.map((arg) => expressionToProto(arg, scope));
  return aggregateCall(name, type, children);
}

export function aggregateCall(name: string, type: FieldType, children: tipb.Expr[]): tipb.Expr {
  const tp = AGGREGATE_EXPR_TYPES.get(name);
  if (tp === undefined) throw new WireError(`aggregate ${name} cannot be pushed down`);
  return newProtoExpr(tp, type, undefined, children);
}

export function aggregateFromProto(message: tipb.Expr, columns: readonly FieldType[]): AggregateDescriptor {
  const name = AGGREGATE_NAMES.get(message.tp ?? ExprType.Null);
  if (name === undefined || message.hasDistinct === true)
    throw new WireError(`aggregate ${message.tp} is not supported`);
  const children = message.children.map((child) => expressionFromProto(child, columns));
  const [only] = children;
  if (only === undefined || children.length > 1)
    throw new WireError(`aggregate ${name} takes one argument, but has ${children.length}`);
  const args = name === 'count' && only.kind === 'constant' && only.value !== null ? [] : children;
  const type = message.fieldType === undefined ? only.type : fieldTypeFromProto(message.fieldType);
  return { name, args, distinct: false, separator: ',', orderBy: [], type };
}
