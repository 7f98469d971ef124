/** Binds window functions. Calls with the same window are evaluated by one WindowPlan. */

import {
  type Expression,
  resolveWindowFunction,
  roundedToDeclaredScale,
  sqlErrors,
  withAllDigits,
} from '../../../engine/index.ts';
import type * as ast from '../../../parser/index.ts';
import { sameExpression } from '../plan/expressions.ts';
import type { SortItem } from '../plan/logical-plan.ts';
import { hasWindowCall } from './ast-walk.ts';
import { bindSortItem } from './bind-aggregate.ts';
import type { ExpressionBinder } from './bind-expression.ts';
import { bindFrame, frameKey } from './bind-frame.ts';
import type { PendingWindow, WindowCollector } from './block.ts';

/** For each function, the position of the argument that counts rows. A literal there must be an integer. */
const COUNT_ARGUMENT_INDEXES: Readonly<Record<string, number>> = { ntile: 0, nth_value: 1, lag: 1, lead: 1 };

const UNNAMED_WINDOW = '<unnamed window>';

/** Throws if a named window inherits from an unknown window or in a cycle, even if it is unused. */
export function checkNamedWindows(windows: WindowCollector): void {
  for (const name of windows.named.keys()) namedWindow(windows, name, 0);
}

export function bindWindowCall(binder: ExpressionBinder, node: ast.WindowFunction | ast.AggregateFunction): Expression {
  const { windows } = binder;
  const isInPlace = windows !== undefined && binder.clause !== 'having clause';
  if (!isInPlace || node.over === undefined) throw sqlErrors.windowInvalidWindowFuncUse(node.name);
  if (node.kind === 'window-function') refuseUnsupported(node);
  const inner = binder.with({ windows: undefined, aliases: 'none' });
  const args = inner.with({ fixLiterals: true }).bindAll(node.args).map(withAllDigits).map(roundedToDeclaredScale);
  const position = args[COUNT_ARGUMENT_INDEXES[node.name] ?? -1];
  if (position !== undefined && !isValidCountArgument(position)) throw sqlErrors.wrongArguments(node.name);
  const distinct = node.kind === 'aggregate' && node.distinct;
  const descriptor = resolveWindowFunction(node.name, args, { distinct }, binder.resolveOptions);
  const specification = resolveWindow(windows, node.over);
  const name = node.over.kind === 'window-name' ? node.over.name.name : UNNAMED_WINDOW;
  const window = findWindow(inner, windows, specification, name);
  const uid = binder.context.nextUid();
  window.calls.push({ uid, descriptor });
  return { kind: 'column', index: uid, type: descriptor.type, name: node.name };
}

const MAX_COUNT_ARGUMENT = 2n ** 63n - 1n;

function isValidCountArgument(argument: Expression): boolean {
  if (argument.kind !== 'constant') return argument.kind !== 'column';
  const { value, type } = argument;
  return type.class === 'int' && (typeof value !== 'bigint' || value <= MAX_COUNT_ARGUMENT);
}

/** Rejects standard SQL options that MySQL does not support. */
function refuseUnsupported({ fromLast, nulls }: ast.WindowFunction): void {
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
  return {
    name: undefined,
    partitionBy: parent.partitionBy,
    orderBy: parent.orderBy.length > 0 ? parent.orderBy : specification.orderBy,
    frame: specification.frame,
  };
}

function findWindow(
  binder: ExpressionBinder,
  windows: WindowCollector,
  specification: ast.WindowSpecification,
  name: string,
): PendingWindow {
  const keys = [...specification.partitionBy, ...specification.orderBy.map(({ expression }) => expression)];
  if (keys.some(({ kind }) => kind === 'integer')) throw sqlErrors.windowLegacyPosition();
  if (keys.some(hasWindowCall)) throw sqlErrors.windowNestedWindowFuncUse(name);
  const partitionBy = specification.partitionBy.map((item) => roundedToDeclaredScale(binder.bind(item)));
  const orderBy = specification.orderBy
    .map((item) => bindSortItem(binder, item))
    .map((item) => ({
      ...item,
      expression: frameKey(binder, specification.frame, roundedToDeclaredScale(item.expression)),
    }));
  const frame = specification.frame === undefined ? undefined : bindFrame(binder, name, specification.frame, orderBy);
  for (const window of windows.windows) {
    if (
      frame === undefined &&
      window.frame === undefined &&
      sameList(window.partitionBy, partitionBy) &&
      sameOrder(window.orderBy, orderBy)
    ) {
      return window;
    }
  }
  const window: PendingWindow = { name, partitionBy, orderBy, frame, calls: [] };
  windows.windows.push(window);
  return window;
}

function sameList(left: readonly Expression[], right: readonly Expression[]): boolean {
  return left.length === right.length && left.every((item, i) => sameExpression(item, right[i] as Expression));
}

function sameOrder(left: readonly SortItem[], right: readonly SortItem[]): boolean {
  return (
    left.length === right.length &&
    left.every((item, i) => {
      const other = right[i] as SortItem;
      return item.descending === other.descending && sameExpression(item.expression, other.expression);
    })
  );
}
