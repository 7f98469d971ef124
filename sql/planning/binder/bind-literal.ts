/**
 * Binds literals and placeholders. A literal that the plan cache extracted from the SQL text becomes a parameter, so
 * that one plan serves all values, unless its `LiteralMode` keeps it a constant. The cached plan is then reused only for
 * the same literal.
 */

import {
  type Charset,
  type Collation,
  type ConstantExpression,
  canonicalInt,
  compileExpression,
  Decimal,
  defaultCollation,
  type Expression,
  type FieldType,
  fieldTypes,
  findCharset,
  findCollation,
  isNumeric,
  NO_ROW,
  notNull,
  padToCodeUnits,
  parseDateTime,
  parseTime,
  resolveCast,
  type SqlError,
  sqlErrors,
  validPrefixBytes,
  withoutWarnings,
} from '../../../engine/index.ts';
import type * as ast from '../../../parser/index.ts';
import { setNamesBinaryCollation } from '../../statement/literal-collation.ts';
import {
  characterCount,
  LITERAL_USE,
  type LiteralUse,
  operandDigits,
  operandLength,
} from '../../statement/literal-slots.ts';
import { argumentsOf } from '../plan/expressions.ts';
import type { BindContext } from './bind-context.ts';
import { requireCharset } from './column-type.ts';
import { type LiteralMode, takesFractionDigits } from './literal-mode.ts';
import { parameterOf } from './parameter-types.ts';

const MAX_SIGNED = 9223372036854775807n;

type LiteralNode = ast.Literal | ast.ParameterMarker;
type SlotLiteral = Extract<ast.Literal, { readonly slot: number }>;

/** `negative` folds a preceding unary minus into the literal. */
export function bindLiteral(node: LiteralNode, context: BindContext, mode: LiteralMode, negative = false): Expression {
  if (node.kind === 'parameter') return bindPlaceholder(node, context, LITERAL_USE.operand);
  if ('slot' in node && node.slot >= 0) {
    const use = useOf(node, context, mode, negative);
    context.useLiteral(node.slot, use);
    if (use !== LITERAL_USE.constant) {
      const type = use === LITERAL_USE.typed ? literalConstant(node, context, false).type : operandType(node, context);
      if (node.kind === 'string') context.stringLiterals[node.slot] = node;
      const parameter: Expression = { kind: 'parameter', index: node.slot, type };
      return negative ? context.call('unary -', [parameter]) : parameter;
    }
  }
  const constant = literalConstant(node, context, negative);
  return node.kind === 'temporal' && node.type === 'timestamp' && /\d[+-]\d\d:\d\d\s*$/.test(node.value)
    ? inSessionZone(node.value, constant.type, context)
    : constant;
}

/**
 * A TIMESTAMP literal with an offset ('… +02:00') is converted at run time, in the time zone of the executing session.
 */
function inSessionZone(value: string, type: FieldType, context: BindContext): Expression {
  return resolveCast(textConstant(value, context.environment.collationConnection), type);
}

function bindPlaceholder(node: ast.ParameterMarker, context: BindContext, use: LiteralUse): Expression {
  context.useLiteral(node.index, use);
  context.hasPlaceholders = true;
  return parameterOf(context, node);
}

function useOf(node: SlotLiteral, context: BindContext, mode: LiteralMode, negative: boolean): LiteralUse {
  const isPinned = context.literalUses[node.slot] === LITERAL_USE.constant;
  if (mode === 'constant' || isPinned || !isParameterisable(node)) return LITERAL_USE.constant;
  if (mode === 'parameter' && !negative) return LITERAL_USE.operand;
  if (context.environment.literals?.hasVaried(node.slot) !== true) return LITERAL_USE.constant;
  if (mode === 'typed if varied') return negative ? LITERAL_USE.constant : LITERAL_USE.typed;
  // The type of a negative integer beyond BIGINT depends on its value.
  return negative && node.kind === 'integer' && node.value > MAX_SIGNED ? LITERAL_USE.constant : LITERAL_USE.operand;
}

/** Binds a placeholder, or a literal that any other may replace, that is stored in a column as it is. */
export function bindAssignedLiteral(node: ast.Expression, context: BindContext): Expression | undefined {
  if (node.kind === 'parameter') return bindPlaceholder(node, context, LITERAL_USE.assigned);
  if (!('slot' in node) || node.slot < 0 || node.kind === 'float') return undefined;
  if (node.kind !== 'null' && node.kind !== 'boolean' && !isParameterisable(node)) return undefined;
  context.useLiteral(node.slot, LITERAL_USE.assigned);
  return { kind: 'parameter', index: node.slot, type: bareLiteralTypes(context).text, isAnyLiteral: true };
}

/**
 * Returns the items of an IN list with the padding after them. A repeated item changes no result, but it would repeat the
 * warnings of a conversion, so the list is padded only if its items need none.
 */
export function withPadding(
  operand: Expression,
  items: readonly Expression[],
  context: BindContext,
): readonly Expression[] {
  const { literals } = context.environment;
  const last = items.at(-1);
  if (literals === undefined || last?.kind !== 'parameter') return items;
  const first = last.index + 1 - items.length;
  const isInSlot = (item: Expression, i: number): boolean =>
    item.kind === 'parameter' && item.origin === undefined && item.index === first + i && item.type === last.type;
  const { class: operandClass } = operand.type;
  const isConverted = last.type.class === 'string' ? operandClass !== 'string' : !isNumeric(operandClass);
  if (isConverted || !items.every(isInSlot)) return items;
  const padded = [...items];
  while (literals.isPadding(first + padded.length)) padded.push({ ...last, index: first + padded.length });
  for (let i = 0; i < padded.length; i++) context.allowPadding(first + i);
  return padded;
}

/** Binds a call whose arguments may be string literals that have become parameters. They must behave as constants do. */
export function callWithLiterals(context: BindContext, name: string, args: readonly Expression[]): Expression {
  const { stringLiterals, environment } = context;
  const literalOf = (arg: Expression | undefined): ast.StringLiteral | undefined =>
    arg?.kind === 'parameter' ? stringLiterals[arg.index] : undefined;
  if (!args.some(literalOf)) return context.call(name, args);
  const callWithConstants = (constantOf: (node: ast.StringLiteral) => Expression): Expression =>
    context.call(
      name,
      args.map((arg) => (literalOf(arg) === undefined ? arg : constantOf(literalOf(arg)!))),
    );
  // A string is compared with a TIME column as a time only if it is one.
  const meetsTime = args.some(({ kind, type }) => kind === 'column' && type.class === 'time');
  if (meetsTime || (takesFractionDigits(name) && args.some(({ type }) => type.class === 'datetime')))
    return callWithConstants((node) => bindLiteral(node, context, 'constant'));
  const call = context.call(name, args);
  for (const operand of call.kind === 'call' ? call.args : []) {
    const node = literalOf(argumentsOf(operand, 'date literal', 'datetime literal', 'timestamp literal')[0]);
    if (node === undefined) continue;
    // An invalid date is an error even if no row is compared with it: now, and in each later execution.
    callWithConstants((each) => literalConstant(each, context, false));
    const convert = compileExpression(operand).evaluateRow;
    environment.checks?.set(`date ${node.slot}`, ({ evaluation }) => void convert(NO_ROW, withoutWarnings(evaluation)));
  }
  return call;
}

function isParameterisable(node: LiteralNode): boolean {
  if (node.kind === 'integer' || node.kind === 'decimal' || node.kind === 'float') return true;
  return node.kind === 'string' && node.charset === undefined && node.bytes === undefined && !node.national;
}

const signedOperandType = fieldTypes.bigint();
const unsignedOperandType = fieldTypes.bigint({ unsigned: true });
const doubleOperandType = fieldTypes.double();

/** Returns a type for all literals of the same `literalClass`. */
function operandType(node: ast.Literal, { environment }: BindContext): FieldType {
  if (node.kind === 'string') return textType(operandLength(node.value), environment.collationConnection);
  if (node.kind === 'integer') return node.value > MAX_SIGNED ? unsignedOperandType : signedOperandType;
  if (node.kind !== 'decimal') return doubleOperandType;
  const value = Decimal.parseLiteral(node.text);
  return decimalType(Math.min(65, operandDigits(value) + value.scale), value.scale);
}

function literalConstant(node: ast.Literal, context: BindContext, negative: boolean): ConstantExpression {
  switch (node.kind) {
    case 'integer':
      return integerConstant(node, negative);
    case 'decimal': {
      const value = Decimal.parseLiteral(negative ? `-${node.text}` : node.text);
      const digits = Math.max(1, value.integerDigits) + value.scale;
      return { kind: 'constant', value, type: decimalType(Math.min(65, digits), value.scale) };
    }
    case 'float':
      return { kind: 'constant', value: negative ? -node.value : node.value, type: doubleType };
    case 'string':
      return stringConstant(node, context);
    case 'bytes':
      if (node.charset !== undefined) return hexLiteralWithIntroducer(node.bytes, node.charset);
      return {
        kind: 'constant',
        value: node.bytes,
        type: bytesConstant(node.bytes).type,
        isHexLiteral: true,
        isBitLiteral: node.notation === 'bit',
      };
    case 'null':
      return { kind: 'constant', value: null, type: nullType };
    case 'boolean':
      return { kind: 'constant', value: node.value ? 1 : 0, type: booleanType, isBooleanLiteral: true };
    case 'temporal':
      return temporalConstant(node, context);
  }
}

function integerConstant(node: ast.IntegerLiteral, negative: boolean): ConstantExpression {
  const digits = node.text.startsWith('0') ? String(node.value).length : node.text.length;
  if (typeof node.value === 'number') {
    return { kind: 'constant', value: negative ? 0 - node.value : node.value, type: integerType(false, digits) };
  }
  const value = negative ? -node.value : node.value;
  if (value < -MAX_SIGNED - 1n) {
    const decimal = Decimal.parseLiteral(value.toString());
    return { kind: 'constant', value: decimal, type: { ...fieldTypes.decimal(digits, 0), nullable: false } };
  }
  return { kind: 'constant', value: canonicalInt(value), type: integerType(value > MAX_SIGNED, digits) };
}

/** Literal types are cached by kind and length, because an INSERT may have thousands of literals. */
const integerTypeCache: Readonly<Record<'signed' | 'unsigned', FieldType[]>> = { signed: [], unsigned: [] };
const decimalTypeCache: FieldType[][] = [];
const doubleType: FieldType = { ...fieldTypes.double(), nullable: false };
const booleanType: FieldType = { ...fieldTypes.bigint(), length: 1, nullable: false };
const nullType: FieldType = { ...fieldTypes.null(), nullable: true };
const stringTypeCache = new WeakMap<Collation, FieldType[]>();
const MAX_CACHED_LENGTH = 1024;

function integerType(unsigned: boolean, digits: number): FieldType {
  const known = integerTypeCache[unsigned ? 'unsigned' : 'signed'];
  // The length includes the sign, even for a positive value.
  const length = unsigned ? digits : digits + 1;
  return (known[digits] ??= { ...fieldTypes.bigint({ unsigned }), nullable: false, length });
}

function decimalType(precision: number, scale: number): FieldType {
  const known = (decimalTypeCache[precision] ??= []);
  return (known[scale] ??= { ...fieldTypes.decimal(precision, scale), nullable: false });
}

function textType(length: number, collation: Collation): FieldType {
  if (length > MAX_CACHED_LENGTH) return { ...fieldTypes.varchar(length, collation), nullable: false };
  let known = stringTypeCache.get(collation);
  if (known === undefined) stringTypeCache.set(collation, (known = []));
  return (known[length] ??= { ...fieldTypes.varchar(length, collation), nullable: false });
}

const BIGINT_DIGITS = 19;

/**
 * Returns the types for `PlainValue`s that are stored directly in a column, where the length of the literal's type is
 * irrelevant.
 */
export function bareLiteralTypes({ environment }: BindContext): Readonly<Record<'integer' | 'text', FieldType>> {
  const text = textType(MAX_CACHED_LENGTH, environment.collationConnection);
  return { integer: integerType(false, BIGINT_DIGITS), text };
}

/**
 * Binds a string literal in the connection's character set. The bytes are used as sent after a character set
 * introducer, or if they are invalid in the character set. Invalid bytes cause only a warning, because applications
 * send BLOBs that way.
 */
function stringConstant(node: ast.StringLiteral, context: BindContext): ConstantExpression {
  const { collationConnection } = context.environment;
  if (node.charset !== undefined) return decodeStringConstant(rawLiteralBytes(node), node.charset, context);
  if (node.national) return decodeStringConstant(rawLiteralBytes(node), 'utf8mb3', context);
  if (node.bytes !== undefined) return decodeStringConstant(node.bytes, connectionCharset(context), context);
  if (collationConnection.charset === 'utf8mb4' && collationConnection !== setNamesBinaryCollation) {
    return textConstant(node.value, collationConnection);
  }
  return connectionCharsetConstant(node, context);
}

function rawLiteralBytes(node: ast.StringLiteral): Uint8Array {
  return node.bytes ?? Buffer.from(node.value, 'utf8');
}

function connectionCharset(context: BindContext): string {
  return String(context.environment.variable('session', 'character_set_connection').value);
}

function textConstant(value: string, collation: Collation): ConstantExpression {
  return { kind: 'constant', value, type: textType(characterCount(value), collation) };
}

function bytesConstant(value: Uint8Array): ConstantExpression {
  return { kind: 'constant', value, type: { ...fieldTypes.varbinary(value.length), nullable: false } };
}

const NON_ASCII = /[^\0-\x7f]/;

/** Binds a string literal when the connection's character set is binary or cannot represent all characters. */
function connectionCharsetConstant(node: ast.StringLiteral, context: BindContext): ConstantExpression {
  const { value } = node;
  const { collationConnection } = context.environment;
  if (!NON_ASCII.test(value)) return textConstant(value, collationConnection);
  const name = connectionCharset(context);
  if (name === 'binary') return bytesConstant(rawLiteralBytes(node));
  const charset = findCharset(name);
  if (charset === undefined || charset.canEncode(value)) return textConstant(value, collationConnection);
  // If no conversion is needed, the bytes are kept as sent, even if they are invalid in the character set.
  const client = context.environment.variable('session', 'character_set_client').value;
  if (client === name) return decodeStringConstant(rawLiteralBytes(node), name, context);
  return textConstant(charset.decode(charset.encode(value)) ?? value, collationConnection);
}

/** The number of bytes that an invalid-string error shows. */
const INVALID_BYTES_IN_MESSAGE = 3;

function invalidString(charset: Charset, bytes: Uint8Array): SqlError {
  const from = validPrefixBytes(charset, bytes);
  const shown = Buffer.from(bytes.subarray(from, from + INVALID_BYTES_IN_MESSAGE));
  return sqlErrors.invalidCharacterString(charset.name, shown.toString('hex').toUpperCase());
}

/** Decodes the bytes in the given character set. Invalid bytes give a binary string and a warning. */
function decodeStringConstant(bytes: Uint8Array, charsetName: string, context: BindContext): ConstantExpression {
  if (charsetName === 'binary') return bytesConstant(bytes);
  const charset = requireCharset(charsetName);
  const text = charset.decode(padToCodeUnits(bytes, charset));
  if (text !== undefined) return textConstant(text, collationOf(charsetName));
  const { errno, message } = invalidString(charset, bytes);
  context.warnings.push({ level: 'Warning', errno, message });
  return { ...bytesConstant(bytes), meantAs: fieldTypes.varchar(bytes.length, collationOf(charsetName)) };
}

/** Binds _charset x'…'. Throws if the bytes are invalid in that character set. */
function hexLiteralWithIntroducer(bytes: Uint8Array, name: string): ConstantExpression {
  if (name === 'binary') return bytesConstant(bytes);
  const charset = requireCharset(name);
  const text = charset.decode(padToCodeUnits(bytes, charset));
  if (text === undefined) throw invalidString(charset, bytes);
  return textConstant(text, collationOf(name));
}

function temporalConstant(node: ast.TemporalLiteral, context: BindContext): ConstantExpression {
  const { sqlMode } = context.environment;
  const wrong = (): Error =>
    sqlErrors.wrongValue(node.type === 'timestamp' ? 'DATETIME' : node.type.toUpperCase(), node.value);
  if (node.type === 'time') {
    const parsed = parseTime(node.value);
    if (parsed === undefined || parsed.truncated || parsed.outOfRange) throw wrong();
    return { kind: 'constant', value: parsed.value, type: notNull(fieldTypes.time(fractionDigits(node.value))) };
  }
  const rules = {
    zeroDate: !sqlMode.noZeroDate,
    zeroInDate: !sqlMode.noZeroInDate,
    invalidDates: sqlMode.allowInvalidDates,
  };
  const parsed = parseDateTime(node.value, rules);
  if (parsed === undefined || parsed.truncated) throw wrong();
  const { value, fsp } = parsed;
  const type = node.type === 'date' ? fieldTypes.date() : fieldTypes.datetime(fsp);
  return { kind: 'constant', value, type: { ...type, nullable: false } };
}

function fractionDigits(text: string): number {
  return Math.min(6, /\.(\d*)/.exec(text)?.[1]?.length ?? 0);
}

function collationOf(charset: string): Collation {
  return findCollation(findCharset(charset)?.defaultCollation ?? '') ?? defaultCollation;
}
