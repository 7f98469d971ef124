/** Tests that random queries over all column types give the same results on columnar replicas and the row store. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pause, realEnv, SeededRandom } from '../../../base/index.ts';
import { SqlError } from '../../../engine/index.ts';
import { QueryMaker, TABLES } from '../pushdown/random-queries.ts';
import { columnarProgram } from '../support/columns.ts';
import { SqlHarness } from '../support/sql-harness.ts';
import { type ColumnarServer, startColumnarServer } from './columnar-server.ts';
import { startSeveralNodes } from './memory-nodes.ts';
import { OperatorQueryMaker } from './operator-queries.ts';
import { TYPED_TABLE, TypedQueryMaker } from './typed-queries.ts';

const QUERIES = Number(process.env['COLUMNAR_QUERIES'] ?? 150);
const SEED = Number(process.env['SEED'] ?? 1);

/** Which of several equal texts is answered, and the last digits of doubles, depend on the order of the rows. */
function comparable(value: string | null): string | null {
  if (value === null) return null;
  if (/^-?\d[\d.]*(e[+-]?\d+)?$/.test(value)) return Number(value).toPrecision(9);
  return value.normalize('NFD').replace(/\p{M}/gu, '').toLowerCase().trimEnd();
}

async function outcome(sql: SqlHarness, text: string): Promise<unknown> {
  try {
    const { columns, rows } = await sql.query(text);
    const texts = rows.map((row) => JSON.stringify(row.map(comparable)));
    return { columns, rows: text.includes(' order by ') ? texts.length : texts.sort() };
  } catch (error) {
    if (error instanceof SqlError && error.errno !== 1815) return { errno: error.errno };
    throw error;
  }
}

async function orderedOutcome(sql: SqlHarness, text: string): Promise<unknown> {
  const { columns, rows } = await sql.query(text);
  return { columns, rows: rows.map((row) => JSON.stringify(row.map(comparable))) };
}

test(`random columnar queries match the row store, seed ${SEED}`, async (context) => {
  const server = await startColumnarServer();
  context.after(() => server.close());
  await compareAnswers(server, QUERIES);
});

test(`random columnar queries on three threads match the row store, seed ${SEED}`, async (context) => {
  const server = await startColumnarServer(undefined, columnarProgram('threads'));
  context.after(() => server.close());
  await compareAnswers(server, QUERIES);
});

test(`random queries on two columnar nodes match the row store, seed ${SEED}`, async (context) => {
  const server = await startSeveralNodes(2);
  context.after(() => server.close());
  await compareAnswers(server, QUERIES);
});

test(`random columnar queries over high-precision numbers and collations match the row store, seed ${SEED}`, async (context) => {
  const server = await startColumnarServer(undefined, { ...columnarProgram('small-batches'), copiesMegabytes: 8 });
  context.after(() => server.close());
  const sql = SqlHarness.over(server.sql, 1001);
  const maker = new TypedQueryMaker(new SeededRandom(SEED));
  await sql.query('create database d');
  await sql.query('use d');
  await sql.query(TYPED_TABLE);
  await sql.query(maker.rows(40));
  // This row fills the shared dictionaries, so that later blocks get their own.
  await sql.query("update typed set plain = repeat('z', 600000), padded = repeat('z', 600000) where id = 10");
  await sql.query('alter table typed set tiflash replica 1');
  while ((await sql.query('select * from information_schema.tiflash_replica where AVAILABLE = 0')).rows.length > 0) {
    await pause(realEnv.timers, 20);
  }
  await sql.query('delete from typed where id = 10');
  for (let at = 0; at < QUERIES; at++) {
    const text = maker.query();
    await sql.query("set tidb_isolation_read_engines = 'tiflash'");
    const columns = await exactOutcome(sql, text);
    await sql.query("set tidb_isolation_read_engines = 'tikv'");
    assert.deepEqual(columns, await exactOutcome(sql, text), `seed ${SEED}, query ${at}: ${text}`);
  }
  assert.deepEqual(server.failures, []);
});

async function exactOutcome(sql: SqlHarness, text: string): Promise<unknown> {
  try {
    const rows = (await sql.query(text)).rows.map((row) => JSON.stringify(row));
    // A join need not evaluate one side if the other is empty.
    const isJoin = text.includes(' as b ');
    const warnings = isJoin ? [] : (await sql.query('show warnings')).rows.map((row) => row.join(' '));
    return { rows: text.endsWith('order by v, id') ? rows : rows.sort(), warnings: [...new Set(warnings)].sort() };
  } catch (error) {
    if (error instanceof SqlError && error.errno !== 1815) return { errno: error.errno };
    throw error;
  }
}

async function compareAnswers(server: Pick<ColumnarServer, 'sql' | 'failures'>, queries: number): Promise<void> {
  const sql = SqlHarness.over(server.sql, 1001);
  await sql.query('create database d');
  await sql.query('use d');
  const maker = new QueryMaker(new SeededRandom(SEED));
  await maker.fill(sql, 150);
  for (const definition of TABLES) {
    await sql.query(`alter table ${/table (\w+)/.exec(definition)?.[1]} set tiflash replica 1`);
  }
  while ((await sql.query('select * from information_schema.tiflash_replica where AVAILABLE = 0')).rows.length > 0) {
    await pause(realEnv.timers, 20);
  }
  for (let at = 0; at < queries; at++) {
    const text = maker.query();
    // Without a whole order any rows will do.
    if (text.includes(' limit ')) continue;
    await sql.query("set tidb_isolation_read_engines = 'tiflash'");
    const columns = await outcome(sql, text);
    await sql.query("set tidb_isolation_read_engines = 'tikv'");
    assert.deepEqual(columns, await outcome(sql, text), `seed ${SEED}, query ${at}: ${text}`);
  }
  const operators = new OperatorQueryMaker(new SeededRandom(SEED));
  for (let at = 0; at < queries / 2; at++) {
    const text = operators.query();
    await sql.query("set tidb_isolation_read_engines = 'tiflash'");
    const columns = await orderedOutcome(sql, text);
    await sql.query("set tidb_isolation_read_engines = 'tikv'");
    assert.deepEqual(columns, await orderedOutcome(sql, text), `seed ${SEED}, operator query ${at}: ${text}`);
  }
  assert.deepEqual(server.failures, []);
}
