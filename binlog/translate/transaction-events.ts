/**
 * Builds the row-based events of one transaction as MySQL does: BEGIN, the statements, and XID. Each statement has a
 * TABLE_MAP for every table that it changes or may reach through foreign keys, followed by rows events of limited size.
 * The last of those is flagged as the end of the statement.
 *
 * The tables of a statement are known only at its end, so its TABLE_MAP events may be inserted before its rows
 * afterward.
 */

import type { Key, TemporaryFiles, Ts } from '../../base/index.ts';
import type { Datum } from '../../engine/index.ts';
import { statementNumberOf } from '../../tikv-lite/index.ts';
import { EventBuffer } from '../format/event-buffer.ts';
import { EVENT_FLAG, HEADER_BYTES, ROWS_FLAG, ROWS_FLAGS_OFFSET, TABLE_MAP_FLAG } from '../format/event-types.ts';
import { type EventOrigin, type QueryEvent, query, rowsQuery } from '../format/events.ts';
import {
  beginRows,
  type ChangeKind,
  type ImageRules,
  type RowImage,
  type RowImageColumns,
  rowImageColumnsOf,
  writeImage,
} from '../format/rows-event.ts';
import type { RowMetadata } from '../format/table-metadata.ts';
import { SpillableEventChunks } from './entry-pieces.ts';
import type { TrackedTable } from './followed-schema.ts';
import { RowsEventSplitter } from './hash-scan.ts';
import { tablesReachedByCascade } from './reached-tables.ts';
import { OPTION } from './status-variables.ts';
import { endTransaction, type StatusVariables, type TransactionFrame, uncachedFrame } from './transaction-frame.ts';
import type { WrittenColumns } from './written-columns.ts';

/** MySQL's binlog_row_event_max_size, which excludes the event header. */
const MAX_ROWS_EVENT_BYTES = 8192;
/** Events leave the buffer in chunks of about this size. */
const CHUNK_BYTES = 1 << 20;

/** The offset of the options in a QUERY event: after the header, the 13-byte post-header and the status code. */
const QUERY_OPTIONS_OFFSET = HEADER_BYTES + 14;

/** The session settings and properties of a statement that affect its rows events. */
export interface StatementSettings {
  readonly rowImage?: RowImage | undefined;
  readonly skipsForeignKeys?: boolean | undefined;
  readonly skipsUniqueKeys?: boolean | undefined;
  readonly text?: string | undefined;
  /** The columns that the statement writes. It is used when row images are not full. */
  readonly written?: WrittenColumns | undefined;
  /** True for REPLACE, which may delete rows, whether or not it actually does. */
  readonly replaces?: boolean | undefined;
  /** The tables that the statement might have written. They are mapped before the others. */
  readonly tables?: readonly TrackedTable[] | undefined;
}

/** A replica takes the time zone from any QUERY event. This statement carries one and has no other effect. */
const TIME_ZONE_SAVEPOINT = 'SAVEPOINT `shoal_time_zone`';

const DEFAULT_SETTINGS: StatementSettings = {};

/** The stored row before and after a change. One of the two may be absent. */
export interface StoredChange {
  readonly beforeKey: Key;
  readonly before: Uint8Array | undefined;
  readonly afterKey: Key;
  readonly after: Uint8Array | undefined;
  /** A foreign key action made the change. */
  readonly isCascaded?: boolean;
  /** Replaces `before` in a full image, for a row that was never stored in this form. */
  readonly beforeValues?: readonly Datum[];
}

interface OpenStatement {
  readonly number: number;
  readonly settings: StatementSettings;
  /** The flags of the statement's rows events, and the same settings as QUERY options. */
  readonly flags: number;
  readonly options: number;
  /**
   * The range of the TABLE_MAP events in the buffer. Once they have left the buffer, `place` identifies their chunk.
   */
  mapsAt: number;
  mapsEnd: number;
  place: number | undefined;
  mapped: TrackedTable | undefined;
  /** The tables that the statement changes directly, with the kind of change. */
  readonly changed: Map<TrackedTable, ChangeKind>;
  /** The tables in which foreign key actions have changed rows. */
  cascaded: Set<TrackedTable> | undefined;
}

interface OpenEvent {
  readonly start: number;
  readonly kind: ChangeKind;
  readonly table: TrackedTable;
  readonly images: RowImageColumns;
  readonly firstRowAt: number;
}

export interface TransactionMetadata {
  readonly origin: EventOrigin;
  readonly metadata: RowMetadata;
  /**
   * False if a release up to 0.8.0 made the changes, and did not record which are cascaded. A replica then applies all of
   * them without foreign key checks, so that it does not cascade again.
   */
  readonly hasRecordedCascades: boolean;
  frameOf(order: number): TransactionFrame;
}

export class TransactionEvents {
  /** The time zone in which a replica must apply the following changes, if they depend on one. */
  timeZone: string | undefined;
  /** The time zone of the last QUERY event that had one. */
  #loggedTimeZone: string | undefined;
  readonly #out: EventBuffer;
  readonly #eventChunks: SpillableEventChunks;
  readonly #metadata: TransactionMetadata;
  #settings: { readonly statement: number; readonly settings: StatementSettings } | undefined;
  #statement: OpenStatement | undefined;
  #event: OpenEvent | undefined;
  #eventSplitter: RowsEventSplitter | undefined;
  /** True if a changed table is transactional in MySQL. */
  #hasTransactionalTable = false;
  #hasRows = false;
  /** The state of the BEGIN event, which is 'open' while its options are not known yet. */
  #beginEventState: 'none' | 'open' | 'done' = 'none';
  #firstChunk: Buffer | undefined;
  #frame: TransactionFrame | undefined;

  /** `out` must be empty and is used exclusively until `finish`. `frameOf` is called for the first change. */
  constructor(out: EventBuffer, temporaryFiles: TemporaryFiles, facts: TransactionMetadata) {
    this.#metadata = facts;
    this.#out = out;
    this.#eventChunks = new SpillableEventChunks(temporaryFiles);
  }

  get isEmpty(): boolean {
    return this.#beginEventState === 'none';
  }

  /** Sets the settings of the statement that starts at `order`. */
  setStatementSettings(order: number, settings: StatementSettings): void {
    this.#settings = { statement: statementNumberOf(order), settings };
  }

  /**
   * Adds a statement such as SAVEPOINT between rows. `session` is given if its variables differ from those at BEGIN.
   */
  query(order: number, database: string, text: string, session?: StatusVariables): void {
    this.#endStatement();
    const frame = this.begin(order);
    const variables = session ?? frame.session;
    this.#loggedTimeZone = variables.timeZone ?? this.#loggedTimeZone;
    query(this.#out, this.#metadata.origin, { ...variables, database, text, flags: EVENT_FLAG.suppressUse });
  }

  /** Adds the CREATE TABLE statement of a transaction that also fills the table. */
  addCreateTable(event: QueryEvent): void {
    this.begin(0);
    query(this.#out, this.#metadata.origin, event);
  }

  addRowChange(order: number, table: TrackedTable, change: StoredChange): void {
    this.#hasRows = true;
    this.#hasTransactionalTable ||= table.hasTransactions;
    if (this.timeZone !== undefined) this.#logTimeZone(order, this.timeZone);
    const number = statementNumberOf(order);
    if (this.#statement?.number !== number) this.#beginStatement(number, order);
    if (change.isCascaded === true) this.#flagFirstEvent(order);
    const kind = change.before === undefined ? 'write' : change.after === undefined ? 'delete' : 'update';
    if (this.#needsNewEvent(table, change)) this.#closeEvent();
    const { rowImage: image = 'full', written } = this.#statement?.settings ?? DEFAULT_SETTINGS;
    if (image === 'full') this.#writeFullRowImage(table, kind, change);
    else this.#writePartialRowImage(table, kind, change, { image, written: written?.of(table, kind) });
    this.#recordCascadeCause(table, kind, change);
  }

  /** Events end where a replica must not reorder the rows (`hash-scan.ts`). */
  #needsNewEvent({ hashScanRisks, rows }: TrackedTable, { beforeKey, before, afterKey, after }: StoredChange): boolean {
    if (hashScanRisks === undefined || before === undefined) return false;
    this.#eventSplitter ??= new RowsEventSplitter();
    const old = rows.read(beforeKey, before);
    return this.#eventSplitter.needsNewEvent(hashScanRisks, old, after && rows.read(afterKey, after));
  }

  #logTimeZone(order: number, timeZone: string): void {
    const { session } = this.begin(order);
    if (timeZone !== this.#loggedTimeZone) this.query(order, '', TIME_ZONE_SAVEPOINT, { ...session, timeZone });
  }

  /**
   * A replica applies an event with a cascaded row without foreign key checks, so that it does not cascade again. That
   * is right for the event's other rows too, because all their cascaded changes are logged.
   */
  #recordCascadeCause(table: TrackedTable, kind: ChangeKind, { isCascaded }: StoredChange): void {
    const statement = this.#statement as OpenStatement;
    if (isCascaded === true) {
      this.#out.setFlagsAt((this.#event as OpenEvent).start + ROWS_FLAGS_OFFSET, ROWS_FLAG.noForeignKeyChecks);
      statement.cascaded ??= new Set();
      statement.cascaded.add(table);
    } else recordChangedTable(statement, table, kind);
  }

  /**
   * MySQL 8.0 obeys only the flags of a statement's first rows event, so that one needs the flag of a later cascade too.
   * If it has left the buffer, the statement continues as a new one.
   */
  #flagFirstEvent(order: number): void {
    const { number, mapped, mapsEnd, place, cascaded } = this.#statement as OpenStatement;
    if (mapped === undefined || cascaded !== undefined) return;
    if (place === undefined) this.#out.setFlagsAt(mapsEnd + ROWS_FLAGS_OFFSET, ROWS_FLAG.noForeignKeyChecks);
    else this.#beginStatement(number, order);
  }

  #writeFullRowImage(table: TrackedTable, kind: ChangeKind, change: StoredChange): void {
    const { beforeKey, before, afterKey, after } = change;
    let event = this.#event;
    if (event === undefined || event.table !== table || event.kind !== kind || event.images !== table.allColumns)
      event = this.#openEvent(table, kind, table.allColumns);
    const out = this.#out;
    const at = out.length;
    if (change.beforeValues !== undefined) writeImage(out, table.format, table.allColumns.before, change.beforeValues);
    else if (before !== undefined) table.rows.write(out, beforeKey, before);
    if (after !== undefined) table.rows.write(out, afterKey, after);
    this.#moveRowIfEventIsFull(event, at);
  }

  #writePartialRowImage(table: TrackedTable, kind: ChangeKind, change: StoredChange, rules: ImageRules): void {
    const { beforeKey, before, afterKey, after } = change;
    const old = before === undefined ? null : table.rows.read(beforeKey, before);
    const next = after === undefined ? null : table.rows.read(afterKey, after);
    const named = rowImageColumnsOf(table.format, { before: old, after: next }, rules);
    // An empty image would not show how many rows there are.
    const images = old === null && named.after.length === 0 ? table.allColumns : named;
    let event = this.#event;
    if (event === undefined || event.table !== table || event.kind !== kind || !hasSameColumns(event.images, images))
      event = this.#openEvent(table, kind, images);
    const out = this.#out;
    const at = out.length;
    if (old !== null) writeImage(out, table.format, images.before, old);
    if (next !== null) writeImage(out, table.format, images.after, next);
    this.#moveRowIfEventIsFull(event, at);
  }

  /** Moves the row at offset `at` to a new event if it makes its event too large and is not the only one. */
  #moveRowIfEventIsFull({ table, kind, images, start, firstRowAt }: OpenEvent, at: number): void {
    const out = this.#out;
    if (at <= firstRowAt || out.length - start - HEADER_BYTES <= MAX_ROWS_EVENT_BYTES) return;
    const row = out.copy(at);
    out.moveTo(at);
    this.#openEvent(table, kind, images);
    out.bytes(row);
  }

  // ---- events -------------------------------------------------------------------------------------------------------------

  #openEvent(table: TrackedTable, kind: ChangeKind, images: RowImageColumns): OpenEvent {
    const out = this.#out;
    this.#closeEvent();
    if (out.length > CHUNK_BYTES) this.#flushEvents();
    const statement = this.#statement as OpenStatement;
    if (statement.mapped === undefined) {
      statement.mapsAt = out.length;
      this.#writeTableMap(out, table);
      statement.mapsEnd = out.length;
      statement.mapped = table;
    }
    const start = out.length;
    beginRows(out, this.#metadata.origin, kind, table.number, table.format, images, statement.flags);
    this.#event = { start, kind, table, images, firstRowAt: out.length };
    return this.#event;
  }

  #closeEvent(): void {
    if (this.#event === undefined) return;
    this.#out.end();
    this.#event = undefined;
  }

  #beginStatement(number: number, order: number): void {
    this.#endStatement();
    const settings = this.#settings?.statement === number ? this.#settings.settings : DEFAULT_SETTINGS;
    const { skipsUniqueKeys, text } = settings;
    const skipsForeignKeys = settings.skipsForeignKeys === true || !this.#metadata.hasRecordedCascades;
    const flags =
      (skipsForeignKeys ? ROWS_FLAG.noForeignKeyChecks : 0) |
      (skipsUniqueKeys === true ? ROWS_FLAG.relaxedUniqueChecks : 0);
    const options =
      (skipsForeignKeys ? OPTION.noForeignKeyChecks : 0) | (skipsUniqueKeys === true ? OPTION.relaxedUniqueChecks : 0);
    this.begin(order);
    if (this.#out.length > CHUNK_BYTES) this.#flushEvents();
    if (text !== undefined) rowsQuery(this.#out, this.#metadata.origin, text);
    this.#statement = {
      number,
      settings,
      flags,
      options,
      mapsAt: 0,
      mapsEnd: 0,
      place: undefined,
      mapped: undefined,
      changed: new Map(),
      cascaded: undefined,
    };
  }

  #endStatement(): void {
    const statement = this.#statement;
    const event = this.#event;
    if (statement === undefined || event === undefined) return;
    const out = this.#out;
    this.#closeEvent();
    out.setFlagsAt(event.start + ROWS_FLAGS_OFFSET, ROWS_FLAG.statementEnd);
    const { changed } = statement;
    const reached = tablesReachedByCascade(changed, { mayGo: statement.settings.replaces === true });
    // A cascade that returns to a table may go on to others, which the paths above do not include.
    for (const table of statement.cascaded ?? [])
      if (!changed.has(table) && !reached.includes(table)) reached.push(table);
    if (this.#beginEventState === 'open') this.#setBeginEventOptions(statement);
    this.#statement = undefined;
    const isNear = statement.settings.skipsForeignKeys !== true && involvesForeignKeys(changed);
    const { tables = [] } = statement.settings;
    const isMapped =
      reached.length === 0 &&
      tables.length === 0 &&
      changed.size === 1 &&
      changed.has(statement.mapped as TrackedTable);
    if (isMapped && !isNear) return;
    const others = [...changed.keys(), ...reached].filter((table) => !tables.includes(table));
    const maps = this.#tableMapEventsOf([...tables, ...others], isNear);
    if (statement.place === undefined) out.replace(statement.mapsAt, statement.mapsEnd, maps);
    else this.#eventChunks.replace(statement.place, maps);
  }

  #writeTableMap(out: EventBuffer, table: TrackedTable): void {
    const { metadata, origin } = this.#metadata;
    out.appendEncodedEvent(table.tableMapEvent(metadata), origin);
  }

  #tableMapEventsOf(tables: readonly TrackedTable[], isNearForeignKey: boolean): Buffer {
    const out = new EventBuffer(256 * tables.length);
    for (const table of tables) {
      const at = out.length;
      this.#writeTableMap(out, table);
      if (isNearForeignKey) out.setFlagsAt(at + ROWS_FLAGS_OFFSET, TABLE_MAP_FLAG.nearForeignKey);
    }
    return out.view;
  }

  /** Writes BEGIN, unless that has already been done. */
  begin(order: number): TransactionFrame {
    if (this.#frame !== undefined) return this.#frame;
    const frame = this.#metadata.frameOf(order);
    const { timeZone } = this;
    const isInZone = timeZone === undefined || timeZone === frame.session.timeZone;
    this.#frame = isInZone ? frame : uncachedFrame({ ...frame.session, timeZone }, frame.branch);
    this.#loggedTimeZone = this.#frame.session.timeZone;
    this.#beginEventState = 'open';
    this.#out.appendEncodedEvent(this.#frame.first, this.#metadata.origin);
    return this.#frame;
  }

  /** Sets the options of BEGIN to those of the first rows event, which may result from a cascade. */
  #setBeginEventOptions({ options, mapsEnd, place }: OpenStatement): void {
    this.#beginEventState = 'done';
    const isCascaded =
      place === undefined && (this.#out.byteAt(mapsEnd + ROWS_FLAGS_OFFSET) & ROWS_FLAG.noForeignKeyChecks) !== 0;
    const bits = (options | (isCascaded ? OPTION.noForeignKeyChecks : 0)) >>> 24;
    if (bits === 0) return;
    if (this.#firstChunk === undefined) this.#out.setFlagsAt(QUERY_OPTIONS_OFFSET + 3, bits);
    else this.#firstChunk[QUERY_OPTIONS_OFFSET + 3]! |= bits;
  }

  // ---- chunks
  // ---------------------------------------------------------------------------------------------------------

  /** Moves the buffered events to the list of chunks. It must be called between events. */
  #flushEvents(): void {
    const out = this.#out;
    const statement = this.#statement;
    const hasMaps = statement?.mapped !== undefined && statement.place === undefined;
    let passed = 0;
    if (this.#firstChunk === undefined || hasMaps) {
      passed = hasMaps ? statement.mapsAt : out.length;
      const front = out.copy(0, passed);
      if (this.#firstChunk === undefined) this.#eventChunks.addReplaceable(front);
      else this.#eventChunks.add(front);
      this.#firstChunk ??= front;
    }
    if (hasMaps) {
      statement.place = this.#eventChunks.addReplaceable(out.copy(statement.mapsAt, statement.mapsEnd));
      passed = statement.mapsEnd;
    }
    this.#eventChunks.add(out.copy(passed));
    out.clear();
  }

  /** Returns a promise to wait for if too many bytes are waiting to be spilled. */
  whenWritten(): Promise<void> | undefined {
    return this.#eventChunks.whenWritten();
  }

  /** Writes the commit event and returns the chunks, which the caller then owns. */
  finish(commitTs: Ts): SpillableEventChunks {
    this.#endStatement();
    const isPlain = this.#hasRows && !this.#hasTransactionalTable;
    endTransaction(this.#out, this.#metadata.origin, this.begin(0), commitTs, isPlain);
    this.#eventChunks.add(this.#out.copy());
    this.#out.clear();
    return this.#eventChunks;
  }
}

function recordChangedTable({ changed }: OpenStatement, table: TrackedTable, kind: ChangeKind): void {
  const known = changed.get(table);
  if (known === undefined || known === 'write') changed.set(table, kind);
}

/** Returns whether foreign keys relate the changes to other rows. Deleting a child row does not count. */
function involvesForeignKeys(changed: ReadonlyMap<TrackedTable, ChangeKind>): boolean {
  for (const [table, kind] of changed)
    if (table.children.length > 0 || (kind !== 'delete' && table.info.foreignKeys.length > 0)) return true;
  return false;
}

function hasSameColumns(left: RowImageColumns, right: RowImageColumns): boolean {
  return isSameList(left.before, right.before) && isSameList(left.after, right.after);
}

function isSameList(left: readonly number[], right: readonly number[]): boolean {
  return left.length === right.length && left.every((column, i) => column === right[i]);
}
