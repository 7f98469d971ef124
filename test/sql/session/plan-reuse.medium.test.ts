/** Tests which statements share a cached plan. `test/fuzz/plan-cache` compares their results more widely. */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Shoal } from '../../../embedded/index.ts';
import { Choices } from '../../fuzz/choices.ts';
import { CacheComparison } from '../../fuzz/plan-cache/comparison.ts';
import { SqlHarness } from '../support/sql-harness.ts';

let sql: SqlHarness;

before(async () => {
  sql = await SqlHarness.open();
  for (const statement of [
    'SET GLOBAL innodb_stats_auto_recalc = 0',
    'CREATE DATABASE db',
    'USE db',
    'CREATE TABLE t (id INT PRIMARY KEY, name TEXT, email VARCHAR(99), price DECIMAL(10,2), day DATE, doc JSON, KEY (email))',
    "INSERT INTO t (id, doc) WITH RECURSIVE n AS (SELECT 1 i UNION ALL SELECT i + 1 FROM n WHERE i < 20) SELECT i, '{}' FROM n",
  ])
    await sql.query(statement);
});

after(() => sql.close());

const isFromCache = async () => Number((await sql.query('SELECT @@last_plan_from_cache')).rows[0]?.[0]) === 1;
const misses = () => [...sql.session.session.server.planCacheCounts.misses.values()].reduce((a, b) => a + b, 0);

const choices = new Choices(1);
const id = () => choices.between(1, 20);
const text = () => `'${'x'.repeat(choices.below(90))}'`;
const price = () => `${choices.below(10 ** choices.between(1, 6))}.${choices.between(10, 99)}`;
const any = (value: string) => choices.of([value, value, 'NULL', '7', 'TRUE', '1.5']);

for (const [name, mostPlans, draw] of [
  [
    'inserted values',
    2,
    () => `REPLACE INTO t (id, name, email, price) VALUES (99, ${any(text())}, ${any(text())}, ${any(price())})`,
  ],
  ['assigned values', 2, () => `UPDATE t SET name = ${any(text())}, price = ${any(price())} WHERE id = ${id()}`],
  ['operands', 2, () => `SELECT id FROM t WHERE name = ${text()} AND price > ${price()}`],
  ['negative numbers', 3, () => `SELECT id FROM t WHERE price > -${price()}`],
  ['arguments', 4, () => `UPDATE t SET doc = JSON_SET(doc, '$.a', CONCAT(${text()}, ${id()})) WHERE id = 1`],
  ['CASE', 4, () => `UPDATE t SET name = CASE id WHEN ${id()} THEN ${text()} ELSE ${text()} END WHERE id = 1`],
  ['INTERVAL', 4, () => `SELECT id FROM t WHERE day > DATE_SUB('2026-01-${id()}', INTERVAL ${id()} DAY)`],
  ['a select list', 4, () => `SELECT id, ${choices.between(100, 999)} AS tenant FROM t`],
  ['lists', 16, () => `SELECT id FROM t WHERE id IN (${choices.some(choices.between(2, 60), id).join()})`],
] as const) {
  test(`the plans made for varying literals do not grow with the executions: ${name}`, async () => {
    const before = misses();
    for (const executions of [50, 250]) {
      for (let i = 0; i < executions; i++) await sql.query(draw());
      assert.ok(misses() - before <= mostPlans, `${misses() - before} plans`);
    }
    assert.equal(await isFromCache(), true);
  });
}

test('a prepared statement comes to have one plan, wherever it assigns NULL', async () => {
  await sql.query("PREPARE saving FROM 'UPDATE t SET name = ?, email = ?, price = ?, day = ?, doc = ? WHERE id = 2'");
  let plans = 0;
  for (let i = 0; i < 100; i++) {
    const values = [text(), text(), price(), "'2026-01-02'", "'[1]'"].map((value) => choices.of([value, 'NULL']));
    await sql.query(`SET ${values.map((value, at) => `@v${at} = ${value}`).join()}`);
    const planned = misses();
    await sql.query('EXECUTE saving USING @v0, @v1, @v2, @v3, @v4');
    plans += misses() - planned;
    const { rows } = await sql.query('SELECT name, email, price, day, doc FROM t WHERE id = 2');
    assert.deepEqual(
      rows[0],
      values.map((value) => (value === 'NULL' ? null : value.replaceAll("'", ''))),
    );
  }
  assert.ok(plans <= 6, `${plans} plans`);
});

test('literals that decide a result type or a name get plans of their own', async () => {
  for (let round = 0; round < 4; round++)
    for (let digits = 0; digits < 30; digits++) {
      assert.equal(
        String((await sql.query(`SELECT ROUND(0.${'0'.repeat(30)}, ${digits}) AS r`)).rows[0]?.[0]),
        (0).toFixed(digits),
      );
      if (round === 3) assert.equal(await isFromCache(), true);
    }
});

test('a literal that is no time is compared with a TIME column as a string, with a warning', async () => {
  await sql.query('CREATE TABLE shift (start TIME)');
  await sql.query("INSERT INTO shift VALUES ('10:00')");
  for (const [literal, rows, warnings] of [
    ['= "10:00"', 1, 0],
    ['= "10:00:00.0"', 1, 0],
    ['= "10:00:00x"', 0, 1],
    ['> "2020-02-29"', 0, 1],
    ['> ""', 1, 0],
  ] as const) {
    assert.equal((await sql.query(`SELECT * FROM shift WHERE start ${literal}`)).rows.length, rows, literal);
    assert.equal((await sql.query('SHOW WARNINGS')).rows.length, warnings, literal);
  }
});

test('GREATEST of a date and a literal keeps its fraction digits when the literal varies', async () => {
  const greatest = async (operand: string) =>
    (await sql.query(`SELECT GREATEST(TIMESTAMP'2020-01-01 00:00:00', ${operand}) AS latest`)).rows[0]?.[0];
  for (const day of [1, 2, 3]) {
    assert.equal(await greatest(`'2026-01-0${day}'`), `2026-01-0${day} 00:00:00`);
    assert.equal(await greatest(`'2026-01-0${day}' + INTERVAL 1 DAY`), `2026-01-0${day + 1} 00:00:00`);
  }
  assert.equal(await greatest("'2026-01-01 10:00:00.5'"), '2026-01-01 10:00:00.5');
});

test('a literal that is no date is an error, even if no row is compared with it', async () => {
  const query = (day: string) => sql.query(`SELECT id FROM t WHERE id = 1000 AND day > '${day}'`);
  for (const day of ['2026-01-01', '2026-01-02', '2026-01-03']) await query(day);
  await assert.rejects(query('soon'), { errno: 1525 });
});

test('a message quotes the literals of its own execution', async () => {
  for (const factor of [2, 3, 4, 5])
    await assert.rejects(sql.query(`SELECT id FROM t WHERE id < 9223372036854775807 * ${factor}`), {
      message: `BIGINT value is out of range in '(9223372036854775807 * ${factor})'`,
    });
});

test('misses are counted by their reason, and a session can switch the cache off', async () => {
  const counts = sql.session.session.server.planCacheCounts.misses;
  const reasonOf = async (query: string) => {
    counts.clear();
    await sql.query(query);
    return [...counts.keys()].join();
  };
  const query = 'SELECT name FROM t WHERE id > 3';
  assert.deepEqual([await reasonOf(query), await reasonOf(query), await reasonOf(query)], ['new', 'new', '']);
  assert.equal(await reasonOf("SELECT name FROM t WHERE id > '3'"), 'literals');
  await sql.query('ALTER TABLE t ADD COLUMN extra INT');
  assert.equal(await reasonOf(query), 'schema');
  await sql.query('SET tidb_enable_non_prepared_plan_cache = OFF, tidb_enable_prepared_plan_cache = OFF');
  await sql.query("PREPARE s FROM 'SELECT name FROM t'");
  for (const each of [query, query, query, 'EXECUTE s', 'EXECUTE s']) {
    assert.equal(await reasonOf(each), 'uncacheable');
    assert.equal(await isFromCache(), false);
  }
  await sql.query('SET tidb_enable_non_prepared_plan_cache = ON, tidb_enable_prepared_plan_cache = ON');
  for (const expected of [false, true]) {
    await sql.query('EXECUTE s');
    assert.equal(await isFromCache(), expected);
  }
});

test('statements that are seen once, and literals that never repeat, add nothing to the cache', async () => {
  const { cache } = sql.session.session.plans;
  const before = cache.sizeBytes;
  for (let i = 0; i < 100; i++) await sql.query(`SELECT id AS a${i} FROM t WHERE id = 1`);
  for (let i = 0; i < 100; i++) await sql.query(`SELECT id + ${i} FROM t WHERE id = 1`);
  assert.equal(cache.sizeBytes, before);
});

test('random statements have the same results with and without the cache', async () => {
  await using shoal = await Shoal.create();
  const differences: string[] = [];
  const comparison = await CacheComparison.open((await shoal.listen()).url, (text) => differences.push(text));
  await comparison.round(5, 0, () => comparison.progress.statements >= 240);
  await comparison.close();
  assert.deepEqual(differences, []);
  assert.ok(comparison.progress.fromCache > 20);
});
