/**
 * Generates one statement's AUTO_INCREMENT values and its last insert id. If a row is not inserted, its id is reused
 * for the next row, as with MySQL's innodb_autoinc_lock_mode = 0. The exception is a row that ON DUPLICATE KEY UPDATE
 * turns into an update. Its id is lost, which leaves the same gaps as MySQL's default mode.
 */

import { chain, isPromise, reportIfBug, type ValueOrPromise } from '../../../base/index.ts';
import { type ColumnInfo, type Datum, SqlError, sqlErrors } from '../../../engine/index.ts';
import { type IdSeries, idAsBigInt } from '../../coordination/ids/id-series.ts';
import type { AutoIncrementIdSource } from '../../coordination/ids/statement-ids.ts';
import type { AutoIncrementSettings, StatementContext } from '../../statement/statement-context.ts';

const MAX_UNSIGNED = 2n ** 64n - 1n;

const EXPLICIT_AUTO_RANDOM_MESSAGE =
  'Explicit insertion on auto_random column is disabled. Try to set @@allow_auto_random_explicit_insert = true.';

const NOTHING_TO_UNDO = (): void => undefined;

export interface AutoIncrementSource {
  readonly column: ColumnInfo;
  readonly allocator: AutoIncrementIdSource;
  readonly everyId: IdSeries;
  /** For INSERT … SELECT, an id that no row used is discarded at the end of the statement. */
  readonly losesIds: boolean;
  /** True for an AUTO_RANDOM column while allow_auto_random_explicit_insert is off. */
  readonly refusesExplicitIds?: boolean;
}

export class InsertIds {
  readonly #statement: StatementContext;
  readonly #autoIncrementSource: AutoIncrementSource | undefined;
  readonly #insertIdChangesAtStart: number;
  #autoIncrementSeries: IdSeries | undefined;
  /** The allocator's position before the first row, and before and after the current row. */
  #allocatorPositionAtStart: bigint | undefined;
  #markBeforeRow = 0n;
  #markAfterRow = 0n;
  #isIdGenerated = false;
  /** The current row's id is the value of `insert_id`. */
  #isIdForced = false;
  /** The id of the last rejected row. */
  #rejectedRowId: Datum = null;
  /** The number of ids generated for rows that became updates, and the first id after those of the inserted rows. */
  #idsUnusedByUpserts = 0n;
  #firstUnusedId = 0n;
  #firstGenerated: number | bigint | undefined;
  /** The id of the last row processed, and whether any row was stored. */
  #lastRowAutoId: Datum = null;
  #hasWrittenRow = false;

  /** `source` is undefined for a table without an AUTO_INCREMENT column. */
  constructor(statement: StatementContext, source: AutoIncrementSource | undefined) {
    this.#statement = statement;
    this.#autoIncrementSource = source;
    const { session } = statement.evaluation;
    this.#insertIdChangesAtStart = session.lastInsertIdChanges;
  }

  /**
   * Sets the row's id to `given`, or generates one for undefined, NULL and (unless NO_AUTO_VALUE_ON_ZERO is set) 0.
   * Throws errors 1467 and 8216.
   */
  assignId(values: Datum[], given: Datum | undefined): ValueOrPromise<void> {
    if (this.#autoIncrementSource === undefined) return;
    const { allocator } = this.#autoIncrementSource;
    this.#markBeforeRow = allocator.mark();
    this.#allocatorPositionAtStart ??= this.#markBeforeRow;
    this.#isIdGenerated =
      given === undefined || given === null || (given === 0 && !this.#statement.evaluation.sqlMode.noAutoValueOnZero);
    const settled = this.#isIdGenerated
      ? this.#generateId(this.#autoIncrementSource, values)
      : this.#advancePastExplicitId(given as Datum);
    if (isPromise(settled)) return settled.then(() => this.#recordAllocatorPosition(allocator));
    this.#recordAllocatorPosition(allocator);
  }

  #recordAllocatorPosition(allocator: AutoIncrementIdSource): void {
    this.#markAfterRow = allocator.mark();
  }

  #generateId(source: AutoIncrementSource, values: Datum[]): ValueOrPromise<void> {
    const id = this.#allocateNextId(source);
    if (isPromise(id)) return id.then((late) => this.#assignIdToRow(source, values, late));
    this.#assignIdToRow(source, values, id);
  }

  #assignIdToRow({ column }: AutoIncrementSource, values: Datum[], id: bigint): void {
    if (id >= MAX_UNSIGNED) throw sqlErrors.autoIncrementReadFailed();
    this.#lastRowAutoId = id <= 9007199254740991n ? Number(id) : id;
    values[column.offset] = this.#lastRowAutoId;
  }

  #allocateNextId({ allocator, everyId }: AutoIncrementSource): ValueOrPromise<bigint> {
    this.#isIdForced = false;
    if (this.#firstGenerated === undefined) {
      const settings = this.#statement.takeIdSettings();
      this.#autoIncrementSeries = idSeriesForSettings(settings, everyId);
      const next = BigInt(settings.next);
      this.#isIdForced = next > 0n;
      if (this.#isIdForced) return chain(allocator.rebase(next), () => next);
    }
    return allocator.allocate(this.#autoIncrementSeries ?? everyId);
  }

  /** Advances the allocator past an explicit id. */
  #advancePastExplicitId(given: Datum): ValueOrPromise<void> {
    const { allocator, refusesExplicitIds } = this.#autoIncrementSource as AutoIncrementSource;
    if (refusesExplicitIds === true) throw sqlErrors.invalidAutoRandom(EXPLICIT_AUTO_RANDOM_MESSAGE);
    this.#lastRowAutoId = given;
    const used = idAsBigInt(given);
    return used > 0n ? allocator.rebase(used) : undefined;
  }

  /**
   * Must be called before rows are locked, so that no other gateway generates their ids from then on. `upcoming` has the
   * explicit ids of the rows that are locked ahead of `assignId`.
   */
  publishExplicitIds(upcoming?: readonly Datum[]): ValueOrPromise<void> {
    const source = this.#autoIncrementSource;
    return source?.refusesExplicitIds === true ? undefined : source?.allocator.publish(upcoming?.map(idAsBigInt));
  }

  /** Returns the id that the `ahead`-th following row probably gets if `given` is its value, without allocating it. */
  predictId(given: Datum | undefined, ahead: number): Datum | undefined {
    const isZero = given === 0 && !this.#statement.evaluation.sqlMode.noAutoValueOnZero;
    if (given !== undefined && given !== null && !isZero) return given;
    return typeof this.#lastRowAutoId === 'number'
      ? this.#lastRowAutoId + ahead * Number(this.#autoIncrementStep())
      : undefined;
  }

  /** Whether the counter has generated the current row's id, which neither the statement nor `insert_id` has chosen. */
  get isFromCounter(): boolean {
    return this.#isIdGenerated && !this.#isIdForced;
  }

  /** Records that the row was inserted. */
  rowInserted(): void {
    this.#markBeforeRow = this.#markAfterRow;
    this.#hasWrittenRow = true;
    if (!this.#isIdGenerated) return;
    this.#firstGenerated ??= this.#lastRowAutoId as number | bigint;
    if (this.#idsUnusedByUpserts > 0n)
      this.#firstUnusedId = BigInt(this.#lastRowAutoId as number | bigint) + this.#autoIncrementStep();
  }

  /**
   * Records that the row updated an existing row instead. This statement may reuse its id, but later statements may
   * not.
   */
  rowUpdatedInstead(): void {
    if (this.#isIdGenerated) {
      this.#idsUnusedByUpserts++;
      this.#firstUnusedId = BigInt(this.#lastRowAutoId as number | bigint);
    }
    this.rowRejected();
  }

  /** Records that the existing row was changed and now has `id`. */
  existingRowChanged(id: Datum): void {
    this.#hasWrittenRow = true;
    this.#lastRowAutoId = id;
  }

  /**
   * Returns a function that rewinds to the current row after later rows have been given ids. It returns those ids to
   * the allocator, unless another statement has allocated one meanwhile.
   */
  savepoint(): () => void {
    const source = this.#autoIncrementSource;
    if (source === undefined) return NOTHING_TO_UNDO;
    const [mark, after, isGenerated] = [this.#markBeforeRow, this.#markAfterRow, this.#isIdGenerated];
    const isForced = this.#isIdForced;
    const [first, last, isAnyKept] = [this.#firstGenerated, this.#lastRowAutoId, this.#hasWrittenRow];
    return () => {
      source.allocator.returnUnusedId(after, this.#markAfterRow);
      [this.#markBeforeRow, this.#markAfterRow, this.#isIdGenerated] = [mark, after, isGenerated];
      [this.#firstGenerated, this.#lastRowAutoId, this.#hasWrittenRow] = [first, last, isAnyKept];
      this.#isIdForced = isForced;
    };
  }

  /** Records that the row was not inserted, so the next row may reuse its id. */
  rowRejected(): void {
    if (this.#autoIncrementSource === undefined || this.#markAfterRow === this.#markBeforeRow) return;
    this.#autoIncrementSource.allocator.returnUnusedId(this.#markBeforeRow, this.#markAfterRow);
    this.#markAfterRow = this.#markBeforeRow;
    this.#rejectedRowId = this.#lastRowAutoId;
  }

  #discardReservedIds(): ValueOrPromise<void> {
    if (this.#autoIncrementSource === undefined || this.#rejectedRowId === null) return;
    const { allocator, losesIds } = this.#autoIncrementSource;
    if (losesIds) return allocator.rebase(idAsBigInt(this.#rejectedRowId));
    if (this.#idsUnusedByUpserts > 0n)
      return allocator.rebase(this.#firstUnusedId + (this.#idsUnusedByUpserts - 1n) * this.#autoIncrementStep());
  }

  #autoIncrementStep(): bigint {
    return this.#autoIncrementSeries?.increment ?? 1n;
  }

  /**
   * Ends the statement at the current row. After a SQL error, LAST_INSERT_ID() still returns the first id generated.
   * After any other error, the statement is retried and gets the same ids, unless others were allocated meanwhile.
   */
  abandon(error: unknown): ValueOrPromise<void> {
    if (!(error instanceof SqlError)) return this.undoForRetry();
    this.rowRejected();
    if (this.#firstGenerated !== undefined) this.#statement.evaluation.session.setLastInsertId(this.#firstGenerated);
    return chain(this.#discardReservedIds(), () => this.#flushAfterFailure());
  }

  #flush(): ValueOrPromise<void> {
    return this.#autoIncrementSource?.allocator.flush();
  }

  /** The rows are rolled back, so an error here only leaves a gap, and must not hide the statement's own. */
  #flushAfterFailure(): ValueOrPromise<void> {
    const flushed = this.#flush();
    return isPromise(flushed) ? flushed.catch(reportIfBug) : undefined;
  }

  /** Returns the statement's ids for a retry, unless others were allocated meanwhile. */
  undoForRetry(): void {
    this.#markBeforeRow = this.#allocatorPositionAtStart ?? this.#markBeforeRow;
    this.rowRejected();
    // The retry's request for ids queues behind this one.
    void this.#flushAfterFailure();
  }

  /** Sets LAST_INSERT_ID() at the end of the statement, and returns the insert id for the OK packet. */
  finish(): ValueOrPromise<number | bigint> {
    const flushed = chain(this.#discardReservedIds(), () => this.#flush());
    return chain(flushed, () => this.#reportedInsertId());
  }

  #reportedInsertId(): number | bigint {
    const { session } = this.#statement.evaluation;
    if (this.#firstGenerated !== undefined) {
      session.setLastInsertId(this.#firstGenerated);
      return this.#firstGenerated;
    }
    if (session.lastInsertIdChanges !== this.#insertIdChangesAtStart) return session.lastInsertId();
    if (!this.#hasWrittenRow || this.#lastRowAutoId === null) return 0;
    const id = idAsBigInt(this.#lastRowAutoId);
    // The protocol field is unsigned, so clients see -1 as 2^64 - 1.
    return id < 0n ? BigInt.asUintN(64, id) : (this.#lastRowAutoId as number | bigint);
  }
}

function idSeriesForSettings({ increment, offset }: AutoIncrementSettings, every: IdSeries): IdSeries {
  if (increment === 1) return every;
  return { ...every, increment: BigInt(increment), offset: BigInt(offset) };
}
