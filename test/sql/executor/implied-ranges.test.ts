/** Tests that conditions on monotonic functions of a column prune partitions, and lose no rows. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SqlHarness } from '../support/sql-harness.ts';

const STARTS = ['2024-01-01', '2024-03-01', '2025-01-01'];
const DATES = [
  '2023-12-31 23:30:00',
  '2024-00-00',
  '2024-01-01',
  '2024-02-31',
  '2024-03-01',
  '2024-12-31 23:59:59',
  '2025-01-01',
];

/** Each scheme has the filters to try, and the partitions that they read. */
const SCHEMES: readonly (readonly [type: string, by: string, filters: Readonly<Record<string, string>>])[] = [
  [
    'datetime',
    'to_days',
    { 'year(d) = 2025': 'p0,p3', "date_format(d, '%Y-%m') = '2024-02'": 'p0,p1,p2', 'to_days(d) = 739312': 'p0,p2' },
  ],
  [
    'datetime',
    'year',
    { 'year(d) = year(now())': 'p1', "date(d) = '2023-12-31'": 'p0', 'year(d) in (2023, 2025)': 'p0,p2' },
  ],
  [
    'date',
    '',
    {
      'year(d) = 2024': 'p0,p1,p2',
      'date(d) = curdate()': 'p2',
      "datediff(d, '2024-03-02') = 0": 'p1,p2',
      "year(d) = 2024 and d >= '2024-03-01'": 'p2',
    },
  ],
  [
    'timestamp',
    'unix_timestamp',
    { 'year(d) = 2024': 'p1,p2', 'not d + interval 1 day <= now()': 'p1,p2,p3', 'date(d) = @day': 'p3' },
  ],
];

for (const [type, by, filters] of SCHEMES) {
  test(`conditions on functions of a ${type} column prune RANGE partitions by ${by || 'the column'}`, async (context) => {
    const sql = await SqlHarness.open();
    context.after(() => sql.close());
    await sql.query('create database pruned');
    await sql.query('use pruned');
    await sql.query(
      "set sql_mode = 'ALLOW_INVALID_DATES', time_zone = 'Europe/Berlin', timestamp = 1709290000, @day = '2025-01-01'",
    );
    const starts = STARTS.filter((start) => by !== 'year' || start.endsWith('01-01'));
    const bounds = [...starts.map((start) => (by ? `${by}('${start}')` : `'${start}'`)), 'maxvalue'];
    await sql.query(`create table t (d ${type}) partition by range ${by ? `(${by}(d))` : 'columns (d)'}
      (${bounds.map((bound, at) => `partition p${at} values less than (${bound})`).join()})`);
    await sql.query(`insert into t values (null), ${DATES.map((date) => `('${date}')`).join()}`);
    for (const [filter, partitions] of Object.entries(filters)) {
      const query = `select count(*) from t where ${filter}`;
      assert.equal((await sql.query(`explain format=traditional ${query}`)).rows[0]![3], partitions, filter);
      assert.deepEqual(
        (await sql.query(query)).rows,
        (await sql.query(`select count(if(${filter}, 1, null)) from t`)).rows,
        filter,
      );
    }
  });
}
