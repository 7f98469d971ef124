/** The work and the result of a function depend on its values, never on the length that their column declares. */

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { aggregateNames } from '../../../engine/expression/aggregate/descriptor.ts';
import { findFunction, functionNames } from '../../../engine/expression/registry.ts';
import { SqlError } from '../../../engine/index.ts';
import { SqlHarness } from '../support/sql-harness.ts';

const MAX_PACKET_BYTES = 4096;

function* callsOf(column: string) {
  for (const name of functionNames()) {
    const { minArgs, maxArgs } = findFunction(name)!;
    for (let count = Math.max(1, minArgs); count <= Math.min(maxArgs, minArgs + 2); count++)
      yield `${name}(${new Array(count).fill(column)})`;
  }
  for (const name of aggregateNames()) {
    const call = name === 'json_objectagg' ? `${name}('key', ${column})` : `${name}(${column})`;
    yield* [call, `${call} OVER (ORDER BY id)`];
  }
  yield* ['&', '|', '^', '<<', '>>'].map((operator) => `${column} ${operator} ${column}`);
  yield* [`INSERT(${column}, 1, 1, ${column})`, `MAKE_SET(3, ${column}, ${column})`];
  yield* [`~${column}`, `CAST(${column} AS BINARY)`, `CONVERT(${column} USING utf32)`];
}

async function open(t: TestContext) {
  const sql = await SqlHarness.open(undefined, undefined, { max_allowed_packet: MAX_PACKET_BYTES });
  t.after(() => sql.close());
  await sql.query('CREATE DATABASE lengths');
  await sql.query('CREATE TABLE lengths.t (id INT PRIMARY KEY, b LONGBLOB, s LONGTEXT, j JSON)');
  return sql;
}

/** Returns the calls with a result of more than `limit` bytes. A call may fail, but only with an SQL error. */
async function callsLongerThan(sql: SqlHarness, limit: number, columns: string[]) {
  const long = [];
  let succeeded = 0;
  for (const call of columns.flatMap((column) => [...callsOf(column)])) {
    try {
      const { rows } = await sql.query(`SELECT LENGTH(${call}) FROM lengths.t GROUP BY id`);
      if (rows.some(([length]) => Number(length) > limit)) long.push(call);
      succeeded++;
    } catch (error) {
      assert.ok(error instanceof SqlError, `${call}: ${error}`);
    }
  }
  assert.ok(succeeded > 200 * columns.length);
  return long;
}

test('function results stay short for NULL or empty BLOB, TEXT and JSON values, despite the huge declared length', async (t) => {
  const sql = await open(t);
  await sql.query(`INSERT INTO lengths.t VALUES (1, NULL, NULL, NULL), (2, '', '', '""')`);
  await assert.rejects(sql.query('EXPLAIN SELECT BIT_AND(b) FROM lengths.t'), { errno: 3514 });
  assert.deepEqual(await callsLongerThan(sql, 255, ['b', 's', 'j']), []);
});

test('string functions return no more than max_allowed_packet', async (t) => {
  const sql = await open(t);
  await sql.query(`INSERT INTO lengths.t VALUES (1, REPEAT('''', 4000), REPEAT('"', 4000), NULL)`);
  const long = await callsLongerThan(sql, MAX_PACKET_BYTES, ['b', 's']);
  // MySQL does not limit HEX, JSON_QUOTE and CONVERT either. JSON documents are limited by the memory quota.
  assert.deepEqual([...new Set(long.map((call) => call.split('(')[0]))].sort(), [
    'CONVERT',
    'hex',
    'json_array',
    'json_arrayagg',
    'json_object',
    'json_objectagg',
    'json_quote',
  ]);
});
