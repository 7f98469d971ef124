/**
 * Wrong clocks for the cluster chaos test. One member's clock is wrong throughout a round, in addition to the round's
 * other faults. That excuses no error, and must neither expire a row nor run an event early.
 */

import type { SeededRandom } from '../../../base/index.ts';
import type { Member } from '../../support/cluster-process.ts';
import { leadingDriver } from '../../support/cluster-view.ts';
import { urlOf } from '../../support/make-account.ts';
import type { ServerTime } from '../../support/past/server-time.ts';
import { checked, WrongResult } from './client.ts';
import type { Tools } from './faults.ts';

const EVENT_SCHEDULE = 'ON SCHEDULE AT NOW() + INTERVAL 2 DAY';
const SCHEMA = [
  'CREATE DATABASE IF NOT EXISTS clocks',
  "CREATE TABLE IF NOT EXISTS clocks.fresh (id INT PRIMARY KEY, at DATETIME) TTL = at + INTERVAL 1 HOUR TTL_JOB_INTERVAL = '1s'",
  `CREATE EVENT IF NOT EXISTS clocks.later ${EVENT_SCHEDULE} DO DELETE FROM clocks.fresh`,
];

export class WrongClocks {
  readonly #tools: Tools;
  readonly #random: SeededRandom;
  readonly #time: ServerTime;
  #victim: Member | undefined;

  constructor(tools: Tools, random: SeededRandom, time: ServerTime) {
    this.#time = time;
    this.#tools = tools;
    this.#random = random;
  }

  async create(url: string): Promise<void> {
    for (const sql of SCHEMA) await checked(url, this.#tools.tolerance, async (query) => void (await query(sql)));
  }

  /** Shifts a clock, at least half of the time the PD leader's, and lets each gateway stamp a row. Returns a description. */
  async begin(): Promise<string> {
    const { cluster, tolerance } = this.#tools;
    const random = this.#random;
    const { driver } = await leadingDriver(cluster);
    const victim = cluster.members[random.below(2 * cluster.members.length)] ?? driver;
    const seconds = (random.below(2) === 0 ? 1 : 3600) * (2 + random.below(70));
    const isAhead = random.below(2) === 0;
    // The time of all members advances as the database is aged.
    const postpone = `ALTER EVENT clocks.later ${EVENT_SCHEDULE}`;
    await checked(urlOf(cluster.gateways[0]!), tolerance, async (query) => void (await query(postpone)));
    this.#victim = victim;
    cluster.shiftClock(victim, seconds * (isAhead ? 1000 : -1000));
    for (const [id, gateway] of cluster.gateways.entries())
      await checked(
        urlOf(gateway),
        tolerance,
        async (query) => void (await query(`REPLACE INTO clocks.fresh VALUES (${id}, NOW())`)),
      );
    return `the clock of ${victim.name}${victim === driver ? ' (PD leader)' : ''} ${seconds} s ${isAhead ? 'ahead' : 'behind'}`;
  }

  /** Corrects the clock. Throws WrongResult if a row is gone or has a wrong time. */
  async end(url: string): Promise<void> {
    const { cluster, tolerance } = this.#tools;
    if (this.#victim === undefined) return;
    cluster.shiftClock(this.#victim, 0);
    this.#victim = undefined;
    await checked(url, tolerance, async (query) => {
      const { length } = await query(
        `SELECT id FROM clocks.fresh WHERE ABS(UNIX_TIMESTAMP(at) - ${this.#time.nowMs / 1000}) < 3600`,
      );
      if (length !== cluster.gateways.length)
        throw new WrongResult(`only ${length} fresh rows have survived a wrong clock`);
    });
  }
}
