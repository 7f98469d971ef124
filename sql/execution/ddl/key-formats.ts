/**
 * Chooses the format of the strings in a table's keys. An existing table keeps the formats and the sort orders of the
 * version that wrote it, until ALTER TABLE … FORCE or another change copies its rows.
 */

import {
  type ColumnInfo,
  dependsOnKeyFormat,
  findCollation,
  type IndexInfo,
  type PartitionRule,
  STRING_KEY_FORMAT,
  type TableInfo,
} from '../../../engine/index.ts';
import type * as ddl from '../../../parser/index.ts';
import type { DdlJob } from '../../schema/catalog/ddl-job.ts';
import { type PartitionSelector, partitionFunction } from '../../schema/partition/partition-function.ts';
import { FUNCTION_REVISION, mayHaveOutdatedValues } from '../../schema/table/function-revision.ts';
import { columnCollation, type DdlContext } from './ddl-context.ts';
import { refreshHiddenColumnType } from './functional-index.ts';
import { checkPartitioning } from './partitions/partition-definition.ts';
import { needsTableCopy } from './stored-form.ts';

/** A resumed job must go on in the key format with which it began. */
export function inKeyFormatOfJob(context: DdlContext, resumed: DdlJob | undefined): DdlContext {
  if (resumed === undefined || resumed.work?.keyFormat === STRING_KEY_FORMAT) return context;
  return { ...context, writesLegacyKeys: true, hasLegacyOrders: true };
}

/** Returns the definition of a table whose keys are all still to be written. */
export function withNewestKeys(context: DdlContext, table: TableInfo): TableInfo {
  if (context.writesLegacyKeys === true) return withLegacyKeysIn(table, () => true);
  return withCurrentPartitioning(withLegacyKeysIn(table, () => false));
}

/** Returns `drafted` with the key formats that its indexes have once the change is applied. */
export function withAlteredKeys(
  context: DdlContext,
  before: TableInfo,
  drafted: TableInfo,
  actions: readonly ddl.AlterTableAction[],
): TableInfo {
  const isActive = context.writesLegacyKeys !== true;
  const rebuilds = actions.some(asksForRebuild);
  const after = rebuilds && context.hasLegacyOrders !== true ? withCurrentOrders(context, drafted) : drafted;
  if (isActive && (rebuilds || needsTableCopy(before, after))) return withNewestKeys(context, after);
  // Equal values may be in different partitions, and only the writers of a legacy index look for duplicates there.
  const isScattered = after.partitioning !== undefined && partitionFunction(after).hasLegacyKeys;
  return withLegacyKeysIn(after, ({ id, unique }) => {
    const old = before.indexes.find((index) => index.id === id);
    if (old !== undefined && dependsOnKeyFormat(before, old)) return old.hasLegacyKeys === true;
    return !isActive || (isScattered && unique);
  });
}

/** Marks the generated columns of which no value was computed by an earlier version, so that plans may rely on them. */
export function withFunctionRevision({ features }: DdlContext, table: TableInfo, before?: TableInfo): TableInfo {
  if (!features.has('revised-functions') || !table.columns.some(mayHaveOutdatedValues)) return table;
  const outdated = new Set(before?.columns.filter(mayHaveOutdatedValues).map(({ id }) => id));
  const columns = table.columns.map((column): ColumnInfo => {
    if (column.generated === undefined || !mayHaveOutdatedValues(column) || outdated.has(column.id)) return column;
    return { ...column, generated: { ...column.generated, revision: FUNCTION_REVISION } };
  });
  return { ...table, columns };
}

/** These are the two statements with which MySQL rebuilds a table. */
function asksForRebuild(action: ddl.AlterTableAction): boolean {
  return action.kind === 'force' || (action.kind === 'options' && action.options.some(({ kind }) => kind === 'engine'));
}

function withLegacyKeysIn(table: TableInfo, isLegacy: (index: IndexInfo) => boolean): TableInfo {
  const indexes = table.indexes.map((index): IndexInfo => {
    const { hasLegacyKeys, ...others } = index;
    if (dependsOnKeyFormat(table, index) && isLegacy(index)) return { ...index, hasLegacyKeys: true };
    return hasLegacyKeys === undefined ? index : others;
  });
  return { ...table, indexes };
}

function withCurrentPartitioning(table: TableInfo): TableInfo {
  const { partitioning } = table;
  if (partitioning === undefined || !partitionFunction(table).hasLegacyKeys) return table;
  const { partitions, subpartitions } = partitionFunction(table);
  const changeOf = ({ rule, hasLegacyKeys }: PartitionSelector): Partial<PartitionRule> => {
    if (!hasLegacyKeys || rule.method === 'list') return {};
    return rule.method === 'key' ? { keyFormat: STRING_KEY_FORMAT } : { padsStrings: true };
  };
  const inner = subpartitions && { subpartitions: { ...subpartitions.rule, ...changeOf(subpartitions) } };
  return { ...table, partitioning: { ...partitioning, ...changeOf(partitions), ...inner } };
}

function withCurrentOrders(context: DdlContext, table: TableInfo): TableInfo {
  const columns = table.columns.map((column): ColumnInfo => {
    const { type } = column;
    const collation = columnCollation(context, findCollation(type.collation.id) ?? type.collation);
    return collation === type.collation ? column : { ...column, type: { ...type, collation } };
  });
  const refreshed = columns.map((column) =>
    column.isIndexExpression === true ? refreshHiddenColumnType(context, column, columns) : column,
  );
  const ordered = { ...table, columns: refreshed };
  // The bounds of partitions may not ascend in the new order.
  if (table.partitioning !== undefined) checkPartitioning(ordered, { ...table.partitioning });
  return ordered;
}
