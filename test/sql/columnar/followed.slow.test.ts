/** Tests that columnar replicas match the row store under concurrent writes, DDL, crashes and restarts. */

import assert from 'node:assert/strict';
import { readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, beforeEach, describe, it } from 'node:test';
import type { Connection } from 'mysql2/promise';
import { SeededRandom } from '../../../base/index.ts';
import { rowsOf } from '../session/sql-server.ts';
import { answerOf, type ColumnarServer, startColumnarServer, untilAvailable } from './columnar-server.ts';

const ACCOUNTS = 400;

describe('columnar replicas of changing tables', () => {
  let server: ColumnarServer;
  let client: Connection;

  before(async () => {
    server = await startColumnarServer();
    client = await server.connect();
    await client.query('create database d');
  });

  after(() => server.close());

  beforeEach(async () => {
    await client.query('use d');
    await client.query('drop table if exists account, log');
    await client.query('create table account (id int primary key, owner varchar(20), balance decimal(12,2))');
    const rows = Array.from({ length: ACCOUNTS }, (_, i) => `(${i}, 'owner ${i % 7}', 100)`);
    await client.query(`insert into account values ${rows.join(',')}`);
    await client.query('create table log (a int, b int, key (a))');
    await client.query('alter table account set tiflash replica 1');
    await client.query('alter table log set tiflash replica 1');
    await untilAvailable(client);
  });

  it('columnar replicas give a consistent snapshot across tables during concurrent writes', async () => {
    let isOver = false;
    const write = async (seed: number): Promise<number> => {
      const random = new SeededRandom(seed);
      const writer = await server.connect({ database: 'd' });
      let commits = 0;
      for (; !isOver; commits++) {
        const [from, to] = [random.below(ACCOUNTS), random.below(ACCOUNTS)];
        if (from === to) continue;
        const sum = random.below(2000) / 100;
        await writer.query('begin');
        try {
          await writer.query('update account set balance = balance - ? where id = ?', [sum, from]);
          await writer.query('update account set balance = balance + ? where id = ?', [sum, to]);
          await writer.query('insert into log values (?, ?)', [from, to]);
          if (random.below(4) === 0)
            await writer.query('delete from log where a = ? limit 3', [random.below(ACCOUNTS)]);
          await writer.query(random.below(8) === 0 ? 'rollback' : 'commit');
        } catch (error) {
          assert.ok([1205, 1213].includes((error as { errno: number }).errno), String(error));
          await writer.query('rollback');
        }
      }
      return commits;
    };
    const writers = [1, 2, 3].map(write);
    try {
      for (let round = 0; round < 8; round++) {
        await client.query('start transaction with consistent snapshot');
        const [total] = await answerOf(client, 'select sum(balance) as s, count(*) as n from account');
        assert.deepEqual({ ...total }, { s: `${ACCOUNTS * 100}.00`, n: ACCOUNTS });
        await answerOf(client, 'select owner, sum(balance) as s, min(balance) as m from account group by owner');
        await answerOf(client, 'select count(*) as n, sum(a * 1000 + b) as s from log');
        await answerOf(client, 'select sum(x.balance) as s from log join account x on x.id = log.b');
        await client.query('commit');
        // Reads that are their own transaction see what was committed before them.
        await client.query('insert into log values (-1, ?)', [round]);
        await client.query("set tidb_isolation_read_engines = 'tiflash'");
        assert.deepEqual(await rowsOf(client, 'select max(b) as b from log where a = -1'), [{ b: round }]);
        await client.query('set tidb_isolation_read_engines = default');
      }
    } finally {
      isOver = true;
    }
    const commits = await Promise.all(writers);
    assert.ok(commits.every((count) => count > 0));
    assert.deepEqual(server.failures, []);
  });

  it('columnar replicas stay correct across DDL on their tables', async () => {
    await client.query('alter table account add column note varchar(20) default "none", add column rank_ int');
    await client.query('insert into account values (1000, "new", 5, "some", 3)');
    await answerOf(client, 'select note, count(*) as n, sum(rank_) as r from account group by note');
    await client.query('alter table account drop column owner');
    await answerOf(client, 'select * from account where id > 390');
    await client.query('alter table account modify balance double');
    await client.query('update account set balance = 0.5 where id < 10');
    await untilAvailable(client);
    await answerOf(client, 'select sum(balance) as s from account');
    await client.query('alter table account rename to person');
    await answerOf(client, 'select count(*) as n from person');
    await client.query('alter table person rename to account');
    await client.query('truncate table account');
    await client.query('insert into account values (1, 2.5, "x", 1)');
    await untilAvailable(client);
    assert.equal((await answerOf(client, 'select * from account')).length, 1);
    await client.query('alter table account set tiflash replica 0');
    await client.query("set tidb_isolation_read_engines = 'tiflash'");
    await assert.rejects(client.query('select * from account'), { errno: 1815 });
    await client.query('set tidb_isolation_read_engines = default');
  });

  it('columnar replicas are rebuilt when their process dies, while the row store serves the queries', async () => {
    await client.query('insert into log select a.id, b.id from account a, account b where b.id < 10');
    const large =
      'select /*+ read_from_storage(tiflash[a], tiflash[b]) */ count(*) as n, sum(a.b) as s from log a join log b on a.a = b.b where a.a < 5';
    const expected = await answerOf(client, large);
    const { replicas } = server.sql.columnar!;
    const { processId } = replicas;
    process.kill(Number(processId), 'SIGKILL');
    while (replicas.processId === processId) assert.deepEqual(await rowsOf(client, large), expected);
    await untilAvailable(client);
    assert.deepEqual(await answerOf(client, large), expected);
  });

  it('columnar replicas fail above their memory quota, and queries fall back to the row store', async () => {
    const small = await startColumnarServer(undefined, { copiesMegabytes: 2, directory: undefined, isInMemory: true });
    try {
      const other = await small.connect();
      await other.query('create database d');
      await other.query('use d');
      await other.query('create table t (id int primary key, s varchar(2000))');
      const rows = Array.from(
        { length: 2000 },
        (_, i) => `(${i}, concat(hex(random_bytes(500)), hex(random_bytes(500))))`,
      );
      await other.query(`insert into t values ${rows.join(',')}`);
      await other.query('alter table t set tiflash replica 1');
      while (small.failures.length === 0) await rowsOf(other, 'select 1');
      assert.match(small.failures[0]!, /more than 2 MB/);
      const [found] = await rowsOf(other, 'select /*+ read_from_storage(tiflash[t]) */ count(*) as n from t');
      assert.deepEqual(found, { n: 2000 });
    } finally {
      await small.close();
    }
  });

  it('columnar replicas resume from their files after a restart, and are rebuilt if the files are damaged', async () => {
    await client.query(
      `create table other (a varchar(20) primary key, b bigint, c json, d datetime(6), e text, f decimal(30,10))`,
    );
    const rows = Array.from({ length: 300 }, (_, i) => {
      const note = i % 5 === 0 ? 'null' : `'größer ${i}'`;
      return `('key ${i}', ${i % 3 === 0 ? '9007199254740995' : i}, '{"n": ${i}}', '2020-01-01 00:00:00.${i + 100}', ${note}, ${i}.5)`;
    });
    await client.query(`insert into other values ${rows.join(',')}`);
    await client.query('alter table other set tiflash replica 1');
    await untilAvailable(client);
    const files = async (ending: string): Promise<string[]> => {
      // The directory is made with the first of them.
      const names = await readdir(server.directory, { recursive: true }).catch(() => []);
      return names.filter((name) => name.endsWith(ending)).map((name) => join(server.directory, name));
    };
    while ((await files('manifest')).length < 3) await rowsOf(client, 'select 1');
    const queries = [
      'select * from other',
      'select count(*) as n, sum(balance) as s, max(owner) as o from account',
      'select * from log',
    ];
    for (const damage of [false, true]) {
      await client.query('update account set balance = balance + 1 where id < 50');
      await client.query('delete from other where b < 20');
      await client.query('insert into log values (1, 2), (3, 4)');
      if (damage) {
        for (const path of await files('manifest')) {
          const bytes = await readFile(path);
          bytes[bytes.length >> 1]! ^= 1;
          await writeFile(path, bytes);
        }
      }
      server = await server.again();
      client = await server.connect({ database: 'd' });
      await untilAvailable(client);
      assert.equal(server.sql.columnar?.replicas.resumedCount, damage ? 0 : 3);
      for (const sql of queries) assert.ok((await answerOf(client, sql)).length > 0);
    }
    await client.query('insert into log values (5, 6)');
    assert.equal((await answerOf(client, 'select * from log')).length, 5);
    assert.deepEqual(server.failures, []);
    await client.query('drop table other, log, account');
    while ((await files('')).some((name) => name.includes('table-'))) await rowsOf(client, 'select 1');
  });
});
