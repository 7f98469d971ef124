/** Scenarios that gateways must pass on any store that speaks TiKV's protocol, in addition to the SQL cases. */

import assert from 'node:assert/strict';
import { ask, type Gateway, run } from './gateways.ts';
import { checkAccounts, checkSum, openAccounts, transfer } from './transfers.ts';

export interface Place {
  readonly gateways: readonly [Gateway, Gateway];
  /** Empty. */
  readonly database: string;
}

export type Scenario = (place: Place) => Promise<void>;

const LARGE_ROWS = 30_000;

export const scenarios: Readonly<Record<string, Scenario>> = {
  'two gateways see what the other defines and writes': async ({ gateways: [one, other], database }) => {
    const [a, b] = await Promise.all([one.connect(database), other.connect(database)]);
    await run(a, 'CREATE TABLE t (id INT PRIMARY KEY AUTO_INCREMENT, name VARCHAR(20))');
    for (const connection of [b, a, b, a]) await run(connection, "INSERT INTO t (name) VALUES ('x')");
    await run(b, 'ALTER TABLE t ADD COLUMN size INT NOT NULL DEFAULT 7, ADD KEY (name)');
    assert.deepEqual(await ask(a, "SELECT COUNT(DISTINCT id), SUM(size) FROM t WHERE name = 'x'"), [['4', '28']]);
    await run(a, 'DROP TABLE t');
    await assert.rejects(ask(b, 'SELECT * FROM t'), { errno: 1146 });
    await Promise.all([a.end(), b.end()]);
  },

  'transfers through two gateways keep their sum': async ({ gateways, database }) => {
    const connection = await gateways[0].connect(database);
    await openAccounts(connection);
    // Besides real deadlocks, mocktikv fails with 1213 every transaction that has locked a row newer than its start_ts.
    const work = [...gateways, ...gateways].map((gateway, first) =>
      transfer({ gateway, database, count: 25, first, tries: 100 }),
    );
    const done = (await Promise.all(work)).flat();
    assert.equal(done.length, 100);
    await checkAccounts(connection, done);
    await checkSum(connection);
    await connection.end();
  },

  'a large transaction over several regions is there as a whole, or not at all': async ({
    gateways: [one, other],
    database,
  }) => {
    const [a, b] = await Promise.all([one.connect(database), other.connect(database)]);
    await run(a, 'CREATE TABLE big (id INT PRIMARY KEY, v INT NOT NULL, pad CHAR(60), KEY (v))');
    assert.deepEqual(await ask(a, `SPLIT TABLE big BETWEEN (0) AND (${LARGE_ROWS}) REGIONS 6`), [['6', '1']]);
    await run(a, `SET cte_max_recursion_depth = ${LARGE_ROWS}`);
    const numbers = `WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ${LARGE_ROWS})`;
    const insert = `INSERT INTO big ${numbers} SELECT i, i % 100, REPEAT('x', 60) FROM n`;
    const count = 'SELECT COUNT(*), SUM(v) FROM big';
    await run(a, 'BEGIN');
    assert.equal(await run(a, insert), LARGE_ROWS);
    assert.deepEqual(await ask(b, count), [['0', null]]);
    await run(a, 'ROLLBACK');
    assert.deepEqual(await ask(b, count), [['0', null]]);
    await run(a, insert);
    assert.equal(await run(b, 'UPDATE big SET v = v + 1'), LARGE_ROWS);
    const sum = String((LARGE_ROWS / 100) * 5050);
    assert.deepEqual(await ask(a, count), [[String(LARGE_ROWS), sum]]);
    assert.deepEqual(await ask(a, 'SELECT COUNT(*) FROM big WHERE v = 100'), [[String(LARGE_ROWS / 100)]]);
    await Promise.all([a.end(), b.end()]);
  },

  'a gateway that is killed leaves nothing half done, and comes back': async ({ gateways, database }) => {
    const [stays, dies] = gateways;
    const connection = await stays.connect(database);
    await openAccounts(connection);
    const holder = await dies.connect(database);
    holder.on('error', () => undefined);
    await run(holder, 'BEGIN');
    await run(holder, 'UPDATE account SET money = 0 WHERE id = 9');
    const others = [0, 1, 2].map((first) =>
      transfer({ gateway: dies, database, count: Number.POSITIVE_INFINITY, first }),
    );
    await transfer({ gateway: stays, database, count: 5, first: 0 });
    await dies.end('SIGKILL');
    await Promise.all(others);
    assert.equal(await run(connection, 'UPDATE account SET money = money + 1 WHERE id = 9'), 1);
    await run(connection, 'UPDATE account SET money = money - 1 WHERE id = 9');
    // The transfers that died began later than the holder, so their locks outlive its own.
    await ask(connection, 'SELECT id FROM account USE INDEX () FOR UPDATE');
    await checkSum(connection);
    await dies.start();
    assert.equal((await transfer({ gateway: dies, database, count: 5, first: 0 })).length, 5);
    await dies.end('SIGTERM');
    await dies.start();
    const again = await dies.connect(database);
    await checkSum(again);
    await Promise.all([again.end(), connection.end()]);
  },

  'what needs our own PD is refused in plain words': async ({ gateways: [gateway], database }) => {
    const connection = await gateway.connect(database);
    await assert.rejects(ask(connection, 'SHOW PLACEMENT'), /pd-ctl/);
    await connection.end();
  },
};
