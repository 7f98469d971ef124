/** Tests the statement summary, the state of statistics and the errors of jobs, across gateways and for limited accounts. */

import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { test } from 'node:test';
import { insertForOnlineDdl } from '../../support/online-ddl-rows.ts';
import { type GatewaySession, openTwoGateways, type TwoGateways } from './two-gateways.ts';

async function withTable(run: (left: GatewaySession, right: GatewaySession, gateways: TwoGateways) => Promise<void>) {
  const gateways = await openTwoGateways();
  const [left, right] = [gateways.a.session(), gateways.b.session()];
  await left.query('CREATE DATABASE d');
  await left.query('CREATE TABLE d.t (id INT PRIMARY KEY, v INT, password INT)');
  await left.query(`INSERT INTO d.t VALUES ${Array.from({ length: 20 }, (_, id) => `(${id}, 7, 8)`).join()}`);
  await run(left, right, gateways);
  await gateways.close();
}

async function lines(session: GatewaySession, sql: string): Promise<string[]> {
  return (await session.query(sql)).map((row) => row.join(' '));
}

test('CLUSTER_STATEMENTS_SUMMARY has every digest of every gateway', () =>
  withTable(async (left, right) => {
    for (const session of [left, left, right]) await session.query('SELECT id, password FROM d.t WHERE id < 3');
    for (let at = 0; at < 300; at++) await left.query(`SELECT 1 AS many${at}`);
    const columns = 'stmt_type, exec_count, avg_result_rows, query_sample_text';
    const where = "WHERE digest_text = 'SELECT `id` , PASSWORD FROM `d` . `t` WHERE `id` < ?'";
    assert.deepEqual(
      await lines(
        right,
        `SELECT instance, ${columns} FROM information_schema.cluster_statements_summary ${where} ORDER BY 1`,
      ),
      [
        'gateway-a:4000 Select 2 3 SELECT id, password FROM d.t WHERE id < 3',
        'gateway-b:4000 Select 1 3 SELECT id, password FROM d.t WHERE id < 3',
      ],
    );
    assert.deepEqual(await lines(right, `SELECT exec_count FROM information_schema.statements_summary ${where}`), [
      '1',
    ]);
    const many =
      "SELECT COUNT(*), COUNT(DISTINCT digest) FROM information_schema.cluster_statements_summary WHERE digest_text LIKE '%`many%'";
    assert.deepEqual(await lines(right, many), ['300 300']);
  }));

test('a gateway that does not respond is named in a warning', () =>
  withTable(async (_, right, { a, world }) => {
    a.storage.hold();
    assert.deepEqual(
      await lines(
        right,
        "SELECT 1 FROM information_schema.cluster_statements_summary WHERE instance LIKE 'gateway-a%'",
      ),
      [],
    );
    assert.match(String(await right.query('SHOW WARNINGS')), /gateway-a:4000 are missing/);
    a.storage.release();
    await world.run(1000);
  }));

test('every gateway shows the changes since the last ANALYZE, and the jobs of the others', () =>
  withTable(async (left, right, { world }) => {
    await left.query('SET GLOBAL innodb_stats_auto_recalc = OFF');
    const state = async (session: GatewaySession): Promise<unknown[]> => {
      const [[, , , , changed, rows, analyzed] = []] = await session.query("SHOW STATS_META WHERE table_name = 't'");
      return [changed, rows, analyzed !== null, ...(await lines(session, "SHOW STATS_HEALTHY LIKE 'd'"))];
    };
    await left.query('ANALYZE TABLE d.t');
    assert.deepEqual(await state(right), ['0', '20', true, 'd t  100']);
    await left.query('DELETE FROM d.t WHERE id < 5');
    assert.deepEqual(await state(left), ['5', '15', true, 'd t  75']);
    await world.run(11_000);
    assert.deepEqual(await state(right), ['5', '15', true, 'd t  75']);
    await left.query('SET GLOBAL innodb_stats_auto_recalc = ON');
    await world.run(30_000);
    const jobs = await right.query("SHOW ANALYZE STATUS WHERE table_name = 't'");
    assert.deepEqual(
      jobs.map(([, , , info, rows, , , outcome]) => `${info}: ${rows} ${outcome}`),
      [
        'auto analyze table all indexes, all columns: 15 finished',
        'analyze table all indexes, all columns: 20 finished',
      ],
    );
    assert.equal(jobs[1]?.[9], 'gateway-a:4000');
  }));

test('an account sees the statistics, statements, waits and job errors that its privileges allow', () =>
  withTable(async (left, _, { b }) => {
    await left.query('CREATE USER watcher@localhost, reader@localhost, nobody@localhost');
    await left.query('GRANT PROCESS ON *.* TO watcher@localhost');
    await left.query('GRANT SELECT ON d.t TO reader@localhost');
    await left.query('ANALYZE TABLE d.t');
    await left.query(insertForOnlineDdl('d.t'));
    for (const column of ['v', 'password'])
      await assert.rejects(left.query(`ALTER TABLE d.t ADD UNIQUE (${column})`), { errno: 1062 });
    const [watcher, reader, nobody] = [await b.login('watcher'), await b.login('reader'), await b.login('nobody')];
    for (const sql of ['SHOW STATS_META', 'SHOW STATS_HEALTHY', 'SHOW ANALYZE STATUS']) {
      assert.deepEqual([await watcher.query(sql), await nobody.query(sql)], [[], []], sql);
      assert.equal((await reader.query(sql))[0]?.[1], 't', sql);
    }
    await assert.rejects(reader.query('TABLE information_schema.cluster_lock_waits'), { errno: 1227 });
    const errors = 'SELECT error_code, error_message FROM information_schema.ddl_jobs WHERE error_code ORDER BY job_id';
    assert.deepEqual(await lines(reader, errors), ["1062 Duplicate entry '7' for key 't.v'", '1062 ']);
    for (const table of ['statements_summary', 'cluster_statements_summary'])
      for (const session of [watcher, reader])
        assert.deepEqual(await session.query(`TABLE information_schema.${table}`), []);
    await left.query('GRANT SELECT ON performance_schema.* TO watcher@localhost');
    await left.query('GRANT SELECT ON d.t TO watcher@localhost');
    const granted = await b.login('watcher');
    assert.notDeepEqual(await granted.query('TABLE information_schema.cluster_statements_summary'), []);
    assert.deepEqual(await lines(granted, errors), ['1062 ', '1062 '], 'the rows are older than the privilege');
  }));

test('a query watch with the digest of an earlier version still matches', () =>
  withTable(async (left) => {
    const digest = createHash('sha256').update('SELECT DISTINCT `v` FROM `d` . `t` WHERE `id` = ?').digest('hex');
    await left.query(`QUERY WATCH ADD ACTION KILL SQL DIGEST '${digest}'`);
    await assert.rejects(left.query('SELECT DISTINCT v FROM d.t WHERE id = -1'), { errno: 8254 });
  }));
