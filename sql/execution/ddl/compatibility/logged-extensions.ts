/**
 * Logs the table options that only Shoal has. They go into comments of a separate ALTER TABLE, which a restore and a Shoal
 * replica execute, and which changes nothing on MySQL.
 */

import type { ColumnInfo, TableInfo, VectorFormat } from '../../../../engine/index.ts';
import type * as ddl from '../../../../parser/index.ts';
import { quoteIdentifier, quoteQualified, quoteStringFor } from '../../../../parser/index.ts';
import { columnarReplicasOf } from '../../../schema/catalog/columnar-replicas.ts';
import { findNamed } from '../../../schema/find-named.ts';
import { policyOf } from '../../../schema/placement/placed-table.ts';
import type { QualifiedName } from '../ddl-context.ts';
import { autoIdCacheClause, placementText, ttlText } from '../show-create.ts';
import { changesTtl } from '../ttl-options.ts';

export const NUMERIC_OPTIONS: ReadonlySet<string> = new Set([
  'auto_id_cache',
  'shard_row_id_bits',
  'pre_split_regions',
  'auto_random_base',
]);

export function tiflashReplicaClause(count: number): string {
  return ` /*T! , SET TIFLASH REPLICA ${count} */`;
}

export function vectorFormatAction(column: string, format: VectorFormat): string {
  return `ALTER COLUMN ${quoteIdentifier(column)} SET VECTOR FORMAT ${format.toUpperCase()}`;
}

/** A name that would end the comment cannot be logged, so a replica returns text for its column. */
export function vectorFormatText(column: string, format: VectorFormat): string {
  return column.includes('*/') ? '' : ` /*T![vector_format] , ${vectorFormatAction(column, format)} */`;
}

/** Returns '' for a column without a vector format. */
export function decidedFormatText({ name, type }: ColumnInfo): string {
  const format = type.vector?.format ?? 'undecided';
  return format === 'undecided' ? '' : vectorFormatText(name, format);
}

function declaredFormatText({ name, options }: ddl.ColumnDefinition, table: TableInfo): string {
  const column = findNamed(table.columns, name.name);
  return column !== undefined && options.some(({ kind }) => kind === 'vector-format') ? decidedFormatText(column) : '';
}

function placementPolicyClause(name: string | undefined, partition?: string): string {
  const subject = partition === undefined ? '' : `, PARTITION ${quoteIdentifier(partition)} `;
  return ` /*T![placement] ${subject}PLACEMENT POLICY=${name === undefined ? 'DEFAULT' : quoteIdentifier(name)} */`;
}

/** Returns the clauses for the options that `showCreateTable` leaves out. */
export function nonMysqlOptionClauses(table: TableInfo): string {
  const replicas = columnarReplicasOf(table);
  const placed = table.partitioning?.partitions.filter((partition) => policyOf(partition) !== undefined) ?? [];
  return [
    autoIdCacheClause(table),
    placementText(policyOf(table)),
    ttlText(table),
    replicas === 0 ? '' : tiflashReplicaClause(replicas),
    ...table.columns.map(decidedFormatText),
    ...placed.map((partition) => placementPolicyClause(policyOf(partition), partition.name)),
  ].join('');
}

/** Returns the clauses for the options that the actions set. `table` is their result. */
export function changedExtensions(actions: readonly ddl.AlterTableAction[], table: TableInfo): string {
  const options = actions.flatMap((action) => (action.kind === 'options' ? action.options : []));
  return [
    ...options.map((option) => {
      if (option.kind === 'placement-policy') return placementPolicyClause(policyOf(table));
      const isNumeric =
        option.kind === 'other' && NUMERIC_OPTIONS.has(option.name) && /^\d+$/.test(String(option.value));
      return isNumeric ? ` /*T! ${option.name.toUpperCase()}=${option.value} */` : '';
    }),
    actions.some(changesTtl) ? ttlText(table) || ' /*T![ttl] , REMOVE TTL */' : '',
    ...actions.map((action) => {
      if (action.kind === 'set-vector-format') return vectorFormatText(action.column.name, action.format);
      if (action.kind === 'add-column' || action.kind === 'modify-column' || action.kind === 'change-column')
        return declaredFormatText(action.column, table);
      if (action.kind === 'partition-placement')
        return placementPolicyClause(action.policy.name, action.partition.name);
      return action.kind === 'set-tiflash-replica' ? tiflashReplicaClause(action.count) : '';
    }),
  ].join('');
}

/**
 * Returns the ALTER TABLE for the clauses, if there are any. It repeats the table's comment, because the binlog omits an
 * ALTER TABLE that has only extensions.
 */
export function extensionStatements(
  { database, name }: QualifiedName,
  table: TableInfo,
  clauses: string,
  hasBackslashEscapes = true,
): readonly string[] {
  if (clauses === '') return [];
  const comment = quoteStringFor({ noBackslashEscapes: !hasBackslashEscapes }, table.comment);
  return [`ALTER TABLE ${quoteQualified(database, name)} COMMENT=${comment}${clauses}`];
}
