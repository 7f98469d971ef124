/**
 * Applies the optimizer hints of a SELECT: INDEX, NO_INDEX, JOIN_FIXED_ORDER, and READ_FROM_STORAGE, which chooses
 * between the row store and a columnar replica.
 */

import type { Hint } from '../../parser/index.ts';
import type { DataSource, IndexHints, LogicalPlan } from '../plan/logical-plan.ts';
import { mapChildren } from '../plan/plan-walk.ts';
import type { BindContext } from './bind-context.ts';

/** `from` is the plan of the FROM clause. Derived tables are not affected, because they have their own hints. */
export function obeyHints(from: LogicalPlan, hints: readonly Hint[], context: BindContext): LogicalPlan {
  const isFixed = hints.some(({ name }) => name === 'JOIN_FIXED_ORDER');
  const ofTables = hints.flatMap(tableHint);
  const engines = new Map(hints.flatMap(engineHint));
  if (!isFixed && ofTables.length === 0 && engines.size === 0) return from;
  const visit = (plan: LogicalPlan): LogicalPlan => {
    if (plan.kind === 'data-source') {
      const alias = plan.alias.toLowerCase();
      const own = ofTables.filter((hint) => hint.alias === alias);
      const source = own.length === 0 ? plan : { ...plan, indexHints: own.reduce(withHint, plan.indexHints) };
      return withEngine(source, engines.get(alias), context);
    }
    if (plan.kind !== 'join') return plan;
    const rebuilt = mapChildren(plan, visit);
    return isFixed && rebuilt.kind === 'join' ? { ...rebuilt, straight: true } : rebuilt;
  };
  return visit(from);
}

interface TableHint {
  readonly alias: string;
  readonly isWanted: boolean;
  readonly indexes: readonly string[];
}

/** Parses a hint such as `INDEX(t a, b)`. */
function tableHint({ name, argument }: Hint): readonly TableHint[] {
  if (name !== 'INDEX' && name !== 'NO_INDEX') return [];
  const [alias = '', ...indexes] = argument
    .toLowerCase()
    .replaceAll('`', '')
    .split(/[\s,]+/)
    .filter(Boolean);
  return indexes.length === 0 ? [] : [{ alias, isWanted: name === 'INDEX', indexes }];
}

/** Parses a hint argument such as `TIFLASH[t, s], TIKV[u]`. */
function engineHint({ name, argument }: Hint): readonly (readonly [alias: string, engine: string])[] {
  if (name !== 'READ_FROM_STORAGE') return [];
  const parts = argument
    .toLowerCase()
    .replaceAll('`', '')
    .matchAll(/(tiflash|tikv)\s*\[([^\]]*)\]/g);
  return [...parts].flatMap(([, engine = '', tables = '']) =>
    tables.split(',').map((table): [string, string] => [table.replace(/^.*\./, '').trim(), engine]),
  );
}

function withEngine(
  source: DataSource,
  engine: string | undefined,
  { environment, warnings }: BindContext,
): DataSource {
  if (engine === undefined) return source;
  if (engine === 'tikv') return environment.readsOnlyColumns === true ? source : { ...source, isColumnar: false };
  if (environment.hasColumns?.(source.table) === true) return { ...source, isColumnar: true };
  const message = `No available path for table ${source.database}.${source.alias} with the store type tiflash of the hint /*+ read_from_storage */, please check the status of the table replica and variable value of tidb_isolation_read_engines`;
  warnings.push({ level: 'Warning', errno: 1815, message });
  return source;
}

function withHint(hints: IndexHints, { isWanted, indexes }: TableHint): IndexHints {
  return isWanted
    ? { ...hints, force: [...(hints.force ?? []), ...indexes] }
    : { ...hints, ignore: [...hints.ignore, ...indexes] };
}
