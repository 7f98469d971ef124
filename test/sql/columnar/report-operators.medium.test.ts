/** Tests what reporting tools need from the columnar engine: RANGE frames, GROUP_CONCAT and cached plans. */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { Connection } from 'mysql2/promise';
import { rowsOf } from '../session/sql-server.ts';
import { answerOf, type ColumnarServer, startColumnarServer, untilAvailable } from './columnar-server.ts';

let server: ColumnarServer;
let client: Connection;

before(async () => {
  server = await startColumnarServer();
  client = await server.connect();
  await client.query('create database d');
  await client.query('use d');
  await client.query(`create table t (id int primary key, g int, i int, n decimal(7,2), f double, day date, seen datetime,
    s varchar(9), b varbinary(9), e enum('z', 'a', 'm'), big bigint)`);
  await client.query(`insert into t with recursive numbers (k) as (select 0 union all select k + 1 from numbers where k < 399)
    select k, k % 3, nullif(k * 7 % 41, 5), nullif(k * 11 % 53, 0) / 4, k % 29 / 8, '2024-01-01' + interval nullif(k % 97, 3) day,
      '2024-02-01' + interval nullif(k, 7) * 5 hour, elt(k % 7, 'a', 'A', 'é', 'e', '', 'zz'), char(k % 5 + 250),
      k % 5 % 3 + 1, k % 11 * 800000000000000001 from numbers`);
  await client.query('alter table t set tiflash replica 1');
  await untilAvailable(client);
});
after(() => server.close());

async function analyzed(sql: string) {
  await client.query("set tidb_isolation_read_engines = 'tiflash'");
  return String((await rowsOf(client, `explain analyze ${sql}`))[0]?.['EXPLAIN']);
}

async function assertColumnar(sql: string) {
  await answerOf(client, sql);
  assert.doesNotMatch(await analyzed(sql), /engine=rows/);
}

for (const [key, offset] of [
  ['i', '3'],
  ['i', '2.5'],
  ['n', '1'],
  ['n', '0.255'],
  ['n', '1e0'],
  ['f', '0.25'],
  ['day', 'interval 7 day'],
  ['day', 'interval 36 hour'],
  ['seen', 'interval 1 month'],
]) {
  test(`a RANGE frame of ${offset} over column ${key} runs in the columnar engine and matches the row store`, async () => {
    for (const frame of [
      `range ${offset} preceding`,
      `desc range between ${offset} preceding and ${offset} following`,
      `range between ${offset} following and unbounded following`,
      `range between unbounded preceding and ${offset} preceding`,
    ]) {
      await assertColumnar(`select id, count(*) over w c, sum(n) over w total, min(id) over w low, max(i) over w high
        from t window w as (partition by g order by ${key} ${frame})`);
    }
  });
}

test('GROUP_CONCAT runs in the columnar engine and matches the row store, also in the order of ties', async () => {
  for (const items of [
    's',
    "id, ':', s order by s desc separator ''",
    'distinct s',
    'distinct e, g',
    'distinct big order by big desc',
    'n / 3, day order by e, i',
    'b order by seen desc',
    'null',
  ]) {
    await assertColumnar(`select i, group_concat(${items}) c, count(distinct s) n from t group by i`);
    await assertColumnar(`select group_concat(${items}) c from t where id < 0`);
  }
});

test('a columnar GROUP_CONCAT above group_concat_max_len is truncated with warning 1260', async () => {
  await client.query("set group_concat_max_len = 5, tidb_isolation_read_engines = 'tiflash'");
  assert.deepEqual(await rowsOf(client, 'select group_concat(s order by id) c from t'), [{ c: 'a,A,' }]);
  assert.equal((await rowsOf(client, 'show warnings'))[0]?.['Message'], 'Row 3 was cut by GROUP_CONCAT()');
  await client.query('set group_concat_max_len = default');
});

test('EXPLAIN ANALYZE says why an operator above a columnar scan falls back to row-by-row execution', async () => {
  const plan = await analyzed('select g, json_arrayagg(i) from t group by g order by count(*)');
  assert.match(plan, /engine=rows fallback="only the row engine has this JSON_ARRAYAGG"/);
  assert.match(plan, /Sort.*fallback="its input comes from the row engine"/);
});

test('a repeated columnar query is not planned again, also with a leading comment, a hint or a final newline', async () => {
  await client.query("set tidb_isolation_read_engines = 'tiflash'");
  const cache = server.sql.context.planCacheCounts;
  for (const textOf of [
    (id: number) => `-- user ${id}\nselect count(*) c from t where id < ${id}`,
    (id: number) => `select /*+ read_from_storage(tiflash[t]) */ count(*) c from t where id < ${id}`,
    (id: number) => `select count(g) c from t where id < ${id};\n`,
  ]) {
    await client.query(textOf(10));
    const hits = cache.hits.text;
    assert.deepEqual(await rowsOf(client, textOf(11)), [{ c: 11 }]);
    assert.equal(cache.hits.text, hits + 1, textOf(11));
  }
});

test('a columnar query warns about an ignored SET_VAR hint each time, and the same query without it does not', async () => {
  await client.query("set tidb_isolation_read_engines = 'tiflash'");
  const ignored = '/*+ set_var(no_such_variable = 1) */';
  for (const hint of [ignored, ignored, '']) {
    await client.query(`select ${hint} sum(i) from t`);
    assert.equal((await rowsOf(client, 'show warnings')).length, hint === '' ? 0 : 1);
  }
});
