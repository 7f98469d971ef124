/**
 * Concurrent inserts into the table of the statement forms, and their invariants. Every acknowledged row stays in the
 * table with its id, no id is generated twice, and a later statement gets higher ids.
 */

import type { SeededRandom } from '../../../base/index.ts';
import { SqlError } from '../../../engine/index.ts';
import type { ClientSession } from '../../../sql/index.ts';
import { TABLE_NAMES } from '../../support/forms/form.ts';
import { query } from '../binlog/tables.ts';
import { CheckFailed, check } from '../support/outcome.ts';

const ER_DUP_ENTRY = 1062;
const ER_BAD_DB = 1049;
const ER_NO_SUCH_TABLE = 1146;
/** Explicit ids are so far apart that no generated one reaches them first. */
const EXPLICIT_ID_STEP = 50_021;

type Session = Pick<ClientSession, 'query'>;

export interface Inserter {
  readonly session: Session;
  readonly random: SeededRandom;
  /** Lets some virtual time pass. */
  pause(): Promise<void>;
}

export class Ledger {
  /** Whether later statements must get higher ids. */
  isOrdered = true;
  /** The ids of the acknowledged rows, by their numbers. It is undefined if the statement does not report it. */
  readonly #rows = new Map<number, number | undefined>();
  #lastNumber = 0;
  /** The rows up to this number may have been removed. */
  #removedUpTo = 0;
  #highestId = 0;
  #lastExplicitId = 0;

  get size(): number {
    return this.#rows.size;
  }

  /** Records that the rows so far, and those of the running statements, may be gone. */
  noteRemoval(): void {
    this.#removedUpTo = this.#lastNumber;
  }

  /** Runs one random statement or transaction. Throws the errors that DDL and faults cause. */
  async insert(inserter: Inserter): Promise<void> {
    const { session, random } = inserter;
    const numbers = Array.from({ length: 1 + random.below(3) }, () => ++this.#lastNumber);
    const values = `(n) VALUES ${numbers.map((n) => `(${n})`)}`;
    const choice = random.below(10);
    if (choice === 0) return this.#insertExplicitIds(session, numbers);
    const isTransaction = choice === 1;
    const isSelected = choice === 2;
    const [verb, rest] =
      choice < 6
        ? ['INSERT', isSelected ? `(n) ${numbers.map((n) => `SELECT ${n}`).join(' UNION ALL ')}` : values]
        : choice < 8
          ? ['INSERT', `${values} ON DUPLICATE KEY UPDATE n = VALUES(n)`]
          : ['REPLACE', values];
    const floor = this.#highestId;
    if (isTransaction) await query(session, 'BEGIN');
    const first = await insertUnderAnyName(session, verb, rest).catch((error: unknown) => {
      const isDuplicate = error instanceof SqlError && error.errno === ER_DUP_ENTRY;
      throw isDuplicate ? new CheckFailed(`an id was generated twice: ${error.message}`) : error;
    });
    check(!this.isOrdered || first > floor, () => `the id ${first} was generated after ${floor}`);
    if (isTransaction) {
      await inserter.pause();
      await query(session, 'COMMIT');
    }
    for (const [i, n] of numbers.entries()) this.#acknowledge(n, isSelected && i > 0 ? undefined : first + i);
  }

  async #insertExplicitIds(session: Session, numbers: readonly number[]): Promise<void> {
    const base = Math.max(this.#highestId, this.#lastExplicitId);
    const rows = numbers.map((n, i) => [base + (i + 1) * EXPLICIT_ID_STEP, n] as const);
    this.#lastExplicitId = base + numbers.length * EXPLICIT_ID_STEP;
    await insertUnderAnyName(session, 'INSERT', `(id, n) VALUES ${rows.map((row) => `(${row})`)}`);
    for (const [id, n] of rows) this.#acknowledge(n, id);
  }

  #acknowledge(n: number, id: number | undefined): void {
    this.#rows.set(n, id);
    this.#highestId = Math.max(this.#highestId, id ?? 0);
  }

  /** Compares the table `w.t` with the acknowledged rows. */
  async verify(session: Session): Promise<void> {
    const { resultRows } = await query(session, 'SELECT n, id FROM w.t WHERE n > 0');
    const stored = new Map(resultRows.map(([n, id]) => [Number(n), Number(id)]));
    check(stored.size === resultRows.length, () => 'a row was inserted twice');
    check(new Set(stored.values()).size === stored.size, () => 'two rows have the same id');
    for (const [n, id] of this.#rows) {
      if (n <= this.#removedUpTo) continue;
      check(stored.has(n), () => `the acknowledged row ${n} with the id ${id} is lost`);
      check(
        id === undefined || stored.get(n) === id,
        () => `the row ${n} has the id ${stored.get(n)} instead of ${id}`,
      );
    }
  }
}

/** Returns the first generated id. Throws 1146 if the table has none of its names. */
async function insertUnderAnyName(session: Session, verb: string, rest: string): Promise<number> {
  let missing: unknown;
  for (const name of TABLE_NAMES) {
    try {
      return Number((await query(session, `${verb} INTO ${name} ${rest}`)).okResult?.lastInsertId);
    } catch (error) {
      if (!(error instanceof SqlError) || ![ER_NO_SUCH_TABLE, ER_BAD_DB].includes(error.errno)) throw error;
      missing = error;
    }
  }
  throw missing;
}
