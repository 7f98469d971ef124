/**
 * Detects and removes TiDB and MariaDB extensions in DDL statements, because binlog consumers parse only MySQL's
 * grammar.
 */

import type { AlterTable, AlterTableAction, CreateTable, IndexOptions, TableOption } from '../../parser/index.ts';

/** TiDB's table options for data placement, id allocation and TTL. */
const TIDB_TABLE_OPTIONS: ReadonlySet<string> = new Set([
  'shard_row_id_bits',
  'pre_split_regions',
  'auto_id_cache',
  'auto_random_base',
  'ttl_enable',
  'ttl_job_interval',
]);

function isExtensionOption(option: TableOption): boolean {
  return (
    option.kind === 'ttl' ||
    option.kind === 'placement-policy' ||
    (option.kind === 'other' && TIDB_TABLE_OPTIONS.has(option.name))
  );
}

function isExtensionIndex({ clustered, global }: IndexOptions): boolean {
  return clustered !== undefined || global !== undefined;
}

/** Returns whether a CREATE TABLE uses extensions. It is then logged in the form of SHOW CREATE TABLE. */
export function usesExtensions({ columns, constraints, options }: CreateTable): boolean {
  return (
    options.some(isExtensionOption) ||
    constraints.some((constraint) => constraint.kind === 'index' && isExtensionIndex(constraint.options)) ||
    columns.some((column) =>
      column.options.some(
        (option) => option.kind === 'auto-random' || (option.kind === 'primary-key' && option.clustered !== undefined),
      ),
    )
  );
}

/** Returns whether an ALTER TABLE consists only of extensions. */
export function hasOnlyExtensions({ actions }: AlterTable): boolean {
  return actions.length > 0 && actions.every(isExtensionAction);
}

function isExtensionAction(action: AlterTableAction): boolean {
  switch (action.kind) {
    case 'set-tiflash-replica':
    case 'partition-placement':
    case 'remove-ttl':
    case 'set-vector-format':
    case 'other':
      return true;
    case 'options':
      return action.options.every(isExtensionOption);
    default:
      return false;
  }
}

/**
 * Matches MariaDB's IF [NOT] EXISTS for columns and indexes. The first group matches strings, quoted names and
 * comments, which are left unchanged.
 */
const IF_EXISTS_PATTERN =
  /('(?:[^'\\]|\\.)*'|"(?:[^"\\]|\\.)*"|`[^`]*`|\/\*[\s\S]*?\*\/)|\bif\s+(?:not\s+)?exists\s+/gi;

export function withoutIfExistsClauses(text: string): string {
  return text.replace(IF_EXISTS_PATTERN, (_, quoted: string | undefined) => quoted ?? '');
}
