/** Tests that sorts, joins and aggregations above the memory quota spill in the loops, and how loops fall back to rows. */

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { copyAllTables } from '../support/columns.ts';
import { SqlHarness } from '../support/sql-harness.ts';
import { type ColumnarServer, startColumnarServer } from './columnar-server.ts';

const ROWS = 12_000;
const SCRIPT = join(import.meta.dirname, '..', 'support', 'loops-with-little-memory.js');

describe('spilling, pruning and fallbacks in the columnar engine', () => {
  let server: ColumnarServer;
  let sql: SqlHarness;

  before(async () => {
    server = await startColumnarServer(undefined, { script: SCRIPT });
    sql = SqlHarness.over(server.sql, 1001);
    await sql.query('create database d');
    await sql.query('use d');
    await sql.query(
      'create table t (id int primary key, k int, n decimal(12,2), s varchar(8), b bigint, w bigint, u varchar(300))',
    );
    await sql.query(`set cte_max_recursion_depth = ${ROWS}`);
    await sql.query(`insert into t with recursive r (i) as (select 1 union all select i + 1 from r where i < ${ROWS})
      select i, nullif(i * 7919 % 8009, 5), i % 977 / 4, concat('s', i % 13), if(i = ${ROWS}, 94906267, i),
      nullif(i % 1500, 7) * -6000000000000001, concat(md5(i), repeat('é', 200)) from r`);
    await sql.query('analyze table t');
    await copyAllTables(async (text) => (await sql.query(text)).rows);
  });

  after(() => server.close());

  /** Returns EXPLAIN ANALYZE, after checking that the rows and the number of warnings equal the row store's. */
  async function explained(text: string): Promise<string> {
    const outcome = async (): Promise<unknown> => {
      const rows = (await sql.query(text)).rows.map((row) => row.join());
      const warnings = (await sql.query('select @@warning_count')).rows;
      return { rows: text.includes('order by') ? rows : rows.sort(), warnings };
    };
    await sql.query("set tidb_isolation_read_engines = 'tikv'");
    const expected = await outcome();
    await sql.query("set tidb_isolation_read_engines = 'tiflash'");
    assert.deepEqual(await outcome(), expected);
    return (await sql.query(`explain analyze ${text}`)).rows[0]![0]!;
  }

  const spilling: readonly (readonly [operator: string, text: string])[] = [
    ['Sort', 'select id, n, s from t order by s desc, k, n, id'],
    ['Group aggregate', 'select k, s, sum(n), avg(n), count(*), max(id) from t group by k, s, b'],
    ['deduplication', 'select distinct k, n, s, b from t'],
    ['Inner hash join', 'select sum(x.n * y.id), count(y.s), max(y.n) from t x join t y on x.k = y.k'],
    ['Left hash join', 'select count(*), count(y.s), sum(y.n) from t x left join t y on x.k = y.k and x.id < y.id'],
    [
      'semijoin',
      'select sum(id) from t x where exists (select 1 from t y where x.k = y.k and x.n + x.id < y.n + y.id)',
    ],
    [
      'antijoin',
      'select sum(id) from t x where not exists (select 1 from t y where x.k = y.k and x.n + x.id < y.n + y.id)',
    ],
  ];
  for (const [operator, text] of spilling) {
    it(`spills to disk without leaving the columnar engine: ${operator}`, async () => {
      assert.match(await explained(text), new RegExp(`${operator}.* engine=columnar spilled=\\d+ parts`));
    });
  }

  it('reads only the blocks that can contain the result of ORDER BY with LIMIT', async () => {
    for (const order of ['id', 'id desc']) {
      assert.match(await explained(`select id, s from t where k > 3 order by ${order} limit 3`), /skipped=5\/6 packs/);
    }
    await explained('select k from t order by k limit 3');
    // So few rows match that they never fill the buffer of the top-N.
    assert.match(await explained("select id from t where u like '%abc%' order by id limit 2"), /skipped=5\/6 packs/);
  });

  it('reads only the blocks with the least and the greatest value for MIN and MAX', async () => {
    assert.match(await explained('select min(id), max(id) from t'), /skipped=4\/6 packs/);
  });

  it('an outer hash join filters its build side by the keys of a small probe side', async () => {
    const plan = await explained(
      'select x.id, y.n from (select id, k from t order by id limit 4) x left join t y on x.k = y.id',
    );
    assert.match(plan, /Columnar scan on y.* rows=4 /);
  });

  it('an outer join of a small derived table on two key columns returns the correct rows', async () => {
    const small = '(select id, k from t order by id limit 40) x';
    await explained(`select x.id, y.n from ${small} left join t y on x.k = y.k and x.id = y.id`);
  });

  it('sorts and joins over many storage blocks return strings and high-precision numbers unchanged', async () => {
    await explained('select u, w from t where id % 40 = 7 order by w desc, k, id');
    await explained('select y.u, y.w from t x join (select * from t where id % 40 = 7) y on x.k = y.id');
  });

  it('falls back to row-by-row execution for a window function above the memory quota, and reports that', async () => {
    const plan = await explained('select id, sum(n) over (partition by k order by id) from t order by id');
    assert.match(plan, /Window.* engine=rows fallback="the memory quota was reached"/);
    assert.match(plan, /Columnar scan.* rows=12000 loops=1 engine=columnar/);
  });

  it('returns each row and warning once if the columnar engine cannot represent a number in the last row', async () => {
    await explained('select id, s + 0 from t where cast(pow(b, 2) as signed) + k > 0 or id > 11990');
  });
});
