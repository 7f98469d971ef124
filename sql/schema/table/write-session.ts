/**
 * The state that one statement's writes share: the transaction, the lock timestamp, and the order of changes for the
 * binlog.
 */

import type { Key, Ts, ValueOrPromise } from '../../../base/index.ts';
import type { EvaluationContext, TableInfo, TimeZone } from '../../../engine/index.ts';
import type { StatementOrder, Transaction } from '../../../tikv-lite/index.ts';
import type { ChangeMetadata, SessionMetadata } from '../../statement/binlog-metadata.ts';
import type { RowCounts, StatementContext } from '../../statement/statement-context.ts';
import { binlogMetadataKey, putBinlogMetadata } from '../catalog/binlog-records.ts';
import type { StatementLocks } from './statement-locks.ts';

/** The number of keys per lock request, small enough not to block the event loop. */
export const KEYS_PER_LOCK_REQUEST = 256;

/**
 * The maximum number of rows between yield checks. It starts lower, because checks or generated columns can make rows
 * slow.
 */
const MAX_ROWS_PER_YIELD_CHECK = 16;

export function checksForeignKeys(statement: StatementContext): boolean {
  const { value } = statement.variable('foreign_key_checks');
  return value !== 0 && value !== 'OFF';
}

export class WriteSession {
  readonly statement: StatementContext;
  readonly evaluation: EvaluationContext;
  readonly transaction: Transaction;
  readonly waitTimeoutMs: number;
  readonly zone: TimeZone;
  readonly locks: StatementLocks;
  /** The timestamp by which all target rows were locked, if they were all read first. */
  lockedSince: Ts | undefined;
  /** The value of @@time_zone that `zone` stands for, if it is not the session's. */
  zoneName: string | undefined;
  /** The rows were accepted when they were first written, so a suspended key may hold them even if they are duplicates. */
  repeatsHistory = false;
  /** The key of the statement's `TimeZoneMetadataRecord`. */
  #timeZoneMetadataKey: Key | undefined;
  /** The orders that the running cascade has used. */
  #cascadeWriteSequenceRange: { first: StatementOrder | undefined; last: StatementOrder } | undefined;
  #hasChanged: boolean;
  #initialWriteSequence: StatementOrder = 0;
  #lastWriteSequence: StatementOrder = 0;
  #binlogMetadata: ChangeMetadata | undefined;
  #reusesLastWriteSequence = false;
  #pinnedWriteSequence: StatementOrder | undefined;
  #session: SessionMetadata | undefined;
  #checksForeignKeys: boolean | undefined;
  /** The statement's binlog metadata, if it overrides the session's. */
  #statementMetadata: ChangeMetadata['statement'];
  #rowsSinceYieldCheck = 0;
  #rowsPerYieldCheck = 2;

  /** `goesOn` means that an earlier WriteSession has changed rows for the same statement. */
  constructor(statement: StatementContext, evaluation: EvaluationContext, locks: StatementLocks, goesOn = false) {
    this.#hasChanged = goesOn;
    if (goesOn) {
      this.#binlogMetadata = statement.changeNotes;
      if (statement.outermost !== undefined) statement.outermost.firstWrites = this;
    }
    this.statement = statement;
    this.evaluation = evaluation;
    this.transaction = locks.transaction;
    this.locks = locks;
    this.waitTimeoutMs = locks.waitTimeoutMs;
    this.zone = evaluation.timeZone;
  }

  get forUpdateTs(): Ts {
    return this.locks.forUpdateTs;
  }

  get checksForeignKeys(): boolean {
    this.#checksForeignKeys ??= checksForeignKeys(this.statement);
    return this.#checksForeignKeys;
  }

  /**
   * Disables foreign key checks regardless of the session, and records that in the binlog. The source has already
   * checked the rows.
   */
  skipForeignKeys(): void {
    this.#checksForeignKeys = false;
    this.#statementMetadata = { kind: 'statement', ...this.statement.changeNotes?.statement, skipsForeignKeys: true };
  }

  /** Changes a table's estimated row count. A rollback undoes the change. */
  countRows(statistics: RowCounts, { id }: TableInfo, rows: number): void {
    statistics.add(id, rows);
    this.statement.transaction.noteRowCount?.(statistics, id, rows);
  }

  /**
   * Records which columns of `table` the statement assigns, if the binlog needs that. Call it before the first change.
   * Undefined `offsets` means that there is no column list.
   */
  recordAssignedColumns(table: TableInfo, offsets: Iterable<number> | undefined, inserts = false): void {
    const note = this.statement.changeNotes;
    if (note?.statement?.rowImage === undefined || note.session === undefined) return;
    // Triggers and functions share this statement's record, and may assign other columns.
    if (this.statement.outermost?.lockedTables !== undefined) return;
    const about = this.#statementMetadata ?? note.statement;
    const ids = offsets === undefined ? 'all' : Array.from(offsets, (offset) => table.columns[offset]?.id ?? 0);
    // A MySQL replica has a BLOB in place of a vector, so its implicit default is empty and not a vector of zeros.
    if (inserts && ids !== 'all')
      for (const { id, type } of table.columns) if (type.vector !== undefined && !type.nullable) ids.push(id);
    this.#statementMetadata = { ...about, ...(inserts ? { inserts } : {}), given: { ...about.given, [table.id]: ids } };
  }

  /** Records that the statement may replace rows of a table that foreign keys reference. */
  recordReplace(): void {
    const note = this.statement.changeNotes;
    if (note?.session === undefined) return;
    this.#statementMetadata = { kind: 'statement', ...(this.#statementMetadata ?? note.statement), replaces: true };
  }

  /**
   * Call it after each row. Returns a promise if the statement should yield, and throws if it was killed or timed out.
   * `isSlow` means that a single row may take long.
   */
  pause(isSlow = false): Promise<void> | undefined {
    if (++this.#rowsSinceYieldCheck < this.#rowsPerYieldCheck && !isSlow) return undefined;
    this.#rowsSinceYieldCheck = 0;
    this.evaluation.checkInterrupted();
    const turn = this.evaluation.yieldIfDue?.();
    this.#rowsPerYieldCheck = turn === undefined ? Math.min(2 * this.#rowsPerYieldCheck, MAX_ROWS_PER_YIELD_CHECK) : 1;
    return turn;
  }

  /** Returns the order number for the next row change. */
  nextWriteSequence(): StatementOrder {
    if (!this.#hasChanged) {
      this.#hasChanged = true;
      this.#beginChanges();
    }
    if (this.#pinnedWriteSequence !== undefined) {
      this.#lastWriteSequence = this.#pinnedWriteSequence;
      this.#pinnedWriteSequence = undefined;
      return this.#lastWriteSequence;
    }
    if (!this.#reusesLastWriteSequence) this.#lastWriteSequence = this.transaction.nextWriteSequence();
    this.#reusesLastWriteSequence = false;
    if (this.#cascadeWriteSequenceRange !== undefined) {
      this.#cascadeWriteSequenceRange.first ??= this.#lastWriteSequence;
      this.#cascadeWriteSequenceRange.last = this.#lastWriteSequence;
    }
    // Write the metadata with the first change, and again if IGNORE has rolled both back.
    if (this.#binlogMetadata !== undefined && this.#lastWriteSequence === this.#initialWriteSequence + 1)
      this.#writeBinlogMetadata(this.#binlogMetadata);
    return this.#lastWriteSequence;
  }

  /** Runs the foreign key actions of one row, and records for the binlog which changes they make. */
  async recordCascade(runActions: () => ValueOrPromise<void>): Promise<void> {
    this.#cascadeWriteSequenceRange = { first: undefined, last: 0 };
    try {
      await runActions();
      const { first, last: lastOrder } = this.#cascadeWriteSequenceRange;
      if (first !== undefined && this.#isBinlogged())
        putBinlogMetadata(this.transaction, first, { kind: 'cascade', lastOrder });
    } finally {
      this.#cascadeWriteSequenceRange = undefined;
    }
  }

  /** Records for the binlog that the last change depends on the time zone. */
  recordTimeZone(): void {
    const { transaction } = this;
    if (!this.#isBinlogged()) return;
    const recorded = this.#timeZoneMetadataKey;
    // IGNORE may have rolled the record back together with a row.
    if (recorded !== undefined && transaction.buffered(recorded) !== undefined) return;
    const note = { kind: 'zone', name: this.zoneName ?? String(this.statement.variable('time_zone').value) } as const;
    const order = this.#initialWriteSequence > 0 ? this.#initialWriteSequence : this.#lastWriteSequence;
    this.#timeZoneMetadataKey = binlogMetadataKey({ startTs: transaction.startTs, order }, note);
    putBinlogMetadata(transaction, order, note);
  }

  /** The writes of triggers and functions belong to the statement that invoked them. */
  #beginChanges(): void {
    const { outermost } = this.statement;
    const first = outermost?.firstWrites;
    if (first instanceof WriteSession && first.transaction === this.transaction) {
      this.#binlogMetadata = first.#binlogMetadata;
      this.#session = first.#session;
      this.#initialWriteSequence = first.#initialWriteSequence;
      return;
    }
    this.#binlogMetadata = this.statement.changeNotes;
    this.#session = this.#binlogMetadata?.session?.sessionMetadata(this.evaluation.usesTimeZone === true);
    this.#initialWriteSequence = this.transaction.beginStatement(this.#session?.number);
    if (outermost !== undefined) outermost.firstWrites = this;
  }

  /**
   * Reserves an order number for a row that is written after its cascades but logged before them. Returns undefined if
   * the binlog format logs changes in write order.
   */
  reserveOrder(): StatementOrder | undefined {
    const notes = this.#hasChanged ? this.#binlogMetadata : this.statement.changeNotes;
    return notes?.session === undefined ? undefined : this.nextWriteSequence();
  }

  /** Gives the next change the order number that `reserveOrder` reserved. */
  useReservedOrder(order: StatementOrder | undefined): void {
    this.#pinnedWriteSequence = order;
  }

  #writeBinlogMetadata({ transaction, statement }: ChangeMetadata): void {
    const session = this.#session;
    if (session?.number === 0 && this.transaction.activity?.writeCount === 0)
      putBinlogMetadata(this.transaction, this.#initialWriteSequence, { kind: 'begin', settings: session.settings });
    if (transaction !== undefined) putBinlogMetadata(this.transaction, 0, transaction);
    const locked = this.#binlogMetadata?.session === undefined ? undefined : this.statement.outermost?.lockedTables;
    const about = this.#statementMetadata ?? statement;
    if (locked !== undefined)
      putBinlogMetadata(this.transaction, this.#initialWriteSequence, { kind: 'statement', ...about, locked });
    else if (about !== undefined) putBinlogMetadata(this.transaction, this.#initialWriteSequence, about);
  }

  #isBinlogged(): boolean {
    return this.#binlogMetadata !== undefined && this.#binlogMetadata.transaction?.isHidden !== true;
  }

  /** Gives the next change the same order number as the last one, because the new row replaces the deleted one. */
  reuseWriteSequence(): void {
    this.#reusesLastWriteSequence = true;
  }

  /** Writes a row's record, or deletes it if `value` is undefined. */
  writeRecord(key: Key, value: Uint8Array | undefined, order: StatementOrder): void {
    const { transaction } = this;
    const earlier = value === undefined ? transaction.delete(key, order) : transaction.put(key, value, order);
    if (earlier?.order === undefined || earlier.order === order || !this.#isBinlogged()) return;
    // Only the last write of a key is committed, so the earlier version is saved for the binlog.
    putBinlogMetadata(transaction, earlier.order, { kind: 'image', key, value: earlier.value ?? undefined });
  }
}
