/**
 * The SQL workload of the locks scenario. Every read locks, by SERIALIZABLE, a locking clause, INSERT ... SELECT or a
 * foreign key, so all histories must be serializable, and no lock may be granted against that of a
 * transaction which commits. Triggers record the order of each row's versions.
 */

import type { Random } from '../../../base/index.ts';
import { SqlError } from '../../../engine/index.ts';
import type { ClientSession } from '../../../sql/index.ts';
import type { ClientContext } from '../binlog/gateway-clients.ts';
import { query } from '../binlog/tables.ts';
import {
  checkSerializable,
  SETUP,
  type Serializability,
  type Transaction,
  type Version,
} from '../check/serializability.ts';
import { check } from '../support/outcome.ts';
import type { Trace } from '../support/trace.ts';
import { checkExclusion, type StatementLocks } from './exclusion.ts';
import { KEYS, type PlannedStatement, readOf, SLOTS, writeOf } from './statements.ts';

export const LOCK_MARKS = ['deadlock victim', 'commit rejected'] as const;

const DEADLOCK = 1213;
const CLAUSES = ['FOR SHARE', 'FOR SHARE', 'FOR UPDATE'] as const;

function trigger(event: string, row: string, slot: string): string {
  const append = `UPDATE versions SET list = CONCAT(list, ' ', @statement, ':', ${slot}) WHERE id = ${row}.id`;
  return `CREATE TRIGGER after_${event} AFTER ${event} ON items FOR EACH ROW ${append}`;
}

const SCHEMA = [
  'CREATE DATABASE d',
  'USE d',
  'CREATE TABLE items (id INT PRIMARY KEY, slot INT NOT NULL, writer INT NOT NULL, KEY by_slot (slot))',
  'CREATE TABLE versions (id INT PRIMARY KEY, list TEXT NOT NULL)',
  'CREATE TABLE copies (statement INT, id INT, writer INT, PRIMARY KEY (statement, id))',
  'CREATE TABLE children (id INT PRIMARY KEY, item INT, FOREIGN KEY (item) REFERENCES items (id) ON DELETE CASCADE)',
  trigger('insert', 'NEW', 'NEW.slot'),
  trigger('update', 'NEW', 'NEW.slot'),
  trigger('delete', 'OLD', "''"),
];

export class LockingWorkload {
  readonly #trace: Trace;
  readonly #longestPauseMs: number;
  readonly #transactions: Transaction[] = [];
  readonly #locksByStatement = new Map<number, StatementLocks>();
  #statements = SETUP;
  #instant = 0;

  /** Clients pause between statements while they hold locks. */
  constructor(trace: Trace, longestPauseMs: number) {
    this.#trace = trace;
    this.#longestPauseMs = longestPauseMs;
  }

  async setUp(session: ClientSession): Promise<void> {
    for (const text of SCHEMA) await query(session, text);
    const keys = Array.from({ length: KEYS }, (_, key) => key);
    await query(session, `INSERT INTO versions VALUES ${keys.map((key) => `(${key}, '${SETUP}:')`).join()}`);
    await query(session, `SET @statement = ${SETUP}`);
    const rows = keys.filter((key) => key % 3 !== 1).map((key) => `(${key}, ${(key * 5) % SLOTS}, ${SETUP})`);
    await query(session, `INSERT INTO items VALUES ${rows.join()}`);
  }

  /** Runs one transaction. Throws the errors that faults and deadlocks cause. */
  async step(context: ClientContext): Promise<void> {
    const transaction: Transaction = { id: this.#transactions.length + 1, statements: [] };
    this.#transactions.push(transaction);
    try {
      if (context.random.below(5) === 0) await this.#autocommit(context, transaction);
      else await this.#explicit(context, transaction);
      transaction.committedAt = ++this.#instant;
    } catch (error) {
      if (error instanceof SqlError && error.errno === DEADLOCK) {
        transaction.isRejected = true;
        this.#trace.mark(transaction.commitStartedAt === undefined ? 'deadlock victim' : 'commit rejected');
      }
      throw error;
    }
  }

  async #autocommit({ session, random }: ClientContext, transaction: Transaction): Promise<void> {
    const id = ++this.#statements;
    const planned = writeOf(random, id);
    const startedAt = ++this.#instant;
    transaction.commitStartedAt = startedAt;
    const { text, unanswered: allows = () => true } = planned;
    transaction.statements.push({ id, text, startedAt, endedAt: Number.POSITIVE_INFINITY, writes: undefined, allows });
    await this.#run(session, transaction, id, planned);
    transaction.statements.shift();
  }

  async #explicit({ session, random, machine }: ClientContext, transaction: Transaction): Promise<void> {
    const isSerializable = random.below(2) === 0;
    await query(session, `SET TRANSACTION ISOLATION LEVEL ${isSerializable ? 'SERIALIZABLE' : 'REPEATABLE READ'}`);
    await query(session, 'BEGIN');
    const count = 2 + random.below(3);
    for (let i = 0; i < count; i++) {
      const id = ++this.#statements;
      // Reading first and writing last is the shape of write skew.
      const writes = random.below(4) < (i === count - 1 ? 3 : 1);
      const planned = writes ? writeOf(random, id) : readOf(random, id, isSerializable ? '' : clauseOf(random));
      await this.#run(session, transaction, id, planned);
      await new Promise<void>((resolve) => {
        machine.timers.after(random.below(this.#longestPauseMs), resolve);
      });
    }
    transaction.commitStartedAt = ++this.#instant;
    await query(session, 'COMMIT');
  }

  async #run(session: ClientSession, transaction: Transaction, id: number, planned: PlannedStatement): Promise<void> {
    await query(session, `SET @statement = ${id}`);
    const startedAt = ++this.#instant;
    const { locks, ...result } = await planned.run(session);
    if (locks !== undefined) this.#locksByStatement.set(id, locks);
    transaction.statements.push({ id, text: planned.text, startedAt, endedAt: ++this.#instant, ...result });
    this.#trace.digest(`${id} ${planned.text} ${result.writes}`);
  }

  /** Checks the history after all clients have stopped. Throws CheckFailed. */
  async verify(session: ClientSession, required: Serializability): Promise<void> {
    await query(session, 'USE d');
    await query(session, 'BEGIN');
    // This waits for the locks of dead gateways, which must go away.
    await query(session, 'SELECT id FROM items FOR UPDATE');
    const lists = (await query(session, 'SELECT id, list FROM versions FOR UPDATE')).resultRows;
    const items = (await query(session, 'SELECT id, slot, writer FROM items')).resultRows;
    const orphans = await query(session, 'SELECT id FROM children WHERE item NOT IN (SELECT id FROM items)');
    const versions = new Map(lists.map(([key, list]) => [Number(key), String(list).split(' ').map(versionOf)]));
    const committed = checkSerializable(this.#transactions, versions, required);
    // On TiKV, a writer does not wait for every lock.
    if (required === 'conflict') checkExclusion(this.#transactions, this.#locksByStatement, versions);
    const expected = [...versions].flatMap(([key, list]) => {
      const row = list.at(-1)?.row;
      return row === undefined ? [] : [[key, row.slot, row.writer]];
    });
    check(items.join(' ') === expected.join(' '), () => `the rows are ${items.join(' ')}, not ${expected.join(' ')}`);
    check(orphans.resultRows.length === 0, () => `the children ${orphans.resultRows.join()} have no parent`);
    this.#trace.note(`${committed} of ${this.#transactions.length} transactions committed, in a serializable order`);
  }
}

function clauseOf(random: Random): string {
  return CLAUSES[random.below(CLAUSES.length)] ?? '';
}

function versionOf(entry: string): Version {
  const [statement, slot] = entry.split(':');
  const writer = Number(statement);
  return { writer, row: slot === '' ? undefined : { slot: Number(slot), writer } };
}
