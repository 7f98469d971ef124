/**
 * Lets a condition use an index whose column only approximates the condition's expression. It derives a weaker condition
 * on the column, which every matching row satisfies. The original condition stays as a filter, so both together select the
 * same rows as it does alone. This holds only where NULL counts as false, as in the conjuncts of WHERE and ON.
 *
 * Fitting a value to a type keeps its order, so `expression >= x` implies `column >= fit(x)`.
 */

import { asColumnValue, type Expression, type FieldType, fieldTypes } from '../../../../engine/index.ts';
import {
  columnOf,
  columnUids,
  combineConditions,
  isExecutionConstant,
  isNull,
  isVolatile,
  readsAnyColumn,
} from '../../plan/expressions.ts';
import type { FromScope } from '../scope.ts';
import type { Agreement } from './agreement.ts';

export interface ApproximateCopy {
  readonly column: Expression;
  readonly agreement: Exclude<Agreement, 'exact'>;
  /** A longer string was cut to this many characters. */
  readonly cutAt?: number | undefined;
  /** The column may be NULL in a row for which the expression has a value. */
  readonly mayBeMissing?: boolean | undefined;
}

type CallExpression = Extract<Expression, { kind: 'call' }>;
type Operator = '=' | '<=' | '>=';

const copies = new WeakMap<Expression, ApproximateCopy>();

/** The operators without their strictness, for an expression on the left and on the right. */
const WEAKER_OPERATORS: Readonly<Record<string, readonly [Operator, Operator]>> = {
  '=': ['=', '='],
  '<': ['<=', '>='],
  '<=': ['<=', '>='],
  '>': ['>=', '<='],
  '>=': ['>=', '<='],
};
/** Distinct decimals with at most this many digits convert to distinct doubles. */
const DOUBLE_DIGITS = 15;
const CONDITION_TYPE: FieldType = { ...fieldTypes.boolean(), nullable: true };

/** Records that an indexed column approximates the expression, and returns the expression. */
export function withApproximateCopy(expression: Expression, copy: ApproximateCopy): Expression {
  copies.set(expression, copy);
  return expression;
}

/** Returns the conjuncts, followed by the conditions on indexed columns that they imply. */
export function withImpliedConditions(conditions: Expression[], scope: FromScope): Expression[] {
  if (scope.indexed.length === 0) return conditions;
  return [...conditions, ...conditions.flatMap((condition) => impliedBy(condition, scope) ?? [])];
}

function impliedBy(condition: Expression, scope: FromScope): Expression | undefined {
  if (condition.kind !== 'call') return undefined;
  const { name, args } = condition;
  if (name === 'and' || name === 'or') {
    const implied = args.map((arg) => impliedBy(arg, scope));
    if (implied.every((each) => each === undefined) || isVolatile(condition)) return undefined;
    const parts = implied.flatMap((each, i) => each ?? (name === 'or' ? (args[i] as Expression) : []));
    return combineConditions(name, parts);
  }
  for (const side of Object.hasOwn(WEAKER_OPERATORS, name) ? [0, 1] : [0]) {
    const operand = args[side];
    const copy = operand && copyOf(operand, scope);
    if (operand === undefined || copy === undefined) continue;
    const own = columnUids(operand);
    if (args.some((arg, i) => i !== side && (isVolatile(arg) || readsAnyColumn(arg, own)))) continue;
    const implied = impliedOnCopy(condition, side, copy);
    if (implied === undefined) continue;
    return copy.mayBeMissing === true ? combineConditions('or', [implied, isNull(copy.column)]) : implied;
  }
  return undefined;
}

/** Looks through the cast that a comparison adds, if it keeps the order of values. */
function copyOf(operand: Expression, scope: FromScope): ApproximateCopy | undefined {
  if (operand.kind === 'column') {
    const column = scope.withUid(operand.index);
    const stored = scope.indexed.find((each) => each.column.uid === column?.storedUid)?.column;
    return stored && column?.isDateOfTimestamp === true ? { column: columnOf(stored), agreement: 'zoned' } : undefined;
  }
  if (operand.kind !== 'call') return undefined;
  const [inner] = operand.name === 'cast' || operand.name === 'to decimal' ? operand.args : [];
  return copies.get(operand) ?? (inner && keepsOrder(inner.type, operand.type) ? copyOf(inner, scope) : undefined);
}

function keepsOrder(from: FieldType, to: FieldType): boolean {
  if (from.class === 'int' || from.class === 'decimal') return to.class === 'decimal' || to.class === 'real';
  if (from.class === 'string') return to.class === 'string' && from.collation.charset === to.collation.charset;
  return from.name === 'date' && to.name === 'datetime';
}

function impliedOnCopy({ name, args }: CallExpression, side: number, copy: ApproximateCopy): Expression | undefined {
  const compared = (args[side] as Expression).type;
  const [first, ...rest] = args.filter((_, i) => i !== side) as [Expression, ...Expression[]];
  const compare = (operator: Operator, value: Expression): Expression | undefined =>
    comparison(copy, compared, operator, value);
  const all = (joint: 'and' | 'or', parts: readonly (Expression | undefined)[]): Expression | undefined =>
    parts.every((part) => part !== undefined) ? combineConditions(joint, parts) : undefined;
  switch (name) {
    case 'is null':
      return copy.column.type.nullable && copy.agreement !== 'parsed' ? isNull(copy.column) : undefined;
    case 'between':
      return all('and', [compare('>=', first), compare('<=', rest[0] as Expression)]);
    case 'in': {
      const values = [first, ...rest];
      if (copy.agreement === 'zoned')
        return all(
          'or',
          values.map((value) => compare('=', value)),
        );
      const fitted = values.map((value) => fit(copy, compared, value));
      return fitted.every((value) => value !== undefined)
        ? call('in', [columnAs(copy, compared), ...fitted])
        : undefined;
    }
    case 'like': {
      if (rest.length > 0 || compared.class !== 'string' || first.type.class !== 'string') return undefined;
      const { cutAt } = copy;
      const pattern = cutAt === undefined ? first : call('like prefix', [first], { ...first.type, length: cutAt });
      return call('like', [columnAs(copy, compared), pattern]);
    }
    default: {
      const operator = WEAKER_OPERATORS[name]?.[side];
      return operator && compare(operator, first);
    }
  }
}

function comparison(
  copy: ApproximateCopy,
  compared: FieldType,
  operator: Operator,
  value: Expression,
): Expression | undefined {
  if (copy.agreement !== 'zoned') {
    const fitted = fit(copy, compared, value);
    return fitted && call(operator, [columnAs(copy, compared), fitted]);
  }
  if (!isExecutionConstant(value) || (value.type.name !== 'date' && value.type.name !== 'datetime')) return undefined;
  return combineConditions('and', [
    ...(operator === '<=' ? [] : [call('>=', [copy.column, call('earliest date', [value], value.type)])]),
    ...(operator === '>=' ? [] : [call('<=', [copy.column, call('latest date', [value], value.type)])]),
  ]);
}

/** Returns what the column would hold for `value`, or undefined if that says nothing about the comparison. */
function fit(
  { column: { type }, cutAt }: ApproximateCopy,
  compared: FieldType,
  value: Expression,
): Expression | undefined {
  if (value.type.class !== compared.class) return undefined;
  if (type.class === 'string') {
    if (cutAt === undefined) return value;
    // In other collations, equal strings can have different lengths, and then have different prefixes.
    if (!compared.collation.name.endsWith('_bin')) return undefined;
    return asColumnValue(value, { ...fieldTypes.varchar(cutAt, compared.collation), nullable: true });
  }
  if (type.class !== 'int' && type.class !== 'decimal') return value;
  const isCoarse = compared.class === 'real' && (type.name === 'bigint' || type.length > DOUBLE_DIGITS);
  return isCoarse ? undefined : asColumnValue(value, { ...type, nullable: true });
}

/** Gives a string column the collation of the comparison. */
function columnAs({ column }: ApproximateCopy, compared: FieldType): Expression {
  const isSame = compared.class !== 'string' || compared.collation === column.type.collation;
  return isSame ? column : call('cast', [column], { ...compared, nullable: true });
}

function call(name: string, args: readonly Expression[], type = CONDITION_TYPE): Expression {
  return { kind: 'call', name, args, type };
}
