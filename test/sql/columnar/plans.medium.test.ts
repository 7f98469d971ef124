/** Tests the plans that the optimizer makes for columnar replicas, and that they return what the row store does. */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { Connection } from 'mysql2/promise';
import { rowsOf } from '../session/sql-server.ts';
import { answerOf, type ColumnarServer, startColumnarServer, untilAvailable } from './columnar-server.ts';

/** The calendar has 20 years of 100 days, and the sales are in the years 10 and 11. */
const TABLES = [
  ['calendar (id int primary key, yr int)', 2000, 'n, n div 100'],
  ['region (id int primary key, name varchar(9))', 10, "n, concat('r', n)"],
  ['buyer (id int primary key, region int, name varchar(9))', 200, "n, n % 10, concat('b', n % 150)"],
  [
    'sale (id int primary key, day int, buyer int, amount decimal(7,2), note varchar(9))',
    6000,
    "n, 1000 + n % 200, nullif(n * 7 % 211, 0), nullif(n % 13, 0) / 4, concat('n', n % 3)",
  ],
] as const;

let server: ColumnarServer;
let client: Connection;

before(async () => {
  server = await startColumnarServer();
  client = await server.connect();
  await client.query('create database d');
  await client.query('use d');
  await client.query('set cte_max_recursion_depth = 10000');
  for (const [definition, count, row] of TABLES) {
    const [name] = definition.split(' ');
    await client.query(`create table ${definition}`);
    const numbers = `with recursive numbers (n) as (select 0 union all select n + 1 from numbers where n < ${count - 1})`;
    await client.query(`insert into ${name} ${numbers} select ${row} from numbers`);
    await client.query(`analyze table ${name}`);
  }
  await client.query('alter database set tiflash replica 1');
  await untilAvailable(client);
});
after(() => server.close());

async function planOf(sql: string): Promise<string> {
  assert.notDeepEqual(await answerOf(client, sql), []);
  await client.query("set tidb_isolation_read_engines = 'tiflash'");
  const [row] = await rowsOf(client, `explain format=tree ${sql}`);
  await client.query('set tidb_isolation_read_engines = default');
  return String(row?.['EXPLAIN']);
}

/** Returns the scanned tables from top to bottom, so that a probe side comes before its build side. */
function scansOf(plan: string): string {
  return [...plan.matchAll(/Columnar scan on (\w+)/g)].map(([, table]) => table).join(' ');
}

test('the join estimate assumes that a filter on a date dimension selects days present in the fact table', async () => {
  const plan = await planOf('select sum(amount) from sale, calendar c where day = c.id and yr = 10');
  const rows = Number(/hash join.*rows=(\d+)/.exec(plan)?.[1]);
  assert.ok(rows > 1500 && rows <= 6000, plan);
});

test('in a snowflake join, the largest table is the probe side, and related dimension tables are joined first', async () => {
  const plan = await planOf(`select count(*) from region r, buyer b, sale s, calendar c
    where s.buyer = b.id and b.region = r.id and s.day = c.id and r.name = 'r3' and c.yr = 10`);
  assert.match(scansOf(plan), /^s (b r c|c b r)$/);
});

test('a join of an expression with a column that has few distinct values is not estimated as selective', async () => {
  const plan = await planOf('select count(*) from sale s, buyer b where s.id % 10 = b.region');
  assert.match(plan, /hash join.*rows=120000/);
});

test('many tables and subqueries are joined without a Cartesian product', async () => {
  const aliases = Array.from({ length: 11 }, (_, i) => `b${i}`);
  const plan = await planOf(`select count(*) from ${aliases.map((alias) => `buyer ${alias}`).join()}, sale s
    where ${aliases.map((alias, i) => `${alias}.id = ${i % 3 === 0 ? 's.buyer' : `b${i - 1}.region`}`).join(' and ')}
    and exists (select 1 from sale o where o.buyer = b3.id and o.day > s.day + b7.id)
    and not exists (select 1 from region r where r.id = b4.region and r.name = 'r2')`);
  assert.doesNotMatch(plan, /Nested loop/);
});

test('a condition on a join key also filters the other side of an outer join', async () => {
  const yearly = (note: string): string =>
    `(select yr, buyer, sum(amount) total from sale, calendar c where day = c.id and note = '${note}' group by 1, 2)`;
  const plan = await planOf(`select a.buyer, a.total, b.total from ${yearly('n0')} a
    left join ${yearly('n1')} b on a.yr = b.yr and a.buyer = b.buyer where a.yr = 11`);
  assert.equal(plan.match(/c\.yr = 11/g)?.length, 2, plan);
});

test('a subquery inside a CTE becomes a join if each branch of its OR has the same correlated condition', async () => {
  const plan = await planOf(`with busy as (select id from buyer b
    where (select count(*) from sale where (buyer = b.id and note = 'n0') or (buyer = b.id and amount > 2)) > 15)
    select count(*) from busy`);
  assert.doesNotMatch(plan, /dependent subquery/);
});

test('a CTE with several references is materialized only if it returns far fewer rows than it reads', async () => {
  const twice = (query: string): Promise<string> =>
    planOf(`with x as (${query}) select count(*), sum(b.amount) from x a join x b on a.id = b.day where a.amount > 1`);
  assert.equal(
    scansOf(await twice('select s.id, day, amount from sale s left join buyer b on buyer = b.id')),
    's b s b',
  );
  assert.match(
    await twice('select s.id, day, amount from sale s join buyer b on buyer = b.id where s.id < 1300'),
    /materialized once/,
  );
});

test('a fact table is aggregated by its keys before the join with the string columns of a dimension table', async () => {
  for (const groups of ['b.name', 'b.name, day < 1100', 'r.name, b.name with rollup']) {
    const plan = await planOf(`select b.name, count(*), count(amount), sum(amount * 3 / 7), avg(amount), min(s.id),
      max(b.id) from sale s, buyer b, region r where s.buyer = b.id and b.region = r.id group by ${groups}`);
    // With the day, there would be as many keys as rows.
    assert.equal(plan.match(/Group aggregate/g)?.length, groups.includes('day') ? 1 : 2, plan);
  }
  await answerOf(
    client,
    'select b.name, sum(amount), count(*) from sale s, buyer b where s.buyer = b.region group by 1',
  );
  await answerOf(
    client,
    'select b.name, sum(b.region), sum(amount) from sale s, buyer b where buyer = b.id group by 1',
  );
});

test('a correlated subquery such as 0.2 * AVG(x) aggregates only the groups that the outer rows need', async () => {
  const sql = `select count(*) from sale s, buyer b where s.buyer = b.id and b.name = 'b70'
    and s.amount > (select 0.2 * avg(amount) from sale o where o.buyer = b.id)`;
  await answerOf(client, sql);
  await client.query("set tidb_isolation_read_engines = 'tiflash'");
  const [row] = await rowsOf(client, `explain analyze ${sql}`);
  await client.query('set tidb_isolation_read_engines = default');
  assert.match(String(row?.['EXPLAIN']), /Group aggregate: avg.*actual time=\S+ rows=1 /);
});

test('the right table of a LEFT JOIN is aggregated before the join, unless the query uses COUNT(*)', async () => {
  const query = (aggregates: string): string =>
    `select name, ${aggregates} from buyer b left join sale s on s.buyer = b.id group by b.id, name`;
  assert.match(await planOf(query('count(s.id), sum(amount), avg(amount), min(day)')), /partial count/);
  assert.doesNotMatch(await planOf(query('count(*)')), /partial count/);
});
