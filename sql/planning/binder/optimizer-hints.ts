/**
 * Applies the optimizer hints of a query block, an UPDATE or a DELETE. They choose indexes, the join order, and the row
 * store or a columnar replica. As in MySQL, a hint that names an unknown table or index is ignored.
 */

import { pushAll } from '../../../base/index.ts';
import type { Expression } from '../../../engine/index.ts';
import type { Hint } from '../../../parser/index.ts';
import type { DataSource, IndexHints, LogicalPlan } from '../plan/logical-plan.ts';
import { join } from '../plan/plan-builders.ts';
import { mapChildren } from '../plan/plan-walk.ts';
import type { BindContext } from './bind-context.ts';

/** MySQL's and TiDB's names of the index hints, and the clause that each corresponds to. */
const INDEX_HINTS: ReadonlyMap<string, keyof IndexHints> = new Map([
  ['INDEX', 'force'],
  ['NO_INDEX', 'ignore'],
  ['USE_INDEX', 'force'],
  ['FORCE_INDEX', 'force'],
  ['IGNORE_INDEX', 'ignore'],
]);
const FIXED_ORDER_HINTS: ReadonlySet<string> = new Set(['JOIN_FIXED_ORDER', 'STRAIGHT_JOIN']);
const ORDER_HINTS: ReadonlySet<string> = new Set(['JOIN_ORDER', 'JOIN_PREFIX', 'LEADING']);

/** `from` is the plan of the FROM clause. Derived tables are not affected, because they have their own hints. */
export function applyHints(
  from: LogicalPlan,
  { hints, straightJoin = false }: { readonly hints: readonly Hint[]; readonly straightJoin?: boolean },
  context: BindContext,
): LogicalPlan {
  let plan = straightJoin ? withFixedJoinOrder(from) : from;
  for (const hint of hints) {
    const hinted = withHint(plan, hint, context);
    if (hinted === undefined) continue;
    context.environment.obeyedHints?.add(hint);
    plan = hinted;
  }
  return plan;
}

/** Returns undefined if the hint is unknown or does not apply. */
function withHint(from: LogicalPlan, { name, argument }: Hint, context: BindContext): LogicalPlan | undefined {
  const text = argument.toLowerCase().replaceAll('`', '');
  const words = text.split(/[\s,]+/).filter(Boolean);
  const action = INDEX_HINTS.get(name);
  if (action !== undefined) {
    const [table = '', ...indexes] = words;
    // TiDB's USE_INDEX without an index means a table scan.
    if (indexes.length === 0 && name !== 'USE_INDEX') return undefined;
    return mapTable(from, table, (source) => withIndexHint(source, action, indexes, context));
  }
  if (FIXED_ORDER_HINTS.has(name)) return withFixedJoinOrder(from);
  if (ORDER_HINTS.has(name)) return withJoinOrder(from, words);
  return name === 'READ_FROM_STORAGE' ? withStorageHints(from, text, context) : undefined;
}

/** Skips the projections that add the virtual columns of a table; see `virtual-columns.ts`. */
function scanOf(plan: LogicalPlan): LogicalPlan {
  const isExtension = plan.kind === 'projection' && plan.child.columns.every((column, i) => column === plan.columns[i]);
  return isExtension ? scanOf(plan.child) : plan;
}

function isTableNamed(plan: LogicalPlan, table: string): plan is DataSource {
  return plan.kind === 'data-source' && plan.alias.toLowerCase() === table.replace(/^.*\./, '');
}

/** Replaces the table of this name. Returns undefined if there is none, or if `change` returns undefined. */
function mapTable(
  from: LogicalPlan,
  table: string,
  change: (source: DataSource) => DataSource | undefined,
): LogicalPlan | undefined {
  let isChanged = false;
  const visit = (plan: LogicalPlan): LogicalPlan => {
    if (plan.kind === 'join' || scanOf(plan) !== plan) return mapChildren(plan, visit);
    const changed = isTableNamed(plan, table) ? change(plan) : undefined;
    isChanged ||= changed !== undefined;
    return changed ?? plan;
  };
  const plan = visit(from);
  return isChanged ? plan : undefined;
}

function withIndexHint(
  source: DataSource,
  action: keyof IndexHints,
  names: readonly string[],
  { environment }: BindContext,
): DataSource | undefined {
  const { table, indexHints } = source;
  const usesInvisible = String(environment.variable('session', 'optimizer_switch').value).includes(
    'use_invisible_indexes=on',
  );
  const isUsable = (name: string): boolean => {
    const index = table.indexes.find((each) => each.name.toLowerCase() === name);
    if (index === undefined) return name === 'primary' && table.pkIsHandle;
    return index.state === 'public' && (!index.invisible || usesInvisible);
  };
  const usable = names.filter(isUsable);
  if (usable.length === 0 && names.length > 0) return undefined;
  return {
    ...source,
    indexHints: { ...indexHints, [action]: [...new Set([...(indexHints[action] ?? []), ...usable])] },
  };
}

function withFixedJoinOrder(plan: LogicalPlan): LogicalPlan {
  const rebuilt = plan.kind === 'join' ? mapChildren(plan, withFixedJoinOrder) : plan;
  return rebuilt.kind === 'join' ? { ...rebuilt, straight: true } : rebuilt;
}

/** Joins the tables in the given order. Returns undefined unless they are exactly the tables of an inner join. */
function withJoinOrder(from: LogicalPlan, names: readonly string[]): LogicalPlan | undefined {
  const tables: LogicalPlan[] = [];
  const conditions: Expression[] = [];
  const flatten = (plan: LogicalPlan): void => {
    if (plan.kind !== 'join' || plan.type !== 'inner' || plan.straight) {
      tables.push(plan);
      return;
    }
    flatten(plan.left);
    flatten(plan.right);
    pushAll(conditions, plan.conditions);
  };
  flatten(from);
  const ordered: LogicalPlan[] = [
    ...new Set(names.flatMap((name) => tables.find((table) => isTableNamed(scanOf(table), name)) ?? [])),
  ];
  if (tables.length < 2 || names.length !== tables.length || ordered.length !== tables.length) return undefined;
  // Predicate pushdown moves the conditions from the last join to the first one that can evaluate them.
  return ordered.reduce((left, right, i) => join('inner', left, right, i === names.length - 1 ? conditions : [], true));
}

/** `text` is an argument such as `tiflash[t, s], tikv[u]`. */
function withStorageHints(from: LogicalPlan, text: string, context: BindContext): LogicalPlan | undefined {
  let plan: LogicalPlan | undefined;
  for (const [, engine = '', tables = ''] of text.matchAll(/(tiflash|tikv)\s*\[([^\]]*)\]/g)) {
    for (const table of tables.split(',')) {
      plan = mapTable(plan ?? from, table.trim(), (source) => withStorageHint(source, engine, context)) ?? plan;
    }
  }
  return plan;
}

function withStorageHint(source: DataSource, engine: string, context: BindContext): DataSource | undefined {
  const { environment, warnings } = context;
  if (engine === 'tikv') return environment.readsOnlyColumns === true ? undefined : { ...source, isColumnar: false };
  if (environment.hasColumns?.(source.table) === true) return { ...source, isColumnar: true };
  const message = `No available path for table ${source.database}.${source.alias} with the store type tiflash of the hint /*+ read_from_storage */, please check the status of the table replica and variable value of tidb_isolation_read_engines`;
  warnings.push({ level: 'Warning', errno: 1815, message });
  return undefined;
}
