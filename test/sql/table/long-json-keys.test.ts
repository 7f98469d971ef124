import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SqlHarness } from '../support/sql-harness.ts';

test('a JSON key of 65,535 bytes is stored whole, and a longer one raises error 3151', async (context) => {
  const sql = await SqlHarness.open();
  context.after(() => sql.close());
  await sql.query('CREATE DATABASE d');
  await sql.query('CREATE TABLE d.t (j JSON)');
  await sql.query("INSERT INTO d.t VALUES (JSON_OBJECT(REPEAT('a', 65535), 1))");
  await assert.rejects(sql.query("INSERT INTO d.t VALUES (JSON_OBJECT(REPEAT('é', 32768), 1))"), { errno: 3151 });
  assert.equal(String((await sql.query('SELECT LENGTH(j) FROM d.t')).rows), '65542');
});
