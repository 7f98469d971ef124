/**
 * Translates committed transactions into binlog events.
 *
 * Schema changes arrive in the same change feed (CDC) as rows. A schema change takes effect after the events of its own
 * transaction, and its SQL text comes from the stored DDL job. The output depends only on the initial schema and
 * settings and on the committed transactions, so every binlog node writes identical bytes.
 */

import {
  BASELINE_EVENT_FORMAT,
  type Host,
  type Key,
  physicalMsOf,
  type Task,
  type TemporaryFiles,
  type ValueOrPromise,
} from '../../base/index.ts';
import { automaticGtidTag, isRecordKey, parseGtid, stableTableId, tableIdOfKey } from '../../engine/index.ts';
import {
  accountsVersionKey,
  type BatchedTransaction,
  type BinlogMetadataRecord,
  type BinlogRewrite,
  type BinlogSettings,
  type BinlogStart,
  binlogRotationKey,
  binlogSettingsKey,
  binlogStartKey,
  type CatalogDatabase,
  type DdlJob,
  decodeBinlogSettings,
  decodeBinlogStart,
  decodeRecord,
  hasRetiredEventFormat,
  hasTimeZoneDependentRules,
  type SecondaryBinlog,
  type SessionSettings,
  settingsIdOfKey,
  type XaMetadataRecord,
} from '../../sql/index.ts';
import { type Storage, settingsIdOf, statementNumberOf } from '../../tikv-lite/index.ts';
import { EventBuffer } from '../format/event-buffer.ts';
import { type EventOrigin, type QueryEvent, query } from '../format/events.ts';
import { isOmittedForMariaDb, mariaDbQuery } from '../format/mariadb.ts';
import type { CommittedTransaction, KeyChange, TransactionItem } from '../merge/committed-transaction.ts';
import {
  type DdlEvent,
  type DdlEventOptions,
  ddlEvent,
  type MetadataRecord,
  type StatementRecord,
  statementRecordOf,
  transactionMetadataOf,
} from './ddl-event.ts';
import { SpillableEventChunks } from './entry-pieces.ts';
import { BULK_LOAD_WRITE_ORDER, findBulkLoadedTable, writeRows } from './filled-table.ts';
import {
  parseSchemaRecordChange,
  type SchemaRecordChange,
  TrackedSchema,
  type TrackedTable,
} from './followed-schema.ts';
import type { LogEntry, TranslatedTransaction } from './log-entry.ts';
import { type EntryBuilder, type RecoveryStep, recoveryEntries } from './recovered-objects.ts';
import { type StatementSettings, type StoredChange, TransactionEvents } from './transaction-events.ts';
import {
  type StatusVariables,
  type TransactionFrame,
  TransactionFrameCache,
  uncachedFrame,
  xaCompletionEvent,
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
  readonly host: Host;
  readonly form?: SecondaryLogFormat | undefined;
}

/** The differences between a side log and the main binlog. */
export interface SecondaryLogFormat extends Pick<SecondaryBinlog, 'part'> {
  /** If true, features that MariaDB lacks are converted or omitted. */
  readonly isForMariaDb: boolean;
}

/** The number of items between two checks for whether to yield. */
const ITEMS_PER_YIELD_CHECK = 256;

export class Translator {
  readonly #context: TranslationContext;
  #settings: BinlogSettings;

  constructor(options: TranslatorOptions) {
    const { databases, sessionKinds = [], settings, ...shared } = options;
    const isForMariaDb = options.form?.isForMariaDb === true;
    const schema = new TrackedSchema(databases, isForMariaDb);
    const sessions = new TransactionFrameCache(sessionKinds, isForMariaDb);
    this.#context = { ...shared, schema, sessions, out: new EventBuffer() };
    this.#settings = settings;
  }

  /**
   * Translates a transaction. Calls must be sequential and in commit order. It reads the whole transaction, and the
   * caller closes it.
   */
  translate(transaction: CommittedTransaction): ValueOrPromise<TranslatedTransaction> {
    this.#context.schema.releaseIfHeapIsTight(this.#context.host);
    return this.#readTransactionItems(new TranslationState(transaction, this.#context, this.#settings));
  }

  #readTransactionItems(reading: TranslationState): ValueOrPromise<TranslatedTransaction> {
    for (;;) {
      const items = reading.transaction.next();
      if (items instanceof Promise) return items.then((arrived) => this.#resume(reading, arrived));
      if (items.length === 0) return this.#finish(reading);
      const pause = this.#consumeItems(reading, items, 0);
      if (pause !== undefined) return pause.then(() => this.#readTransactionItems(reading));
    }
  }

  async #resume(reading: TranslationState, items: readonly TransactionItem[]): Promise<TranslatedTransaction> {
    if (items.length === 0) return this.#finish(reading);
    await this.#consumeItems(reading, items, 0);
    return this.#readTransactionItems(reading);
  }

  /** Processes the items from `first` on. Returns a promise if it had to wait or yield. */
  #consumeItems(
    reading: TranslationState,
    items: readonly TransactionItem[],
    first: number,
  ): Promise<void> | undefined {
    for (let at = first; at < items.length; at += ITEMS_PER_YIELD_CHECK) {
      const next = at + ITEMS_PER_YIELD_CHECK;
      reading.take(items, at, Math.min(next, items.length));
      const pause =
        reading.whenWritten() ?? (items.length > ITEMS_PER_YIELD_CHECK ? this.#context.task.yieldIfDue() : undefined);
      if (pause !== undefined) return pause.then(() => this.#consumeItems(reading, items, next));
    }
    return undefined;
  }

  #finish(reading: TranslationState): ValueOrPromise<TranslatedTransaction> {
    const { definitions, settings, rotates, start } = reading;
    this.#settings = settings;
    if (definitions.length > 0) {
      this.#context.schema.apply(definitions);
      const source = { ...this.#context, commitTs: reading.transaction.commitTs };
      if (reading.steps.length > 0) {
        const later = recoveryEntries(reading.steps, reading.entryBuilder(), source);
        return { entries: [], later, isLogged: true, settings, rotates, start };
      }
      const isRead = reading.isUnlogged || reading.hasOwnRows;
      const filled = isRead
        ? undefined
        : (reading.reloggedTable() ?? findBulkLoadedTable(definitions, this.#context.schema, reading.publishedDdlJob));
      if (filled !== undefined && reading.logBulkLoadDdl() && reading.includesTable(filled)) {
        const written = writeRows(reading.events, filled, source, reading.loggedUpdates);
        return written.then(() => ({ entries: reading.finish(), isLogged: true, settings, rotates, start }));
      }
    }
    const entries = reading.finish();
    const isLogged = entries.length > 0 || reading.hasOtherRows;
    return { entries, isLogged, hidesChanges: reading.hidesChanges, settings, rotates, start };
  }
}

interface TranslationContext extends Pick<TranslatorOptions, 'temporaryFiles' | 'storage' | 'task' | 'host' | 'form'> {
  readonly schema: TrackedSchema;
  readonly sessions: TransactionFrameCache;
  /** The buffer is reused for one transaction at a time. */
  readonly out: EventBuffer;
}

/** The state of one transaction while it is translated. */
class TranslationState {
  readonly transaction: CommittedTransaction;
  readonly definitions: SchemaRecordChange[] = [];
  readonly steps: RecoveryStep[] = [];
  settings: BinlogSettings;
  rotates = false;
  start: BinlogStart | undefined;
  readonly #context: TranslationContext;
  /** The settings in effect before the transaction. */
  readonly #formerSettings: BinlogSettings;
  #writeSet = new WriteSet();
  #events: TransactionEvents | undefined;
  #transactionMetadata: MetadataRecord<'transaction'> | undefined;
  /** The replicated transactions of a batch that have not begun yet, last first. */
  #remainingBatchedTransactions: BatchedTransaction[] = [];
  #session: StatusVariables | undefined;
  #xaBranch: XaMetadataRecord | undefined;
  #hasLoggedDdlJob = false;
  #changesRowsOrAccounts = false;
  /** The order of the last change of the latest cascade. */
  #lastCascadedWriteNumber = -1;
  #timeZone: string | undefined;
  /** The current statement on non-transactional tables, which MySQL logs as a transaction of its own. */
  #nonTransactionalStatement: { readonly statement: number; readonly events: TransactionEvents } | undefined;
  readonly #finishedEntries: LogEntry[] = [];
  /** The statements of a schema change that follow its rows. */
  readonly #closingEntries: LogEntry[] = [];
  /** The entries of the batched transactions that have ended. */
  readonly #finishedBatchEntries: LogEntry[] = [];
  #settings: { readonly order: number; readonly note: MetadataRecord<'statement'> } | undefined;
  /** True if the transaction changed tables that belong to another stream. */
  hasOtherRows = false;
  /** True if the transaction contains the rows of a table that it creates. */
  hasOwnRows = false;
  /** A statement that is logged as text and has no DDL job, such as account management. */
  #statement: MetadataRecord<'query'> | undefined;
  #table: TrackedTable | undefined;
  /** The prefix of the record keys of `#table`. */
  #tableKeyPrefix = '\uffff';
  /** A delete or insert that may be one half of an update that changed the row's key. */
  #pendingDeleteOrInsert: KeyChange | undefined;

  constructor(transaction: CommittedTransaction, parts: TranslationContext, settings: BinlogSettings) {
    this.transaction = transaction;
    this.#context = parts;
    this.settings = settings;
    this.#formerSettings = settings;
  }

  #origin(): EventOrigin {
    const seconds = Math.floor(physicalMsOf(this.transaction.commitTs) / 1000);
    return { seconds, serverId: this.#transactionMetadata?.serverId ?? this.settings.serverId };
  }

  /** True if the transaction is not logged (sql_log_bin = 0). */
  get isUnlogged(): boolean {
    return this.#transactionMetadata?.isHidden === true;
  }

  /** Valid after `finish`. A replicated CREATE TABLE … SELECT hides its job, but is logged together with its rows. */
  get hidesChanges(): boolean {
    if (!this.isUnlogged || this.publishedDdlJob?.replicated !== undefined) return false;
    return this.#changesRowsOrAccounts || this.definitions.length > 0;
  }

  get events(): TransactionEvents {
    this.#events ??= this.#newEvents(this.#context.out, () => this.#xaBranch);
    return this.#events;
  }

  /** `branch` returns undefined for rows of non-transactional tables, which are not part of an XA transaction. */
  #newEvents(out: EventBuffer, branch: () => XaMetadataRecord | undefined): TransactionEvents {
    return new TransactionEvents(out, this.#context.temporaryFiles, {
      origin: this.#origin(),
      metadata: this.settings.rowMetadata,
      hasRecordedCascades:
        !hasRetiredEventFormat(this.#formerSettings) &&
        (this.#xaBranch === undefined || this.#xaBranch.recordsCascades === true),
      frameOf: (order) => this.#frameOf(order, branch()),
    });
  }

  #frameOf(order: number, branch: XaMetadataRecord | undefined): TransactionFrame {
    const frame = this.#context.sessions.of(settingsIdOf(order));
    if (this.#session === undefined && branch === undefined) return frame;
    return uncachedFrame(this.#session ?? frame.session, branch);
  }

  take(items: readonly TransactionItem[], from: number, to: number): void {
    for (let i = from; i < to; i++) {
      const item = items[i] as TransactionItem;
      if (this.#remainingBatchedTransactions.length > 0) this.#splitBatchBefore(item.order);
      if (item.kind === 'note') this.#handleMetadataRecord(item.order, item.note);
      else if (item.key.startsWith(this.#tableKeyPrefix)) this.#handleRowChange(item);
      else this.#handleKeyChange(item);
    }
  }

  /** Ends the batched transactions whose changes all precede `order`. */
  #splitBatchBefore(order: number): void {
    const remaining = this.#remainingBatchedTransactions;
    for (let next = remaining.at(-1); next !== undefined && next.order <= order; next = remaining.at(-1)) {
      remaining.pop();
      this.#finishedBatchEntries.push(...this.#finishTransaction());
      this.#finishedEntries.length = 0;
      this.#events = undefined;
      this.#timeZone = undefined;
      this.#writeSet = new WriteSet();
      this.#transactionMetadata = { kind: 'transaction', gtid: next.gtid, serverId: next.serverId };
    }
  }

  /** Returns a promise to wait for if too many bytes are waiting to be spilled. */
  whenWritten(): Promise<void> | undefined {
    return this.#events?.whenWritten();
  }

  #handleMetadataRecord(order: number, note: Exclude<BinlogMetadataRecord, { readonly kind: 'image' }>): void {
    this.#flushUnpairedChange();
    if (note.kind === 'transaction') {
      this.#transactionMetadata = note;
      this.#remainingBatchedTransactions = note.following?.toReversed() ?? [];
    }
    if (note.kind === 'begin') this.#session ??= this.#context.sessions.statusVariablesFor(note.settings);
    if (note.kind === 'xa') this.#xaBranch = note;
    if (note.kind === 'cascade') this.#lastCascadedWriteNumber = note.lastOrder;
    if (note.kind === 'zone') this.#timeZone = note.name;
    if (this.isUnlogged) return;
    if (note.kind === 'definition' || note.kind === 'rows') this.steps.push(note);
    if (note.kind === 'statement') {
      this.#settings = { order, note };
      this.events.setStatementSettings(order, this.#settingsOf(note));
    }
    if (note.kind !== 'query') return;
    if (note.opensTransaction === true) this.#addCreateTable(statementRecordOf(note));
    else if (/^(savepoint|release|rollback)\b/i.test(note.text)) {
      // The rows before the statement may belong to another stream.
      if (this.#events !== undefined || this.#context.form?.part === undefined)
        this.events.query(
          order,
          note.database ?? '',
          note.text,
          this.#context.sessions.statusVariablesFor(note.variables ?? {}),
        );
    } else this.#statement = note;
  }

  /** Handles the first row of another table, or a key that is not a row. */
  #handleKeyChange(change: KeyChange): void {
    const { key } = change;
    const tableId = isRecordKey(key) ? tableIdOfKey(key) : undefined;
    if (tableId !== undefined) {
      const known = this.#context.schema.table(tableId);
      // The other half of an update may be in another partition of the same table.
      if (known === undefined || known !== this.#table) this.#flushUnpairedChange();
      const table = known ?? this.#newlyCreatedTable(tableId);
      if (table === undefined) return;
      this.#table = table;
      this.#tableKeyPrefix = key.slice(0, RECORD_PREFIX_LENGTH);
      this.#handleRowChange(change);
      return;
    }
    if (key === accountsVersionKey) this.#changesRowsOrAccounts = true;
    if (key === binlogRotationKey && change.after !== undefined) this.rotates = true;
    if (key === binlogStartKey && change.after !== undefined) this.start = decodeBinlogStart(change.after);
    if (key === binlogSettingsKey && change.after !== undefined) this.settings = decodeBinlogSettings(change.after);
    const kind = settingsIdOfKey(key);
    if (kind !== undefined && change.after !== undefined) this.#context.sessions.add(kind, decodeRecord(change.after));
    const definition = parseSchemaRecordChange(change);
    if (definition !== undefined) this.definitions.push(definition);
  }

  /**
   * Returns a table that this transaction creates and fills. Its rows follow all of the transaction's schema records.
   */
  #newlyCreatedTable(id: number): TrackedTable | undefined {
    const isNew = this.definitions.some(({ definition: own, value, isKnown }) => {
      return own.kind === 'table' && own.id === id && value !== undefined && !isKnown;
    });
    if (!isNew) return undefined;
    this.#context.schema.apply(this.definitions);
    this.hasOwnRows = true;
    return this.logBulkLoadDdl() ? this.#context.schema.table(id) : undefined;
  }

  #handleRowChange(change: KeyChange): void {
    this.#changesRowsOrAccounts = true;
    if (this.isUnlogged) return;
    const { before, after, order, key } = change;
    const half = this.#pendingDeleteOrInsert;
    if (before !== undefined && after !== undefined) {
      if (half !== undefined) this.#flushUnpairedChange();
      if (Buffer.compare(before, after) !== 0) this.#addRowChange(order, key, before, key, after);
      return;
    }
    if (before === undefined && after === undefined) return;
    if (half === undefined || half.order !== order || (half.before === undefined) === (before === undefined)) {
      this.#flushUnpairedChange();
      this.#pendingDeleteOrInsert = change;
      return;
    }
    this.#pendingDeleteOrInsert = undefined;
    const [gone, come] = before === undefined ? [half, change] : [change, half];
    this.#addRowChange(order, gone.key, gone.before, come.key, come.after);
  }

  #flushUnpairedChange(): void {
    const half = this.#pendingDeleteOrInsert;
    if (half === undefined) return;
    this.#pendingDeleteOrInsert = undefined;
    this.#addRowChange(half.order, half.key, half.before, half.key, half.after);
  }

  #addRowChange(
    order: number,
    beforeKey: Key,
    before: Uint8Array | undefined,
    afterKey: Key,
    after: Uint8Array | undefined,
  ): void {
    const table = this.#table as TrackedTable;
    if (!this.includesTable(table)) {
      this.hasOtherRows = true;
      return;
    }
    const change = { beforeKey, before, afterKey, after, isCascaded: order <= this.#lastCascadedWriteNumber };
    if (!table.hasTransactions) {
      // A replica could not roll these rows back.
      if (this.#xaBranch?.isRolledBack !== true) this.#addNonTransactional(order, table, change);
      return;
    }
    this.#writeSet.add(table, beforeKey, afterKey);
    this.events.timeZone = this.#timeZone;
    this.events.addRowChange(order, table, change);
  }

  #settingsOf({ locked, given = {}, inserts = false, ...rest }: MetadataRecord<'statement'>): StatementSettings {
    const note = { ...rest, written: new WrittenColumns(given, inserts) };
    if (locked === undefined) return note;
    const tables = locked.flatMap((id) => this.#context.schema.table(id) ?? []);
    return { ...note, tables: tables.filter((table) => table.hasTransactions && this.includesTable(table)) };
  }

  #addNonTransactional(order: number, table: TrackedTable, change: StoredChange): void {
    const statement = statementNumberOf(order);
    if (this.#nonTransactionalStatement?.statement !== statement) {
      this.#finishNonTransactional();
      const events = this.#newEvents(new EventBuffer(), () => undefined);
      // A replica refuses a statement that maps tables with and without transactions (1785).
      if (this.#settings !== undefined)
        events.setStatementSettings(this.#settings.order, {
          ...this.#settingsOf(this.#settings.note),
          tables: undefined,
        });
      events.timeZone = this.#timeZone;
      this.#nonTransactionalStatement = { statement, events };
    }
    this.#nonTransactionalStatement.events.addRowChange(order, table, change);
  }

  #finishNonTransactional(): void {
    if (this.#nonTransactionalStatement === undefined) return;
    const pieces = this.#nonTransactionalStatement.events.finish(this.transaction.commitTs);
    this.#finishedEntries.push({ ...this.#buildLogEntry(pieces, false), writes: undefined });
    this.#nonTransactionalStatement = undefined;
  }

  /** Returns whether this binlog contains the rows of the table. */
  includesTable({ info }: TrackedTable): boolean {
    const part = this.#context.form?.part;
    return part === undefined || stableTableId(info) % part.count === part.index;
  }

  // ---- finishing
  // ------------------------------------------------------------------------------------------------------

  /** Returns the binlog entries. The schema must already include the transaction's changes. */
  finish(): readonly LogEntry[] {
    if (this.#remainingBatchedTransactions.length > 0) this.#splitBatchBefore(Number.POSITIVE_INFINITY);
    const entries = this.#finishTransaction();
    return this.#finishedBatchEntries.length === 0 ? entries : [...this.#finishedBatchEntries, ...entries];
  }

  #finishTransaction(): readonly LogEntry[] {
    this.#flushUnpairedChange();
    this.#finishNonTransactional();
    const entry = this.#mainLogEntry();
    const end = entry && this.#xaCompletionEntry();
    const entries = [...this.#finishedEntries, entry, ...this.#closingEntries].filter((each) => each !== undefined);
    // The GTID that the client chose can be used for only one binlog transaction.
    return [
      ...entries.map((each, i) => (i === entries.length - 1 ? each : { ...each, gtid: undefined })),
      ...(end ? [end] : []),
    ];
  }

  /** Returns the main entry: everything that is not logged as a separate transaction. */
  #mainLogEntry(): LogEntry | undefined {
    const { commitTs } = this.transaction;
    const { publishedDdlJob: job } = this;
    if (this.#rewrittenDdlOf(job) !== undefined && !this.#hasLoggedDdlJob) this.logBulkLoadDdl();
    if (job !== undefined && !this.#hasLoggedDdlJob) {
      this.#transactionMetadata ??= transactionMetadataOf(job);
      // A replicated statement keeps its text, so it needs the time zone wherever its normalized form might.
      const formed = this.#schemaChangeEvent(job, { usesClock: job.logged !== undefined });
      if (!this.isUnlogged && formed !== undefined) return this.#statementEntry(formed, job);
    }
    const statement = this.#statement;
    const events = this.#events;
    if (!this.isUnlogged && statement !== undefined && (events === undefined || events.isEmpty)) {
      const record = statementRecordOf(statement);
      const event = this.#adaptForMariaDb(this.#ddlEvent(record, { hasChanged: false }).event);
      if (event !== undefined) return this.#statementEntry(event, record);
    }
    if (this.#transactionMetadata?.gtid !== undefined && !this.isUnlogged && this.#finishedEntries.length === 0)
      this.events.begin(0);
    if (this.#events === undefined || this.#events.isEmpty) return undefined;
    return this.#buildLogEntry(this.#events.finish(commitTs), this.#hasLoggedDdlJob);
  }

  #ddlEvent(record: StatementRecord, options?: Partial<DdlEventOptions>): DdlEvent {
    const { eventFormat = BASELINE_EVENT_FORMAT } = this.#formerSettings;
    const context = {
      schema: this.#context.schema,
      quotesNewKeywords: eventFormat > BASELINE_EVENT_FORMAT,
      hasChanged: true,
      ...options,
    };
    const database = String(record.session['database'] ?? '');
    return ddlEvent({ ...context, job: record, database }, this.transaction.commitTs);
  }

  /** Returns the event of a schema change. If the change renames its table, later rows get the new name. */
  #schemaChangeEvent(record: StatementRecord, options: Partial<DdlEventOptions>): QueryEvent | undefined {
    const { event, renaming } = this.#ddlEvent(record, options);
    if (renaming !== undefined) this.#context.schema.rename(renaming.from, renaming.to);
    return this.#adaptForMariaDb(event);
  }

  /** Adapts an event for MariaDB if necessary. Returns undefined if it must be omitted. */
  #adaptForMariaDb(event: QueryEvent | undefined): QueryEvent | undefined {
    if (event === undefined || this.#context.form?.isForMariaDb !== true) return event;
    return isOmittedForMariaDb(event) ? undefined : mariaDbQuery(event);
  }

  /** Returns the separate transaction that commits or rolls back a prepared XA transaction. */
  #xaCompletionEntry(): LogEntry | undefined {
    const branch = this.#xaBranch;
    if (branch === undefined || branch.isOnePhase) return undefined;
    const session = this.#context.sessions.statusVariablesFor(branch.settings);
    const event = xaCompletionEvent(branch, session, this.transaction.commitTs);
    return { ...this.#statementEntry(event), gtid: gtidOf(branch.endedAs) };
  }

  /** Logs the DDL that precedes the rows of a bulk-filled table. Returns false if the transaction is not logged. */
  logBulkLoadDdl(): boolean {
    const { publishedDdlJob: job } = this;
    if (job === undefined) return true;
    this.#transactionMetadata ??= transactionMetadataOf(job);
    if (this.isUnlogged) return false;
    if (this.#hasLoggedDdlJob) return true;
    const logged = this.#rewrittenDdlOf(job);
    const table = this.#context.schema.tableNamed(job.database, job.table);
    // A replica computes the generated columns of the rows, and sql_mode affects their values.
    if (logged?.hasRows === true && table?.columns.some(({ generated }) => generated !== undefined))
      this.#session = this.#context.sessions.statusVariablesFor({ sql_mode: String(job.session['sql_mode']) });
    if (table !== undefined && hasTimeZoneDependentRules(table)) {
      this.#timeZone = String(job.session['time_zone']);
      this.events.timeZone = this.#timeZone;
    }
    if (logged === undefined) this.#addCreateTable(job);
    else this.#addStatements(job, logged);
    this.#hasLoggedDdlJob = true;
    return true;
  }

  #rewrittenDdlOf(job: DdlJob | undefined): BinlogRewrite | undefined {
    // MySQL has run a replicated statement as it is. Its one GTID could not cover several normalized statements.
    if (job?.replicated !== undefined && transactionMetadataOf(job)?.gtid !== undefined) return undefined;
    return job?.logged;
  }

  /** Returns the table whose rows are all logged after the job's statements, under the name that those give it. */
  reloggedTable(): TrackedTable | undefined {
    const { publishedDdlJob: job } = this;
    if (job === undefined || this.#rewrittenDdlOf(job)?.hasRows !== true) return undefined;
    const id = this.#context.schema.tableNamed(job.database, job.table)?.id;
    return id !== undefined && this.logBulkLoadDdl() ? this.#context.schema.table(id) : undefined;
  }

  get loggedUpdates(): BinlogRewrite['updates'] {
    return this.#rewrittenDdlOf(this.publishedDdlJob)?.updates;
  }

  /** Adds the job's normalized statements, each as a separate transaction. */
  #addStatements(
    job: DdlJob,
    { statements, hasRows, updates, usesClock, skipsForeignKeys, sqlMode, invoker }: BinlogRewrite,
  ): void {
    const session = {
      ...job.session,
      ...(sqlMode === undefined ? {} : { sql_mode: sqlMode }),
      // Rows of other tables may refer to the table while it lacks its final rows.
      ...(hasRows === true || skipsForeignKeys === true ? { foreign_key_checks: 0 } : {}),
    };
    for (const [i, text] of [...statements, ...(updates?.closing ?? [])].entries()) {
      const record = { ...job, query: text, session };
      const formed = this.#schemaChangeEvent(record, { usesClock, invoker });
      const entries = i < statements.length ? this.#finishedEntries : this.#closingEntries;
      if (formed !== undefined) entries.push(this.#statementEntry(formed, record));
    }
    if (hasRows === true) this.events.setStatementSettings(BULK_LOAD_WRITE_ORDER, { skipsForeignKeys: true });
  }

  /** Returns the builder for the entries of `steps`. The schema must already include the transaction's changes. */
  entryBuilder(): EntryBuilder {
    const { schema, out } = this.#context;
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
        return table !== undefined && this.includesTable(table) ? table : undefined;
      },
      begin: () => this.#newEvents(out, () => undefined),
      end: (events) => this.#buildLogEntry(events.finish(commitTs), false),
    };
  }

  /** Adds the CREATE TABLE … START TRANSACTION statement. */
  #addCreateTable(job: StatementRecord): void {
    const { time_zone: _, ...settings } = job.session;
    this.#session = this.#context.sessions.statusVariablesFor(settings);
    const event = this.#adaptForMariaDb(this.#ddlEvent(job, { hasRows: true }).event);
    // MySQL includes this variable in BEGIN too.
    if (event?.timestampsAreNullable === true) this.#session = { ...this.#session, timestampsAreNullable: true };
    if (event !== undefined) this.events.addCreateTable(event);
  }

  /** The DDL job whose change becomes public with this transaction. */
  get publishedDdlJob(): DdlJob | undefined {
    for (const { definition, value, isKnown } of this.definitions) {
      if (definition.kind !== 'job' || value === undefined || isKnown) continue;
      const job = decodeRecord<DdlJob>(value);
      if (job.state === 'synced') return job;
    }
    return undefined;
  }

  /** Returns the entry of a statement. Its event has the `timestamp` of the record's session, or else the commit time. */
  #statementEntry(event: QueryEvent, record?: StatementRecord): LogEntry {
    const seconds = Math.floor(Number(record?.session['timestamp'] ?? this.#origin().seconds));
    query(this.#context.out, { ...this.#origin(), seconds }, event);
    const pieces = new SpillableEventChunks(this.#context.temporaryFiles);
    pieces.add(this.#context.out.copy());
    this.#context.out.clear();
    return this.#buildLogEntry(pieces, true);
  }

  #buildLogEntry(pieces: SpillableEventChunks, mayHoldStatements: boolean): LogEntry {
    const { startTs, commitTs } = this.transaction;
    return {
      startTs,
      commitTs,
      mayHoldStatements,
      gtid: gtidOf(this.#transactionMetadata?.gtid),
      serverId: this.#origin().serverId,
      writes: mayHoldStatements || this.definitions.length > 0 ? undefined : this.#writeSet.writtenKeys,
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
