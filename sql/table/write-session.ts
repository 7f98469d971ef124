/** What the writes of one statement share: the transaction, its locks' timestamp and the order of its changes. */

import type { Key, Ts } from '../../base/index.ts';
import type { EvaluationContext, TableInfo, TimeZone } from '../../engine/index.ts';
import type { StatementOrder, Transaction } from '../../tikv-lite/index.ts';
import { writeBinlogNote } from '../catalog/binlog-records.ts';
import type { ChangeNotes, NotedSession } from '../statement/binlog-metadata.ts';
import type { StatementContext } from '../statement/statement-context.ts';

/** The locks of a statement that writes or reads for update. */
export interface LockContext {
  readonly transaction: Transaction;
  readonly forUpdateTs: Ts;
  readonly waitTimeoutMs: number;
  readonly locksMissingKeys: boolean;
  /**
   * The statement reads more than the row that it locks by its key. If that row is newer than `forUpdateTs`, the rest would be
   * from before it, so the statement has to run again.
   */
  readonly readsMore: boolean;
  /** Of the statement that locks. */
  readonly evaluation: EvaluationContext;
}

/** Keys that one request locks: what a turn of the event loop has time for. */
export const KEYS_PER_LOCK = 256;

/** Rows between two looks at the clock: few at first, since checks or generated columns may make each take long. */
const MAX_ROWS_PER_LOOK = 16;

export class WriteSession {
  readonly statement: StatementContext;
  readonly evaluation: EvaluationContext;
  readonly transaction: Transaction;
  readonly forUpdateTs: Ts;
  readonly waitTimeoutMs: number;
  readonly zone: TimeZone;
  /** See `LockContext`. */
  readonly readsMore: boolean;
  /** Since when all rows that the statement changes are locked, where they were all read first. */
  lockedSince: Ts | undefined;
  #hasChanged: boolean;
  #firstOrder: StatementOrder = 0;
  #lastOrder: StatementOrder = 0;
  #notes: ChangeNotes | undefined;
  #repeatsOrder = false;
  #keptOrder: StatementOrder | undefined;
  #session: NotedSession | undefined;
  #checksForeignKeys: boolean | undefined;
  /** What the binlog is told of the statement in the place of what its session says. */
  #about: ChangeNotes['statement'];
  #steps = 0;
  #rowsPerLook = 2;

  /** `goesOn`: rows of the same statement were changed in an earlier session. */
  constructor(statement: StatementContext, evaluation: EvaluationContext, locks: LockContext, goesOn = false) {
    this.#hasChanged = goesOn;
    if (goesOn) {
      this.#notes = statement.changeNotes;
      if (statement.outermost !== undefined) statement.outermost.firstWrites = this;
    }
    this.statement = statement;
    this.evaluation = evaluation;
    this.transaction = locks.transaction;
    this.forUpdateTs = locks.forUpdateTs;
    this.readsMore = locks.readsMore;
    this.waitTimeoutMs = statement.transaction.lockWaitTimeoutMs;
    this.zone = evaluation.timeZone;
  }

  get checksForeignKeys(): boolean {
    if (this.#checksForeignKeys === undefined) {
      const { value } = this.statement.variable('foreign_key_checks');
      this.#checksForeignKeys = value !== 0 && value !== 'OFF';
    }
    return this.#checksForeignKeys;
  }

  /** Whatever the session says: the rows come from where keys were looked at, and the binlog tells others so. */
  skipForeignKeys(): void {
    this.#checksForeignKeys = false;
    this.#about = { kind: 'statement', ...this.statement.changeNotes?.statement, skipsForeignKeys: true };
  }

  /** Before the first change: what the statement gives rows of `table`, by offsets, as far as the binlog asks; undefined: no columns by name. */
  gives(table: TableInfo, offsets: Iterable<number> | undefined, inserts = false): void {
    const note = this.statement.changeNotes;
    if (note?.statement?.rowImage === undefined || note.session?.tellsWrites !== true) return;
    const about = this.#about ?? note.statement;
    const ids = offsets === undefined ? 'all' : Array.from(offsets, (offset) => table.columns[offset]?.id ?? 0);
    this.#about = { ...about, ...(inserts ? { inserts } : {}), given: { ...about.given, [table.id]: ids } };
  }

  /** Rows of a table with children may give way to those that it writes. */
  replaces(): void {
    const note = this.statement.changeNotes;
    if (note?.session?.tellsWrites !== true) return;
    this.#about = { kind: 'statement', ...(this.#about ?? note.statement), replaces: true };
  }

  /**
   * After each row: a promise when others are to have their turn. A statement that was killed ends here, as does one whose
   * time is up. `isSlow`: one row may take long.
   */
  pause(isSlow = false): Promise<void> | undefined {
    if (++this.#steps < this.#rowsPerLook && !isSlow) return undefined;
    this.#steps = 0;
    this.evaluation.checkInterrupted();
    const turn = this.evaluation.yieldIfDue?.();
    this.#rowsPerLook = turn === undefined ? Math.min(2 * this.#rowsPerLook, MAX_ROWS_PER_LOOK) : 1;
    return turn;
  }

  /** For the change of a row. */
  nextOrder(): StatementOrder {
    if (!this.#hasChanged) {
      this.#hasChanged = true;
      this.#begin();
    }
    if (this.#keptOrder !== undefined) {
      this.#lastOrder = this.#keptOrder;
      this.#keptOrder = undefined;
      return this.#lastOrder;
    }
    if (!this.#repeatsOrder) this.#lastOrder = this.transaction.nextOrder();
    this.#repeatsOrder = false;
    // Once more where IGNORE has undone the first change, and the notes with it.
    if (this.#notes !== undefined && this.#lastOrder === this.#firstOrder + 1) this.#writeNotes(this.#notes);
    return this.#lastOrder;
  }

  /** Triggers and functions write rows of the statement that they belong to. */
  #begin(): void {
    const { outermost } = this.statement;
    const first = outermost?.firstWrites;
    if (first instanceof WriteSession && first.transaction === this.transaction) {
      this.#notes = first.#notes;
      this.#session = first.#session;
      this.#firstOrder = first.#firstOrder;
      return;
    }
    this.#notes = this.statement.changeNotes;
    this.#session = this.#notes?.session?.noted(this.evaluation.usesTimeZone === true);
    this.#firstOrder = this.transaction.beginStatement(this.#session?.number);
    if (outermost !== undefined) outermost.firstWrites = this;
  }

  /**
   * For a row that changes after those which follow from it: its place in front of them. Undefined where the binlog is told of
   * changes as they are written.
   */
  orderAhead(): StatementOrder | undefined {
    const notes = this.#hasChanged ? this.#notes : this.statement.changeNotes;
    return notes?.session?.putsParentsFirst === true ? this.nextOrder() : undefined;
  }

  /** The next change has a place that `orderAhead` answered. */
  takeOrder(order: StatementOrder | undefined): void {
    this.#keptOrder = order;
  }

  #writeNotes({ transaction, statement }: ChangeNotes): void {
    const session = this.#session;
    if (session?.number === 0 && this.transaction.activity?.writeCount === 0)
      writeBinlogNote(this.transaction, this.#firstOrder, { kind: 'begin', settings: session.settings });
    if (transaction !== undefined) writeBinlogNote(this.transaction, 0, transaction);
    const locked = this.#notes?.session?.tellsLocked === true ? this.statement.outermost?.lockedTables : undefined;
    const about = this.#about ?? statement;
    if (locked !== undefined)
      writeBinlogNote(this.transaction, this.#firstOrder, { kind: 'statement', ...about, locked });
    else if (about !== undefined) writeBinlogNote(this.transaction, this.#firstOrder, about);
  }

  #keepsImages(): boolean {
    return this.#notes !== undefined && this.#notes.transaction?.isHidden !== true;
  }

  /** The next change is a part of the last one: a row takes the place of the one that went. */
  repeatOrder(): void {
    this.#repeatsOrder = true;
  }

  /** Writes the record of a row; without a value the row goes. */
  change(key: Key, value: Uint8Array | undefined, order: StatementOrder): void {
    const { transaction } = this;
    const earlier = value === undefined ? transaction.delete(key, order) : transaction.put(key, value, order);
    if (earlier?.order === undefined || earlier.order === order || !this.#keepsImages()) return;
    // Of a key only the last change is committed.
    writeBinlogNote(transaction, earlier.order, { kind: 'image', key, value: earlier.value ?? undefined });
  }
}
