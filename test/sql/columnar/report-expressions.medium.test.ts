/** Tests that the filters of reporting queries skip packs, and that their expressions seldom call the row engine. */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { Connection } from 'mysql2/promise';
import { rowsOf } from '../session/sql-server.ts';
import { answerOf, type ColumnarServer, startColumnarServer, untilAvailable } from './columnar-server.ts';
import { compareReports } from './report-tables.ts';

/** With one row every ten minutes, the third pack has the rows from December 23, 2024, to January 4, 2025. */
const ROWS = 18_000;

let server: ColumnarServer;
let client: Connection;

before(async () => {
  server = await startColumnarServer();
  client = await server.connect();
  await client.query('create database d');
  await client.query('use d');
  await client.query(`set time_zone = '+00:00', cte_max_recursion_depth = ${ROWS}`);
  await client.query(
    'create table t (id int primary key, seen datetime, stamp timestamp, mail varchar(40), props json)',
  );
  await client.query(`insert into t with recursive s (n) as (select 1 union all select n + 1 from s where n < ${ROWS})
    select n, '2024-09-01' + interval 10 * n minute, '2024-09-01' + interval 10 * n minute,
      concat(if(n % 1000, 'User', 'Üser'), n, '@host', n % 5), json_object('n', n, 'utm', json_object('kind', n % 3)) from s`);
  await client.query('alter table t set tiflash replica 1');
  await untilAvailable(client);
  await client.query("set timestamp = unix_timestamp('2025-01-04'), @since = '2025-01-01'");
});

after(() => server.close());

async function analyzed(sql: string): Promise<string> {
  await client.query("set tidb_isolation_read_engines = 'tiflash'");
  return String(Object.values((await rowsOf(client, `explain analyze ${sql}`))[0]!)[0]);
}

const RECENT = [
  "# >= '2025-01-01'",
  '# >= @since',
  '# >= now() - interval 3 day',
  '# between from_unixtime(1735689600) and now(6)',
  "# > convert_tz(now(), '+09:00', '+00:00')",
  '# > (select max(seen) - interval 1 day from t u)',
  '# >= (select stamp from t u where id * 1 % 17900 = 0)',
  "(@since is null or # > @since or # < '2000-01-01')",
  'date(#) = curdate() - interval 1 day',
  'year(#) in (2020, 2025)',
  "date_format(#, '%Y-%m') = '2025-01'",
  'datediff(now(), #) < 5',
  'unix_timestamp(#) * 1000 >= 1735689600000',
  "date(convert_tz(#, 'UTC', 'Asia/Tokyo')) = '2025-01-02'",
  "props->>'$.n' + 1 > 0 and # > '2025-01-01'",
];

test('filters with values that are constant during the statement skip row blocks in every kind of time zone', async () => {
  for (const [zone, column] of [
    ['+00:00', 'seen'],
    ['+05:45', 'stamp'],
    ['Europe/Berlin', 'stamp'],
  ] as const) {
    await client.query(`set time_zone = '${zone}'`);
    for (const filter of RECENT) {
      const sql = `select sum(id) from t where ${filter.replaceAll('#', column)}`;
      const plan = await analyzed(sql);
      assert.match(plan, /scan on t .*skipped=2\/3/, `${zone}: ${sql}\n${plan}`);
    }
  }
});

const MOST_CALLS: readonly (readonly [expression: string, calls: number])[] = [
  ['stamp', 0],
  ['floor(unix_timestamp(stamp) / 604800)', 0],
  ['date(seen) + interval hour(seen) hour', 0],
  ['timestampdiff(minute, seen, stamp)', 0],
  ["date_format(convert_tz(seen, 'UTC', 'America/New_York'), '%Y-%m')", 130],
  ["str_to_date(concat(yearweek(stamp, 3), ' Monday'), '%x%v %W')", 130],
  ["concat(props->>'$.utm.kind', year(seen))", 400],
  ["cast(props->'$.utm.kind' as signed)", 3],
  ["props->>'$.n'", 0],
  ["cast(props->>'$.n' as unsigned) * (id % 2)", 0],
  ["props->'$.n' > 900", 0],
  ["props->>'$.n' like '1%7'", 0],
  ["concat_ws('/', id div 7, date(stamp))", 0],
  ["replace(upper(trim(mail)), '1', '')", 18],
  ["substring(mail, locate('@', mail) - 1)", 40],
  ['round(id * 1.5 / (id + 0.5) * 100, 1) + floor(log2(id))', 0],
  ["upper(substring_index(mail, '@', -1))", 5],
  ["right(substring_index(mail, '@h', 1), 1)", 10],
  ['concat(substring(mail, 2, 4), id % 2)', 200],
  ['substring(mail, -14, 2)', 10],
  ["lower(mail) like 'user1%0@%'", 40],
];

test('grouping by common expressions calls the row-by-row evaluator at most once for each distinct input', async () => {
  await client.query("set time_zone = 'Europe/Berlin'");
  for (const [expression, most] of MOST_CALLS) {
    const sql = `select count(*), sum(n * n) from (select sum(id) as n from t group by ${expression}) as g`;
    await answerOf(client, sql);
    const plan = await analyzed(sql);
    const calls = [...plan.matchAll(/calls=(\d+)/g)].reduce((sum, [, count]) => sum + Number(count), 0);
    assert.ok(calls <= most && !/engine=rows/.test(plan), plan);
  }
});

test('EXPLAIN ANALYZE names an expression that is evaluated row by row, and the function that is not vectorized', async () => {
  const plan = await analyzed('select max(atan2(id / 7e0, rand())) from t');
  assert.match(plan, /interpreted="atan2\(.* row by row, no kernel for rand\(\)" calls=18000/);
});

test('an expression whose results are cached still warns once for each row', async () => {
  await client.query("set tidb_isolation_read_engines = 'tiflash'");
  await client.query("select sum(cast(props->'$.utm' as signed)) from t where id <= 50");
  assert.equal((await rowsOf(client, 'show warnings')).length, 50);
});

test('generated reporting expressions have the same results on columnar replicas and on the row store', async () => {
  for (const seed of [0, 5]) await compareReports(client, seed, 60);
});
