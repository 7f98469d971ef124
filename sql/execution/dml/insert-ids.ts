/**
 * Generates one statement's AUTO_INCREMENT values and its last insert id. If a row is not inserted, its id is reused
 * for the next row, as with MySQL's innodb_autoinc_lock_mode = 0. The exception is a row that ON DUPLICATE KEY UPDATE
 * turns into an update. Its id is lost, which leaves the same gaps as MySQL's default mode.
 */

import { chain, isPromise, type Key, type ValueOrPromise } from '../../../base/index.ts';
import { type ColumnInfo, type Datum, type FieldType, SqlError, sqlErrors } from '../../../engine/index.ts';
import { type IdSeries, type StatementIds, wholeId } from '../../schema/catalog/id-allocator.ts';
import type { IdSettings, StatementContext } from '../../statement/statement-context.ts';

const MAX_UNSIGNED = 2n ** 64n - 1n;
const INTEGER_BITS: Readonly<Record<string, bigint>> = {
  tinyint: 8n,
  smallint: 16n,
  mediumint: 24n,
  int: 32n,
  bigint: 64n,
};
/** The number of bits up to which floating-point types represent every integer. */
const REAL_BITS: Readonly<Record<string, bigint>> = { float: 24n, double: 53n };

const EXPLICIT_IDS_REFUSED =
  'Explicit insertion on auto_random column is disabled. Try to set @@allow_auto_random_explicit_insert = true.';

const NOTHING_TO_UNDO = (): void => undefined;

export interface IdSource {
  readonly column: ColumnInfo;
  readonly key: Key;
  readonly allocator: StatementIds;
  readonly everyId: IdSeries;
  /** For INSERT … SELECT, an id that no row used is discarded at the end of the statement. */
  readonly losesIds: boolean;
  /** True for an AUTO_RANDOM column while allow_auto_random_explicit_insert is off. */
  readonly refusesExplicitIds?: boolean;
}

export class InsertIds {
  readonly #statement: StatementContext;
  readonly #source: IdSource | undefined;
  readonly #changesBefore: number;
  readonly #lastBefore: number | bigint;
  #series: IdSeries | undefined;
  /** The allocator's position before the first row, and before and after the current row. */
  #start: bigint | undefined;
  #markBeforeRow = 0n;
  #markAfterRow = 0n;
  #isGenerated = false;
  /** The id of the last rejected row. */
  #rejectedRowId: Datum = null;
  /** The number of ids generated for rows that became updates, and the first id after those of the inserted rows. */
  #idsLostToUpdates = 0n;
  #firstUnusedId = 0n;
  #firstGenerated: number | bigint | undefined;
  /** The id of the last row processed, and whether any row was stored. */
  #last: Datum = null;
  #hasWrittenRow = false;

  /** `source` is undefined for a table without an AUTO_INCREMENT column. */
  constructor(statement: StatementContext, source: IdSource | undefined) {
    this.#statement = statement;
    this.#source = source;
    const { session } = statement.evaluation;
    this.#changesBefore = session.lastInsertIdChanges;
    this.#lastBefore = session.lastInsertId();
  }

  /**
   * Sets the row's id to `given`, or generates one for undefined, NULL and (unless NO_AUTO_VALUE_ON_ZERO is set) 0.
   * Throws errors 1467 and 8216.
   */
  settle(values: Datum[], given: Datum | undefined): ValueOrPromise<void> {
    if (this.#source === undefined) return;
    const { allocator, key } = this.#source;
    this.#markBeforeRow = allocator.mark(key);
    this.#start ??= this.#markBeforeRow;
    this.#isGenerated =
      given === undefined || given === null || (given === 0 && !this.#statement.evaluation.sqlMode.noAutoValueOnZero);
    const settled = this.#isGenerated ? this.#generate(this.#source, values) : this.#advancePast(given as Datum);
    if (isPromise(settled)) return settled.then(() => this.#settled(allocator, key));
    this.#settled(allocator, key);
  }

  #settled(allocator: StatementIds, key: Key): void {
    this.#markAfterRow = allocator.mark(key);
  }

  #generate(source: IdSource, values: Datum[]): ValueOrPromise<void> {
    const id = this.#next(source);
    if (isPromise(id)) return id.then((late) => this.#use(source, values, late));
    this.#use(source, values, id);
  }

  #use({ column }: IdSource, values: Datum[], id: bigint): void {
    if (id >= MAX_UNSIGNED) throw sqlErrors.autoIncrementReadFailed();
    this.#last = id <= 9007199254740991n ? Number(id) : id;
    values[column.offset] = this.#last;
  }

  #next({ allocator, key, everyId }: IdSource): ValueOrPromise<bigint> {
    if (this.#firstGenerated === undefined) {
      const settings = this.#statement.takeIdSettings();
      this.#series = seriesOf(settings, everyId);
      const next = BigInt(settings.next);
      if (next > 0n) return chain(allocator.rebase(key, next), () => next);
    }
    return allocator.allocate(key, this.#series ?? everyId);
  }

  /** Advances the allocator past an explicit id. */
  #advancePast(given: Datum): ValueOrPromise<void> {
    const { allocator, key, refusesExplicitIds } = this.#source as IdSource;
    if (refusesExplicitIds === true) throw sqlErrors.invalidAutoRandom(EXPLICIT_IDS_REFUSED);
    this.#last = given;
    const used = wholeId(given);
    return used > 0n ? allocator.rebase(key, used) : undefined;
  }

  /** Returns the id that the `ahead`-th following row probably gets if `given` is its value, without allocating it. */
  predict(given: Datum | undefined, ahead: number): Datum | undefined {
    const isZero = given === 0 && !this.#statement.evaluation.sqlMode.noAutoValueOnZero;
    if (given !== undefined && given !== null && !isZero) return given;
    return typeof this.#last === 'number' ? this.#last + ahead * Number(this.#increment()) : undefined;
  }

  /** Records that the row was inserted. */
  kept(): void {
    this.#markBeforeRow = this.#markAfterRow;
    this.#hasWrittenRow = true;
    if (!this.#isGenerated) return;
    this.#firstGenerated ??= this.#last as number | bigint;
    if (this.#idsLostToUpdates > 0n) this.#firstUnusedId = BigInt(this.#last as number | bigint) + this.#increment();
  }

  /**
   * Records that the row updated an existing row instead. This statement may reuse its id, but later statements may
   * not.
   */
  updatedInstead(): void {
    if (this.#isGenerated) {
      this.#idsLostToUpdates++;
      this.#firstUnusedId = BigInt(this.#last as number | bigint);
    }
    this.refused();
  }

  /** Records that the existing row was changed and now has `id`. */
  changed(id: Datum): void {
    this.#hasWrittenRow = true;
    this.#last = id;
  }

  /**
   * Returns a function that rewinds to the current row after later rows have been given ids. It returns those ids to
   * the allocator, unless another statement has allocated one meanwhile.
   */
  savepoint(): () => void {
    const source = this.#source;
    if (source === undefined) return NOTHING_TO_UNDO;
    const [mark, after, isGenerated] = [this.#markBeforeRow, this.#markAfterRow, this.#isGenerated];
    const [first, last, isAnyKept] = [this.#firstGenerated, this.#last, this.#hasWrittenRow];
    return () => {
      source.allocator.giveBack(source.key, after, this.#markAfterRow);
      [this.#markBeforeRow, this.#markAfterRow, this.#isGenerated] = [mark, after, isGenerated];
      [this.#firstGenerated, this.#last, this.#hasWrittenRow] = [first, last, isAnyKept];
    };
  }

  /** Records that the row was not inserted, so the next row may reuse its id. */
  refused(): void {
    if (this.#source === undefined || this.#markAfterRow === this.#markBeforeRow) return;
    this.#source.allocator.giveBack(this.#source.key, this.#markBeforeRow, this.#markAfterRow);
    this.#markAfterRow = this.#markBeforeRow;
    this.#rejectedRowId = this.#last;
  }

  #discardReservedIds(): ValueOrPromise<void> {
    if (this.#source === undefined || this.#rejectedRowId === null) return;
    const { allocator, key, losesIds } = this.#source;
    if (losesIds) return allocator.rebase(key, wholeId(this.#rejectedRowId));
    if (this.#idsLostToUpdates > 0n)
      return allocator.rebase(key, this.#firstUnusedId + (this.#idsLostToUpdates - 1n) * this.#increment());
  }

  #increment(): bigint {
    return this.#series?.increment ?? 1n;
  }

  /**
   * Ends the statement at the current row. After a SQL error, LAST_INSERT_ID() still returns the first id generated.
   * After any other error, the statement is retried and gets the same ids, unless others were allocated meanwhile.
   */
  abandon(error: unknown): ValueOrPromise<void> {
    if (!(error instanceof SqlError)) return this.takeBack();
    this.refused();
    if (this.#firstGenerated !== undefined) this.#statement.evaluation.session.setLastInsertId(this.#firstGenerated);
    return this.#discardReservedIds();
  }

  /**
   * Undoes the statement for a retry. It returns the ids unless others were allocated meanwhile, and restores
   * LAST_INSERT_ID().
   */
  takeBack(): void {
    this.#markBeforeRow = this.#start ?? this.#markBeforeRow;
    this.refused();
    const { session } = this.#statement.evaluation;
    if (session.lastInsertIdChanges !== this.#changesBefore) session.setLastInsertId(this.#lastBefore);
  }

  /** Sets LAST_INSERT_ID() at the end of the statement, and returns the insert id for the OK packet. */
  finish(): ValueOrPromise<number | bigint> {
    return chain(
      chain(this.#discardReservedIds(), () => this.#flush()),
      () => this.#reportedInsertId(),
    );
  }

  #flush(): ValueOrPromise<void> {
    return this.#source?.allocator.flush?.(this.#source.key);
  }

  #reportedInsertId(): number | bigint {
    const { session } = this.#statement.evaluation;
    if (this.#firstGenerated !== undefined) {
      session.setLastInsertId(this.#firstGenerated);
      return this.#firstGenerated;
    }
    if (session.lastInsertIdChanges !== this.#changesBefore) return session.lastInsertId();
    if (!this.#hasWrittenRow || this.#last === null) return 0;
    const id = wholeId(this.#last);
    // The protocol field is unsigned, so clients see -1 as 2^64 - 1.
    return id < 0n ? BigInt.asUintN(64, id) : (this.#last as number | bigint);
  }
}

/** Returns the series of all ids that a column of this type can hold. */
export function everyId(type: FieldType): IdSeries {
  const bits = INTEGER_BITS[type.name];
  const max = bits === undefined ? 2n ** (REAL_BITS[type.name] ?? 53n) : 2n ** (type.unsigned ? bits : bits - 1n) - 1n;
  return { increment: 1n, offset: 1n, max };
}

function seriesOf({ increment, offset }: IdSettings, every: IdSeries): IdSeries {
  if (increment === 1) return every;
  return { ...every, increment: BigInt(increment), offset: BigInt(offset) };
}
