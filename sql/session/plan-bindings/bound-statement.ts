/**
 * Copies the hints of a binding into a statement's AST. Statements with the same normalized text have the same query
 * blocks, tables and joins in the same order, so the nodes are paired by position. Only hints are copied, and a binding
 * therefore cannot change what a statement means.
 */

import {
  type BaseTable,
  type Delete,
  type Hint,
  type Insert,
  type Join,
  parse,
  type Select,
  type Statement,
  type Update,
} from '../../../parser/index.ts';
import { parseSqlMode } from '../variables/sql-mode.ts';
import type { PlanBinding } from './plan-binding.ts';

/** A node that can carry hints. */
export type HintableNode = Select | Insert | Update | Delete | BaseTable | Join;

const HINTABLE_NODE_KINDS: ReadonlySet<unknown> = new Set(['select', 'insert', 'update', 'delete', 'table', 'join']);

/** These hints are taken from the statement only, never from its binding. */
const STATEMENT_HINTS: ReadonlySet<string> = new Set(['RESOURCE_GROUP', 'SET_VAR']);

export function isBindable(statement: Statement): boolean {
  if (statement.kind === 'insert') return statement.source.kind === 'query';
  return statement.kind === 'query' || statement.kind === 'update' || statement.kind === 'delete';
}

/** Returns the statement with the binding's hints in place of its own, or undefined if their structures differ. */
export function applyBindingHints(statement: Statement, binding: PlanBinding): Statement | undefined {
  const given = hintableNodes(parse(binding.hintedSql, { sqlMode: parseSqlMode(binding.sqlMode) }));
  const own = hintableNodes(statement);
  if (own.length !== given.length || own.some(({ kind }, i) => kind !== given[i]?.kind)) return undefined;
  let next = 0;
  return mapHintableNodes(statement, (site) => withHints(site, given[next++] as HintableNode)) as Statement;
}

export function hintableNodes(statement: Statement): readonly HintableNode[] {
  const sites: HintableNode[] = [];
  mapHintableNodes(statement, (site) => {
    sites.push(site);
    return site;
  });
  return sites;
}

/** Replaces the sites below `node`, children first. It copies only the nodes on the way to a changed site. */
function mapHintableNodes(node: unknown, replace: (site: HintableNode) => HintableNode): unknown {
  if (typeof node !== 'object' || node === null || node instanceof Uint8Array) return node;
  let copy: object | undefined;
  for (const [key, child] of Object.entries(node)) {
    const mapped = mapHintableNodes(child, replace);
    if (mapped === child) continue;
    copy ??= Array.isArray(node) ? [...node] : { ...node };
    Reflect.set(copy, key, mapped);
  }
  const result = copy ?? node;
  return isHintableNode(result) ? replace(result) : result;
}

function isHintableNode(node: object): node is HintableNode {
  // The body of a TABLE statement has the kind of a table reference, but takes no hints.
  return 'kind' in node && HINTABLE_NODE_KINDS.has(node.kind) && (node.kind !== 'table' || 'indexHints' in node);
}

/** `given` has the same kind as `site`. */
function withHints(site: HintableNode, given: HintableNode): HintableNode {
  switch (site.kind) {
    case 'table':
      return { ...site, indexHints: (given as BaseTable).indexHints };
    case 'join': {
      if (site.type === 'left' || site.type === 'right' || site.type === 'full') return site;
      if ((given as Join).type === 'straight') return { ...site, type: 'straight' };
      return site.type === 'straight' ? { ...site, type: 'inner' } : site;
    }
    case 'select': {
      const { hints, straightJoin } = given as Select;
      return { ...site, hints: mergedHints(site.hints, hints), straightJoin };
    }
    default:
      return { ...site, hints: mergedHints(site.hints, (given as Update).hints) };
  }
}

/** The statement keeps its hints that do not concern the plan. Of two time limits, the first one counts. */
function mergedHints(own: readonly Hint[], given: readonly Hint[]): readonly Hint[] {
  return [
    ...given.filter(({ name }) => !STATEMENT_HINTS.has(name)),
    ...own.filter(({ name }) => STATEMENT_HINTS.has(name) || name === 'MAX_EXECUTION_TIME'),
  ];
}
