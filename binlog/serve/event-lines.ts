/** Formats the Info column of SHOW BINLOG EVENTS, with MySQL's wording. */

import { GtidSet } from '../../engine/index.ts';
import { quoteIdentifier } from '../../parser/index.ts';
import type { ParsedEvent } from '../format/event-reader.ts';
import { EVENT, EVENT_FLAG } from '../format/event-types.ts';
import { VERSION_BYTES, xaXidText } from '../format/events.ts';
import { tableNumberOf } from '../format/rows-reader.ts';
import { gtidText, readGtid, readQuery, readXaPrepare } from '../format/statement-reader.ts';
import { readTableMap } from '../format/table-reader.ts';

/** The names of the flags of rows events, by bit. */
const ROWS_FLAGS = [
  'STMT_END_F',
  'NO_FOREIGN_KEY_CHECKS_F',
  'RELAXED_UNIQUE_CHECKS_F',
  'COMPLETE_ROWS_F',
  'USE_SQL_FOREIGN_KEY_F',
];
const ROWS_FLAGS_OFFSET = 6;

export function eventInfo({ type, flags, body }: ParsedEvent): string {
  switch (type) {
    case EVENT.formatDescription:
      return `Server ver: ${body.toString('latin1', 2, 2 + VERSION_BYTES).replace(/\0.*$/s, '')}, Binlog ver: 4`;
    case EVENT.previousGtids:
      return GtidSet.fromBytes(body).toString();
    case EVENT.gtid:
    case EVENT.taggedGtid:
      return `SET @@SESSION.GTID_NEXT= '${gtidText(readGtid(type, body))}'`;
    case EVENT.anonymousGtid:
      return "SET @@SESSION.GTID_NEXT= 'ANONYMOUS'";
    case EVENT.query:
      return queryInfo(body, flags);
    case EVENT.rowsQuery:
      return `# ${body.toString('utf8', 1)}`;
    case EVENT.tableMap: {
      const { number, database, name } = readTableMap(body);
      return `table_id: ${number} (${database}.${name})`;
    }
    case EVENT.writeRows:
    case EVENT.updateRows:
    case EVENT.deleteRows:
      return rowsInfo(body);
    case EVENT.xid:
      return `COMMIT /* xid=${body.readBigUInt64LE(0)} */`;
    case EVENT.xaPrepare:
      return xaPrepareInfo(body);
    case EVENT.rotate:
      return `${body.toString('latin1', 8)};pos=${body.readBigUInt64LE(0)}`;
    default:
      return '';
  }
}

/** Returns the statement that corresponds to an XA_PREPARE event. */
export function xaPrepareInfo(body: Buffer): string {
  const branch = readXaPrepare(body);
  return `XA ${branch.isOnePhase ? 'COMMIT' : 'PREPARE'} ${xaXidText(branch)}${branch.isOnePhase ? ' ONE PHASE' : ''}`;
}

function queryInfo(body: Buffer, flags: number): string {
  const { database, text, ddlXid } = readQuery(body, flags);
  const use = database === '' || (flags & EVENT_FLAG.suppressUse) !== 0 ? '' : `use ${quoteIdentifier(database)}; `;
  return `${use}${text}${ddlXid === undefined ? '' : ` /* xid=${ddlXid} */`}`;
}

function rowsInfo(body: Buffer): string {
  const bits = body.readUInt16LE(ROWS_FLAGS_OFFSET);
  const set = ROWS_FLAGS.filter((_, bit) => (bits & (1 << bit)) !== 0);
  return [`table_id: ${tableNumberOf(body)}`, ...(set.length > 0 ? ['flags:', ...set] : [])].join(' ');
}
