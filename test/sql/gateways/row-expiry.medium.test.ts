/** Row expiry jobs on two gateways: what they delete, when they run, and how they survive changes and failures. */

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import type { SqlOptions } from '../../../sql/index.ts';
import { openTwoGateways } from './two-gateways.ts';

const OLD = 'NOW() - INTERVAL 2 DAY';
const TTL = "TTL = at + INTERVAL 1 DAY TTL_JOB_INTERVAL = '1h'";

async function open(t: TestContext, options: Partial<SqlOptions> = {}) {
  const gateways = await openTwoGateways(options);
  t.after(() => gateways.close());
  const session = gateways.a.session();
  const rows = async (sql: string): Promise<string[]> => (await session.query(sql)).map((row) => row.join(' '));
  const run = async (...statements: string[]): Promise<void> => {
    for (const sql of statements) await session.query(sql);
  };
  await run('CREATE DATABASE d', 'USE d');
  /** Creates `t` with expired rows, and starts a job that deletes one row in a second. */
  const startSlowJob = async (count: number): Promise<void> => {
    await run(
      'SET GLOBAL tidb_ttl_delete_batch_size = 1, GLOBAL tidb_ttl_delete_rate_limit = 1',
      'CREATE TABLE t (id INT PRIMARY KEY, at DATETIME)',
      `INSERT INTO t VALUES ${Array.from({ length: count }, (_, i) => `(${i}, ${OLD})`).join()}`,
      `ALTER TABLE t ${TTL}`,
    );
    await gateways.world.run(3000);
    const left = (await rows('SELECT id FROM t')).length;
    assert.ok(left < count && left >= count - 4, `${left} rows are left`);
  };
  const history = (): Promise<string[]> =>
    rows('SELECT table_name, status, expired_rows, deleted_rows, error_delete_rows FROM mysql.tidb_ttl_job_history');
  return { ...gateways, rows, run, startSlowJob, history };
}

test('a TTL job deletes expired rows with every kind of primary key, and runs once per cluster', async (t) => {
  const { world, rows, run, history } = await open(t);
  const tables = {
    plain: '(k INT, v INT, at DATETIME, KEY (at))',
    unsigned: '(k BIGINT UNSIGNED AS (18446744073709551000 + v) STORED PRIMARY KEY, v INT, at TIMESTAMP(3) NULL)',
    texts: `(k VARCHAR(9) CHARSET latin1 DEFAULT 'é''\\\\', b BINARY(2) DEFAULT 0xff, v INT, at DATE, PRIMARY KEY (k(2), b, v DESC))`,
    others: `(e ENUM('1', '0') DEFAULT '0', t TIMESTAMP(6) DEFAULT '2020-01-01 00:00:00.5', n DECIMAL(30, 20) DEFAULT 0.1,
      d TIME DEFAULT '-1:00', b BIT(9) DEFAULT 300, v INT, at DATETIME, PRIMARY KEY (e, t, n, d, b, v))`,
    parts: '(v INT PRIMARY KEY, at DATETIME) PARTITION BY HASH (v) PARTITIONS 3',
  };
  await run("SET GLOBAL time_zone = '+09:00', GLOBAL tidb_ttl_scan_batch_size = 2", "SET sql_mode = ''");
  for (const [name, definition] of Object.entries(tables)) {
    await run(
      `CREATE TABLE \`${name}\` ${definition}`,
      `INSERT INTO \`${name}\` (v, at) VALUES (1, ${OLD}), (2, NOW() + INTERVAL 1 DAY), (3, NULL), (4, 0), (5, ${OLD}), (6, ${OLD})`,
      `ALTER TABLE \`${name}\` ${TTL}`,
    );
  }
  await world.run(3000);
  for (const name of Object.keys(tables)) {
    assert.deepEqual(await rows(`SELECT v FROM \`${name}\` ORDER BY v`), ['2', '3', '4'], name);
    assert.deepEqual(await rows(`CHECK TABLE \`${name}\``), [`d.${name} check status OK`]);
  }
  const finished = Object.keys(tables).map((name) => `${name} finished 3 3 0`);
  assert.deepEqual((await history()).sort(), finished.sort());
});

test('TTL jobs read DATETIME values in the global time zone, fire triggers, and run repeatedly', async (t) => {
  const { world, rows, run } = await open(t);
  await run(
    "SET GLOBAL time_zone = 'Asia/Tokyo', SESSION time_zone = 'Asia/Tokyo'",
    "CREATE TABLE local (id INT PRIMARY KEY, at DATETIME) TTL = at + INTERVAL '1:00' MINUTE_SECOND TTL_JOB_INTERVAL = '2s'",
    'CREATE TABLE instant LIKE local',
    "ALTER TABLE instant TTL_ENABLE = 'ON'",
    'ALTER TABLE instant CHANGE at created TIMESTAMP',
    'CREATE TABLE gone (id INT, at DATETIME)',
    'CREATE TRIGGER keep AFTER DELETE ON local FOR EACH ROW INSERT INTO gone VALUES (OLD.id, NOW())',
    'INSERT INTO local VALUES (1, NOW() - INTERVAL 54 SECOND), (2, NOW())',
    'INSERT INTO instant SELECT * FROM local',
  );
  const ids = 'SELECT id FROM local UNION ALL SELECT id FROM instant';
  await world.run(3000);
  assert.deepEqual(await rows(ids), ['1', '2', '1', '2']);
  await world.run(8000);
  assert.deepEqual(await rows(ids), ['2', '2']);
  assert.deepEqual(await rows('SELECT id, at BETWEEN NOW() - INTERVAL 1 MINUTE AND NOW() FROM gone'), ['1 1']);
});

test('a DATETIME does not expire early when the clocks were put forward within the interval', async (t) => {
  const { world, rows, run } = await open(t);
  // It is 11:00 on 1 January in Sydney's summer time. Half a year earlier, the same UTC time was 10:00 there.
  await run(
    "SET GLOBAL time_zone = 'Australia/Sydney'",
    'CREATE TABLE t (id INT PRIMARY KEY, at DATETIME)',
    "INSERT INTO t VALUES (1, '2023-07-01 09:30:00'), (2, '2023-07-01 10:30:00')",
    'ALTER TABLE t TTL = at + INTERVAL 6 MONTH',
  );
  await world.run(3000);
  assert.deepEqual(await rows('SELECT id FROM t'), ['2']);
});

test('another gateway resumes an interrupted TTL job, and a row that was updated after the scan is not deleted', async (t) => {
  const { world, a, b, open: openGateway, rows, run, startSlowJob } = await open(t);
  await startSlowJob(8);
  await run('UPDATE t SET at = NOW() WHERE id = 7');
  const [owner] = await rows('SELECT current_job_owner_addr FROM mysql.tidb_ttl_table_status');
  const other = (await openGateway('gateway-c')).session();
  await world.settle((owner?.startsWith('gateway-a') === true ? a : b).layer.close());
  await world.run(15_000);
  assert.deepEqual(await other.query('SELECT id FROM d.t'), [['7']]);
  assert.deepEqual(await other.query('SELECT status, deleted_rows FROM mysql.tidb_ttl_job_history'), [
    ['finished', '7'],
  ]);
});

test('the TTL condition is checked again when a row is deleted', async (t) => {
  const { world, rows, run, startSlowJob, history } = await open(t);
  await startSlowJob(6);
  await run('BEGIN', 'UPDATE t SET at = NOW() WHERE id = 5');
  await world.run(4000);
  await run('COMMIT');
  await world.run(3000);
  assert.deepEqual(await rows('SELECT id FROM t'), ['5']);
  assert.match((await history()).join(), /^t finished \d 5 0$/);
});

test('changing the TTL of a table cancels its running expiry job', async (t) => {
  const { world, rows, run, startSlowJob, history } = await open(t);
  await startSlowJob(20);
  for (const change of ['TTL = at + INTERVAL 1 YEAR', 'REMOVE TTL']) {
    await run(`ALTER TABLE t ${change}`);
    const left = await rows('SELECT id FROM t');
    await world.run(3000);
    assert.deepEqual(await rows('SELECT id FROM t'), left);
    await run(`ALTER TABLE t ${TTL}`);
    await world.run(3000);
  }
  const states = (await history()).map((job) => job.split(' ')[1]);
  assert.deepEqual(states, ['cancelled', 'finished', 'cancelled', 'running']);
});

test('system variables can pause TTL jobs, and the TTL status table shows the reason', async (t) => {
  const { world, rows, run, open: openGateway } = await open(t);
  await run(
    'SET GLOBAL tidb_ttl_job_enable = OFF',
    `CREATE TABLE t (at DATETIME) ${TTL}`,
    `INSERT INTO t VALUES (${OLD})`,
  );
  const [later] = await rows("SELECT DATE_FORMAT(NOW() + INTERVAL 3 HOUR, '%H:%i +0100')");
  const [start, end] = ['start', 'end'].map((bound) => `GLOBAL tidb_ttl_job_schedule_window_${bound}_time`);
  for (const [settings, reason] of [
    ['GLOBAL tidb_ttl_job_enable = OFF', 'tidb_ttl_job_enable is OFF'],
    ['GLOBAL read_only = ON, GLOBAL tidb_ttl_job_enable = ON', 'the server is read-only'],
    [`${start} = '${later}', ${end} = '${later}', GLOBAL read_only = OFF`, 'outside the schedule window'],
  ]) {
    await run(`SET ${settings}`);
    await world.run(2000);
    assert.deepEqual(await rows('SELECT paused_reason FROM t, mysql.tidb_ttl_table_status'), [reason]);
  }
  await assert.rejects(run(`SET ${end} = '24:00'`), { errno: 1231 });
  const [soon] = await rows("SELECT DATE_FORMAT(NOW() + INTERVAL 1 HOUR, '%H:%i')");
  await run(`SET ${end} = '${soon}'`);
  await world.run(2000);
  assert.deepEqual(await rows('SELECT * FROM t'), []);
  const { layer } = await openGateway('gateway-c');
  assert.equal(layer.context.persisted.all().get('tidb_ttl_job_schedule_window_end_time'), `${soon} +0000`);
  await world.settle(layer.close());
});

test('a replica expires no rows until it is promoted', async (t) => {
  const { world, rows, run } = await open(t, { openSourceDecoder: () => assert.fail('the channel is never started') });
  await run("CHANGE REPLICATION SOURCE TO SOURCE_HOST = 'source'");
  await run(`CREATE TABLE t (at DATETIME) ${TTL}`, `INSERT INTO t VALUES (${OLD})`);
  await world.run(2000);
  assert.deepEqual(await rows('SELECT paused_reason FROM t, mysql.tidb_ttl_table_status'), [
    "the table is replicated by channel ''",
  ]);
  await run('RESET REPLICA ALL');
  await world.run(7000);
  assert.deepEqual(await rows('SELECT * FROM t'), []);
});

test('only the tables that a channel includes or a read-only database contains are paused', async (t) => {
  const { world, rows, run } = await open(t, { openSourceDecoder: () => assert.fail('the channel is never started') });
  await run(
    'SET GLOBAL tidb_ttl_job_enable = OFF',
    "CHANGE REPLICATION SOURCE TO SOURCE_HOST = 'source' FOR CHANNEL 'one'",
    "CHANGE REPLICATION SOURCE TO SOURCE_HOST = 'source' FOR CHANNEL 'two'",
    "CHANGE REPLICATION FILTER REPLICATE_DO_TABLE = (shop.sale) FOR CHANNEL 'one'",
    `CHANGE REPLICATION FILTER REPLICATE_REWRITE_DB = ((shard, merged)), REPLICATE_IGNORE_DB = (shop, frozen)
       FOR CHANNEL 'two'`,
  );
  const tables = ['frozen.t', 'merged.t', 'shard.t', 'shop.own', 'shop.sale'];
  for (const table of tables) {
    await run(`CREATE DATABASE IF NOT EXISTS ${table.split('.')[0]}`);
    await run(`CREATE TABLE ${table} (at DATETIME) ${TTL}`, `INSERT INTO ${table} VALUES (${OLD})`);
  }
  await run('ALTER DATABASE frozen READ ONLY = 1', 'SET GLOBAL tidb_ttl_job_enable = ON');
  await world.run(3000);
  const reasons = "SELECT IFNULL(paused_reason, '') FROM mysql.tidb_ttl_table_status ORDER BY table_schema, table_name";
  assert.deepEqual(await rows(reasons), [
    'the database is read-only',
    "the table is replicated by channel 'two'",
    '',
    '',
    "the table is replicated by channel 'one'",
  ]);
  const counts = tables.map((table) => `(SELECT COUNT(*) FROM ${table})`);
  assert.deepEqual(await rows(`SELECT CONCAT(${counts.join()})`), ['11001']);
});

test('expired rows that cannot be deleted are counted, and the rest of their batch is deleted', async (t) => {
  const { world, rows, run, history } = await open(t);
  await run(
    'CREATE TABLE t (id INT PRIMARY KEY, at DATETIME)',
    "CREATE TRIGGER guard BEFORE DELETE ON t FOR EACH ROW IF OLD.id = 2 THEN SIGNAL SQLSTATE '45000'; END IF",
    `INSERT INTO t VALUES (1, ${OLD}), (2, ${OLD}), (3, ${OLD})`,
    `ALTER TABLE t ${TTL}`,
  );
  await world.run(6000);
  assert.deepEqual(await history(), ['t finished 3 2 1']);
  assert.deepEqual(await rows("SELECT last_job_summary->'$.last_errno' FROM mysql.tidb_ttl_table_status"), ['1644']);
});

test('a fractional TTL interval is refused, and one from an earlier version deletes nothing', async (t) => {
  const { world, rows, run } = await open(t);
  await run('CREATE TABLE t (at DATETIME) /*T![ttl] TTL = at + INTERVAL 0.4 MONTH */');
  assert.match((await rows('SHOW WARNINGS')).join(), /only with a whole number/);
  await run(`INSERT INTO t VALUES (${OLD})`);
  await world.run(3000);
  assert.deepEqual(await rows('SELECT paused_reason FROM t, mysql.tidb_ttl_table_status'), [
    'the TTL interval is not a whole number',
  ]);
  for (const interval of ['1.5 DAY', "'0.5' WEEK", '1/4 YEAR', '0.5 DAY_HOUR'])
    await assert.rejects(run(`ALTER TABLE t TTL = at + INTERVAL ${interval}`), { errno: 1525 });
  await run('ALTER TABLE t TTL = at + INTERVAL 3.0 DAY', 'ALTER TABLE t TTL = at + INTERVAL 1.5 SECOND');
  await world.run(3000);
  assert.deepEqual(await rows('TABLE t'), []);
});

test('CREATE TABLE … LIKE and undoing TRUNCATE turn the TTL off', async (t) => {
  const { rows, run } = await open(t);
  await run(`CREATE TABLE t (at DATETIME) ${TTL}`, 'CREATE TABLE archive LIKE t');
  assert.match((await rows('SHOW WARNINGS')).join(), /'archive' inherits a TTL/);
  assert.match((await rows('SHOW CREATE TABLE archive')).join(), /TTL=.*TTL_ENABLE='OFF'/);
  await run('INSERT INTO t VALUES (NULL)', 'TRUNCATE t', 'FLASHBACK TABLE t');
  assert.match((await rows('SHOW CREATE TABLE t')).join(), /TTL_ENABLE='OFF'/);
});
