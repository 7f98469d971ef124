/** Tests what random queries on small tables do not reach: large hash tables, a changed collation, and a group's own key. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { rowsOf } from '../session/sql-server.ts';
import { answerOf, startColumnarServer, untilAvailable } from './columnar-server.ts';

const [ROWS, KEYS] = [30_000, 25_000];

test('queries on high-precision numbers and strings run in the columnar engine and match the row store', async (context) => {
  const server = await startColumnarServer();
  context.after(() => server.close());
  const client = await server.connect();
  await client.query('create database d');
  await client.query('use d');
  await client.query('create table t (id int primary key, big bigint unsigned, bytes varbinary(20))');
  const rows = Array.from(
    { length: ROWS },
    (_, id) => `(${id}, ${2n ** 64n - 1n - BigInt(id % KEYS) * 2n ** 30n}, 'key ${id % KEYS}')`,
  );
  await client.query(`insert into t values ${rows.join()}`);
  await client.query('create table s (k int, name varchar(5), price decimal(18,0), fine decimal(5,2))');
  await client.query("insert into s values (1, 'A', 6000000000000000, 0.5), (2, 'a', 1, 1)");
  for (const name of ['t', 's']) await client.query(`alter table ${name} set tiflash replica 1`);
  await untilAvailable(client);
  const analyzed = async (sql: string): Promise<string> => {
    await client.query("set tidb_isolation_read_engines = 'tiflash'");
    return JSON.stringify(await rowsOf(client, `explain analyze ${sql}`));
  };

  for (const key of ['big', 'bytes', '1, bytes']) {
    const sql = `select n, count(*) as keys_ from (select 1, count(*) as n from t group by ${key}) as g group by n`;
    assert.doesNotMatch(await analyzed(sql), /fallback/);
    assert.deepEqual(await rowsOf(client, `${sql} order by n`), [
      { n: 1, keys_: 2 * KEYS - ROWS },
      { n: 2, keys_: ROWS - KEYS },
    ]);
  }
  assert.doesNotMatch(await analyzed('select sum(a.big * 1.5) from t a join t b on a.big = b.big'), /fallback/);
  await answerOf(client, 'select cast(min(big) as char) as a, cast(max(big) as char) as b, max(id) as c from t');

  assert.deepEqual(await answerOf(client, 'select k, name from s group by k, name order by k'), [
    { k: 1, name: 'A' },
    { k: 2, name: 'a' },
  ]);
  assert.deepEqual(await answerOf(client, 'select k from s where price > 5000000000000000.5'), [{ k: 1 }]);
  assert.deepEqual(await answerOf(client, 'select k from s where fine not in (select price from s)'), [{ k: 1 }]);

  // Hashes that were cached under one collation must not be used under another.
  const distinct = 'select count(distinct name) as n from s';
  assert.deepEqual(await answerOf(client, distinct), [{ n: 1 }]);
  await client.query('alter table s modify name varchar(5) collate utf8mb4_bin');
  await untilAvailable(client);
  assert.deepEqual(await answerOf(client, distinct), [{ n: 2 }]);
});
