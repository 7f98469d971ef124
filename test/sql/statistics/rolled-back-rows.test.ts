import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SqlHarness } from '../support/sql-harness.ts';

test('a rollback restores the estimated row counts', async (context) => {
  const sql = await SqlHarness.open();
  context.after(() => sql.close());
  const countsAfter = async (...statements: readonly string[]): Promise<string> => {
    for (const statement of statements) await sql.query(statement);
    const counts = "SELECT table_rows FROM information_schema.tables WHERE table_schema = 'shop' ORDER BY table_name";
    return (await sql.query(counts)).rows.join();
  };
  const loaded = await countsAfter(
    'SET GLOBAL innodb_stats_auto_recalc = OFF',
    'CREATE DATABASE shop',
    'USE shop',
    'CREATE TABLE buyer (id INT PRIMARY KEY)',
    'CREATE TABLE sale (id INT PRIMARY KEY, buyer INT, FOREIGN KEY (buyer) REFERENCES buyer (id) ON DELETE CASCADE)',
    'INSERT INTO buyer VALUES (1), (2), (3)',
    'INSERT INTO sale VALUES (1, 1), (2, 1)',
  );
  assert.equal(loaded, '3,2');
  assert.equal(await countsAfter('BEGIN', 'DELETE FROM buyer'), '0,0');
  assert.equal(await countsAfter('ROLLBACK'), '3,2');
  assert.equal(await countsAfter('BEGIN', 'INSERT INTO buyer VALUES (4)', 'SAVEPOINT s', 'DELETE FROM sale'), '4,0');
  assert.equal(await countsAfter('ROLLBACK TO s', 'ROLLBACK TO s'), '4,2');
  assert.equal(await countsAfter('COMMIT', 'BEGIN', 'DELETE FROM sale', 'ROLLBACK'), '4,2');
});
