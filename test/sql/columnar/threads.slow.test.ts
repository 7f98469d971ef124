/** Tests queries that run on several threads: their answers, warnings, errors, statistics and cancellation. */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { columnarProgram, copyAllTables } from '../support/columns.ts';
import { SqlHarness } from '../support/sql-harness.ts';
import { type ColumnarServer, startColumnarServer } from './columnar-server.ts';

const ROWS = 1200;
let server: ColumnarServer;
let sql: SqlHarness;

before(async () => {
  server = await startColumnarServer(undefined, columnarProgram('threads'));
  sql = SqlHarness.over(server.sql, 1001);
  await sql.query('create database d');
  await sql.query('use d');
  await sql.query(`create table sale (id int primary key, shop int, buyer bigint unsigned, word varchar(20),
    price decimal(8, 2), day date)`);
  await sql.query('create table shop (id bigint primary key, name varchar(20)) partition by hash (id) partitions 3');
  const sales = Array.from({ length: ROWS }, (_, i) => {
    // Some blocks have only small ids. The words differ in case and accents, which their collation ignores.
    const buyer = i % 11 === 0 ? 'null' : i % 30 < 15 ? i % 300 : 2n ** 63n + BigInt(i % 300);
    const word = `${['e', 'E', 'é'][i % 3]}${i % 401}`;
    return `(${i}, ${i % 13 === 0 ? 'null' : i % 350}, ${buyer}, '${word}', ${i % 97}.25, '2024-01-01' + interval ${i % 299} day)`;
  });
  await sql.query(`insert into sale values ${sales}`);
  await sql.query(`insert into shop values ${Array.from({ length: 320 }, (_, i) => `(${i}, 'shop ${i % 7}')`)}`);
  await sql.query('analyze table sale, shop');
  await copyAllTables(async (text) => (await sql.query(text)).rows);
});

after(() => server.close());

async function answer(engine: string, text: string) {
  await sql.query(`set tidb_isolation_read_engines = '${engine}'`);
  const { rows } = await sql.query(text);
  const warnings = (await sql.query('select @@warning_count')).rows;
  return { rows: rows.map((row) => row.join()).sort(), warnings };
}

async function analyzed(text: string): Promise<string> {
  await sql.query("set tidb_isolation_read_engines = 'tiflash'");
  return (await sql.query(`explain analyze ${text}`)).rows.join('\n');
}

const QUERIES = [
  'select count(*), sum(price), avg(price), min(day), max(buyer) from sale where price > 3',
  'select count(*), sum(price), max(word) from sale where price > 1000',
  'select shop, count(*), avg(price) from sale group by shop having count(*) > 3',
  'select count(*), min(id) from sale group by word',
  'select buyer, count(distinct day), count(distinct shop) from sale group by buyer',
  'select count(distinct word), count(*), sum(price) from sale',
  'select id % 3, count(distinct buyer), avg(price) from sale group by id % 3',
  'select distinct day from sale',
  'select id, word from sale order by price desc, id limit 5 offset 7',
  'select name, sum(price) from sale join shop on shop.id = sale.shop group by name with rollup',
  'select name, count(sale.id) from shop left join sale on shop.id = sale.shop and price > 90 group by name',
  'select count(*) from shop where not exists (select 1 from sale where sale.shop = shop.id and price > 50)',
  'select count(*) from shop where id not in (select shop from sale where price > 96)',
  'select count(*) from shop partition (p1) where id > 5',
  'select count(*) from shop where id in (3, 6)',
  // The primary key is clustered, so these are split into stripes.
  'select id, count(distinct day), count(distinct shop) from sale where price <> 3.25 group by id',
  'select count(*), sum(b.price) from sale as a join sale as b on b.shop = a.id',
  'select a.id, count(distinct b.day), count(distinct b.id) from sale as a left join sale as b on b.shop = a.id group by a.id',
  'select count(*) from sale join shop on shop.id = sale.shop where shop.id in (4, 7)',
  'select count(*) from sale join (select shop, avg(price) as mean from sale group by shop) as usual using (shop) where price > mean',
  'select sum(id) from (select id, rank() over (partition by shop order by price, id) as place from sale) as ranked where place = 1',
  'select k, count(*) from (select shop as k from sale union all select id from shop) as keys_ group by k',
  'select count(*) from sale where price > (select avg(price) from sale)',
  // Each row warns once, although every thread needs all rows of the joined table.
  'select max(price / (id % 2)) from sale',
  'select count(*) from sale left join (select id from shop where name > 0 or id > 100) as some on some.id = sale.shop',
];

test('three threads return the same results and warning counts as the row store', async () => {
  for (const text of QUERIES) {
    assert.deepEqual(await answer('tiflash', text), await answer('tikv', text), text);
    assert.match(await analyzed(text), /threads=3/, text);
  }
});

test('parallel query threads see changed rows, new columns and new strings', async () => {
  const text = 'select count(*), min(id), sum(price) from sale group by word';
  for (const change of [
    'delete from sale where id % 17 = 0',
    "update sale set word = concat('new', id % 9), price = price + 1 where id % 5 = 0",
    'alter table sale add column extra int default 7',
    "insert into sale (id, word, extra) values (5000, 'last', 1)",
  ]) {
    await sql.query(change);
    assert.deepEqual(await answer('tiflash', text), await answer('tikv', text), change);
  }
  const added = 'select extra, count(distinct extra), count(*) from sale group by extra';
  assert.deepEqual(await answer('tiflash', added), await answer('tikv', added));
});

test('EXPLAIN ANALYZE of a query on several threads counts each row once', async () => {
  const [[count] = []] = (await sql.query('select count(*) from sale')).rows;
  const plan = await analyzed('select sum(price) from sale');
  assert.match(plan, new RegExp(`Columnar scan on sale .*rows=${count} loops=1 engine=columnar threads=3`));
});

test('tidb_max_tiflash_threads lowers the number of threads', async () => {
  await sql.query('set tidb_max_tiflash_threads = 2');
  assert.match(await analyzed('select max(price) from sale'), /threads=2/);
  await sql.query('set tidb_max_tiflash_threads = 1');
  assert.doesNotMatch(await analyzed('select max(price) from sale'), /threads=/);
  await sql.query('set tidb_max_tiflash_threads = default');
});

test('an error or a time limit stops all query threads, and the next query runs in parallel again', async () => {
  await sql.query("set tidb_isolation_read_engines = 'tiflash'");
  await assert.rejects(sql.query('select max(buyer * buyer) from sale'), { errno: 1690 });
  const endless = `select /*+ max_execution_time(100) */ max(a.price + b.price + c.price + e.price) from sale as a
    join sale as b on b.id % 2 = a.id % 2 join sale as c on c.id % 2 = b.id % 2 join sale as e on e.id % 2 = c.id % 2`;
  await assert.rejects(sql.query(endless), { errno: 3024 });
  // The server reports the time limit without waiting for the threads.
  while (!/threads=3/.test(await analyzed('select max(price) from sale')));
  assert.deepEqual(server.failures, []);
});
