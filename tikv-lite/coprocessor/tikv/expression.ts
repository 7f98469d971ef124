/**
 * Translates expressions for TiKV. This file is the list of what may be pushed down to it; everything else throws
 * WireError. Add to the list only what `npm run test:pushdown` generates and has compared on a real TiKV.
 *
 * An operation is listed if TiKV either computes the same value as Shoal, or raises an error or a warning. TiKV may
 * raise more of them than Shoal, because the gateway then evaluates the rows itself. It must never raise fewer.
 *
 * TiKV converts no argument by itself, and evaluates all branches of IF, AND and the like.
 */

import { tipb } from '../../../base/rpc/index.ts';
import {
  type CallExpression,
  type Collation,
  compileExpression,
  type DateTime,
  type Datum,
  Decimal,
  type Expression,
  type FieldType,
  fieldTypes,
  INT64_MAX,
  localTimeOperand,
} from '../../../engine/index.ts';
import { DagEvaluation } from '../dag-evaluation.ts';
import type { CoprocessorRequest } from '../request.ts';
import { signatureOf } from '../signatures.ts';
import { expressionToProto } from '../wire/expression.ts';
import { fieldTypeToProto } from '../wire/field-type.ts';
import { isRepresentable, MAX_DECIMAL_DIGITS, MAX_DECIMAL_SCALE, utcOfInstant, utcOfLocalTime } from './constants.ts';
import type { ScanColumn } from './scan.ts';
import {
  BINARY,
  type CollationUse,
  miscollatedUtf8Prefixes,
  SIGNED_BIGINT_TYPE,
  throwUnsupported,
  tikvCollationOf,
  tikvTypeOf,
  UNSIGNED_BIGINT_TYPE,
} from './types.ts';

/** The signatures that Shoal's own stores lack or number differently. */
export const TIKV_SIGNATURES = { 'int as real': 2, 'int as decimal': 4, 'binary instr': 7025 } as const;

const MAX_DEPTH = 64;
const MAX_ENUM_MEMBERS = 1024;
const BACKSLASH = 92;
/** TiKV computes decimals in nine words of nine digits, and silently drops fraction digits that do not fit. */
const DECIMAL_WORDS = 9;
const WORD_DIGITS = 9;
const INTEGER_AS_DECIMAL = fieldTypes.decimal(20, 0);

const UNORDERED_COMPARISONS: ReadonlySet<string> = new Set(['=', '<>', '<=>', 'in', 'like']);
const COMPARISONS: ReadonlySet<string> = new Set([...UNORDERED_COMPARISONS, '<', '<=', '>', '>=']);
const NEGATED_PREDICATES: Readonly<Record<string, string>> = {
  'is not null': 'is null',
  'is not true': 'is true',
  'is not false': 'is false',
};

/** The values of one execution. While a statement is planned there are none, and every parameter counts as NULL. */
export type ExecutionInputs = Pick<CoprocessorRequest, 'parameters' | 'settings'>;

/** Translates the expressions of one DAG. The results are trees over TiKV's scan columns, in the types of `types.ts`. */
export class ExpressionTranslator {
  readonly #execution: ExecutionInputs | undefined;
  readonly #runtimeChecks: Expression[] = [];
  readonly #runtimeCheckedColumns = new Set<number>();
  /** The input of the current executor. It is undefined for an expression that is checked on its own. */
  columns: readonly ScanColumn[] | undefined;

  constructor(execution?: ExecutionInputs) {
    this.#execution = execution;
  }

  /** Returns the conditions that TiKV must evaluate before the expressions that were translated since the last call. */
  takeGuards(): readonly Expression[] {
    return this.#runtimeChecks.splice(0);
  }

  condition(expression: Expression, depth = 0): Expression {
    if (expression.type.class !== 'int') throwUnsupported(`a condition of type ${expression.type.name}`);
    return this.value(expression, depth);
  }

  value(expression: Expression, depth = 0): Expression {
    if (depth > MAX_DEPTH) throwUnsupported('a deeply nested expression');
    if (expression.kind === 'call') return this.#translateCall(expression, depth + 1);
    const type = tikvTypeOf(expression.type);
    if (expression.kind === 'column') return columnAt(this.columns?.[expression.index]?.position ?? 0, type);
    const value = this.constantValue(expression);
    if (value !== null && expression.type.name === 'timestamp')
      return constant(this.#convertToUtc(value, utcOfInstant), type);
    return constant(typeof value === 'string' ? Buffer.from(value, 'utf8') : value, type);
  }

  /** Returns the value of a constant or a parameter. */
  constantValue(expression: Expression): Datum {
    if (!isFixed(expression) || expression.type.class === 'json') throwUnsupported('a computed constant');
    if (expression.kind === 'parameter' && expression.mayFail === true) throwUnsupported('a subquery that may fail');
    const value =
      expression.kind === 'constant' ? expression.value : (this.#execution?.parameters[expression.index] ?? null);
    if (value !== null && !isRepresentable(value, expression.type))
      throwUnsupported(`this ${expression.type.name} value`);
    return value;
  }

  /**
   * Prepares a translated value of the Shoal type `type` for grouping or sorting. TiKV takes the collation and the
   * signedness of a bare column from the scan, so the value is wrapped in a call whose result has them.
   */
  sortKey(translated: Expression, type: FieldType, use: CollationUse): Expression {
    const collation = this.#collate([translated], type, use);
    return call('coalesce', [translated], type.class === 'string' ? fieldTypes.longtext(collation) : tikvTypeOf(type));
  }

  /** Returns the collation for comparing the operands, and guards against the strings that TiKV would get wrong. */
  #collate(operands: readonly Expression[], type: FieldType, use: CollationUse): Collation {
    const collation = tikvCollationOf(type, use);
    const misweighed = miscollatedUtf8Prefixes(collation);
    if (misweighed.length === 0) return collation;
    for (const leaf of operands.flatMap(stringLeafOperands)) {
      if (leaf.kind === 'constant' && misweighed.some((bytes) => (leaf.value as Buffer | null)?.includes(bytes)))
        throwUnsupported('a character that TiKV weighs differently');
      if (leaf.kind !== 'column' || this.#runtimeCheckedColumns.has(leaf.index)) continue;
      this.#runtimeCheckedColumns.add(leaf.index);
      const found = misweighed.map((bytes) => call('binary instr', [leaf, constant(bytes, BINARY)]));
      this.#runtimeChecks.push(failIf(balancedCallTree('or', found)));
    }
    return collation;
  }

  #convertToUtc(local: Datum, convert: typeof utcOfInstant): Datum {
    const zone = this.#execution?.settings.timeZone;
    return zone === undefined || local === null ? null : convert(local as DateTime, zone);
  }

  #translateCall(node: CallExpression, depth: number): Expression {
    const { name, args } = node;
    if (COMPARISONS.has(name)) return this.#translateEnumPredicate(node) ?? this.#translateComparison(node, depth);
    const negated = NEGATED_PREDICATES[name];
    if (negated !== undefined) return call('not', [this.#translateCall({ ...node, name: negated }, depth + 1)]);
    const [first] = args;
    if (first === undefined) throwUnsupported(name);
    const type = tikvTypeOf(node.type);
    const values = (): Expression[] => args.map((arg) => this.value(arg, depth));
    const integers = (): Expression[] => args.map((arg) => this.condition(arg, depth));
    switch (name) {
      case 'and':
      case 'or':
        return balancedCallTree(name, integers());
      case 'xor':
      case 'not':
      case 'is true':
      case 'is false':
      case '&':
      case '|':
      case '^':
        return call(name, integers(), type);
      case 'is null':
      case 'isnull':
      case 'length':
      case 'octet_length':
        return call(name, values(), type);
      case '+':
      case '-':
      case '*':
      case 'unary -':
      case '%':
      case 'mod':
      case 'div':
        return checkedArithmetic(node, call(name, values(), type));
      case 'if':
      case 'case':
      case 'ifnull':
      case 'coalesce':
        return this.#translateConditional(node, depth);
      case 'cast':
      case 'to decimal':
        return implicitCast(this.value(first, depth), first.type, node.type);
      case 'cast as':
        return this.#widenedConstant(first, node.type);
      case 'year':
      case 'month':
      case 'day':
      case 'dayofmonth':
      case 'date':
        if (first.type.class !== 'datetime' || first.type.name === 'timestamp') break;
        return call(name, values(), type);
    }
    return throwUnsupported(name);
  }

  #translateComparison({ name, args }: CallExpression, depth: number): Expression {
    const { type } = args[0] as Expression;
    if (args.some((arg) => arg.type.class !== type.class)) throwUnsupported('a comparison of different types');
    if (name === 'like' && args.length > 2) throwUnsupported('LIKE with an escape character');
    const hasTimestamp = args.some((arg) => arg.type.name === 'timestamp' || localTimeOperand(arg) !== undefined);
    const operands = hasTimestamp ? this.#timestampOperands(args, depth) : args.map((arg) => this.value(arg, depth));
    const collation = this.#collate(operands, type, UNORDERED_COMPARISONS.has(name) ? 'equality' : 'order');
    if (name === 'in' && type.class === 'int' && hasAmbiguousBits(operands))
      throwUnsupported('IN over both integer ranges');
    // TiKV takes the collation from the type of the result, and LIKE takes the character set from its operands.
    const result = { ...SIGNED_BIGINT_TYPE, collation };
    if (name !== 'like') return call(name, operands, result);
    const texts = operands.map((operand) => ({
      ...operand,
      type: type.class === 'string' ? fieldTypes.longtext(collation) : BINARY,
    }));
    return call(name, [...texts, constant(BACKSLASH)], result);
  }

  /** Translates the operands of a comparison with a TIMESTAMP to UTC. See `timestamp-comparison.ts` in the engine. */
  #timestampOperands(args: readonly Expression[], depth: number): Expression[] {
    if (args.every(({ type }) => type.name === 'timestamp')) return args.map((arg) => this.value(arg, depth));
    if (args.filter((arg) => !isFixed(arg)).length !== 1) throwUnsupported('a comparison of local times');
    return args.map((arg) => {
      if (isFixed(arg))
        return constant(this.#convertToUtc(this.constantValue(arg), utcOfLocalTime), tikvTypeOf(arg.type));
      const timestamp = localTimeOperand(arg) ?? arg;
      if (timestamp.type.name !== 'timestamp' || isFixed(timestamp)) throwUnsupported('a comparison of local times');
      return this.value(timestamp, depth);
    });
  }

  /**
   * Translates a comparison of an ENUM column's text with constants. The gateway compares each member, under any
   * collation, and TiKV only looks up the stored number.
   */
  #translateEnumPredicate(node: CallExpression): Expression | undefined {
    const [operand, ...others] = node.args.filter((arg) => !isFixed(arg));
    let column: Expression | undefined = operand;
    while (column?.kind === 'call' && column.name === 'cast' && column.args[0]?.type.charset === column.type.charset)
      column = column.args[0];
    if (column?.kind !== 'column' || column.type.class !== 'enum' || others.length > 0) return undefined;
    const members = column.type.elements.length;
    const isPlain = node.name !== '<=>' && (node.name !== 'like' || node.args.length === 2);
    if (!isPlain || operand?.type.class !== 'string' || members > MAX_ENUM_MEMBERS) return undefined;
    for (const arg of node.args) if (arg !== operand) this.constantValue(arg);
    const stored = this.value(column);
    if (this.#execution === undefined) return call('is null', [stored]);

    const evaluation = new DagEvaluation(this.#execution.parameters, this.#execution.settings, () => undefined);
    const { evaluateRow } = compileExpression(node);
    const row: Datum[] = [];
    // Number 0 is the empty string that replaces an invalid value. The number after the last keeps the lists non-empty.
    const lists = [0, 1].map(() => [stored, constant(members + 1, UNSIGNED_BIGINT_TYPE)]);
    for (let number = 0; number <= members; number++) {
      row[column.index] = number;
      const outcome = evaluateRow(row, evaluation);
      if (outcome !== null) lists[Number(outcome)]?.push(constant(number, UNSIGNED_BIGINT_TYPE));
    }
    const branches = lists.flatMap((list, outcome) => [call('in', list), constant(outcome)]);
    return call('case', branches);
  }

  /** Translates a constant that is cast to a decimal type that holds it exactly, as is the 0 in `COALESCE(price, 0)`. */
  #widenedConstant(operand: Expression, type: FieldType): Expression {
    const isExact = operand.type.class === 'int' || operand.type.class === 'decimal';
    if (!isExact || type.class !== 'decimal') throwUnsupported('an explicit cast');
    const value = this.constantValue(operand);
    if (value === null) return constant(null, tikvTypeOf(type));
    const decimal = value instanceof Decimal ? value : Decimal.fromInt(value as number | bigint);
    const fits = decimal.scale <= type.scale && decimal.integerDigits <= type.length - type.scale;
    if (!fits || (type.unsigned && decimal.coefficient < 0)) throwUnsupported('a cast that changes a value');
    return constant(decimal.round(type.scale), tikvTypeOf(type));
  }

  #translateConditional({ name, args, type }: CallExpression, depth: number): Expression {
    const isCondition = (i: number): boolean =>
      name === 'if' ? i === 0 : name === 'case' && i % 2 === 0 && i + 1 < args.length;
    const translated = args.map((arg, i) => {
      if (isCondition(i)) return this.condition(arg, depth);
      if (isFixed(arg) && arg.type.class === 'null') return constant(null, tikvTypeOf(type));
      const value = this.value(arg, depth);
      const number = value.kind === 'constant' && arg.type.class === 'int' ? Number(value.value) : -1;
      const isSmall = number >= 0 && number < Number(INT64_MAX);
      return isBitCompatibleWith(arg, type, isSmall) ? value : throwUnsupported(`${name} over different types`);
    });
    return call(name, translated, tikvTypeOf(type));
  }
}

function isFixed(expression: Expression): expression is Extract<Expression, { kind: 'constant' | 'parameter' }> {
  return expression.kind === 'constant' || expression.kind === 'parameter';
}

function isUtf8({ class: typeClass, charset }: FieldType): boolean {
  return typeClass === 'string' && charset.name.startsWith('utf8mb');
}

/**
 * Returns whether the expression's values mean the same as values of `type`, although TiKV keeps only their bits. A
 * small constant is the same whether it is signed or not.
 */
function isBitCompatibleWith(expression: Expression, type: FieldType, isSmall: boolean): boolean {
  const own = expression.type;
  if (own.class !== type.class || type.class === 'json') return false;
  if (type.class === 'datetime') return (own.name === 'timestamp') === (type.name === 'timestamp');
  if (type.class !== 'int' || own.unsigned === type.unsigned || isSmall) return true;
  return own.unsigned && expression.kind === 'column' && own.name !== 'bigint' && own.name !== 'bit';
}

/** TiKV keeps one signedness for each bit pattern in an IN list, so −1 would displace 2^64 − 1. */
function hasAmbiguousBits(operands: readonly Expression[]): boolean {
  const values = operands.flatMap((each) => (each.kind === 'constant' ? [Number(each.value)] : []));
  return values.some((value) => value < 0) && values.some((value) => value >= Number(INT64_MAX));
}

/** Returns the columns and constants whose value a translated string expression may have. */
function stringLeafOperands(expression: Expression): Expression[] {
  if (expression.type.class !== 'bytes') return [];
  return expression.kind === 'call' ? expression.args.flatMap(stringLeafOperands) : [expression];
}

function implicitCast(operand: Expression, from: FieldType, to: FieldType): Expression {
  if (to.vector !== undefined) throwUnsupported('a cast to a vector');
  const isInteger = from.class === 'int' || from.class === 'enum';
  if (isInteger && to.name === 'double') return call('int as real', [operand], tikvTypeOf(to));
  if (isInteger && to.class === 'decimal') return call('int as decimal', [operand], INTEGER_AS_DECIMAL);
  const keepsValue =
    (from.class === 'enum' && to.name === 'bigint') ||
    (from.class === 'real' && to.name === 'double') ||
    (from.class === 'string' && to.class === 'string' && from.charset === to.charset) ||
    // Strings are stored in UTF-8, whatever their character set.
    (isUtf8(from) && (to.class === 'bytes' || (to.class === 'string' && to.charset.name === 'utf8mb4'))) ||
    (from.class === 'datetime' && from.name !== 'timestamp' && to.name === 'datetime');
  return keepsValue ? operand : throwUnsupported(`a cast from ${from.name} to ${to.name}`);
}

/** Returns `translated` if TiKV computes the arithmetic operation `node` with the same range and precision. */
function checkedArithmetic(node: CallExpression, translated: CallExpression): Expression {
  const { name, args, type } = translated;
  if (node.args.some((arg) => arg.type.class !== node.type.class)) throwUnsupported(`${name} over different types`);
  const isDivision = name === '%' || name === 'mod' || name === 'div';
  if (isDivision) {
    // TiKV does not warn about a division by zero, and panics on the remainder of the smallest integer and −1.
    const divisor = args[1];
    const isSafe = divisor?.kind === 'constant' && (divisor.value === null || Number(divisor.value) > 0);
    if (type.class !== 'int' || !isSafe) throwUnsupported(`${name} without a positive constant divisor`);
  }
  if (type.class === 'int') {
    const deciding = name === 'unary -' ? [] : name === '%' || name === 'mod' ? args.slice(0, 1) : args;
    if (type.unsigned !== deciding.some((arg) => arg.type.unsigned)) throwUnsupported(`${name} with a change of sign`);
  } else if (type.class === 'decimal') {
    const { integer, scale } = digitsOf(translated);
    const words = args.map(digitsOf).map((each) => decimalWordCount(each.integer) + 1 + decimalWordCount(each.scale));
    const fits = name !== '*' || words.reduce((sum, count) => sum + count) <= DECIMAL_WORDS;
    if (!fits || scale > Math.min(type.scale, MAX_DECIMAL_SCALE) || integer + scale > MAX_DECIMAL_DIGITS)
      throwUnsupported(`${name} over very long decimals`);
  } else if (type.class !== 'real') throwUnsupported(`${name} over ${node.type.name}`);
  return translated;
}

function decimalWordCount(digits: number): number {
  return Math.ceil(digits / WORD_DIGITS);
}

/** Returns the most digits that a translated decimal expression can have before and after the point. */
export function digitsOf(expression: Expression): { readonly integer: number; readonly scale: number } {
  const { type } = expression;
  if (expression.kind === 'constant') {
    const value = expression.value as Decimal | null;
    return { integer: value?.integerDigits ?? 0, scale: value?.scale ?? 0 };
  }
  if (expression.kind !== 'call') return { integer: type.length - type.scale, scale: type.scale };
  const { name, args } = expression;
  if (name === 'int as decimal') {
    const [operand] = args;
    return { integer: operand?.kind === 'constant' ? String(operand.value ?? 0).length : type.length, scale: 0 };
  }
  const parts = args.filter((arg) => arg.type.class === 'decimal').map(digitsOf);
  const combine = (a: number, b: number): number => (name === '*' ? a + b : Math.max(a, b));
  const carry = name === '+' || name === '-' ? 1 : 0;
  return {
    integer: parts.map(({ integer }) => integer).reduce(combine, 0) + carry,
    scale: parts.map(({ scale }) => scale).reduce(combine, 0),
  };
}

/* ------------------------------------------------------------------ translated trees */

export function columnAt(position: number, type: FieldType): Expression {
  return { kind: 'column', index: position, type, name: '' };
}

export function constant(value: Datum, type: FieldType = SIGNED_BIGINT_TYPE): Expression {
  return { kind: 'constant', value, type };
}

export function call(name: string, args: readonly Expression[], type: FieldType = SIGNED_BIGINT_TYPE): CallExpression {
  return { kind: 'call', name, args, type };
}

/** Combines operands with a binary operator into a balanced tree, because TiKV limits the depth of a message. */
export function balancedCallTree(name: string, operands: readonly Expression[]): Expression {
  if (operands.length === 1) return operands[0] as Expression;
  const half = operands.length >> 1;
  return call(name, [balancedCallTree(name, operands.slice(0, half)), balancedCallTree(name, operands.slice(half))]);
}

/** Returns a condition that keeps every row, but fails the request with an overflow if `test` is true for one. */
export function failIf(test: Expression): Expression {
  return call('+', [call('is true', [test]), constant(INT64_MAX)]);
}

const IDENTITY_SCOPE = { column: (index: number) => index, parameter: () => null };

export function translatedToProto(expression: Expression): tipb.Expr {
  if (expression.kind !== 'call') return expressionToProto(expression, IDENTITY_SCOPE);
  const { name, args, type } = expression;
  return {
    tp: tipb.ExprType.ScalarFunc,
    sig: TIKV_SIGNATURES[name as keyof typeof TIKV_SIGNATURES] ?? signatureOf(expression) ?? throwUnsupported(name),
    children: args.map(translatedToProto),
    fieldType: fieldTypeToProto(type),
    orderBy: [],
  };
}
