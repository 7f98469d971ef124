/** Groups the events that a MySQL, MariaDB or Shoal source sends to a replica into transactions. */

import { ByteReader, LruCache } from '../../base/index.ts';
import { type SqlError, sqlErrors } from '../../engine/index.ts';
import {
  type CatalogDatabase,
  type LogPosition,
  type ReplayedRows,
  type SourceChunk,
  type SourceDefaults,
  type SourceServer,
  type SourceStep,
  type SourceTransaction,
  type StreamDecoder,
  type TransactionEnd,
  versionIdOf,
} from '../../sql/index.ts';
import { inflateFrom, payloadEvents } from '../format/compressed-events.ts';
import { DamagedLog, type ParsedEvent, readEvent } from '../format/event-reader.ts';
import { EVENT, EVENT_FLAG, HEADER_BYTES, POSITION_WRAP } from '../format/event-types.ts';
import { MYSQL_ROW_COPY_COMMENT, xaXidText } from '../format/events.ts';
import {
  defaultCollationsOf,
  fromMariaDbQuery,
  MARIADB_EVENT,
  readMariaDbGtid,
  UNCOMPRESSED_ROWS,
} from '../format/mariadb-reader.ts';
import { rowImagesOffset, tableNumberOf } from '../format/rows-reader.ts';
import { queryTextOffset, readGtidHead, readQuery, readXaPrepare } from '../format/statement-reader.ts';
import { EventRows, MAX_TABLE_MAPS, ROWS_KINDS, SourceTable } from './event-rows.ts';
import { missingTableMap } from './missing-table-maps.ts';
import { querySettings } from './query-settings.ts';

/** A transaction is passed on in chunks of about this size. */
const CHUNK_BYTES = 256 << 10;
const MAX_TRACKED_THREADS = 4096;
const NO_CHUNKS: readonly SourceChunk[] = [];
const ROTATE_FILE_NAME_OFFSET = 8;
const SERVER_VERSION_OFFSETS = { at: 2, end: 52 };

/** Events that change no data. Those that set the context of a statement are followed by one that is refused. */
const IGNORED_EVENT_TYPES: ReadonlySet<number> = new Set([
  EVENT.stop,
  EVENT.intVar,
  EVENT.appendBlock,
  EVENT.rand,
  EVENT.userVar,
  EVENT.beginLoadQuery,
  EVENT.rowsQuery,
  EVENT.previousGtids,
  EVENT.transactionContext,
  EVENT.viewChange,
  MARIADB_EVENT.annotateRows,
  MARIADB_EVENT.binlogCheckpoint,
  MARIADB_EVENT.gtidList,
  MARIADB_EVENT.startEncryption,
]);

interface OpenTransaction {
  readonly transaction: SourceTransaction;
  steps: SourceStep[];
  bytes: number;
  eventCount: number;
  /** It belongs to a two-phase ALTER of MariaDB, and is not the phase that commits. */
  readonly isVoid: boolean;
}

function serverOf(formatDescription: Buffer, known: SourceDefaults): SourceServer {
  const versionText = formatDescription.toString('latin1', SERVER_VERSION_OFFSETS.at, SERVER_VERSION_OFFSETS.end);
  const product = versionText.includes('MariaDB') ? 'mariadb' : versionText.includes('Shoal') ? 'shoal' : 'mysql';
  return { product: known.product ?? product, version: versionIdOf(versionText) };
}

export class SourceDecoder implements StreamDecoder {
  defaults: SourceDefaults = {};
  server: SourceServer = { product: 'mysql', version: 0 };
  #file = '';
  #position = 0;
  /** The position before the current event. */
  #eventStart = 0;
  #hasChecksums = true;
  #currentTransaction: OpenTransaction | undefined;
  #isInStatement = false;
  /** MySQL logs a transaction's zone only if its first statement used it, so each thread's last zone is remembered. */
  readonly #zonesByThread = new LruCache<number, string>(MAX_TRACKED_THREADS);
  #timeZone: string | undefined;
  readonly #tables = new Map<number, SourceTable>();
  readonly #unpackedTables = new LruCache<number, SourceTable>(MAX_TABLE_MAPS);
  readonly #catalogSnapshot: readonly CatalogDatabase[];

  /** A restore passes the schema of the snapshot that the events follow. */
  constructor(snapshot: readonly CatalogDatabase[] = []) {
    this.#catalogSnapshot = snapshot;
  }

  get position(): LogPosition {
    return { file: this.#file, position: this.#position };
  }

  get #isMariaDb(): boolean {
    return this.server.product === 'mariadb';
  }

  decode(bytes: Buffer): Iterable<SourceChunk> {
    try {
      const event = readEvent(bytes, 0, this.#hasChecksums);
      this.#hasChecksums = event.hasChecksum;
      this.#advance(event, bytes.length);
      if (event.type === EVENT.transactionPayload) return this.#decodePayload(event);
      const chunk = this.#handleEvent(event);
      return chunk === undefined ? NO_CHUNKS : [chunk];
    } catch (error) {
      throw this.#corruptEventError(error);
    }
  }

  *#decodePayload({ body }: ParsedEvent): Generator<SourceChunk, void> {
    try {
      for (const bytes of payloadEvents(body)) {
        const chunk = this.#handleEvent(readEvent(bytes, 0, false));
        if (chunk !== undefined) yield chunk;
      }
    } catch (error) {
      throw this.#corruptEventError(error);
    }
  }

  #corruptEventError(error: unknown): SqlError {
    return sqlErrors.damagedSourceEvent(this.#file, this.#position, (error as Error).message);
  }

  #advance({ type, nextPosition, body }: ParsedEvent, length: number): void {
    this.#eventStart = this.#position;
    if (type === EVENT.rotate) {
      this.#file = body.toString('utf8', ROTATE_FILE_NAME_OFFSET);
      this.#position = Number(body.readBigUInt64LE(0));
    } else if (nextPosition === 0) {
      // MariaDB leaves the position out within a transaction. Elsewhere the event is not part of the file.
      if (this.#currentTransaction !== undefined) this.#position += length;
    } else if (type === EVENT.heartbeat || type === EVENT.formatDescription || this.#currentTransaction === undefined) {
      this.#position = Math.max(this.#position, nextPosition);
    } else this.#position += (nextPosition - (this.#position % POSITION_WRAP) + POSITION_WRAP) % POSITION_WRAP;
  }

  #handleEvent(event: ParsedEvent): SourceChunk | undefined {
    const { type, body } = event;
    if (this.#currentTransaction !== undefined && type !== EVENT.heartbeat) this.#currentTransaction.eventCount++;
    if (ROWS_KINDS.has(type)) return this.#handleRowsEvent(event);
    switch (type) {
      case EVENT.tableMap:
        return this.#handleTableMap(body);
      case EVENT.gtid:
      case EVENT.anonymousGtid:
      case EVENT.taggedGtid:
      case MARIADB_EVENT.gtid:
        return this.#beginTransaction(event);
      case EVENT.query:
        return this.#handleQueryEvent(event);
      case MARIADB_EVENT.compressedQuery:
        return this.#handleQueryEvent({ ...event, body: inflateFrom(body, queryTextOffset(body)) });
      case EVENT.xid:
        return this.#endTransaction('commit');
      case EVENT.xaPrepare: {
        const branch = readXaPrepare(body);
        this.#requireTransaction().transaction.xid = xaXidText(branch).toLowerCase();
        return this.#endTransaction(branch.isOnePhase ? 'commit' : 'prepare');
      }
      case EVENT.formatDescription:
        this.server = serverOf(body, this.defaults);
        return this.#positionUpdate();
      case EVENT.rotate:
      case EVENT.heartbeat:
        return this.#positionUpdate();
      default:
        return this.#handleOtherEvent(event);
    }
  }

  #handleOtherEvent(event: ParsedEvent): SourceChunk | undefined {
    const { type, body, flags } = event;
    const plain = UNCOMPRESSED_ROWS.get(type);
    if (plain !== undefined)
      return this.#handleRowsEvent({ type: plain, body: inflateFrom(body, rowImagesOffset(plain, body)) });
    if (IGNORED_EVENT_TYPES.has(type) || (flags & EVENT_FLAG.ignorable) !== 0) return this.#positionUpdate();
    if (type === EVENT.executeLoadQuery) return this.#unsupported(event, sqlErrors.sourceLogsStatements('LOAD DATA'));
    if (type === EVENT.incident) return this.#unsupported(event, sqlErrors.sourceIncident(body.toString('utf8', 3)));
    return this.#unsupported(event, sqlErrors.unsupportedSourceEvent(`an event of type ${type}`));
  }

  #unsupported(event: ParsedEvent, error: SqlError): SourceChunk | undefined {
    if (this.#currentTransaction === undefined) this.#openTransaction(event, {});
    return this.#addTransactionStep({ kind: 'unsupported', error }, 0);
  }

  /** Reports the position after an event between transactions. */
  #positionUpdate(): SourceChunk | undefined {
    if (this.#currentTransaction !== undefined) return undefined;
    const end = { ...this.position, outcome: 'commit', eventCount: 0 } as const;
    return { transaction: undefined, steps: [], bytes: HEADER_BYTES, end };
  }

  #beginTransaction(event: ParsedEvent): undefined {
    if (this.#currentTransaction !== undefined)
      throw new DamagedLog('a transaction begins before the previous one has ended');
    const { type, body } = event;
    if (type === MARIADB_EVENT.gtid) {
      const { isStatement, xid, isVoid } = readMariaDbGtid(body);
      this.#openTransaction(event, { isStatement, xid }, isVoid);
    } else {
      const { source, number, seconds = event.seconds } = readGtidHead(type, body);
      const gtid = type === EVENT.anonymousGtid ? undefined : { source, number };
      this.#openTransaction(event, { gtid, seconds });
    }
    return undefined;
  }

  #openTransaction(
    { serverId, seconds }: ParsedEvent,
    known: Partial<SourceTransaction>,
    isVoid = false,
  ): OpenTransaction {
    // An LRU cache could evict a map that the current statement still needs.
    if (this.#tables.size >= MAX_TABLE_MAPS) this.#tables.clear();
    const start = { file: this.#file, position: this.#eventStart };
    const transaction = { gtid: undefined, serverId, seconds, start, isStatement: true, xid: undefined, ...known };
    this.#isInStatement = false;
    this.#timeZone = this.#resolveSourceTimeZone();
    this.#currentTransaction = { transaction, steps: [], bytes: HEADER_BYTES, eventCount: 1, isVoid };
    return this.#currentTransaction;
  }

  #requireTransaction(): OpenTransaction {
    if (this.#currentTransaction !== undefined) return this.#currentTransaction;
    throw new DamagedLog('the event is outside a transaction; start at the position of a GTID event');
  }

  #handleQueryEvent(event: ParsedEvent): SourceChunk | undefined {
    const { body, flags, seconds } = event;
    const { transaction, isVoid } = this.#currentTransaction ?? this.#openTransaction(event, {});
    const text = body.subarray(queryTextOffset(body));
    const query = this.#isMariaDb ? fromMariaDbQuery(readQuery(body, flags)) : readQuery(body, flags);
    if (query.timeZone !== undefined) this.#zonesByThread.set(query.threadId, query.timeZone);
    this.#timeZone = this.#resolveSourceTimeZone(this.#zonesByThread.get(query.threadId));
    const [, word, xid] = /^(BEGIN|COMMIT|ROLLBACK|XA [A-Z]+)(?: (X'.*))?$/.exec(text.toString('latin1', 0, 512)) ?? [];
    if (word === 'BEGIN' || word === 'XA START') {
      transaction.isStatement = false;
      transaction.xid = xid?.toLowerCase();
      return undefined;
    }
    if (word === 'XA END') return undefined;
    if (word === 'COMMIT' || isVoid) return this.#endTransaction('commit');
    if (word === 'ROLLBACK') return this.#endTransaction('rollback');
    if (xid !== undefined)
      return this.#addTransactionStep({ kind: 'xa-end', xid: xid.toLowerCase(), commits: word === 'XA COMMIT' }, 0);
    const { database, invoker } = query;
    return this.#addTransactionStep(
      {
        kind: 'statement',
        server: this.server,
        mayBeMysqlCopy:
          this.server.product === 'mysql' ? query.timeZone !== undefined : text.includes(MYSQL_ROW_COPY_COMMENT),
        text,
        database,
        usesDatabase: (flags & EVENT_FLAG.suppressUse) === 0,
        settings: querySettings(query, seconds, this.#resolveSourceTimeZone(query.timeZone)),
        ...(this.#isMariaDb && { defaultCollations: defaultCollationsOf(query) }),
        invoker: invoker === undefined || invoker.user === '' ? undefined : `${invoker.user}@${invoker.host}`,
      },
      body.length,
    );
  }

  /** Returns this server's name for a time zone of the source. */
  #resolveSourceTimeZone(name = this.defaults.timeZone): string | undefined {
    return name === 'SYSTEM' ? (this.defaults.systemTimeZone ?? name) : name;
  }

  #handleTableMap(body: Buffer): undefined {
    const number = tableNumberOf(body);
    if (this.#tables.get(number)?.body.equals(body) !== true)
      this.#tables.set(number, new SourceTable(body, this.#isMariaDb));
    return undefined;
  }

  #handleRowsEvent(event: Pick<ParsedEvent, 'type' | 'body'>): SourceChunk | undefined {
    const number = tableNumberOf(event.body);
    const missing = this.#tables.has(number) ? undefined : missingTableMap(this.#catalogSnapshot, number);
    if (missing !== undefined) this.#handleTableMap(missing);
    const table = this.#tables.get(number);
    if (table === undefined)
      throw new DamagedLog('a rows event has no table map; start at the position of a GTID event');
    const rows = new EventRows(event, table, { startsStatement: !this.#isInStatement, timeZone: this.#timeZone });
    this.#isInStatement = !rows.endsStatement;
    return this.#addTransactionStep({ kind: 'rows', rows }, table.body.length + event.body.length);
  }

  #addTransactionStep(step: SourceStep, bytes: number): SourceChunk | undefined {
    const open = this.#requireTransaction();
    open.steps.push(step);
    open.bytes += bytes;
    if (open.transaction.isStatement) return this.#endTransaction('commit');
    if (open.bytes < CHUNK_BYTES) return undefined;
    const chunk = { transaction: open.transaction, steps: open.steps, bytes: open.bytes, end: undefined };
    [open.steps, open.bytes] = [[], 0];
    return chunk;
  }

  #endTransaction(outcome: TransactionEnd['outcome']): SourceChunk {
    const { transaction, steps, bytes, eventCount } = this.#requireTransaction();
    this.#currentTransaction = undefined;
    return { transaction, steps, bytes, end: { file: this.#file, position: this.#position, outcome, eventCount } };
  }

  /** The format is the event type, the length of the table map's body, that body, and the body of the rows event. */
  pack(rows: ReplayedRows): Uint8Array {
    const { type, body, source } = rows as EventRows;
    const head = Buffer.of(type, 0, 0, 0, 0);
    head.writeUInt32LE(source.body.length, 1);
    return Buffer.concat([head, source.body, body]);
  }

  unpack(bytes: Uint8Array, timeZone?: string, startsStatement = true): ReplayedRows {
    const reader = new ByteReader(bytes);
    const type = reader.u8();
    const map = reader.bytes(reader.u32le());
    const number = tableNumberOf(map);
    let table = this.#unpackedTables.get(number);
    if (table?.body.equals(map) !== true) {
      // The copy keeps the cache from holding on to the rows.
      table = new SourceTable(Buffer.from(map), this.#isMariaDb);
      this.#unpackedTables.set(number, table);
    }
    return new EventRows({ type, body: reader.bytes(reader.remaining) }, table, { startsStatement, timeZone });
  }
}
