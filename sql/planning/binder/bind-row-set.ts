/**
 * Binds a long list of rows in IN as a `RowSet`. Each value is converted as for `=`, so the result does not depend on the
 * length of the list. Rows whose values convert the operands differently form separate sets.
 */

import { type Expression, isHashableEquality, MAX_ROW_SET_WIDTH, RowSet, sqlErrors } from '../../../engine/index.ts';
import {
  argumentsOf,
  combineConditions,
  isVolatile,
  sameExpression,
  sameTypedExpression,
} from '../plan/expressions.ts';
import { type CallBinder, compareItems } from './compare-rows.ts';

/** A shorter list is cheap to plan as an OR, which the stores and the columnar engine evaluate natively. */
const MIN_SET_ROWS = 256;
/** The rows that fit none of so many sets are compared one by one. */
const MAX_SETS = 16;

interface ListedRows {
  readonly operands: readonly Expression[];
  readonly values: Expression[];
}

/** Returns conditions whose OR is `operands IN (rows)`. */
export function compareWithRows(
  binder: CallBinder,
  operands: readonly Expression[],
  rows: readonly (readonly Expression[])[],
): readonly Expression[] {
  const compare = (row: readonly Expression[]): Expression => compareItems(binder, '=', operands, row);
  if (rows.length < MIN_SET_ROWS || operands.length > MAX_ROW_SET_WIDTH || operands.some(isVolatile))
    return rows.map(compare);
  const sets: ListedRows[] = [];
  const others: Expression[] = [];
  for (const row of rows) {
    if (row.length !== operands.length) throw sqlErrors.operandColumns(operands.length);
    const pairs = operands.map((operand, i) => comparedPair(binder, operand, row[i]!));
    const set = setFor(sets, pairs);
    if (set === undefined) others.push(compare(row));
    else for (const pair of pairs) set.values.push(withoutCollationCast(pair[1]!));
  }
  return [...sets.map(conditionOf), ...others];
}

/** Returns the two sides of `operand = value`. The most common ones need no conversion. */
function comparedPair(binder: CallBinder, operand: Expression, value: Expression): readonly Expression[] {
  const areIntegers = value.kind === 'constant' && value.type.name === 'bigint' && operand.type.name.endsWith('int');
  const isPlain = areIntegers && operand.kind === 'column' && operand.type.class === 'int';
  return isPlain ? [operand, value] : argumentsOf(binder.call('=', [operand, value]), '=');
}

/** A cast within one character set changes only the type of a constant, and would be compiled for each value. */
function withoutCollationCast(value: Expression): Expression {
  const [text] = argumentsOf(value, 'cast');
  if (text?.kind !== 'constant' || text.type.class !== 'string' || value.type.class !== 'string') return value;
  const isSameText = typeof text.value === 'string' && text.type.collation.charset === value.type.collation.charset;
  return isSameText ? { kind: 'constant', value: text.value, type: value.type } : value;
}

function setFor(sets: ListedRows[], pairs: readonly (readonly Expression[])[]): ListedRows | undefined {
  if (!pairs.every((pair) => pair.length === 2 && isHashableEquality(pair[0]!, pair[1]!))) return undefined;
  const known = sets.find(({ operands }) =>
    operands.every((operand, i) => sameTypedExpression(operand, pairs[i]![0]!)),
  );
  if (known !== undefined || sets.length >= MAX_SETS) return known;
  sets.push({ operands: pairs.map((pair) => pair[0]!), values: [] });
  return sets.at(-1);
}

/** An operand that has the same value in all rows gets an equality of its own, which can fix the prefix of an index. */
function conditionOf({ operands, values }: ListedRows): Expression {
  const call = RowSet.call(operands, values);
  const set = RowSet.of(call)!;
  const varies = operands.map((_, i) =>
    values.some((value, at) => at % operands.length === i && !sameExpression(value, values[i]!)),
  );
  if (!varies.includes(false)) return call;
  const fixed = argumentsOf(set.equalityWith(0), 'and').filter((_, i) => !varies[i]);
  const rest = set.project((_, i) => varies[i]!);
  return combineConditions('and', rest === undefined ? fixed : [...fixed, rest]);
}
