/**
 * AUTO_INCREMENT values of one statement, and the id that it answers. A row that is not kept gives its id back, so that the
 * next one gets it, as with MySQL's innodb_autoinc_lock_mode = 0. Only rows that update others in their place use ids up, as
 * with its default: whoever upserts sees them missing there, too.
 */

import { chain, isPromise, type Key, type ValueOrPromise } from '../../base/index.ts';
import { type ColumnInfo, type Datum, type FieldType, SqlError, sqlErrors } from '../../engine/index.ts';
import { type IdAllocator, type IdSeries, wholeId } from '../catalog/id-allocator.ts';
import type { IdSettings, StatementContext } from '../statement/statement-context.ts';

const MAX_UNSIGNED = 2n ** 64n - 1n;
const INTEGER_BITS: Readonly<Record<string, bigint>> = {
  tinyint: 8n,
  smallint: 16n,
  mediumint: 24n,
  int: 32n,
  bigint: 64n,
};
/** Up to where floating point numbers hold every whole one. */
const REAL_BITS: Readonly<Record<string, bigint>> = { float: 24n, double: 53n };

const NOTHING_TO_UNDO = (): void => undefined;

export interface IdSource {
  readonly column: ColumnInfo;
  readonly key: Key;
  readonly allocator: IdAllocator;
  readonly everyId: IdSeries;
  /** INSERT … SELECT: an id that no row kept is lost with the end of the statement. */
  readonly losesIds: boolean;
}

export class InsertIds {
  readonly #statement: StatementContext;
  readonly #source: IdSource | undefined;
  readonly #changesBefore: number;
  readonly #lastBefore: number | bigint;
  #series: IdSeries | undefined;
  /** The allocator before the first row, and before and after the one under way. */
  #start: bigint | undefined;
  #mark = 0n;
  #after = 0n;
  #isGenerated = false;
  /** The last id that a row was refused with. */
  #refused: Datum = null;
  /** How many ids were made for rows that updated others instead, and the one behind those of the other rows. */
  #spent = 0n;
  #unused = 0n;
  #firstGenerated: number | bigint | undefined;
  /** That of the row handled last, and whether any was kept. */
  #last: Datum = null;
  #isAnyKept = false;

  /** `source`: undefined for a table without an AUTO_INCREMENT column. */
  constructor(statement: StatementContext, source: IdSource | undefined) {
    this.#statement = statement;
    this.#source = source;
    const { session } = statement.evaluation;
    this.#changesBefore = session.lastInsertIdChanges;
    this.#lastBefore = session.lastInsertId();
  }

  /** Gives the row its id: `given`, or the next one for undefined, NULL and mostly 0. Throws 1467. */
  settle(values: Datum[], given: Datum | undefined): ValueOrPromise<void> {
    if (this.#source === undefined) return;
    const { allocator, key } = this.#source;
    this.#mark = allocator.mark(key);
    this.#start ??= this.#mark;
    this.#isGenerated =
      given === undefined || given === null || (given === 0 && !this.#statement.evaluation.sqlMode.noAutoValueOnZero);
    const settled = this.#isGenerated ? this.#generate(this.#source, values) : this.#follow(given as Datum);
    if (isPromise(settled)) return settled.then(() => this.#settled(allocator, key));
    this.#settled(allocator, key);
  }

  #settled(allocator: IdAllocator, key: Key): void {
    this.#after = allocator.mark(key);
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
    return allocator.allocate(key, this.#series);
  }

  /** Later ids are larger than one that was given. */
  #follow(given: Datum): ValueOrPromise<void> {
    const { allocator, key } = this.#source as IdSource;
    this.#last = given;
    const used = wholeId(given);
    return used > 0n ? allocator.rebase(key, used) : undefined;
  }

  /** The row is in the table. */
  kept(): void {
    this.#mark = this.#after;
    this.#isAnyKept = true;
    if (!this.#isGenerated) return;
    this.#firstGenerated ??= this.#last as number | bigint;
    if (this.#spent > 0n) this.#unused = BigInt(this.#last as number | bigint) + this.#increment();
  }

  /** Another row is there in its place: the next one of this statement may have its id, later statements may not. */
  gaveWay(): void {
    if (this.#isGenerated) {
      this.#spent++;
      this.#unused = BigInt(this.#last as number | bigint);
    }
    this.refused();
  }

  /** That other row changed, and its id is `id` now. */
  changed(id: Datum): void {
    this.#isAnyKept = true;
    this.#last = id;
  }

  /**
   * Returns a function that goes back to the current row after later rows have been given ids ahead. It returns their ids to the
   * allocator, unless another statement has taken one meanwhile.
   */
  savepoint(): () => void {
    const source = this.#source;
    if (source === undefined) return NOTHING_TO_UNDO;
    const [mark, after, isGenerated] = [this.#mark, this.#after, this.#isGenerated];
    const [first, last, isAnyKept] = [this.#firstGenerated, this.#last, this.#isAnyKept];
    return () => {
      source.allocator.giveBack(source.key, after, this.#after);
      [this.#mark, this.#after, this.#isGenerated] = [mark, after, isGenerated];
      [this.#firstGenerated, this.#last, this.#isAnyKept] = [first, last, isAnyKept];
    };
  }

  /** The row is not in the table: the next one may have its id. */
  refused(): void {
    if (this.#source === undefined || this.#after === this.#mark) return;
    this.#source.allocator.giveBack(this.#source.key, this.#mark, this.#after);
    this.#after = this.#mark;
    this.#refused = this.#last;
  }

  #loseIds(): ValueOrPromise<void> {
    if (this.#source === undefined || this.#refused === null) return;
    const { allocator, key, losesIds } = this.#source;
    if (losesIds) return allocator.rebase(key, wholeId(this.#refused));
    if (this.#spent > 0n) return allocator.rebase(key, this.#unused + (this.#spent - 1n) * this.#increment());
  }

  #increment(): bigint {
    return this.#series?.increment ?? 1n;
  }

  /**
   * The statement ends at the row under way. Where it failed, LAST_INSERT_ID() answers an id that it made before, all the
   * same; else it runs again from its start, with the same ids if nobody has taken others.
   */
  abandon(error: unknown): ValueOrPromise<void> {
    if (!(error instanceof SqlError)) return this.takeBack();
    this.refused();
    if (this.#firstGenerated !== undefined) this.#statement.evaluation.session.setLastInsertId(this.#firstGenerated);
    return this.#loseIds();
  }

  /** The whole statement runs again: its rows get the same ids if nobody has taken others, and what it answered was never said. */
  takeBack(): void {
    this.#mark = this.#start ?? this.#mark;
    this.refused();
    const { session } = this.#statement.evaluation;
    if (session.lastInsertIdChanges !== this.#changesBefore) session.setLastInsertId(this.#lastBefore);
  }

  /** At the end: sets what LAST_INSERT_ID() answers from now on, and answers the id for the client. */
  finish(): ValueOrPromise<number | bigint> {
    return chain(this.#loseIds(), () => this.#answer());
  }

  #answer(): number | bigint {
    const { session } = this.#statement.evaluation;
    if (this.#firstGenerated !== undefined) {
      session.setLastInsertId(this.#firstGenerated);
      return this.#firstGenerated;
    }
    if (session.lastInsertIdChanges !== this.#changesBefore) return session.lastInsertId();
    if (!this.#isAnyKept || this.#last === null) return 0;
    const id = wholeId(this.#last);
    // The protocol has no sign: clients see -1 as 2^64 - 1.
    return id < 0n ? BigInt.asUintN(64, id) : (this.#last as number | bigint);
  }
}

/** All ids that a column has room for. */
export function everyId(type: FieldType): IdSeries {
  const bits = INTEGER_BITS[type.name];
  const max = bits === undefined ? 2n ** (REAL_BITS[type.name] ?? 53n) : 2n ** (type.unsigned ? bits : bits - 1n) - 1n;
  return { increment: 1n, offset: 1n, max };
}

function seriesOf({ increment, offset }: IdSettings, every: IdSeries): IdSeries {
  if (increment === 1) return every;
  return { ...every, increment: BigInt(increment), offset: BigInt(offset) };
}
