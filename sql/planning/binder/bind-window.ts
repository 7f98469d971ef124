/** Binds window functions. Calls with the same window are evaluated by one WindowPlan. */

import {
  asLocalTime,
  Decimal,
  type Expression,
  isNumeric,
  isTemporal,
  padToCommonScale,
  resolveRangeBound,
  resolveWindowFunction,
  roundedToDeclaredScale,
  sqlErrors,
} from '../../../engine/index.ts';
import type * as ast from '../../../parser/index.ts';
import { isExecutionConstant, mapSortItems, sameExpressions } from '../plan/expressions.ts';
import type { FrameBound, SortItem, WindowFrame } from '../plan/logical-plan.ts';
import { sortKeys } from '../plan/plan-walk.ts';
import { hasWindowCall } from './ast-walk.ts';
import { bindSortItem, resultCoercibility } from './bind-aggregate.ts';
import type { ExpressionBinder } from './bind-expression.ts';
import type { PendingWindow, WindowCollector } from './block.ts';
import { typeOperands } from './parameter-types.ts';

/** For each function, the position of the argument that counts rows. A literal there must be an integer. */
const COUNT_ARGUMENT_INDEXES: Readonly<Record<string, number>> = { ntile: 0, nth_value: 1, lag: 1, lead: 1 };

const UNNAMED_WINDOW = '<unnamed window>';

/** Throws if a named window inherits from an unknown window or in a cycle, even if it is unused. */
export function checkNamedWindows(windows: WindowCollector): void {
  for (const name of windows.named.keys()) namedWindow(windows, name, 0);
}

export function bindWindowCall(binder: ExpressionBinder, node: ast.WindowFunction | ast.AggregateFunction): Expression {
  const { windows } = binder.options;
  const isInPlace = windows !== undefined && binder.clause !== 'having clause';
  if (!isInPlace || node.over === undefined) throw sqlErrors.windowInvalidWindowFuncUse(node.name);
  if (node.kind === 'window-function') rejectUnsupportedOptions(node);
  const inner = binder.with({ windows: undefined, aliases: 'none' });
  const bound = inner.with({ literals: 'constant' }).bindAll(node.args);
  const args = typeOperands(binder.context, node.name, bound).args.map(padToCommonScale).map(roundedToDeclaredScale);
  const position = args[COUNT_ARGUMENT_INDEXES[node.name] ?? -1];
  if (position !== undefined && !isValidCountArgument(position)) throw sqlErrors.wrongArguments(node.name);
  const distinct = node.kind === 'aggregate' && node.distinct;
  const descriptor = resolveWindowFunction(node.name, args, { distinct }, binder.context.resolveOptions);
  const specification = resolveWindow(windows, node.over);
  const name = node.over.kind === 'window-name' ? node.over.name.name : UNNAMED_WINDOW;
  const window = findOrAddWindow(inner, windows, specification, name);
  const uid = binder.context.nextUid();
  window.calls.push({ uid, descriptor });
  return {
    kind: 'column',
    index: uid,
    type: descriptor.type,
    name: node.name,
    coercibility: resultCoercibility(descriptor),
  };
}

const MAX_COUNT_ARGUMENT = 2n ** 63n - 1n;

function isValidCountArgument(argument: Expression): boolean {
  if (argument.kind !== 'constant') return argument.kind !== 'column';
  const { value, type } = argument;
  return type.class === 'int' && (typeof value !== 'bigint' || value <= MAX_COUNT_ARGUMENT);
}

/** Rejects standard SQL options that MySQL does not support. */
function rejectUnsupportedOptions({ fromLast, nulls }: ast.WindowFunction): void {
  if (fromLast) throw sqlErrors.notSupportedYet('FROM LAST');
  if (nulls === 'ignore') throw sqlErrors.notSupportedYet('IGNORE NULLS');
}

/** Follows window names and inheritance to one full specification. */
function resolveWindow(windows: WindowCollector, over: ast.Window): ast.WindowSpecification {
  if (over.kind === 'window-name') return namedWindow(windows, over.name.name, 0);
  return inheritWindowSpec(windows, over.specification, UNNAMED_WINDOW, 0);
}

function namedWindow(windows: WindowCollector, name: string, depth: number): ast.WindowSpecification {
  const found = windows.named.get(name.toLowerCase());
  if (found === undefined) throw sqlErrors.windowNoSuchWindow(name);
  if (depth > windows.named.size) throw sqlErrors.windowCircularityInWindowGraph();
  return inheritWindowSpec(windows, found, name, depth + 1);
}

function inheritWindowSpec(
  windows: WindowCollector,
  specification: ast.WindowSpecification,
  name: string,
  depth: number,
): ast.WindowSpecification {
  if (specification.name === undefined) return specification;
  const base = specification.name.name;
  const parent = namedWindow(windows, base, depth);
  if (specification.partitionBy.length > 0) throw sqlErrors.windowNoChildPartitioning();
  if (parent.frame !== undefined) throw sqlErrors.windowNoInheritFrame(base);
  if (parent.orderBy.length > 0 && specification.orderBy.length > 0) {
    throw sqlErrors.windowNoRedefineOrderBy(name, base);
  }
  return { ...parent, orderBy: [...parent.orderBy, ...specification.orderBy], frame: specification.frame };
}

function findOrAddWindow(
  binder: ExpressionBinder,
  windows: WindowCollector,
  specification: ast.WindowSpecification,
  name: string,
): PendingWindow {
  const keys = [...specification.partitionBy, ...specification.orderBy.map(({ expression }) => expression)];
  if (keys.some(({ kind }) => kind === 'integer')) throw sqlErrors.windowLegacyPosition();
  if (keys.some(hasWindowCall)) throw sqlErrors.windowNestedWindowFuncUse(name);
  const partitionBy = specification.partitionBy.map((item) => roundedToDeclaredScale(binder.bind(item)));
  const items = specification.orderBy.map((item) => bindSortItem(binder, item));
  const orderBy = mapSortItems(items, (key) => frameKey(binder, specification.frame, roundedToDeclaredScale(key)));
  const frame = specification.frame === undefined ? undefined : bindFrame(binder, name, specification.frame, orderBy);
  const window: PendingWindow = { name, partitionBy, orderBy, frame, calls: [] };
  const known = windows.windows.find((other) => sameWindow(other, window));
  if (known === undefined) checkWindowCount(windows.windows.push(window));
  return known ?? window;
}

/** Windows with a frame are never shared. */
function sameWindow(left: PendingWindow, right: PendingWindow): boolean {
  return (
    (left.frame ?? right.frame) === undefined &&
    sameExpressions(left.partitionBy, right.partitionBy) &&
    sameExpressions(sortKeys(left.orderBy), sortKeys(right.orderBy)) &&
    left.orderBy.every(({ descending }, i) => descending === right.orderBy[i]?.descending)
  );
}

/* ------------------------------------------------------------------ frames */

// Binds ROWS and RANGE window frames. As in MySQL, a frame is rejected if the type of its end bound comes before that
// of its start bound, as in BETWEEN CURRENT ROW AND 1 PRECEDING.

/** `name` is the window's name, for error messages. */
function bindFrame(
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
    const amount = binder.with({ literals: 'constant' }).bind(node.value);
    checkFrameOffset(name, amount, unit === 'rows');
    if (unit === 'rows') return { kind: 'rows', sign: node.kind === 'preceding' ? -1 : 1, count: amount };
    const key = rangeFrameSortKey(name, orderBy, node.unit);
    const direction = { direction: node.kind, amount, ...(node.unit === undefined ? {} : { unit: node.unit }) };
    return {
      kind: 'range',
      target: resolveRangeBound(key.expression, direction, key.descending, binder.context.resolveOptions),
    };
  };
  return { unit, start: bound(start), end: bound(end) };
}

/** Returns the window's sort key. Intervals are added to local times, so a frame with one must be sorted by those. */
function frameKey(binder: ExpressionBinder, frame: ast.WindowFrame | undefined, key: Expression): Expression {
  if (frame?.unit !== 'range' || binder.context.resolveOptions.hasFixedTimeZone === true) return key;
  const hasOffset = [frame.start, frame.end].some((end) => end?.kind === 'preceding' || end?.kind === 'following');
  return hasOffset ? asLocalTime(key) : key;
}

const BOUND_ORDER = ['unbounded-preceding', 'preceding', 'current-row', 'following', 'unbounded-following'];

function checkFrameBounds(name: string, start: ast.FrameBound, end: ast.FrameBound): void {
  if (start.kind === 'unbounded-following') throw sqlErrors.windowFrameStartIllegal(name);
  if (end.kind === 'unbounded-preceding') throw sqlErrors.windowFrameEndIllegal(name);
  if (BOUND_ORDER.indexOf(start.kind) > BOUND_ORDER.indexOf(end.kind)) throw sqlErrors.windowFrameIllegal(name);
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

/** Returns the ORDER BY item to which the offsets of a RANGE frame apply. */
function rangeFrameSortKey(name: string, orderBy: readonly SortItem[], unit: string | undefined): SortItem {
  const [key] = orderBy;
  if (key === undefined || orderBy.length > 1) throw sqlErrors.windowRangeFrameOrderType(name);
  const { type } = key.expression;
  if (!isTemporal(type.class) && !isNumeric(type.class)) throw sqlErrors.windowRangeFrameOrderType(name);
  if (isTemporal(type.class) && unit === undefined) throw sqlErrors.windowRangeFrameTemporalType(name);
  if (isNumeric(type.class) && unit !== undefined) throw sqlErrors.windowRangeFrameNumericType(name);
  return key;
}

/** The maximum number of different windows in one query block. MySQL allows 127. */
const MAX_WINDOWS = 1024;

/** Throws 4086. */
export function checkWindowCount(count: number): void {
  if (count > MAX_WINDOWS) throw sqlErrors.tooManyWindows(count, MAX_WINDOWS);
}
