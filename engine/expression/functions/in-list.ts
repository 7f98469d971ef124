/**
 * Evaluates IN over values of one class. It uses a hash set if the list is the same for all rows, and otherwise
 * compares item by item.
 */

import type { Datum } from '../../types/datum.ts';
import { comparatorOf } from '../compare.ts';
import { type CompiledNode, NO_ROW, nodeFromRowFunction, vectorizeUnary } from '../compiled-node.ts';
import type { CallExpression } from '../expression.ts';
import { type GroupKey, groupKeyOf } from '../group-key.ts';
import { memoizePerExecution } from '../once-in-execution.ts';

/** A hash set is not worth building for so few items or rows. */
const LINEAR_SEARCH_ITEM_LIMIT = 4;
const LINEAR_SEARCH_ROW_LIMIT = 8;

/** Returns the result of IN for a value. */
export type Membership = (value: Datum) => Datum;

export function compileIn(node: CallExpression, args: readonly CompiledNode[]): CompiledNode {
  const [value, ...items] = args as [CompiledNode, ...CompiledNode[]];
  const written = node.args.slice(1);
  if (items.length > LINEAR_SEARCH_ITEM_LIMIT && written.every((item) => item.kind === 'constant')) {
    const constants = written.map((item) => item.value);
    const test = buildMembershipTest(node, constants);
    return vectorizeUnary({ type: node.type, pure: true, quiet: true }, value, (_context, x: Datum) => test(x));
  }
  const compared = compileLinearSearch(node, args);
  if (items.length <= LINEAR_SEARCH_ITEM_LIMIT || compared.constant || !items.every((item) => item.constant))
    return compared;
  const membershipIn = memoizePerExecution(written, (context) =>
    buildMembershipTest(
      node,
      items.map((item) => item.row(NO_ROW, context)),
    ),
  );
  return {
    ...compared,
    values: (batch, context) =>
      batch.length >= LINEAR_SEARCH_ROW_LIMIT
        ? value.values(batch, context).map(membershipIn(context))
        : compared.values(batch, context),
  };
}

function compileLinearSearch(node: CallExpression, args: readonly CompiledNode[]): CompiledNode {
  const [value, ...items] = args as [CompiledNode, ...CompiledNode[]];
  const compare = comparatorOf(node.args[0]!.type);
  return nodeFromRowFunction({ type: node.type, pure: true, quiet: true }, args, (row, context) => {
    const x = value.row(row, context);
    if (x === null) return null;
    let sawNull = false;
    for (const item of items) {
      const y = item.row(row, context);
      if (y === null) sawNull = true;
      else if (compare(x, y) === 0) return 1;
    }
    return sawNull ? null : 0;
  });
}

export function buildMembershipTest(node: CallExpression, list: readonly Datum[]): Membership {
  const key = groupKeyOf(node.args[0]!.type);
  const members = new Set<GroupKey>();
  for (const item of list) if (item !== null) members.add(key(item));
  const otherwise = list.includes(null) ? null : 0;
  return (value) => (value === null ? null : members.has(key(value)) ? 1 : otherwise);
}
