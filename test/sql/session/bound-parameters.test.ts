/** Tests parameters of the binary protocol. `cases/string-parameters.test` has the conversions of strings. */

import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import mysql, { type Connection, type RowDataPacket } from 'mysql2/promise';
import { type SqlServer, startSqlServer } from './sql-server.ts';

const { TypedParameter: Wire } = mysql;

describe('bound parameters', () => {
  let server: SqlServer;
  let connection: Connection;

  const rows = async (sql: string, values: unknown[] = []): Promise<unknown[][]> =>
    (await connection.execute<RowDataPacket[][]>({ sql, values, rowsAsArray: true }))[0];

  before(async () => {
    server = await startSqlServer();
    connection = await server.connect({ supportBigNumbers: true, bigNumberStrings: true, timezone: 'Z' });
    await connection.query('CREATE DATABASE shop');
    await connection.query('USE shop');
    await connection.query(`CREATE TABLE task (id INT PRIMARY KEY, owner BIGINT, cost DECIMAL(36,18), due DATE,
      note VARCHAR(30), KEY (owner), KEY (cost), KEY (due))`);
    await connection.query(`INSERT INTO task VALUES (1, 7, 1, NULL, NULL),
      (2, 1234567890123456789, 0.123456789012345678, NULL, NULL)`);
    await connection.query(`INSERT INTO task WITH RECURSIVE n (i) AS (SELECT 3 UNION ALL SELECT i + 1 FROM n WHERE i < 300)
      SELECT i, -i, i / 4, '2020-01-01' + INTERVAL i DAY, NULL FROM n`);
  });
  after(() => server.close());

  it('a DOUBLE in one branch does not round the values of the other rows', async () => {
    const sql = 'UPDATE task SET owner = CASE id WHEN ? THEN ? ELSE owner END, cost = IF(id = 1, ?, cost)';
    await rows(sql, [Wire.DOUBLE(1), Wire.DOUBLE(5), Wire.DOUBLE(0.1)]);
    assert.deepEqual(await rows('SELECT owner, cost FROM task WHERE id < 3 ORDER BY id'), [
      ['5', '0.100000000000000000'],
      ['1234567890123456789', '0.123456789012345678'],
    ]);
  });

  it('an unsigned integer beyond the largest BIGINT can be negated', async () => {
    const values = [Wire.LONGLONG.unsigned(2n ** 64n - 1n)];
    assert.deepEqual(await rows('SELECT id + 0.0 + -? FROM task WHERE id = 1', values), [['-18446744073709551614.0']]);
  });

  it('a string that is no time fails a strict DELETE by a TIME column', async () => {
    await connection.query('CREATE TABLE shift (start TIME)');
    await connection.query("INSERT INTO shift VALUES ('10:00')");
    await assert.rejects(rows('DELETE FROM shift WHERE start > ?', ['2020-02-29']), { errno: 1292 });
    await assert.rejects(connection.query("DELETE FROM shift WHERE start < 'noon'"), { errno: 1292 });
    assert.deepEqual(await rows('SELECT start FROM shift'), [['10:00:00']]);
  });

  it('a date that is stored as text has a fraction only if its value has one', async () => {
    for (const text of ['2024-03-01 10:00:00', '2024-03-01 10:00:00.250000']) {
      await rows('UPDATE task SET note = ? WHERE id = 1', [new Date(`${text}Z`)]);
      assert.deepEqual(await rows('SELECT note FROM task WHERE id = 1'), [[text]]);
    }
  });

  it('a string follows a change of the type of its column', async () => {
    await connection.query('CREATE TABLE score (best VARCHAR(5))');
    await connection.query("INSERT INTO score VALUES ('10')");
    assert.deepEqual(await rows('SELECT GREATEST(best, ?) FROM score', ['9']), [['9']]);
    await connection.query('ALTER TABLE score MODIFY best INT');
    assert.deepEqual(await rows('SELECT GREATEST(best, ?) FROM score', ['9']), [['10']]);
  });

  it('a string is converted in the expressions of SET', async () => {
    await rows('SET @sum = (SELECT owner + ? FROM task WHERE id = 2)', ['1']);
    assert.deepEqual(await rows('SELECT CONCAT(@sum)'), [['1234567890123456790']]);
  });

  for (const [condition, value] of [
    ['id = ?', '40'],
    ['id IN (?, 0)', '40.0'],
    ['owner = ?', '-40'],
    ['cost = ?', '10.00'],
    ['due = ?', '2020-2-10'],
    ['due = ?', '2020-02-10 00:00:00'],
  ]) {
    it(`${condition} with the string ${value} reads one row`, async () => {
      assert.deepEqual(await rows(`SELECT id FROM task WHERE ${condition}`, [value]), [[40]]);
      const [[examined] = []] = await rows(`SELECT rows_examined FROM performance_schema.events_statements_history
        WHERE sql_text LIKE 'SELECT id FROM task%' ORDER BY event_id DESC LIMIT 1`);
      assert.ok(Number(examined) <= 2, `it examined ${examined} rows`);
    });
  }
});
