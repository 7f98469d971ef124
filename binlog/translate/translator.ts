/**
 * Translates committed transactions into binlog events.
 *
 * Schema changes arrive in the same change feed (CDC) as rows. A schema change takes effect after the events of its own
 * transaction, and its SQL text comes from the stored DDL job. The output depends only on the initial schema and
 * settings and on the committed transactions, so every binlog node writes identical bytes.
 */

import { type Key, physicalMsOf, type Task, type TemporaryFiles, type ValueOrPromise } from '../../base/index.ts';
import { automaticGtidTag, identityOf, isRecordKey, parseGtid, tableIdOfKey } from '../../engine/index.ts';
import type { BatchedTransaction } from '../../sql/index.ts';
import {
  type BinlogNote,
  type BinlogSettings,
  type BinlogStart,
  binlogRotationKey,
  binlogSettingsKey,
  binlogStartKey,
  CASCADE_FORMAT,
  type CatalogDatabase,
  type DdlJob,
  decodeBinlogSettings,
  decodeBinlogStart,
  decodeJob,
  decodeSessionSettings,
  EXACT_FORMAT,
  hasZoneDependentRules,
  type LoggedForm,
  REPLICA_FORMAT,
  type SessionSettings,
  type SideLog,
  settingsIdOfKey,
  WRITES_FORMAT,
  type XaNote,
  ZONE_FORMAT,
} from '../../sql/index.ts';
import { type Storage, sessionKindOf, statementOf } from '../../tikv-lite/index.ts';
import { EventBuffer } from '../format/event-buffer.ts';
import { type Origin, type QueryEvent, query } from '../format/events.ts';
import { isOmittedForMariaDb, mariaDbQuery } from '../format/mariadb.ts';
import type { CommittedTransaction, KeyChange, TransactionItem } from '../merge/committed-transaction.ts';
import { type DdlEvent, type DdlEventOptions, ddlEvent, noteOf, recordOf, type StatementRecord } from './ddl-event.ts';
import { EntryPieces } from './entry-pieces.ts';
import { FILLING_ORDER, filledTable, writeRows } from './filled-table.ts';
import { type DefinitionChange, definitionChange, TrackedSchema, type TrackedTable } from './followed-schema.ts';
import type { LogEntry, Translation } from './log-entry.ts';
import { type EntryBuilder, type RecoveryStep, recoveryEntries } from './recovered-objects.ts';
import { type StatementSettings, type StoredChange, TransactionEvents } from './transaction-events.ts';
import {
  endOfBranch,
  LEGACY_FRAME,
  ownFrame,
  SessionFrames,
  type StatusVariables,
  type TransactionFrame,
} from './transaction-frame.ts';
import { WriteSet } from './write-set.ts';
import { WrittenColumns } from './written-columns.ts';

export interface TranslatorOptions {
  /** The schema at the point where the binlog resumes, from `SchemaHistory.databasesAt`. */
  readonly databases: Iterable<CatalogDatabase>;
  /** The session kinds known at that point or later. The default is none. */
  readonly sessionKinds?: Iterable<readonly [number, SessionSettings]>;
  /** The settings in effect at that point. */
  readonly settings: BinlogSettings;
  readonly temporaryFiles: TemporaryFiles;
  /** Used to read the rows of bulk-filled tables. */
  readonly storage: Pick<Storage, 'snapshot' | 'garbage'>;
  readonly task: Task;
  readonly form?: LogForm | undefined;
}

/** The differences between a side log and the main binlog. */
export interface LogForm extends Pick<SideLog, 'part'> {
  /** If true, features that MariaDB lacks are converted or omitted. */
  readonly isForMariaDb: boolean;
}

/** The number of items between two checks for whether to yield. */
const ITEMS_PER_YIELD_CHECK = 256;

type Note<Kind> = Extract<BinlogNote, { readonly kind: Kind }>;

export class Translator {
  readonly #parts: TranslationContext;
  readonly #storage: Pick<Storage, 'snapshot' | 'garbage'>;
  readonly #task: Task;
  #settings: BinlogSettings;

  constructor(options: TranslatorOptions) {
    const { databases, sessionKinds = [], settings, temporaryFiles, storage, task, form } = options;
    const schema = new TrackedSchema(databases, form?.isForMariaDb);
    const sessions = new SessionFrames(sessionKinds, form?.isForMariaDb === true);
    this.#parts = { schema, sessions, out: new EventBuffer(), temporaryFiles, form };
    this.#settings = settings;
    this.#storage = storage;
    this.#task = task;
  }

  /**
   * Translates a transaction. Calls must be sequential and in commit order. It reads the whole transaction, and the
   * caller closes it.
   */
  translate(transaction: CommittedTransaction): ValueOrPromise<Translation> {
    return this.#read(new TranslationState(transaction, this.#parts, this.#settings));
  }

  #read(reading: TranslationState): ValueOrPromise<Translation> {
    for (;;) {
      const items = reading.transaction.next();
      if (items instanceof Promise) return items.then((arrived) => this.#resume(reading, arrived));
      if (items.length === 0) return this.#finish(reading);
      const pause = this.#take(reading, items, 0);
      if (pause !== undefined) return pause.then(() => this.#read(reading));
    }
  }

  async #resume(reading: TranslationState, items: readonly TransactionItem[]): Promise<Translation> {
    if (items.length === 0) return this.#finish(reading);
    await this.#take(reading, items, 0);
    return this.#read(reading);
  }

  /** Processes the items from `first` on. Returns a promise if it had to wait or yield. */
  #take(reading: TranslationState, items: readonly TransactionItem[], first: number): Promise<void> | undefined {
    for (let at = first; at < items.length; at += ITEMS_PER_YIELD_CHECK) {
      const next = at + ITEMS_PER_YIELD_CHECK;
      reading.take(items, at, Math.min(next, items.length));
      const pause =
        reading.whenWritten() ?? (items.length > ITEMS_PER_YIELD_CHECK ? this.#task.yieldIfDue() : undefined);
      if (pause !== undefined) return pause.then(() => this.#take(reading, items, next));
    }
    return undefined;
  }

  #finish(reading: TranslationState): ValueOrPromise<Translation> {
    const { definitions, settings, rotates, start } = reading;
    this.#settings = settings;
    if (definitions.length > 0) {
      this.#parts.schema.apply(definitions);
      const source = { storage: this.#storage, task: this.#task, commitTs: reading.transaction.commitTs };
      if (reading.steps.length > 0) {
        const later = recoveryEntries(reading.steps, reading.entryBuilder(), source);
        return { entries: [], later, isLogged: true, settings, rotates, start };
      }
      const isRead = reading.isHidden || reading.hasOwnRows;
      const filled = isRead
        ? undefined
        : (reading.refilledTable() ?? filledTable(definitions, this.#parts.schema, reading.job));
      if (filled !== undefined && reading.beginFilling() && reading.has(filled)) {
        const written = writeRows(reading.events, filled, source);
        return written.then(() => ({ entries: reading.finish(), isLogged: true, settings, rotates, start }));
      }
    }
    const entries = reading.finish();
    const isLogged = entries.length > 0 || reading.hasOtherRows;
    return { entries, isLogged, settings, rotates, start };
  }
}

interface TranslationContext {
  readonly schema: TrackedSchema;
  readonly sessions: SessionFrames;
  /** The buffer is reused for one transaction at a time. */
  readonly out: EventBuffer;
  readonly temporaryFiles: TemporaryFiles;
  readonly form: LogForm | undefined;
}

/** The state of one transaction while it is translated. */
class TranslationState {
  readonly transaction: CommittedTransaction;
  readonly definitions: DefinitionChange[] = [];
  readonly steps: RecoveryStep[] = [];
  settings: BinlogSettings;
  rotates = false;
  start: BinlogStart | undefined;
  readonly #parts: TranslationContext;
  readonly #format: number;
  #writes = new WriteSet();
  #events: TransactionEvents | undefined;
  #transactionNote: Note<'transaction'> | undefined;
  /** The replicated transactions of a batch that have not begun yet, last first. */
  #following: BatchedTransaction[] = [];
  #session: StatusVariables | undefined;
  #branch: XaNote | undefined;
  #hasLoggedJob = false;
  /** The order of the last change of the latest cascade. */
  #cascadeEnd = -1;
  #timeZone: string | undefined;
  /** The current statement on non-transactional tables, which MySQL logs as a transaction of its own. */
  #nonTransactional: { readonly statement: number; readonly events: TransactionEvents } | undefined;
  readonly #done: LogEntry[] = [];
  /** The entries of the batched transactions that have ended. */
  readonly #batched: LogEntry[] = [];
  #settings: { readonly order: number; readonly note: Note<'statement'> } | undefined;
  /** True if the transaction changed tables that belong to another stream. */
  hasOtherRows = false;
  /** True if the transaction contains the rows of a table that it creates. */
  hasOwnRows = false;
  /** A statement that is logged as text and has no DDL job, such as account management. */
  #statement: Note<'query'> | undefined;
  #table: TrackedTable | undefined;
  /** The prefix of the record keys of `#table`. */
  #prefix = '\uffff';
  /** A delete or insert that may be one half of an update that changed the row's key. */
  #unpairedChange: KeyChange | undefined;

  constructor(transaction: CommittedTransaction, parts: TranslationContext, settings: BinlogSettings) {
    this.transaction = transaction;
    this.#parts = parts;
    this.settings = settings;
    this.#format = settings.eventFormat ?? 1;
    parts.schema.useFormat(this.#format);
  }

  /** Returns whether the event format matches MySQL 9.7 exactly, which older formats do not. */
  #matchesMysqlExactly(): boolean {
    return this.#format >= EXACT_FORMAT;
  }

  #origin(): Origin {
    const seconds = Math.floor(physicalMsOf(this.transaction.commitTs) / 1000);
    return { seconds, serverId: this.#transactionNote?.serverId ?? this.settings.serverId };
  }

  /** True if the transaction is not logged (sql_log_bin = 0). */
  get isHidden(): boolean {
    return this.#transactionNote?.isHidden === true;
  }

  get events(): TransactionEvents {
    this.#events ??= this.#newEvents(this.#parts.out, () => this.#branch);
    return this.#events;
  }

  /** `branch` returns undefined for rows of non-transactional tables, which are not part of an XA transaction. */
  #newEvents(out: EventBuffer, branch: () => XaNote | undefined): TransactionEvents {
    return new TransactionEvents(out, this.#parts.temporaryFiles, {
      origin: this.#origin(),
      metadata: this.settings.rowMetadata,
      isExact: this.#matchesMysqlExactly(),
      knowsUniqueKeys: this.#format >= WRITES_FORMAT,
      hasRecordedCascades:
        this.#format >= CASCADE_FORMAT && (this.#branch === undefined || this.#branch.recordsCascades === true),
      keepsRowsApart: this.#format >= CASCADE_FORMAT,
      frameOf: (order) => this.#frameOf(order, branch()),
    });
  }

  #frameOf(order: number, branch: XaNote | undefined): TransactionFrame {
    if (!this.#matchesMysqlExactly()) return LEGACY_FRAME;
    const frame = this.#parts.sessions.of(sessionKindOf(order));
    if (this.#session === undefined && branch === undefined) return frame;
    return ownFrame(this.#session ?? frame.session, branch);
  }

  take(items: readonly TransactionItem[], from: number, to: number): void {
    for (let i = from; i < to; i++) {
      const item = items[i] as TransactionItem;
      if (this.#following.length > 0) this.#splitBefore(item.order);
      if (item.kind === 'note') this.#takeNote(item.order, item.note);
      else if (item.key.startsWith(this.#prefix)) this.#takeRow(item);
      else this.#takeKey(item);
    }
  }

  /** Ends the batched transactions whose changes all precede `order`. */
  #splitBefore(order: number): void {
    for (let next = this.#following.at(-1); next !== undefined && next.order <= order; next = this.#following.at(-1)) {
      this.#following.pop();
      this.#batched.push(...this.#finishTransaction());
      this.#done.length = 0;
      this.#events = undefined;
      this.#timeZone = undefined;
      this.#writes = new WriteSet();
      this.#transactionNote = { kind: 'transaction', gtid: next.gtid, serverId: next.serverId };
    }
  }

  /** Returns a promise to wait for if too many bytes are waiting to be spilled. */
  whenWritten(): Promise<void> | undefined {
    return this.#events?.whenWritten();
  }

  #takeNote(order: number, note: Exclude<BinlogNote, { readonly kind: 'image' }>): void {
    this.#flushUnpairedChange();
    if (note.kind === 'transaction') {
      this.#transactionNote = note;
      this.#following = note.following?.toReversed() ?? [];
    }
    if (note.kind === 'begin') this.#session ??= this.#parts.sessions.partsOf(note.settings);
    if (note.kind === 'xa') this.#branch = note;
    if (note.kind === 'cascade') this.#cascadeEnd = note.lastOrder;
    if (note.kind === 'zone' && this.#format >= ZONE_FORMAT) this.#timeZone = note.name;
    if (this.isHidden) return;
    if (note.kind === 'definition' || note.kind === 'rows') this.steps.push(note);
    if (note.kind === 'statement') {
      this.#settings = { order, note };
      this.events.set(order, this.#settingsOf(note));
    }
    if (note.kind !== 'query') return;
    if (note.opensTransaction === true) this.#addCreateTable(recordOf(note));
    else if (/^(savepoint|release|rollback)\b/i.test(note.text)) {
      // The rows before the statement may belong to another stream.
      if (this.#events !== undefined || this.#parts.form?.part === undefined)
        this.events.query(order, note.database ?? '', note.text, this.#sessionOf(note));
    } else this.#statement = note;
  }

  #sessionOf({ variables = {} }: Note<'query'>): StatusVariables | undefined {
    return this.#matchesMysqlExactly() ? this.#parts.sessions.partsOf(variables) : undefined;
  }

  /** Handles the first row of another table, or a key that is not a row. */
  #takeKey(change: KeyChange): void {
    const { key } = change;
    const tableId = isRecordKey(key) ? tableIdOfKey(key) : undefined;
    if (tableId !== undefined) {
      const known = this.#parts.schema.table(tableId);
      // The other half of an update may be in another partition of the same table.
      if (known === undefined || known !== this.#table) this.#flushUnpairedChange();
      const table = known ?? this.#filledTable(tableId);
      if (table === undefined) return;
      this.#table = table;
      this.#prefix = key.slice(0, RECORD_PREFIX_LENGTH);
      this.#takeRow(change);
      return;
    }
    if (key === binlogRotationKey && change.after !== undefined) this.rotates = true;
    if (key === binlogStartKey && change.after !== undefined) this.start = decodeBinlogStart(change.after);
    if (key === binlogSettingsKey && change.after !== undefined) this.settings = decodeBinlogSettings(change.after);
    const kind = settingsIdOfKey(key);
    if (kind !== undefined && change.after !== undefined)
      this.#parts.sessions.add(kind, decodeSessionSettings(change.after));
    const definition = definitionChange(change);
    if (definition !== undefined) this.definitions.push(definition);
  }

  /**
   * Returns a table that this transaction creates and fills. Its rows follow all of the transaction's schema records.
   */
  #filledTable(id: number): TrackedTable | undefined {
    const isNew = this.definitions.some(({ definition: own, value, isKnown }) => {
      return own.kind === 'table' && own.id === id && value !== undefined && !isKnown;
    });
    if (!isNew || this.#format < WRITES_FORMAT) return undefined;
    this.#parts.schema.apply(this.definitions);
    this.hasOwnRows = true;
    return this.beginFilling() ? this.#parts.schema.table(id) : undefined;
  }

  #takeRow(change: KeyChange): void {
    if (this.isHidden) return;
    const { before, after, order, key } = change;
    const half = this.#unpairedChange;
    if (before !== undefined && after !== undefined) {
      if (half !== undefined) this.#flushUnpairedChange();
      if (Buffer.compare(before, after) !== 0) this.#change(order, key, before, key, after);
      return;
    }
    if (before === undefined && after === undefined) return;
    if (half === undefined) {
      this.#unpairedChange = change;
      return;
    }
    if (half.order !== order || (half.before === undefined) === (before === undefined)) {
      this.#flushUnpairedChange();
      this.#unpairedChange = change;
      return;
    }
    this.#unpairedChange = undefined;
    const [gone, come] = before === undefined ? [half, change] : [change, half];
    this.#change(order, gone.key, gone.before, come.key, come.after);
  }

  #flushUnpairedChange(): void {
    const half = this.#unpairedChange;
    if (half === undefined) return;
    this.#unpairedChange = undefined;
    this.#change(half.order, half.key, half.before, half.key, half.after);
  }

  #change(
    order: number,
    beforeKey: Key,
    before: Uint8Array | undefined,
    afterKey: Key,
    after: Uint8Array | undefined,
  ): void {
    const table = this.#table as TrackedTable;
    if (!this.has(table)) {
      this.hasOtherRows = true;
      return;
    }
    const change = { beforeKey, before, afterKey, after, isCascaded: order <= this.#cascadeEnd };
    if (
      this.#matchesMysqlExactly() &&
      !table.hasTransactions &&
      (this.#branch === undefined || this.#format >= REPLICA_FORMAT)
    ) {
      // A replica could not roll these rows back.
      if (this.#branch?.isRolledBack !== true) this.#addNonTransactional(order, table, change);
      return;
    }
    this.#writes.add(table, beforeKey, afterKey);
    this.events.timeZone = this.#timeZone;
    this.events.change(order, table, change);
  }

  #settingsOf({ locked, given = {}, inserts = false, ...rest }: Note<'statement'>): StatementSettings {
    const written = this.#format >= WRITES_FORMAT ? new WrittenColumns(given, inserts) : undefined;
    const note = { ...rest, written };
    if (locked === undefined) return note;
    const tables = locked.flatMap((id) => this.#parts.schema.table(id) ?? []);
    return { ...note, tables: tables.filter((table) => table.hasTransactions && this.has(table)) };
  }

  #addNonTransactional(order: number, table: TrackedTable, change: StoredChange): void {
    const statement = statementOf(order);
    if (this.#nonTransactional?.statement !== statement) {
      this.#finishNonTransactional();
      const events = this.#newEvents(new EventBuffer(), () => undefined);
      // A replica refuses a statement that maps tables with and without transactions (1785).
      const mapped = this.#format >= REPLICA_FORMAT ? { tables: undefined } : {};
      if (this.#settings !== undefined)
        events.set(this.#settings.order, { ...this.#settingsOf(this.#settings.note), ...mapped });
      events.timeZone = this.#timeZone;
      this.#nonTransactional = { statement, events };
    }
    this.#nonTransactional.events.change(order, table, change);
  }

  #finishNonTransactional(): void {
    if (this.#nonTransactional === undefined) return;
    const pieces = this.#nonTransactional.events.finish(this.transaction.commitTs);
    this.#done.push({ ...this.#entry(pieces, false), writes: undefined });
    this.#nonTransactional = undefined;
  }

  /** Returns whether this binlog contains the rows of the table. */
  has({ info }: TrackedTable): boolean {
    const part = this.#parts.form?.part;
    return part === undefined || identityOf(info) % part.count === part.index;
  }

  // ---- finishing
  // ------------------------------------------------------------------------------------------------------

  /** Returns the binlog entries. The schema must already include the transaction's changes. */
  finish(): readonly LogEntry[] {
    if (this.#following.length > 0) this.#splitBefore(Number.POSITIVE_INFINITY);
    const entries = this.#finishTransaction();
    return this.#batched.length === 0 ? entries : [...this.#batched, ...entries];
  }

  #finishTransaction(): readonly LogEntry[] {
    this.#flushUnpairedChange();
    this.#finishNonTransactional();
    const entry = this.#last();
    const end = entry && this.#endOfBranch();
    const entries = [...this.#done, entry].filter((each) => each !== undefined);
    // The GTID that the client chose can be used for only one binlog transaction.
    const keepsGtid = (i: number): boolean => this.#format < REPLICA_FORMAT || i === entries.length - 1;
    return [...entries.map((each, i) => (keepsGtid(i) ? each : { ...each, gtid: undefined })), ...(end ? [end] : [])];
  }

  /** Returns the main entry: everything that is not logged as a separate transaction. */
  #last(): LogEntry | undefined {
    const { commitTs } = this.transaction;
    const { job } = this;
    if (this.#loggedForm(job) !== undefined && !this.#hasLoggedJob) this.beginFilling();
    if (job !== undefined && !this.#hasLoggedJob) {
      this.#transactionNote ??= noteOf(job);
      // A replicated statement keeps its text, so it needs the time zone wherever its normalized form might.
      const usesClock = this.#format >= ZONE_FORMAT && job.logged !== undefined;
      const formed = this.#changeEvent(job, { usesClock });
      if (!this.isHidden && formed !== undefined) return this.#statementEntry(formed, job);
    }
    const statement = this.#statement;
    const events = this.#events;
    if (!this.isHidden && statement !== undefined && (events === undefined || events.isEmpty)) {
      const record = recordOf(statement);
      const event = this.#adaptForMariaDb(this.#ddlEvent(record, { hasChanged: false }).event);
      if (event !== undefined) return this.#statementEntry(event, record);
    }
    if (this.#transactionNote?.gtid !== undefined && !this.isHidden && this.#done.length === 0) this.events.begin(0);
    if (this.#events === undefined || this.#events.isEmpty) return undefined;
    return this.#entry(this.#events.finish(commitTs), this.#hasLoggedJob);
  }

  #ddlEvent(record: StatementRecord, options?: Partial<DdlEventOptions>): DdlEvent {
    const eventOptions = { eventFormat: this.#format, hasChanged: true, ...options };
    return ddlEvent(record, this.transaction.commitTs, this.#parts.schema, eventOptions);
  }

  /** Returns the event of a schema change. If the change renames its table, later rows get the new name. */
  #changeEvent(record: StatementRecord, options: Partial<DdlEventOptions>): QueryEvent | undefined {
    const { event, renaming } = this.#ddlEvent(record, options);
    if (renaming !== undefined) this.#parts.schema.rename(renaming.from, renaming.to);
    return this.#adaptForMariaDb(event);
  }

  /** Adapts an event for MariaDB if necessary. Returns undefined if it must be omitted. */
  #adaptForMariaDb(event: QueryEvent | undefined): QueryEvent | undefined {
    if (event === undefined || this.#parts.form?.isForMariaDb !== true) return event;
    return isOmittedForMariaDb(event) ? undefined : mariaDbQuery(event);
  }

  /** Returns the separate transaction that commits or rolls back a prepared XA transaction. */
  #endOfBranch(): LogEntry | undefined {
    const branch = this.#branch;
    if (!this.#matchesMysqlExactly() || branch === undefined || branch.isOnePhase) return undefined;
    const event = endOfBranch(branch, this.#parts.sessions.partsOf(branch.settings), this.transaction.commitTs);
    return { ...this.#statementEntry(event), gtid: gtidOf(branch.endedAs) };
  }

  /** Logs the DDL that precedes the rows of a bulk-filled table. Returns false if the transaction is not logged. */
  beginFilling(): boolean {
    const { job } = this;
    if (job === undefined) return true;
    this.#transactionNote ??= noteOf(job);
    if (this.isHidden) return false;
    if (this.#hasLoggedJob) return true;
    const logged = this.#loggedForm(job);
    const table = this.#parts.schema.tableNamed(job.database, job.table);
    // A replica computes the generated columns of the rows, and sql_mode affects their values.
    if (
      this.#format >= ZONE_FORMAT &&
      logged?.hasRows === true &&
      table?.columns.some(({ generated }) => generated !== undefined)
    )
      this.#session = this.#parts.sessions.partsOf({ sql_mode: String(job.session['sql_mode']) });
    if (this.#format >= ZONE_FORMAT && table !== undefined && hasZoneDependentRules(table)) {
      this.#timeZone = String(job.session['time_zone']);
      this.events.timeZone = this.#timeZone;
    }
    if (logged === undefined) this.#addCreateTable(job);
    else this.#addStatements(job, logged);
    this.#hasLoggedJob = true;
    return true;
  }

  #loggedForm(job: DdlJob | undefined): LoggedForm | undefined {
    // MySQL has run a replicated statement as it is. Its one GTID could not cover several normalized statements.
    if (job?.replicated !== undefined && noteOf(job)?.gtid !== undefined) return undefined;
    return this.#format >= REPLICA_FORMAT ? job?.logged : undefined;
  }

  /** Returns the table whose rows are all logged after the job's statements, under the name that those give it. */
  refilledTable(): TrackedTable | undefined {
    const { job } = this;
    if (job === undefined || this.#loggedForm(job)?.hasRows !== true) return undefined;
    const id = this.#parts.schema.tableNamed(job.database, job.table)?.id;
    return id !== undefined && this.beginFilling() ? this.#parts.schema.table(id) : undefined;
  }

  /** Adds the job's normalized statements, each as a separate transaction. */
  #addStatements(
    job: DdlJob,
    { statements, hasRows, usesClock, skipsForeignKeys, sqlMode, invoker }: LoggedForm,
  ): void {
    const session = {
      ...job.session,
      ...(sqlMode === undefined ? {} : { sql_mode: sqlMode }),
      // Rows of other tables may refer to the table while it is empty.
      ...(hasRows === true ? { foreign_key_checks: 0 } : {}),
      ...(skipsForeignKeys === true && this.#format >= ZONE_FORMAT ? { foreign_key_checks: 0 } : {}),
    };
    for (const text of statements) {
      const record = { ...job, query: text, session };
      const formed = this.#changeEvent(record, { usesClock, invoker });
      if (formed !== undefined) this.#done.push(this.#statementEntry(formed, record));
    }
    if (hasRows === true) this.events.set(FILLING_ORDER, { skipsForeignKeys: true });
  }

  /** Returns the builder for the entries of `steps`. The schema must already include the transaction's changes. */
  entryBuilder(): EntryBuilder {
    const { schema, out } = this.#parts;
    const { commitTs } = this.transaction;
    return {
      statement: ({ text, database, table = '', variables, connectionId }) => {
        const session = { ...variables, database, timestamp: physicalMsOf(commitTs) / 1000 };
        const record = { query: text, session, connectionId, database, table };
        const event = this.#adaptForMariaDb(this.#ddlEvent(record).event);
        return event && this.#statementEntry(event, record);
      },
      table: (id) => {
        const table = schema.table(id);
        return table !== undefined && this.has(table) ? table : undefined;
      },
      begin: () => this.#newEvents(out, () => undefined),
      end: (events) => this.#entry(events.finish(commitTs), false),
    };
  }

  /** Adds the CREATE TABLE … START TRANSACTION statement. */
  #addCreateTable(job: StatementRecord): void {
    const { time_zone: _, ...settings } = job.session;
    this.#session = this.#parts.sessions.partsOf(settings);
    const event = this.#adaptForMariaDb(this.#ddlEvent(job, { hasRows: true }).event);
    // MySQL includes this variable in BEGIN too.
    if (event?.timestampsAreNullable === true) this.#session = { ...this.#session, timestampsAreNullable: true };
    if (event !== undefined) this.events.definition(event);
  }

  /** The DDL job whose change becomes public with this transaction. */
  get job(): DdlJob | undefined {
    for (const { definition, value, isKnown } of this.definitions) {
      if (definition.kind !== 'job' || value === undefined || isKnown) continue;
      const job = decodeJob(value);
      if (job.state === 'synced') return job;
    }
    return undefined;
  }

  /** Returns the entry of a statement. Its event has the `timestamp` of the record's session, or else the commit time. */
  #statementEntry(event: QueryEvent, record?: StatementRecord): LogEntry {
    const seconds = Math.floor(Number(record?.session['timestamp'] ?? this.#origin().seconds));
    query(this.#parts.out, { ...this.#origin(), seconds }, event);
    const pieces = new EntryPieces(this.#parts.temporaryFiles);
    pieces.add(this.#parts.out.copy());
    this.#parts.out.clear();
    return this.#entry(pieces, true);
  }

  #entry(pieces: EntryPieces, mayHoldStatements: boolean): LogEntry {
    const { startTs, commitTs } = this.transaction;
    return {
      startTs,
      commitTs,
      mayHoldStatements,
      gtid: gtidOf(this.#transactionNote?.gtid),
      serverId: this.#origin().serverId,
      writes: mayHoldStatements || this.definitions.length > 0 ? undefined : this.#writes.names,
      byteLength: pieces.byteLength,
      next: () => pieces.next(),
      close: () => pieces.close(),
    };
  }
}

function gtidOf(text: string | undefined): LogEntry['gtid'] {
  if (text === undefined) return undefined;
  const tag = automaticGtidTag(text);
  return tag === undefined ? parseGtid(text) : { tag };
}

/** The length of `t`, the 8-byte table id and `_r`. */
const RECORD_PREFIX_LENGTH = 11;
