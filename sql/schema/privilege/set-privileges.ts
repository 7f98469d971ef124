/** The privileges required by SET, for global variables and for restricted session variables. */

import type { SetStatement } from '../../../parser/index.ts';
import type { GlobalRequirement, PrivilegeRequirement } from '../../statement/required-privileges.ts';

export const GLOBAL_VARIABLE_PRIVILEGES: GlobalRequirement = {
  kind: 'global',
  anyOf: ['SUPER', 'SYSTEM_VARIABLES_ADMIN'],
};

const SESSION_VARIABLE_PRIVILEGES: GlobalRequirement = {
  kind: 'global',
  anyOf: ['SUPER', 'SYSTEM_VARIABLES_ADMIN', 'SESSION_VARIABLES_ADMIN'],
};

const REPLICATION_APPLIER_PRIVILEGES: GlobalRequirement = {
  kind: 'global',
  anyOf: [...SESSION_VARIABLE_PRIVILEGES.anyOf, 'REPLICATION_APPLIER'],
};

const PERSIST_ONLY_PRIVILEGES: GlobalRequirement = {
  kind: 'global',
  anyOf: ['SYSTEM_VARIABLES_ADMIN', 'PERSIST_RO_VARIABLES_ADMIN'],
  isAllOf: true,
};

/** Mandatory roles are granted to every account. */
const MANDATORY_ROLES_PRIVILEGES: GlobalRequirement = {
  kind: 'global',
  anyOf: ['SUPER', 'ROLE_ADMIN'],
  named: 'SYSTEM_VARIABLES_ADMIN or SUPER privileges, as well as the ROLE_ADMIN',
};

/** Without this, offline mode would lock out the account that turns it on. */
const OFFLINE_MODE_PRIVILEGES: GlobalRequirement = { kind: 'global', anyOf: ['CONNECTION_ADMIN', 'SUPER'] };

/** Restricted session variables, which affect the binlog, replication or the server's memory. */
const RESTRICTED_VARIABLES: ReadonlyMap<string, PrivilegeRequirement> = new Map(
  Object.entries({
    binlog_direct_non_transactional_updates: SESSION_VARIABLE_PRIVILEGES,
    binlog_format: SESSION_VARIABLE_PRIVILEGES,
    binlog_row_image: SESSION_VARIABLE_PRIVILEGES,
    binlog_row_value_options: SESSION_VARIABLE_PRIVILEGES,
    binlog_rows_query_log_events: SESSION_VARIABLE_PRIVILEGES,
    bulk_insert_buffer_size: SESSION_VARIABLE_PRIVILEGES,
    character_set_database: SESSION_VARIABLE_PRIVILEGES,
    character_set_filesystem: SESSION_VARIABLE_PRIVILEGES,
    connection_memory_limit: SESSION_VARIABLE_PRIVILEGES,
    gtid_next: REPLICATION_APPLIER_PRIVILEGES,
    histogram_generation_max_mem_size: SESSION_VARIABLE_PRIVILEGES,
    immediate_server_version: REPLICATION_APPLIER_PRIVILEGES,
    original_commit_timestamp: REPLICATION_APPLIER_PRIVILEGES,
    original_server_version: REPLICATION_APPLIER_PRIVILEGES,
    pseudo_slave_mode: REPLICATION_APPLIER_PRIVILEGES,
    pseudo_replica_mode: REPLICATION_APPLIER_PRIVILEGES,
    pseudo_thread_id: SESSION_VARIABLE_PRIVILEGES,
    shoal_copied_rows: REPLICATION_APPLIER_PRIVILEGES,
    sql_log_bin: SESSION_VARIABLE_PRIVILEGES,
    sql_log_off: SESSION_VARIABLE_PRIVILEGES,
    sql_require_primary_key: SESSION_VARIABLE_PRIVILEGES,
    xa_detach_on_prepare: SESSION_VARIABLE_PRIVILEGES,
  }),
);

export function setStatementPrivileges({
  assignments,
}: Pick<SetStatement, 'assignments'>): readonly PrivilegeRequirement[] {
  const needs: PrivilegeRequirement[] = [];
  for (const assignment of assignments) {
    if (assignment.kind !== 'system-variable') continue;
    const { scope } = assignment;
    const name = assignment.name.toLowerCase();
    const restriction = RESTRICTED_VARIABLES.get(name);
    if (scope === 'persist_only') needs.push(PERSIST_ONLY_PRIVILEGES);
    else if (scope === 'global' || scope === 'persist') needs.push(GLOBAL_VARIABLE_PRIVILEGES);
    else if (restriction !== undefined) needs.push(restriction);
    if (name === 'mandatory_roles') needs.push(MANDATORY_ROLES_PRIVILEGES);
    if (name === 'offline_mode') needs.push(OFFLINE_MODE_PRIVILEGES);
  }
  return needs;
}
