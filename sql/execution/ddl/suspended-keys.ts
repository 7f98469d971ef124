/**
 * Rows of an earlier release may not fit their table once strings are compared correctly. No row is dropped for that: a
 * unique or primary key with duplicates is *suspended*, and partitions that cannot hold the rows are removed.
 *
 * A suspended key is an ordinary index, in which writers refuse further duplicates. ALTER TABLE … FORCE makes it a key again.
 */

import { type IndexInfo, type PartitionRule, SqlError, sqlErrors, type TableInfo } from '../../../engine/index.ts';
import type { AlterTableAction } from '../../../parser/index.ts';
import { partitionColumnsOf } from '../../schema/catalog/old-table-formats.ts';
import { unusedName } from './functional-index.ts';
import { rowKeyKind } from './table-definition.ts';

const DUPLICATE_ENTRY = sqlErrors.dupEntry('', '').errno;

/** Returns the key that an error 1062 names, as `table.index`. */
export function duplicateKeyIn(error: unknown): string | undefined {
  if (!(error instanceof SqlError) || error.errno !== DUPLICATE_ENTRY) return undefined;
  return /^.*' for key '(.*)'$/s.exec(error.message)?.[1];
}

/** Suspends the keys that `duplicateKeyIn` has named, as far as `isAllowed` accepts them. */
export function withKeysSuspended(
  table: TableInfo,
  keys: readonly string[],
  isAllowed: (table: TableInfo, index: IndexInfo) => boolean = () => true,
): TableInfo {
  const isNamed = (index: IndexInfo): boolean =>
    index.unique && keys.includes(`${table.name}.${index.name}`) && isAllowed(table, index);
  if (!table.indexes.some(isNamed)) return table;
  const indexes = table.indexes.map((index): IndexInfo => {
    if (!isNamed(index)) return index;
    const name = index.primary ? unusedName('former_primary', table.indexes) : index.name;
    return { ...index, name, unique: false, primary: false, suspended: index.primary ? 'primary' : 'unique' };
  });
  return withIndexes(withNamedPartitionColumns(table), indexes);
}

/** KEY () follows the primary key, and would lose its columns with it. */
function withNamedPartitionColumns(table: TableInfo): TableInfo {
  const { partitioning } = table;
  if (partitioning === undefined) return table;
  const named = <Rule extends PartitionRule>(rule: Rule): Rule => ({
    ...rule,
    columns: rule.columns.length > 0 ? rule.columns : partitionColumnsOf(table, rule).map(({ name }) => name),
  });
  const { subpartitions } = partitioning;
  const inner = subpartitions && { subpartitions: named(subpartitions) };
  return { ...table, partitioning: { ...named(partitioning), ...inner } };
}

export function withPartitionsRemoved({ partitioning: _, ...table }: TableInfo): TableInfo {
  const indexes = table.indexes.map(({ global: _, ...local }) => local);
  return withIndexes({ ...table, hasLostPartitions: true }, indexes);
}

/** Restores the suspended keys if the statement asks for a rebuild, and forgets those that it has replaced. */
export function withRepairs(altered: TableInfo, actions: readonly AlterTableAction[]): TableInfo {
  const rebuilds = actions.some(asksForRebuild);
  const { hasLostPartitions, ...repaired } = altered;
  const table = hasLostPartitions && (rebuilds || altered.partitioning !== undefined) ? repaired : altered;
  if (!table.indexes.some(({ suspended }) => suspended !== undefined)) return table;
  const partsOf = ({ columns }: IndexInfo): string => JSON.stringify(columns);
  const indexes = table.indexes.map((index): IndexInfo => {
    const { suspended, ...plain } = index;
    if (suspended === undefined) return index;
    const primary = suspended === 'primary';
    if (table.indexes.some((other) => (primary ? other.primary : other.unique && partsOf(other) === partsOf(index))))
      return plain;
    return rebuilds ? { ...plain, name: primary ? 'PRIMARY' : index.name, unique: true, primary } : index;
  });
  return withIndexes(table, indexes);
}

/** These are the two statements with which MySQL rebuilds a table. */
function asksForRebuild(action: AlterTableAction): boolean {
  return action.kind === 'force' || (action.kind === 'options' && action.options.some(({ kind }) => kind === 'engine'));
}

function withIndexes(table: TableInfo, indexes: readonly IndexInfo[]): TableInfo {
  return { ...table, indexes, ...rowKeyKind(table.columns, indexes) };
}
