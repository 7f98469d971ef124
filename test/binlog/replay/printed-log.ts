/** Converts a binlog file to the SQL statements that mysqlbinlog prints for it. */

import {
  EVENT,
  EVENT_FLAG,
  gtidText,
  MAGIC,
  ROWS_FLAG,
  readEvents,
  readGtid,
  readQuery,
  xaPrepareInfo,
} from '../../../binlog/index.ts';
import { ROWS_KINDS } from '../../../binlog/replay/event-rows.ts';
import { querySettings } from '../../../binlog/replay/query-settings.ts';
import { quoteIdentifier } from '../../../sql/index.ts';

/** The offset of the flags in the body of a rows event, and of the length in any event. */
const ROWS_FLAGS_AT = 6;
const LENGTH_AT = 9;

export function binlogStatement(events: readonly Buffer[]): string {
  const lines = events.map((event) => event.toString('base64').replaceAll(/.{76}/g, '$&\n'));
  return `BINLOG '\n${lines.join('\n')}\n'`;
}

function* printQuery(body: Buffer, flags: number, seconds: number): Generator<string, void> {
  const event = readQuery(body, flags);
  const { text, database, timeZone } = event;
  if (text !== 'BEGIN' && text !== 'COMMIT') {
    if (database !== '' && (flags & EVENT_FLAG.suppressUse) === 0) yield `USE ${quoteIdentifier(database)}`;
    const settings = Object.entries(querySettings(event, seconds));
    yield `SET ${settings.map(([name, value]) => `@@session.${name}=${value}`).join(', ')}`;
  } else if (timeZone !== undefined) yield `SET @@session.time_zone='${timeZone}'`;
  yield text;
}

export function* printLog(file: Buffer): Generator<string, void> {
  const statement: Buffer[] = [];
  for (const { type, at, body, flags, seconds } of readEvents(file, MAGIC.length)) {
    const event = file.subarray(at, at + file.readUInt32LE(at + LENGTH_AT));
    if (type === EVENT.gtid) yield `SET @@SESSION.GTID_NEXT = '${gtidText(readGtid(type, body))}'`;
    else if (type === EVENT.formatDescription) yield binlogStatement([event]);
    else if (type === EVENT.xid) yield 'COMMIT';
    else if (type === EVENT.xaPrepare) yield xaPrepareInfo(body);
    else if (type === EVENT.query) yield* printQuery(body, flags, seconds);
    else if (type === EVENT.tableMap || ROWS_KINDS.has(type)) statement.push(event);
    if (ROWS_KINDS.has(type) && (body.readUInt16LE(ROWS_FLAGS_AT) & ROWS_FLAG.statementEnd) !== 0)
      yield binlogStatement(statement.splice(0));
  }
  yield "SET @@SESSION.GTID_NEXT = 'AUTOMATIC'";
}
