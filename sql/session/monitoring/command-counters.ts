/** Maps statements to the Com_ variables of SHOW STATUS. */

import { memoized } from '../../../base/index.ts';
import type { Statement } from '../../../parser/index.ts';
import type { CommandCounter } from '../../statement/status-counters.ts';

/** The commands that MySQL names differently than the parser does. */
const MYSQL_NAMES: Readonly<Record<string, string>> = {
  'analyze-table': 'analyze',
  call: 'call_procedure',
  comment: 'empty_query',
  'create-table-like': 'create_table',
  deallocate: 'dealloc_sql',
  'describe-table': 'show_fields',
  execute: 'execute_sql',
  'grant-proxy': 'grant',
  'load-data': 'load',
  prepare: 'prepare_sql',
  'purge-binary-logs': 'purge',
  'replica change-filter': 'change_repl_filter',
  'replica change-source': 'change_replication_source',
  'replica reset': 'reset',
  'revoke-proxy': 'revoke',
  set: 'set_option',
  'set-default-role': 'alter_user_default_role',
  'set-transaction': 'set_option',
  'show binary logs': 'show_binlogs',
  'show character set': 'show_charsets',
  'show collation': 'show_collations',
  'show columns': 'show_fields',
  'show create function': 'show_create_func',
  'show create procedure': 'show_create_proc',
  'show create view': 'show_create_table',
  'show engine': 'show_engine_status',
  'show engines': 'show_storage_engines',
  'show error count': 'select',
  'show index': 'show_keys',
  'show warning count': 'select',
  'start-transaction': 'begin',
  'truncate-table': 'truncate',
  use: 'change_db',
};

/** The counters that are listed from the start. Those of rarer commands appear with their first use. */
export const LISTED_COMMAND_COUNTERS: readonly CommandCounter[] = [
  ...Object.values(MYSQL_NAMES),
  ...(
    'admin_commands alter_db alter_table alter_user commit create_db create_index create_user create_view delete ' +
    'delete_multi do drop_db drop_index drop_table drop_user drop_view flush insert insert_select kill lock_tables ' +
    'optimize release_savepoint rename_table replace replace_select rollback rollback_to_savepoint savepoint ' +
    'show_databases show_processlist show_status show_tables show_variables show_warnings stmt_close stmt_execute ' +
    'stmt_fetch stmt_prepare stmt_reset stmt_send_long_data unlock_tables update update_multi xa_commit xa_end ' +
    'xa_prepare xa_recover xa_rollback xa_start'
  ).split(' '),
].map((name) => `Com_${name}` as const);

/** The keys come from the parser's closed sets of kinds, never from a statement's text. */
const countersByCommand = new Map<string, CommandCounter>();

function counterNamed(command: string): CommandCounter {
  return memoized(
    countersByCommand,
    command,
    (): CommandCounter => `Com_${MYSQL_NAMES[command] ?? command.replace(/database$/, 'db').replace(/[- ]/g, '_')}`,
  );
}

export function commandCounterOf(statement: Statement): CommandCounter {
  switch (statement.kind) {
    case 'query':
      return 'Com_select';
    case 'insert':
      if (statement.source.kind === 'query') return statement.replace ? 'Com_replace_select' : 'Com_insert_select';
      return statement.replace ? 'Com_replace' : 'Com_insert';
    case 'update':
      return statement.tables.length === 1 && statement.tables[0]?.kind === 'table' ? 'Com_update' : 'Com_update_multi';
    case 'delete':
      return statement.targets === undefined ? 'Com_delete' : 'Com_delete_multi';
    case 'explain':
      return statement.target.kind === 'statement' ? commandCounterOf(statement.target.statement) : 'Com_explain_other';
    case 'show':
      return counterNamed(`show ${statement.what.kind}`);
    case 'xa':
      return `Com_xa_${statement.action}`;
    case 'handler':
      return `Com_ha_${statement.action}`;
    case 'replication':
      return counterNamed(`replica ${statement.command.action}`);
    case 'table-maintenance':
      return `Com_${statement.operation}`;
    case 'create-program':
    case 'alter-program':
    case 'drop-program':
      return counterNamed(statement.kind.replace('program', statement.type));
    default:
      return counterNamed(statement.kind);
  }
}
