/** Tests the joins that replace correlated subqueries in both engines, and the choice between the engines. */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { Connection } from 'mysql2/promise';
import { rowsOf } from '../session/sql-server.ts';
import { type ColumnarServer, startColumnarServer, untilAvailable } from './columnar-server.ts';

/** The buyers from 50 on have no sales. The sales of buyer -1, who does not exist, have invalid notes. */
const TABLES = [
  [
    'buyer (id int primary key, name varchar(9), rebate int, profile json)',
    60,
    "n, elt(1 + n % 4, 'ann', 'ANN', 'bo'), nullif(n % 7, 0), json_object('tier', n % 3, 'tags', json_array(n % 2, 5))",
  ],
  [
    'sale (id int primary key, buyer int, amount int, note varchar(9))',
    306,
    "n, n % 51 - 1, nullif(n % 13, 0), if(n % 51, n, '{')",
  ],
  [
    'visit (id int primary key, buyer int, day date, seconds int, key (buyer, seconds), key (day))',
    12_000,
    "n, n % 60, date '2020-01-01' + interval n div 100 day, n * 7 % 1000",
  ],
] as const;

let server: ColumnarServer;
let client: Connection;

before(async () => {
  server = await startColumnarServer();
  client = await server.connect();
  await client.query('create database d');
  await client.query('use d');
  await client.query('set cte_max_recursion_depth = 20000, shoal_verify_plans = on');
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

const EITHER = 'tikv,tiflash';

async function resultOn(engines: string, sql: string, disabledRules = ''): Promise<readonly string[]> {
  await client.query('set tidb_isolation_read_engines = ?, shoal_disabled_optimizer_rules = ?', [
    engines,
    disabledRules,
  ]);
  const rows = [...(await rowsOf(client, sql)), ...(await rowsOf(client, 'show warnings'))];
  return rows.map((row) => JSON.stringify(row)).sort();
}

/** Returns the executed plan, after comparing the rows and warnings with those of a plan that runs each subquery per row. */
async function planOn(engines: string, sql: string): Promise<string> {
  const expected = await resultOn('tikv', sql, 'decorrelate,unnest_scalar_subqueries,early_evaluation');
  assert.deepEqual(await resultOn(engines, sql), expected);
  return String((await rowsOf(client, `explain analyze ${sql}`))[0]?.['EXPLAIN']);
}

const REPEATED = /loops=(?!1\b)/;
const SALES = 'from sale s where s.buyer = b.id';

const UNNESTED: Readonly<Record<string, string>> = {
  'an expression over the aggregates of no rows': `(select count(*) + coalesce(sum(amount), 7) + b.id ${SALES})`,
  'a HAVING clause that accepts only an empty group': `(select bit_and(amount) ${SALES} having count(*) = 0)`,
  'ORDER BY with LIMIT and OFFSET': `(select note ${SALES} order by amount desc, id limit 1 offset 2)`,
  'an aggregate over a LIMIT': `(select sum(amount) from (select amount ${SALES} order by id limit 3) d)`,
  'EXISTS with an inequality under CASE': `case when exists (select 1 ${SALES} and amount < rebate) then 'y' end`,
  'EXISTS with two inequalities': `exists (select 1 ${SALES} and amount < rebate and s.id > b.id + 99)`,
  'IN with NULL on both sides': `rebate in (select amount ${SALES})`,
  'a correlation with a NULL outer value': `(select count(*) ${SALES} and (amount > rebate or rebate is null))`,
  'a function that tells equal outer strings apart': '(select count(*) from sale where buyer + 60 < ascii(name))',
  'a union': `(select count(*) from (select amount ${SALES} union select id ${SALES}) d)`,
  'a nested subquery that reads both outer rows': `(select count(*) ${SALES} and amount > (select min(amount) + rebate from sale t where t.buyer = s.buyer))`,
  'several rows for a key that no outer row has': `(select amount ${SALES} and (id < 51 or buyer < 0))`,
  'several rows in a branch that is not taken': `if(id >= 50, (select amount ${SALES}), 0)`,
  'an aggregate that fails for a key that no outer row has': `(select sum(json_length(note)) ${SALES})`,
  'a filter that warns for a key that no outer row has': `(select count(*) ${SALES} and note > 100)`,
};

for (const [shape, value] of Object.entries(UNNESTED)) {
  test(`a subquery with ${shape} becomes joins with the same result in both engines`, async () => {
    const sql = `select id, ${value} as v from buyer b`;
    assert.doesNotMatch(await planOn('tikv', sql), REPEATED);
    assert.doesNotMatch(await planOn('tiflash', sql), /engine=rows/);
  });
}

test('a derived table with LIMIT is computed only once when a LATERAL subquery on it becomes a join', async () => {
  const outer = '(select id, rebate from buyer order by rebate, id limit 50) b';
  const sql = `select b.id, l.n from ${outer} left join lateral (select id n ${SALES} and amount > rebate order by id limit 2) l on n > 60`;
  for (const engine of ['tikv', 'tiflash']) assert.match(await planOn(engine, sql), /outer_rows/);
});

test('a subquery that could divide by zero is joined after ORDER BY and LIMIT, preserving row order', async () => {
  const sql = `select id, (select sum(amount) / b.id ${SALES}) as v from buyer b order by id desc limit 59`;
  assert.doesNotMatch(await planOn('tiflash', sql), REPEATED);
  assert.deepEqual(
    (await rowsOf(client, sql)).map(({ id }) => id),
    Array.from({ length: 59 }, (_, i) => 59 - i),
  );
});

test('a subquery that was rewritten as a join still raises the errors for too many rows and for an invalid LIMIT', async () => {
  await client.query(`prepare s from 'select (select id ${SALES} order by id limit ?) from buyer b'`);
  await client.query('set @one = 1, @two = 2, @negative = -1');
  for (const engine of ['tikv', 'tiflash']) {
    await assert.rejects(resultOn(engine, `select (select amount ${SALES}) from buyer b`), { errno: 1242 });
    assert.equal((await resultOn(engine, 'execute s using @one')).length, 60);
    await assert.rejects(resultOn(engine, 'execute s using @two'), { errno: 1242 });
    await assert.rejects(resultOn(engine, 'execute s using @negative'), { errno: 1690 });
  }
});

test('a cached plan for LIMIT 1 is not used for a subquery with another limit', async () => {
  const query = (count: number): string => `select (select id ${SALES} order by id limit ${count}) as v from buyer b`;
  for (let run = 0; run < 4; run++) await resultOn('tikv', query(1));
  await assert.rejects(resultOn('tikv', query(2)), { errno: 1242 });
});

test('a subquery that is nondeterministic or locks rows runs for each outer row', async () => {
  for (const rest of ['and rand() < 2', 'for share'])
    assert.match(await planOn('tikv', `select (select count(*) ${SALES} ${rest}) from buyer b`), REPEATED);
});

const LONGEST_VISIT = '(select seconds from visit w where w.buyer = b.id order by seconds desc limit 1)';

test('a subquery with a cheap index lookup keeps using the index although columnar replicas exist', async () => {
  const plan = await planOn(EITHER, `select id, ${LONGEST_VISIT} from buyer b`);
  assert.doesNotMatch(plan, /Columnar|row_number/);
});

test('a correlated subquery uses index lookups if the outer columnar query returns few rows', async () => {
  const top = '(select seconds % 60 as id from visit group by 1 order by count(*), 1 limit 2) b';
  const plan = await planOn(EITHER, `select id, ${LONGEST_VISIT} from ${top}`);
  assert.match(plan, /Columnar scan on visit[\s\S]*lookup on w/);
});

test('a query can join a columnar replica with a table that is only in the row store', async () => {
  await client.query('create table label (id int primary key, text char(3)) select id, name as text from buyer');
  const totals = '(select seconds % 7 as id, count(*) n from visit group by 1) t';
  assert.match(await planOn(EITHER, `select text, n from ${totals} join label using (id)`), /Columnar scan on visit/);
});

test('whether a date range relative to NOW() uses a columnar scan depends on the session timestamp', async () => {
  const sql = 'select sum(seconds) from visit where day >= now() - interval 1 day';
  await client.query("set timestamp = unix_timestamp('2020-01-05')");
  assert.match(await planOn(EITHER, sql), /Columnar scan/);
  await client.query('set timestamp = default');
  assert.doesNotMatch(await planOn(EITHER, sql), /Columnar scan/);
});

test('a query that was planned for columnar replicas uses indexes in a transaction that has written', async () => {
  const sql = 'select count(distinct seconds) from visit where buyer < 45';
  assert.match(await planOn(EITHER, sql), /Columnar scan/);
  await client.query("set global slow_query_log = on, global log_output = 'TABLE'");
  for (const step of [
    'begin',
    'delete from sale where id = 0',
    'set long_query_time = 0',
    sql,
    'set long_query_time = default',
    'rollback',
  ])
    await client.query(step);
  const logged = await rowsOf(
    client,
    "select rows_examined as n from mysql.slow_log where sql_text like 'select count%'",
  );
  assert.deepEqual(logged, [{ n: 9000 }]);
});

test('JSON_TABLE of a dimension table runs before the join, unless it has ERROR ON ERROR', async () => {
  const query = (response: string): string => `select tag, count(*) from visit v join buyer b on b.id = v.buyer,
    json_table(profile, '$.tags[*]' columns (tag int path '$' ${response} on error)) t where v.id < 1500 group by tag`;
  assert.match(await planOn('tiflash', query('null')), /table function.*loops=60\b/);
  assert.match(await planOn('tiflash', query('error')), /table function.*loops=1500\b/);
});

test('a JSON path of a dimension table is evaluated before an outer join, and is NULL for the rows without a match', async () => {
  const sql = "select v.buyer, max(profile->>'$.tier') from visit v left join buyer b on b.id = v.buyer + 9 group by 1";
  for (const engine of ['tikv', 'tiflash']) assert.match(await planOn(engine, sql), /max\(json_unquote\)/);
});
