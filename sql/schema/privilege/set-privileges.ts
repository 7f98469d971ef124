/** The privileges required by SET, for global variables and for restricted session variables. */

import type { SetStatement } from '../../../parser/index.ts';
import { type GlobalNeed, type Need, NO_NEEDS } from '../../statement/required-privileges.ts';

export const VARIABLES: GlobalNeed = { kind: 'global', anyOf: ['SUPER', 'SYSTEM_VARIABLES_ADMIN'] };

const ADMINISTRATOR: GlobalNeed = {
  kind: 'global',
  anyOf: ['SUPER', 'SYSTEM_VARIABLES_ADMIN', 'SESSION_VARIABLES_ADMIN'],
};

const APPLIER: GlobalNeed = { kind: 'global', anyOf: [...ADMINISTRATOR.anyOf, 'REPLICATION_APPLIER'] };

const PERSIST_ONLY: GlobalNeed = {
  kind: 'global',
  anyOf: ['SYSTEM_VARIABLES_ADMIN', 'PERSIST_RO_VARIABLES_ADMIN'],
  isAllOf: true,
};

/** Mandatory roles are granted to every account. */
const MANDATORY_ROLES: GlobalNeed = {
  kind: 'global',
  anyOf: ['SUPER', 'ROLE_ADMIN'],
  named: 'SYSTEM_VARIABLES_ADMIN or SUPER privileges, as well as the ROLE_ADMIN',
};

/** Restricted session variables, which affect the binlog, replication or the server's memory. */
const RESTRICTED_VARIABLES: ReadonlyMap<string, Need> = new Map(
  Object.entries({
    binlog_direct_non_transactional_updates: ADMINISTRATOR,
    binlog_format: ADMINISTRATOR,
    binlog_row_image: ADMINISTRATOR,
    binlog_row_value_options: ADMINISTRATOR,
    binlog_rows_query_log_events: ADMINISTRATOR,
    bulk_insert_buffer_size: ADMINISTRATOR,
    character_set_database: ADMINISTRATOR,
    character_set_filesystem: ADMINISTRATOR,
    connection_memory_limit: ADMINISTRATOR,
    gtid_next: APPLIER,
    histogram_generation_max_mem_size: ADMINISTRATOR,
    immediate_server_version: APPLIER,
    original_commit_timestamp: APPLIER,
    original_server_version: APPLIER,
    pseudo_slave_mode: APPLIER,
    pseudo_replica_mode: APPLIER,
    pseudo_thread_id: ADMINISTRATOR,
    shoal_copied_rows: APPLIER,
    sql_log_bin: ADMINISTRATOR,
    sql_log_off: ADMINISTRATOR,
    sql_require_primary_key: ADMINISTRATOR,
    xa_detach_on_prepare: ADMINISTRATOR,
  }),
);

export function setStatementPrivileges({ assignments }: Pick<SetStatement, 'assignments'>): readonly Need[] {
  const needs: Need[] = [];
  for (const assignment of assignments) {
    if (assignment.kind !== 'system-variable') continue;
    const { scope } = assignment;
    const name = assignment.name.toLowerCase();
    if (scope === 'persist_only') needs.push(PERSIST_ONLY);
    else if (scope === 'global' || scope === 'persist') needs.push(VARIABLES);
    else needs.push(...(RESTRICTED_VARIABLES.has(name) ? [RESTRICTED_VARIABLES.get(name) as Need] : NO_NEEDS));
    if (name === 'mandatory_roles') needs.push(MANDATORY_ROLES);
  }
  return needs;
}
