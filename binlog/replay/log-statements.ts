/** Converts binlog events to the SQL statements that replay them, like mysqlbinlog. */

import { quoteIdentifier } from '../../sql/index.ts';
import { type ReadEvent, readEvents } from '../format/event-reader.ts';
import { EVENT, EVENT_FLAG } from '../format/event-types.ts';
import type { QueryEvent } from '../format/events.ts';
import { type ReadGtid, readGtid, readQuery } from '../format/statement-reader.ts';
import { endOfBranch } from '../serve/event-lines.ts';

const ROWS: ReadonlySet<number> = new Set([EVENT.writeRows, EVENT.updateRows, EVENT.deleteRows]);
const STATEMENT_END = 1;
const FOREIGN_KEYS_OFF = 1 << 26;
const UNIQUE_CHECKS_OFF = 1 << 27;
/** The modes of MySQL 5.7 and MariaDB that MySQL 8.0 has removed, such as NO_AUTO_CREATE_USER. */
const REMOVED_SQL_MODES = 0x1003_ff00n;
/** The offset of the flags in the body of a rows event, and of the length in any event. */
const ROWS_FLAGS_AT = 6;
const LENGTH_AT = 9;

export function binlogStatement(events: readonly Buffer[]): string {
  const lines = events.map((event) => event.toString('base64').replaceAll(/.{76}/g, '$&\n'));
  return `BINLOG '\n${lines.join('\n')}\n'`;
}

export function gtidText({ source, number }: Pick<ReadGtid, 'source' | 'number'>): string {
  const digits = Buffer.from(source).toString('hex');
  return `${digits.replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-')}:${number}`;
}

/** Returns the session variables of a QUERY event, with their values as SQL literals. */
export function querySettings(event: QueryEvent, seconds: number): Readonly<Record<string, string>> {
  const { options = 0, sqlMode, collations, timeZone } = event;
  const isOn = (flag: number): string => ((options & flag) === 0 ? '1' : '0');
  const [client, connection, server] = collations;
  const [increment, offset] = event.increments ?? [1, 1];
  return {
    foreign_key_checks: isOn(FOREIGN_KEYS_OFF),
    unique_checks: isOn(UNIQUE_CHECKS_OFF),
    timestamp: `${seconds}.${String(event.microseconds ?? 0).padStart(6, '0')}`,
    sql_mode: String(sqlMode & ~REMOVED_SQL_MODES),
    character_set_client: String(client),
    collation_connection: String(connection),
    collation_server: String(server),
    auto_increment_increment: String(increment),
    auto_increment_offset: String(offset),
    lc_time_names: String(event.locale ?? 0),
    ...(timeZone !== undefined && { time_zone: `'${timeZone.replaceAll(/['\\]/g, '')}'` }),
    ...(event.timestampsAreNullable !== undefined && {
      explicit_defaults_for_timestamp: event.timestampsAreNullable ? '1' : '0',
    }),
    ...(event.defaultCollation !== undefined && { default_collation_for_utf8mb4: String(event.defaultCollation) }),
  };
}

/** Converts the events of one binlog, in order. They may be split across calls at any event boundary. */
export class LogStatements {
  /** The events of the current, unfinished statement. */
  #rows: Buffer[] = [];
  /** The session variables that earlier statements have set, by name. */
  readonly #set = new Map<string, string>();
  /**
   * True after GTID_NEXT was set to a GTID. After that transaction, the session accepts no other until GTID_NEXT is set
   * again.
   */
  #hasGtid = false;

  /** Yields the statements for the events. */
  *of(events: Buffer, from = 0): Generator<string, void> {
    for (const event of readEvents(events, from)) {
      if (event.type === EVENT.gtid) {
        this.#hasGtid = true;
        yield `SET @@SESSION.GTID_NEXT = '${gtidText(readGtid(event.body))}'`;
      } else yield* this.#statementsOf(event, events);
    }
  }

  *#statementsOf({ type, at, body, flags, seconds }: ReadEvent, events: Buffer): Generator<string, void> {
    const event = events.subarray(at, at + events.readUInt32LE(at + LENGTH_AT));
    if (type === EVENT.formatDescription) {
      if (this.#hasGtid) yield "SET @@SESSION.GTID_NEXT = 'AUTOMATIC'";
      this.#hasGtid = false;
      yield binlogStatement([event]);
    } else if (type === EVENT.xid) yield 'COMMIT';
    else if (type === EVENT.xaPrepare) yield endOfBranch(body);
    else if (type === EVENT.query) yield* this.#query(readQuery(body, flags), seconds);
    else if (type === EVENT.tableMap || ROWS.has(type)) {
      this.#rows.push(Buffer.from(event));
      if (type === EVENT.tableMap || (body.readUInt16LE(ROWS_FLAGS_AT) & STATEMENT_END) === 0) return;
      yield binlogStatement(this.#rows);
      this.#rows = [];
    }
  }

  *#query(event: QueryEvent, seconds: number): Generator<string, void> {
    const { text, database, flags = 0 } = event;
    if (text !== 'BEGIN' && text !== 'COMMIT') {
      if (database !== '' && (flags & EVENT_FLAG.suppressUse) === 0) yield `USE ${quoteIdentifier(database)}`;
      yield* this.#setting(querySettings(event, seconds));
    } else if (event.timeZone !== undefined) yield* this.#setting({ time_zone: `'${event.timeZone}'` });
    yield text;
  }

  /** Yields a SET statement for the variables whose values have changed. */
  *#setting(values: Readonly<Record<string, string>>): Generator<string, void> {
    const changed = Object.entries(values).filter(([name, value]) => this.#set.get(name) !== value);
    if (changed.length === 0) return;
    for (const [name, value] of changed) this.#set.set(name, value);
    yield `SET ${changed.map(([name, value]) => `@@session.${name}=${value}`).join(', ')}`;
  }
}
