/**
 * Finds and deletes the expired rows of one table. It scans the records in key order without locks, so that a job can
 * resume at any key. It deletes with ordinary DELETE statements that name the rows by primary key and repeat the expiry
 * condition, so a row that was updated after the scan stays.
 */

import { type KvPair, keyFromHex, keyToHex, nextKey } from '../../base/index.ts';
import {
  type ColumnInfo,
  DateTime,
  type Datum,
  decodeIntHandle,
  findTimeZone,
  handleLayoutOf,
  parseDateTime,
  SqlError,
  type TableInfo,
  type TimeZone,
  timestampFromUtc,
  timestampToUtc,
  valueFormatterOf,
} from '../../engine/index.ts';
import { quoteIdentifier, quoteQualified, quoteString } from '../../parser/index.ts';
import { firstPage } from '../metadata/range-scans.ts';
import type { Catalog } from '../schema/catalog/catalog.ts';
import { isActive, type TableTtl, ttlColumn, ttlOf } from '../schema/catalog/table-ttl.ts';
import { tableCodec } from '../schema/table/table-codec.ts';
import { recordsInKeyOrder } from '../schema/table/table-scan.ts';
import type { ClientSession } from '../session/dispatch/client-session.ts';
import { resultOf } from '../session/dispatch/internal-session.ts';
import { CapturingWriter } from '../session/state/capture.ts';
import { offsetText } from '../session/variables/ttl-settings.ts';
import type { TtlJob } from './ttl-records.ts';

/** A job yields to applications on lock conflicts, and does not depend on the global values of these variables. */
const SESSION_SETTINGS_SQL =
  "SET sql_mode = 'ALLOW_INVALID_DATES', sql_safe_updates = OFF, completion_type = 'NO_CHAIN', " +
  "transaction_isolation = 'READ-COMMITTED', innodb_lock_wait_timeout = 1, lock_wait_timeout = 1, NAMES utf8mb4";
const EARLIEST_DATETIME = '0001-01-01 00:00:00';

/** A table whose rows expire, under its current name. */
export interface ExpiringTable {
  readonly database: string;
  readonly info: TableInfo;
  readonly ttl: TableTtl;
  readonly column: ColumnInfo;
}

/** Returns undefined if the table has no TTL that deletes rows. */
export function expiringTable(database: string, info: TableInfo): ExpiringTable | undefined {
  const ttl = ttlOf(info);
  const column = ttl && ttlColumn(info, ttl);
  return isActive(ttl) && column?.type.class === 'datetime' ? { database, info, ttl, column } : undefined;
}

/** Returns whether the job was started for this key range and this setting. */
export function jobMatchesTable(job: TtlJob, { info, ttl }: ExpiringTable): boolean {
  return job.tableId === info.id && job.columnId === ttl.columnId && job.interval === ttl.interval;
}

/** Consecutive rows of a table. */
export interface RowBatch {
  /** The position after the last row. */
  readonly end: string;
  readonly scannedRows: number;
  /** The primary keys of the expired rows, as SQL text. */
  readonly expired: readonly string[];
}

export class TtlWorker {
  readonly #catalog: Catalog;
  readonly #session: ClientSession;
  readonly #table: ExpiringTable;

  /** The caller owns the session. */
  constructor(catalog: Catalog, session: ClientSession, table: ExpiringTable) {
    this.#catalog = catalog;
    this.#session = session;
    this.#table = table;
  }

  /**
   * Computes the cutoff of a new job. DATE and DATETIME values are taken to be in `zone`. The cutoff is recorded with
   * the zone's current offset, so that it names one instant.
   */
  async computeCutoff(zone: TimeZone): Promise<Pick<TtlJob, 'cutoff' | 'zone'>> {
    const { ttl, column } = this.#table;
    const nowMicros = this.#catalog.clock.nowMicros();
    const offset = offsetText(zone.offsetSecondsAt(nowMicros));
    await this.configure(offset);
    const now = `FROM_UNIXTIME(${(nowMicros / 1e6).toFixed(6)})`;
    const [row] = await resultOf(this.#session, `SELECT ${now} - INTERVAL ${ttl.interval} AS cutoff`);
    const cutoff = row?.['cutoff'];
    if (!(cutoff instanceof DateTime)) return { cutoff: EARLIEST_DATETIME, zone: offset };
    // If the clocks were changed within the interval, the earlier of the two readings never expires a row too soon.
    const local = timestampFromUtc(timestampToUtc(cutoff, findTimeZone(offset) as TimeZone), zone);
    const isEarlier = column.type.name !== 'timestamp' && local.compare(cutoff) < 0;
    return { cutoff: (isEarlier ? local : cutoff).toString(6), zone: offset };
  }

  /** Sets the time zone in which triggers and generated columns are evaluated. Call it before `delete`. */
  async configure(zone: string): Promise<void> {
    await resultOf(this.#session, `${SESSION_SETTINGS_SQL}, time_zone = ${quoteString(zone)}`);
  }

  /**
   * Reads up to `scanRows` rows from the job's position, and divides them into batches with at most `deleteRows`
   * expired rows. Returns no batch at the end of the table.
   */
  async scan(job: TtlJob, scanRows: number, deleteRows: number): Promise<readonly RowBatch[]> {
    const { storage } = this.#catalog;
    const { reader, range } = recordsInKeyOrder(storage.snapshot(await storage.currentTs()), this.#table.info);
    const position = keyFromHex(job.position);
    if (range.end !== undefined && position >= range.end) return [];
    const scanner = reader.scan(
      { ...range, start: position > range.start ? position : range.start },
      { limit: scanRows },
    );
    return this.#batchesOf(job, await firstPage(scanner, scanRows), deleteRows);
  }

  #batchesOf(job: TtlJob, page: readonly KvPair[], deleteRows: number): readonly RowBatch[] {
    const { info, column } = this.#table;
    const keyColumns = this.#keyColumns();
    const codec = tableCodec(info);
    const decoder = codec.decoder([column, ...keyColumns].map(({ offset }) => offset));
    const zone = findTimeZone(job.zone) as TimeZone;
    const cutoff = parseDateTime(job.cutoff, { zeroDate: true, zeroInDate: true, invalidDates: true })?.value;
    const batches: RowBatch[] = [];
    let expired: string[] = [];
    let scannedRows = 0;
    for (const [at, { key, value }] of page.entries()) {
      const handle = codec.handleOf(key);
      const [time, ...parts] = decoder.decode(handle, value, zone);
      scannedRows++;
      if (time instanceof DateTime && !time.isZero && cutoff !== undefined && time.compare(cutoff) < 0) {
        const literals = keyColumns.map((each, i) => keyLiteral(parts[i] ?? null, each, job.zone));
        expired.push(literals.length === 0 ? String(decodeIntHandle(handle)) : tupleText(literals));
      }
      if (expired.length < deleteRows && at < page.length - 1) continue;
      batches.push({ end: keyToHex(nextKey(key)), scannedRows, expired });
      [expired, scannedRows] = [[], 0];
    }
    return batches;
  }

  /** Empty if the table has hidden row ids. */
  #keyColumns(): readonly ColumnInfo[] {
    const { info } = this.#table;
    return handleLayoutOf(info).columnOffsets.map((offset) => info.columns[offset] as ColumnInfo);
  }

  /** False once a schema change has touched the table, which may have renamed it or changed its TTL. */
  get isSchemaCurrent(): boolean {
    const { database, info } = this.#table;
    return this.#catalog.snapshot().table(database, info.name) === info;
  }

  /**
   * Deletes the batch's rows that are still expired, and returns their number. Returns undefined and deletes nothing if
   * the table is no longer current. Rejects with SqlError.
   */
  async delete(job: TtlJob, { expired }: RowBatch): Promise<number | undefined> {
    const { database, info, column } = this.#table;
    const names = this.#keyColumns().map(({ name }) => quoteIdentifier(name));
    const time = quoteIdentifier(column.name);
    const isExpired =
      column.type.name === 'timestamp'
        ? `UNIX_TIMESTAMP(${time}) < UNIX_TIMESTAMP('${job.cutoff}${job.zone}')`
        : `${time} < '${job.cutoff}'`;
    const text =
      `DELETE FROM ${quoteQualified(database, info.name)} ` +
      `WHERE ${names.length === 0 ? '_tidb_rowid' : tupleText(names)} IN (${expired.join(', ')}) ` +
      // IF keeps the optimizer from reading an index on the time column instead of the primary key.
      `AND IF(${isExpired}, ${time} + 0 <> 0, FALSE)`;
    const writer = new CapturingWriter();
    await resultOf(this.#session, 'BEGIN');
    try {
      await this.#session.query(Buffer.from(text), writer);
    } catch (error) {
      await resultOf(this.#session, 'ROLLBACK');
      if (error instanceof SqlError && !this.isSchemaCurrent) return undefined;
      throw error;
    }
    // The transaction now holds the table's metadata lock, so the definition cannot change before the commit.
    const { isSchemaCurrent: isCurrent } = this;
    await resultOf(this.#session, isCurrent ? 'COMMIT' : 'ROLLBACK');
    return isCurrent ? Number(writer.okResult?.affectedRows ?? 0) : undefined;
  }
}

function tupleText(parts: readonly string[]): string {
  return parts.length === 1 ? (parts[0] as string) : `(${parts.join(', ')})`;
}

/** A TIMESTAMP must have been decoded with the UTC offset `offset`. */
function keyLiteral(value: Datum, { type }: ColumnInfo, offset: string): string {
  if (value === null) return 'NULL';
  if (value instanceof Uint8Array) return `X'${Buffer.from(value).toString('hex')}'`;
  if (type.class === 'int' || type.class === 'enum' || type.class === 'set') return String(value);
  const text = valueFormatterOf(type)(value);
  if (type.name === 'timestamp' && !(value as DateTime).isZero) return quoteString(text + offset);
  return type.class === 'decimal' ? text : quoteString(text);
}
