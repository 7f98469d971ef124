/**
 * Binds ROWS and RANGE window frames. As in MySQL, a frame is rejected if the type of its end bound comes before that
 * of its start bound, as in BETWEEN CURRENT ROW AND 1 PRECEDING.
 */

import {
  asLocalTime,
  Decimal,
  type Expression,
  type FieldType,
  resolveRangeBound,
  sqlErrors,
} from '../../../engine/index.ts';
import type * as ast from '../../../parser/index.ts';
import { isExecutionConstant } from '../plan/expressions.ts';
import type { FrameBound, SortItem, WindowFrame } from '../plan/logical-plan.ts';
import type { ExpressionBinder } from './bind-expression.ts';
import { isNumber } from './parameter-types.ts';

/** `name` is the window's name, for error messages. */
export function bindFrame(
  binder: ExpressionBinder,
  name: string,
  frame: ast.WindowFrame,
  orderBy: readonly SortItem[],
): WindowFrame {
  const { unit, start, end = { kind: 'current-row' } } = frame;
  if (unit === 'groups') throw sqlErrors.notSupportedYet('GROUPS');
  if (frame.exclusion !== undefined) throw sqlErrors.notSupportedYet('EXCLUDE');
  checkFrameBounds(name, start, end);
  const bound = (node: ast.FrameBound): FrameBound => {
    if (node.kind !== 'preceding' && node.kind !== 'following') return { kind: node.kind };
    if (unit === 'rows' && node.unit !== undefined) throw sqlErrors.windowRowsIntervalUse(name);
    const amount = binder.with({ fixLiterals: true }).bind(node.value);
    checkFrameOffset(name, amount, unit === 'rows');
    if (unit === 'rows') return { kind: 'rows', sign: node.kind === 'preceding' ? -1 : 1, count: amount };
    const key = rangeFrameSortKey(name, orderBy, node.unit);
    const direction = { direction: node.kind, amount, ...(node.unit === undefined ? {} : { unit: node.unit }) };
    return {
      kind: 'range',
      target: resolveRangeBound(key.expression, direction, key.descending, binder.resolveOptions),
    };
  };
  return { unit, start: bound(start), end: bound(end) };
}

/** Returns the window's sort key. Intervals are added to local times, so a frame with one must be sorted by those. */
export function frameKey(binder: ExpressionBinder, frame: ast.WindowFrame | undefined, key: Expression): Expression {
  if (frame?.unit !== 'range' || binder.resolveOptions.hasFixedTimeZone === true) return key;
  const hasOffset = [frame.start, frame.end].some((end) => end?.kind === 'preceding' || end?.kind === 'following');
  return hasOffset ? asLocalTime(key) : key;
}

const BOUND_ORDER: Readonly<Record<ast.FrameBound['kind'], number>> = {
  'unbounded-preceding': 0,
  preceding: 1,
  'current-row': 2,
  following: 3,
  'unbounded-following': 4,
};

function checkFrameBounds(name: string, start: ast.FrameBound, end: ast.FrameBound): void {
  if (start.kind === 'unbounded-following') throw sqlErrors.windowFrameStartIllegal(name);
  if (end.kind === 'unbounded-preceding') throw sqlErrors.windowFrameEndIllegal(name);
  if (BOUND_ORDER[start.kind] > BOUND_ORDER[end.kind]) throw sqlErrors.windowFrameIllegal(name);
}

/** Validates a frame offset: a row count for ROWS, or a distance from the ORDER BY value for RANGE. */
function checkFrameOffset(name: string, amount: Expression, isCount: boolean): void {
  if (!isExecutionConstant(amount) || (amount.kind === 'parameter' && amount.origin === 'subquery')) {
    throw sqlErrors.windowRangeBoundNotConstant(name);
  }
  if (isNegative(amount)) throw sqlErrors.windowFrameIllegal(name);
  const { class: kind } = amount.type;
  if (!isCount || kind === 'int') return;
  if (amount.kind === 'constant') throw sqlErrors.windowFrameIllegal(name);
  // Client libraries send numbers as DOUBLE or as strings, so those types are accepted.
  if (kind === 'decimal') throw sqlErrors.wrongArguments('EXECUTE');
}

/** NULL is treated as negative. */
function isNegative(amount: Expression): boolean {
  if (amount.kind === 'call') return amount.name === 'unary -' && !isNegative(amount.args[0] as Expression);
  if (amount.kind !== 'constant') return false;
  const { value } = amount;
  if (typeof value === 'string') return value.trimStart().startsWith('-');
  return value === null || (value instanceof Decimal ? value.sign < 0 : Number(value) < 0);
}

function isTemporal({ class: kind }: FieldType): boolean {
  return kind === 'datetime' || kind === 'time';
}

/** Returns the ORDER BY item to which the offsets of a RANGE frame apply. */
function rangeFrameSortKey(name: string, orderBy: readonly SortItem[], unit: string | undefined): SortItem {
  const [key] = orderBy;
  if (key === undefined || orderBy.length > 1) throw sqlErrors.windowRangeFrameOrderType(name);
  const { type } = key.expression;
  if (!isTemporal(type) && !isNumber(type)) throw sqlErrors.windowRangeFrameOrderType(name);
  if (isTemporal(type) && unit === undefined) throw sqlErrors.windowRangeFrameTemporalType(name);
  if (isNumber(type) && unit !== undefined) throw sqlErrors.windowRangeFrameNumericType(name);
  return key;
}
