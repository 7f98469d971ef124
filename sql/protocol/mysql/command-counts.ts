/** Counts the commands that carry no statement, as MySQL does. The session counts the others. */

import type { CounterName, StatusCounters } from '../../statement/status-counters.ts';
import { Command } from './wire/constants.ts';

const COUNTERS_BY_COMMAND = new Map<number | undefined, readonly CounterName[]>([
  [Command.QUIT, ['Questions']],
  [Command.PING, ['Com_admin_commands']],
  [Command.STATISTICS, ['Com_show_status']],
  [Command.INIT_DB, ['Questions', 'Com_change_db']],
  [Command.FIELD_LIST, ['Questions', 'Com_show_fields']],
  [Command.SET_OPTION, ['Questions', 'Com_set_option']],
  [Command.CHANGE_USER, ['Questions', 'Com_admin_commands']],
  [Command.RESET_CONNECTION, ['Questions', 'Com_admin_commands']],
  [Command.STMT_FETCH, ['Questions', 'Com_stmt_fetch']],
  [Command.STMT_RESET, ['Com_stmt_reset']],
  [Command.STMT_SEND_LONG_DATA, ['Questions', 'Com_stmt_send_long_data']],
]);

export function countCommand(counters: StatusCounters, command: number | undefined): void {
  const names = COUNTERS_BY_COMMAND.get(command);
  if (names === undefined) return;
  counters.queries.add(1);
  for (const name of names) counters.add(name);
}
