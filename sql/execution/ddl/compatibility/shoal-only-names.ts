/**
 * The system tables, columns and variables that MySQL 8.0 does not have. A replica stops at a view or stored program that
 * names one. The replica suite compares these lists with a real server.
 */

import { type SqlError, sqlErrors } from '../../../../engine/index.ts';
import type * as ast from '../../../../parser/index.ts';
import { nodesOfKind, treeNodes } from '../../../../parser/index.ts';
import { missingTable } from '../../../schema/catalog/virtual-schema.ts';

function words(list: string): ReadonlySet<string> {
  return new Set(list.split(/\s+/));
}

/** Every name of a system table, system column or variable with one of these prefixes is an extension. */
const EXTENSION_PREFIX = /^(shoal_|tidb_|tikv_|tiflash_|audit_log|validate_password\.)/;
const SYSTEM_SCHEMAS = words('information_schema performance_schema mysql sys');

const INFORMATION_SCHEMA_TABLES =
  words(`analyze_status cluster_lock_waits cluster_statements_summary statements_summary stats_meta
  binlog_readers binlog_slots binlog_streams cluster_config cluster_info
  cluster_load cluster_processlist cluster_slow_query columnar_copies ddl_jobs placement_policies
  prepared_xa_transactions recycle_bin replication_continuity resource_use runaway_watches slow_query statement_errors`);

const COLUMNS: ReadonlyMap<string, ReadonlySet<string>> = new Map([
  ['information_schema.columns', words('vector_format')],
  ['information_schema.partitions', words('secondary_load')],
  ['information_schema.resource_groups', words('background burstable name priority query_limit ru_per_sec')],
  ['mysql.gtid_executed', words('gtid_tag')],
]);

/** Most of these are from later versions of MySQL. */
const VARIABLES = words(`allow_auto_random_explicit_insert binlog_mariadb binlog_replica_selections
  binlog_slot_max_bytes binlog_slots binlog_streams caching_sha2_password_enforce_storage_format
  caching_sha2_password_proxy_users caching_sha2_password_storage_format connection_memory_status_limit container_aware
  enable_cascade_triggers enable_secondary_engine_statistics explain_json_format_version
  external_table_secondary_storage_engine external_table_storage_engine global_connection_memory_status_limit
  innodb_native_foreign_keys innodb_numa_interleave last_plan_from_binding last_plan_from_cache
  performance_schema_max_logger_classes
  performance_schema_max_meter_classes performance_schema_max_metric_classes replica_allow_higher_version_source
  restrict_fk_on_non_standard_key server_memory set_operations_buffer_size table_open_cache_triggers
  tls_certificates_enforced_validation version_with_update`);

/**
 * Returns MySQL's error for the first such name. MySQL resolves all names of a view. In a program, it checks only the
 * variables and the tables of information_schema.
 */
export function shoalOnlyNameError(root: ast.Statement, currentDatabase: string | null): SqlError | undefined {
  if (root.kind === 'create-view') return viewNameError(root, currentDatabase ?? '');
  const nodes = treeNodes(root);
  for (const node of nodes) {
    const { schema, name } = node as Partial<ast.TableName>;
    const isTableName = node.kind === undefined && schema?.name?.toLowerCase() === 'information_schema';
    if (isTableName && name !== undefined && isShoalOnlyTable('information_schema', name.name.toLowerCase()))
      return missingTable(schema.name, name.name);
  }
  // An assignment to a local variable or a parameter has the same syntax.
  const identifiers = new Set(
    nodes.flatMap((node) => ('quoted' in node ? (node as ast.Identifier).name.toLowerCase() : [])),
  );
  const variable = nodesOfKind(root, 'system-variable').find((node) => {
    const name = node.name.toLowerCase();
    const isLocal = 'value' in node && node.scope === undefined && identifiers.has(name);
    return !isLocal && (EXTENSION_PREFIX.test(name) || VARIABLES.has(name));
  });
  return variable && sqlErrors.unknownSystemVariable(variable.name);
}

function isShoalOnlyTable(schema: string, name: string): boolean {
  return EXTENSION_PREFIX.test(name) || (schema === 'information_schema' && INFORMATION_SCHEMA_TABLES.has(name));
}

function viewNameError({ query }: ast.CreateView, currentDatabase: string): SqlError | undefined {
  const columns = nodesOfKind(query, 'column');
  let unknown = columns.find(({ name }) => name.name.toLowerCase() === '_tidb_rowid');
  for (const { table, alias = table.name } of nodesOfKind(query, 'table')) {
    const [schema, name] = [(table.schema?.name ?? currentDatabase).toLowerCase(), table.name.name.toLowerCase()];
    if (!SYSTEM_SCHEMAS.has(schema)) continue;
    if (isShoalOnlyTable(schema, name)) return missingTable(schema, name);
    unknown ??= columns.find(({ table: qualifier = alias, name: column }) => {
      const wanted = column.name.toLowerCase();
      const isExtension = wanted.startsWith('tidb_') || COLUMNS.get(`${schema}.${name}`)?.has(wanted) === true;
      return isExtension && qualifier.name.toLowerCase() === alias.name.toLowerCase();
    });
  }
  return unknown && sqlErrors.badField(unknown.name.name, 'field list');
}
