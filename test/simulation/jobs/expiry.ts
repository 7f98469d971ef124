/** Row expiry: every expired row is deleted exactly once, and no other row is. */

import type { ClientSession } from '../../../sql/index.ts';
import type { ClientContext } from '../binlog/gateway-clients.ts';
import { query } from '../binlog/tables.ts';
import { check } from '../support/outcome.ts';
import type { Trace } from '../support/trace.ts';
import { type JobWorkload, numbersOf } from './workload.ts';

export const EXPIRY_MARKS = ['a row expired', 'an expired row was renewed in time'] as const;

/** Both are further away than the clocks jump. */
const PAST = 'NOW() - INTERVAL 90 DAY';
const FUTURE = 'NOW() + INTERVAL 90 DAY';

export class ExpiryWorkload implements JobWorkload {
  readonly #trace: Trace;
  #lastId = 0;
  /** The rows whose insert was acknowledged, and those among them that must stay. */
  readonly #inserted = new Set<number>();
  readonly #renewed = new Set<number>();

  constructor(trace: Trace) {
    this.#trace = trace;
  }

  async setUp(session: ClientSession): Promise<void> {
    for (const sql of [
      'SET GLOBAL tidb_ttl_scan_batch_size = 4, GLOBAL tidb_ttl_delete_batch_size = 2',
      "CREATE TABLE visit (id INT PRIMARY KEY, at DATETIME) TTL = at + INTERVAL 1 DAY TTL_JOB_INTERVAL = '1s'",
      'CREATE TABLE expired (id INT)',
      'CREATE TRIGGER note AFTER DELETE ON visit FOR EACH ROW INSERT INTO expired VALUES (OLD.id)',
    ])
      await query(session, sql);
  }

  async step({ session, random }: ClientContext): Promise<void> {
    if (random.below(3) > 0) {
      const id = ++this.#lastId;
      await query(session, `INSERT INTO visit VALUES (${id}, ${PAST})`);
      this.#inserted.add(id);
      return;
    }
    const id = this.#lastId - random.below(8);
    const { okResult } = await query(session, `UPDATE visit SET at = ${FUTURE} WHERE id = ${id}`);
    if (Number(okResult?.affectedRows) === 0) return;
    this.#renewed.add(id);
    this.#trace.mark('an expired row was renewed in time');
  }

  async verify(session: ClientSession): Promise<string | undefined> {
    const waiting = await numbersOf(session, 'SELECT id FROM visit WHERE at < NOW()');
    if (waiting.length > 0) return `the rows ${waiting.join()} have not expired`;
    const kept = await numbersOf(session, 'SELECT id FROM visit');
    const expired = await numbersOf(session, 'SELECT id FROM expired');
    check(new Set(expired).size === expired.length, () => `a row expired twice: ${expired.join()}`);
    for (const id of this.#renewed) check(kept.includes(id), () => `row ${id} expired although it was renewed`);
    for (const id of this.#inserted)
      check(kept.includes(id) !== expired.includes(id), () => `row ${id} must be either kept or noted as expired`);
    if (expired.length > 0) this.#trace.mark('a row expired');
    return undefined;
  }
}
