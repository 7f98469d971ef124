/** MySQL's names of the event types, as used in SHOW BINLOG EVENTS and in error messages. */

import { EVENT } from './event-types.ts';

const NAMES: Readonly<Record<number, string>> = {
  [EVENT.query]: 'Query',
  [EVENT.stop]: 'Stop',
  [EVENT.rotate]: 'Rotate',
  [EVENT.formatDescription]: 'Format_desc',
  [EVENT.xid]: 'Xid',
  [EVENT.tableMap]: 'Table_map',
  [EVENT.heartbeat]: 'Heartbeat',
  [EVENT.rowsQuery]: 'Rows_query',
  [EVENT.writeRows]: 'Write_rows',
  [EVENT.updateRows]: 'Update_rows',
  [EVENT.deleteRows]: 'Delete_rows',
  [EVENT.gtid]: 'Gtid',
  [EVENT.taggedGtid]: 'Gtid_tagged_log_event',
  [EVENT.anonymousGtid]: 'Anonymous_Gtid',
  [EVENT.previousGtids]: 'Previous_gtids',
  [EVENT.xaPrepare]: 'XA_prepare',
};

export function eventName(type: number): string {
  return NAMES[type] ?? 'Unknown';
}
