/**
 * Binds aggregate function calls. Each distinct call in a query block is bound once and then referenced through its
 * output column.
 */

import { flatMap, mapInSteps, type Steps } from '../../../base/index.ts';
import {
  type AggregateDescriptor,
  coercibilityOf,
  type Expression,
  printExpression,
  resolveAggregate,
  sqlErrors,
} from '../../../engine/index.ts';
import type * as ast from '../../../parser/index.ts';
import { argumentsOf, isVolatile } from '../plan/expressions.ts';
import type { AggregateCall, SortItem } from '../plan/logical-plan.ts';
import { columnReferences, hasAggregate } from './ast-walk.ts';
import type { ExpressionBinder } from './bind-expression.ts';
import { type QueryBlock, resolveOutwards } from './block.ts';

export function* bindAggregate(binder: ExpressionBinder, node: ast.AggregateFunction): Steps<Expression> {
  const { aggregates } = binder;
  const outside = bindInEnclosingQuery(binder, node);
  if (outside !== undefined) return outside;
  if (aggregates === undefined) throw sqlErrors.invalidGroupFuncUse();
  const inner = binder.forArgument(node).with({
    aggregates: undefined,
    isInAggregate: true,
    windows: undefined,
    applies: aggregates.applies,
    aliases: binder.clause === 'having clause' || binder.clause === 'order clause' ? 'of rows' : 'none',
    having: undefined,
  });
  if (node.args.length === 1) yield* inner.bindAhead(node.args[0] as ast.Expression);
  const args = yield* mapInSteps(node.args, (arg) => inner.bind(arg));
  const orderBy = node.orderBy.map((item) => bindOrdinalOrSortItem(inner, args, item));
  const { distinct, separator } = node;
  const options = { distinct, orderBy, ...(separator === undefined ? {} : { separator }) };
  const descriptor = resolveAggregate(node.name, args, options, binder.context.resolveOptions);
  const isShared = descriptor.orderBy.length === 0;
  // Two items of the select list draw their own random values, but ORDER BY and HAVING may repeat one of them.
  const mayReuse = isShared && !(binder.clause === 'field list' && args.some(isVolatile));
  const isSame = (other: AggregateCall): boolean => sameFunction(other.descriptor, descriptor);
  const existing = mayReuse ? aggregates.shared.find(descriptor.args, isSame) : undefined;
  if (existing !== undefined) return outputOf(existing);
  const call: AggregateCall = { uid: binder.context.nextUid(), descriptor };
  aggregates.calls.push(call);
  if (isShared) aggregates.shared.add(descriptor.args, call);
  return outputOf(call);
}

/**
 * Binds an aggregate that belongs to an enclosing query block. An aggregate that uses only outer columns belongs to the
 * innermost block that supplies one of them or, if the clause there allows no aggregates, to the next block inwards
 * that does. An aggregate without columns belongs to the nearest block that allows it.
 *
 * Returns undefined if the aggregate belongs to the current block, which is always so when its arguments contain
 * another aggregate. Throws 1111 if it would be nested in another aggregate of the same block, or, under sql_mode ANSI,
 * if no enclosing block allows it.
 */
function bindInEnclosingQuery(binder: ExpressionBinder, node: ast.AggregateFunction): Expression | undefined {
  const { block: own, aggregates } = binder;
  if (own.outer === undefined || node.args.some(hasAggregate)) return undefined;
  const references = flatMap([...node.args, ...node.orderBy.map((item) => item.expression)], columnReferences);
  const home = references.reduce(
    (level, reference) => Math.min(level, nestingLevelOf(own, reference)),
    Number.POSITIVE_INFINITY,
  );
  if (home === Number.POSITIVE_INFINITY) {
    if (aggregates !== undefined) return undefined;
    return resolveOutwards(own, ({ enclosing }) => enclosing?.aggregates && enclosing.bindAggregate(node));
  }
  if (home === 0) return undefined;
  const way: QueryBlock[] = [];
  for (let block = own; way.length < home && block.outer !== undefined; block = block.outer) way.push(block);
  for (const inner of way.reverse()) {
    const clause = inner.enclosing;
    if (clause?.isInAggregate === true) throw sqlErrors.invalidGroupFuncUse();
    if (clause?.aggregates !== undefined)
      return resolveOutwards(own, (block) => (block === inner ? clause.bindAggregate(node) : undefined));
  }
  const { value: modes } = binder.context.environment.variable('session', 'sql_mode');
  if (String(modes).split(',').includes('ANSI')) throw sqlErrors.invalidGroupFuncUse();
  return undefined;
}

/** Returns how many query blocks outwards the column is found, or infinity if it is not found. */
function nestingLevelOf(own: QueryBlock, reference: ast.ColumnReference): number {
  if (own.scope.find(reference, 'field list') !== undefined) return 0;
  return own.outer === undefined ? Number.POSITIVE_INFINITY : 1 + nestingLevelOf(own.outer, reference);
}

export function bindSortItem(binder: ExpressionBinder, item: ast.OrderItem): SortItem {
  const expression = binder.bind(item.expression);
  binder.context.strings.requireExact(expression, expression.type.collation);
  return { expression, descending: item.descending };
}

/** An ordinal stands for the value at that position, as in GROUP_CONCAT(a, b ORDER BY 2). */
export function bindOrdinalOrSortItem(binder: ExpressionBinder, values: Expression[], item: ast.OrderItem): SortItem {
  const { expression: ordinal, descending } = item;
  if (ordinal.kind !== 'integer') return bindSortItem(binder, item);
  const expression = values[Number(ordinal.value) - 1];
  if (expression === undefined) throw sqlErrors.badField(String(ordinal.value), 'order clause');
  return { expression, descending };
}

function sameFunction(left: AggregateDescriptor, right: AggregateDescriptor): boolean {
  return left.name === right.name && left.distinct === right.distinct && left.separator === right.separator;
}

function outputOf({ uid, descriptor }: AggregateCall): Expression {
  const source = `${descriptor.name}(${descriptor.args.map((arg) => printExpression(arg, true)).join(',')})`;
  return {
    kind: 'column',
    index: uid,
    type: descriptor.type,
    name: descriptor.name,
    source,
    coercibility: resultCoercibility(descriptor),
  };
}

/** A string that an aggregate or a window function returns is as coercible as the strings from which it comes. */
export function resultCoercibility({
  args,
  type,
}: Pick<AggregateCall['descriptor'], 'args' | 'type'>): Expression['coercibility'] {
  if (type.class !== 'string') return undefined;
  const written = args.map((arg) => argumentsOf(arg, 'cast')[0] ?? arg);
  return [...args, ...written].map(coercibilityOf).reduce((one, other) => (other < one ? other : one), 4);
}
