/** Tests performance_schema.metadata_locks across gateways, and the counters of lock waits. Time is simulated. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { insertForOnlineDdl } from '../../support/online-ddl-rows.ts';
import { type GatewaySession, openTwoGateways, type TwoGateways } from './two-gateways.ts';

interface Rig extends Pick<TwoGateways, 'world'> {
  readonly holder: GatewaySession;
  readonly waiter: GatewaySession;
  /** Opens a session on the holder's gateway, and returns it with its id. */
  another(): Promise<readonly [GatewaySession, string]>;
  /** Runs a query in a third session, on the waiter's gateway. */
  lines(sql: string): Promise<string[]>;
}

const LOCKS = `SELECT IFNULL(object_name, object_type), lock_type, lock_status FROM performance_schema.metadata_locks
  JOIN performance_schema.threads ON thread_id = owner_thread_id ORDER BY 3, 2, 1`;

async function withTable(run: (rig: Rig) => Promise<void>): Promise<void> {
  const gateways = await openTwoGateways();
  const [holder, waiter, watcher] = [gateways.a.session(), gateways.b.session(), gateways.b.session()];
  await holder.query('CREATE DATABASE d');
  for (const session of [holder, waiter]) await session.query('USE d');
  await holder.query('CREATE TABLE t (id INT PRIMARY KEY, v INT)');
  await holder.query('INSERT INTO t VALUES (1, 1)');
  const lines = async (sql: string) => (await watcher.query(sql)).map((row) => row.join(' '));
  const another: Rig['another'] = async () => {
    const session = gateways.a.session();
    await session.query('USE d');
    return [session, String(await session.query('SELECT CONNECTION_ID()'))];
  };
  await run({ another, holder, waiter, world: gateways.world, lines });
  await gateways.close();
}

const BLOCKERS = `SELECT object_type, waiting_query, blocking_pid, blocking_lock_type, blocking_lock_status
  FROM information_schema.cluster_lock_waits ORDER BY 1, 2, 3`;

const WAITS: readonly (readonly [held: string, waiting: string, locks: string])[] = [
  ['UPDATE t SET v = 2', 'RENAME TABLE t TO u', 't SHARED_WRITE GRANTED, t EXCLUSIVE PENDING'],
  [
    'SELECT * FROM t FOR SHARE',
    'ALTER TABLE t ADD w INT',
    't SHARED_READ GRANTED, t SHARED_UPGRADABLE GRANTED, t EXCLUSIVE PENDING',
  ],
  ['UPDATE t SET v = 2', 'LOCK TABLES t READ', 't SHARED_WRITE GRANTED, t SHARED_READ_ONLY PENDING'],
  ['LOCK TABLES t WRITE', 'RENAME TABLE t TO u', 't SHARED_NO_READ_WRITE GRANTED, t EXCLUSIVE PENDING'],
  ['LOCK TABLES t WRITE', 'SELECT * FROM t', 't SHARED_NO_READ_WRITE GRANTED, t SHARED_READ PENDING'],
  ['LOCK TABLES t READ', 'DELETE FROM t', 't SHARED_READ_ONLY GRANTED, t SHARED_WRITE PENDING'],
  [
    'FLUSH TABLES WITH READ LOCK',
    'DELETE FROM t',
    'COMMIT SHARED GRANTED, GLOBAL SHARED GRANTED, GLOBAL INTENTION_EXCLUSIVE PENDING',
  ],
  ["DO GET_LOCK('job', 0)", "DO GET_LOCK('job', 60)", 'job EXCLUSIVE GRANTED, job EXCLUSIVE PENDING'],
];

for (const [held, waiting, locks] of WAITS) {
  test(`metadata_locks shows that ${waiting} waits for ${held} on another gateway`, () =>
    withTable(async ({ holder, waiter, world, lines }) => {
      const id = (await holder.query('SELECT CONNECTION_ID()')).flat();
      await holder.query('BEGIN');
      await holder.query(held);
      const done = waiter.start(waiting);
      await world.run(1000);
      assert.equal((await lines(LOCKS)).join(', '), locks);
      if (locks.startsWith('t '))
        assert.deepEqual(await lines('SELECT blocking_pid FROM sys.schema_table_lock_waits'), id);
      assert.deepEqual(await lines('SELECT blocking_pid FROM information_schema.cluster_lock_waits'), id);
      await holder.close();
      await world.settle(done);
      for (const sql of ['UNLOCK TABLES', 'DO RELEASE_ALL_LOCKS()']) await waiter.query(sql);
      assert.deepEqual(await lines(LOCKS), []);
    }));
}

test('online DDL is blocked by the transaction that began before it, and not by later ones', () =>
  withTable(async ({ waiter, another, world, lines }) => {
    const [[early, id], [late]] = [await another(), await another()];
    await early.query(insertForOnlineDdl('t'));
    await early.query('BEGIN');
    await early.query('UPDATE t SET v = 2 WHERE id = 1');
    const done = waiter.start('CREATE INDEX i ON t (v)');
    await world.run(3000);
    await late.query('BEGIN');
    await late.query('INSERT INTO t VALUES (2, 2)');
    assert.deepEqual(await lines(BLOCKERS), [`TABLE CREATE INDEX i ON t (v) ${id} SHARED_WRITE GRANTED`]);
    for (const session of [early, late]) await session.close();
    await world.settle(done);
  }));

test('a chain of waits names the next holder at each step', () =>
  withTable(async ({ waiter, another, world, lines }) => {
    const [[first, firstId], [second, secondId], [third]] = [await another(), await another(), await another()];
    await first.query(insertForOnlineDdl('t'));
    await first.query('BEGIN');
    await first.query('UPDATE t SET v = 2 WHERE id = 1');
    const done = [second.start('CREATE INDEX i ON t (v)')];
    await world.run(3000);
    done.push(waiter.start('DROP TABLE t'));
    await world.run(3000);
    const flushed = third.start('LOCK INSTANCE FOR BACKUP');
    await world.run(3000);
    const found = await lines(BLOCKERS);
    for (const line of [
      `TABLE CREATE INDEX i ON t (v) ${firstId} SHARED_WRITE GRANTED`,
      `TABLE DROP TABLE t ${secondId} SHARED_UPGRADABLE GRANTED`,
      `BACKUP LOCK LOCK INSTANCE FOR BACKUP ${secondId} INTENTION_EXCLUSIVE GRANTED`,
    ])
      assert.ok(found.includes(line), `${line} in\n${found.join('\n')}`);
    await first.close();
    await world.settle(Promise.all([...done, flushed]));
    await third.close();
  }));

for (const waitMs of [100, 1500]) {
  for (const sql of ['UPDATE t SET v = 3 WHERE id = 1', 'SELECT * FROM t FOR SHARE']) {
    test(`a row lock wait of ${waitMs} ms is counted once for ${sql}`, () =>
      withTable(async ({ holder, waiter, world, lines }) => {
        await holder.query('BEGIN');
        await holder.query('UPDATE t SET v = 2 WHERE id = 1');
        const done = waiter.start(sql);
        await world.run(waitMs);
        await holder.query('COMMIT');
        await world.settle(done);
        assert.deepEqual(await lines("SHOW STATUS LIKE 'Innodb_row_lock%waits'"), [
          'Innodb_row_lock_current_waits 0',
          'Innodb_row_lock_waits 1',
        ]);
        assert.deepEqual(
          await lines(
            `SELECT sql_text FROM performance_schema.events_statements_history WHERE lock_time BETWEEN ${waitMs / 2}e9 AND timer_wait`,
          ),
          [sql],
        );
      }));
  }
}

test('a lock wait that times out is current while it lasts, and then appears in INNODB_METRICS', () =>
  withTable(async ({ holder, waiter, world, lines }) => {
    const metrics =
      "SELECT name, count FROM information_schema.innodb_metrics WHERE name RLIKE 'waits|timeouts' AND count > 0";
    await holder.query('BEGIN');
    await holder.query('DELETE FROM t WHERE id = 1');
    await waiter.query('SET innodb_lock_wait_timeout = 2');
    const failed = assert.rejects(waiter.start('DELETE FROM t WHERE id = 1'), { errno: 1205 });
    await world.run(1000);
    assert.deepEqual(await lines(metrics), ['lock_row_lock_current_waits 1']);
    await world.settle(failed);
    assert.deepEqual(await lines(metrics), ['lock_timeouts 1', 'lock_row_lock_waits 1']);
    await holder.close();
  }));
