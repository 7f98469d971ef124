/**
 * Lets clients insert a child and remove its parent at almost the same instant. On TiKV, only the validation at commit
 * keeps such transactions apart. Each round has its own parent, which never returns, so an orphan stays visible.
 */

import { pause } from '../../../base/index.ts';
import { SqlError } from '../../../engine/index.ts';
import type { ClientSession } from '../../../sql/index.ts';
import type { ClientContext } from '../binlog/gateway-clients.ts';
import { query } from '../binlog/tables.ts';
import { check } from '../support/outcome.ts';

const ROUND_MS = 250;
const PARENTS = 64;
/** About the duration of one statement. */
const LONGEST_LEAD_MS = 20;
const LONGEST_PAUSE_MS = 100;
const NO_PARENT = 1452;

export class ParentRaces {
  readonly #nowMs: () => number;
  #children = 0;

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  async setUp(session: ClientSession): Promise<void> {
    await query(session, 'CREATE TABLE owners (id INT PRIMARY KEY, code INT UNIQUE, visits INT)');
    await query(
      session,
      `CREATE TABLE pets (id INT PRIMARY KEY, owner INT, code INT,
         FOREIGN KEY (owner) REFERENCES owners (id) ON DELETE CASCADE,
         FOREIGN KEY (code) REFERENCES owners (code) ON DELETE SET NULL ON UPDATE CASCADE)`,
    );
    await query(
      session,
      `INSERT INTO owners VALUES ${Array.from({ length: PARENTS }, (_, id) => `(${id}, ${id}, 0)`)}`,
    );
  }

  /** Takes part in the next round. */
  async step({ session, random, machine }: ClientContext): Promise<void> {
    const round = Math.floor(this.#nowMs() / ROUND_MS) + 1;
    const id = round % PARENTS;
    const statements = [
      `INSERT INTO pets VALUES (${++this.#children}, ${id}, NULL)`,
      `INSERT INTO pets VALUES (${++this.#children}, ${id}, ${id})`,
      `INSERT INTO pets VALUES (${++this.#children}, NULL, ${id})`,
      `DELETE FROM owners WHERE id = ${id}`,
      `DELETE FROM owners WHERE id = ${id}`,
      `UPDATE owners SET ${random.below(2) === 0 ? `code = code + ${PARENTS}` : 'visits = visits + 1'} WHERE id = ${id}`,
    ];
    const isExplicit = random.below(2) === 0;
    await query(
      session,
      `SET TRANSACTION ISOLATION LEVEL ${random.below(2) === 0 ? 'READ COMMITTED' : 'REPEATABLE READ'}`,
    );
    await pause(machine.timers, Math.max(0, round * ROUND_MS - this.#nowMs()) + random.below(LONGEST_LEAD_MS));
    if (isExplicit) await query(session, 'BEGIN');
    try {
      await query(session, statements[random.below(statements.length)] ?? '');
    } catch (error) {
      if (!(error instanceof SqlError) || error.errno !== NO_PARENT) throw error;
    }
    if (isExplicit) await pause(machine.timers, random.below(LONGEST_PAUSE_MS));
    await query(session, 'COMMIT');
  }

  /** Throws CheckFailed. */
  async verify(session: ClientSession): Promise<void> {
    const { resultRows } = await query(
      session,
      `SELECT id FROM pets WHERE owner IS NOT NULL AND owner NOT IN (SELECT id FROM owners)
         OR code IS NOT NULL AND code NOT IN (SELECT code FROM owners)`,
    );
    check(resultRows.length === 0, () => `the pets ${resultRows.join()} have no owner`);
  }
}
