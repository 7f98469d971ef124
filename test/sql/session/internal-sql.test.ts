/** Tests the SQL that the server composes itself, with quotes, backslashes and @ in names and values. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { defined } from '../../../base/index.ts';
import { flightSql } from '../../../base/rpc/index.ts';
import { quoteQualified, quoteStringFor } from '../../../parser/index.ts';
import { catalogQueries } from '../../../sql/protocol/flight/catalog-queries.ts';
import { runWithValues } from '../../../sql/protocol/mysql/bound-query.ts';
import { CapturingWriter } from '../../../sql/session/state/capture.ts';
import { SqlHarness } from '../support/sql-harness.ts';

for (const mode of ['', 'NO_BACKSLASH_ESCAPES']) {
  test(`a quoted or bound string keeps its value with sql_mode '${mode}'`, async (context) => {
    const sql = await SqlHarness.open();
    context.after(() => sql.close());
    const text = 'a\'"\n\0\\';
    await sql.query(`SET sql_mode = '${mode}'`);
    await runWithValues(sql.session, 'SET @bound = ?', [text], new CapturingWriter());
    const quoted = quoteStringFor({ noBackslashEscapes: mode !== '' }, text);
    assert.deepEqual((await sql.query(`SELECT @bound, ${quoted}`)).rows, [[text, text]]);
  });

  test(`Flight SQL finds a table whose name has a backslash with sql_mode '${mode}'`, async (context) => {
    const sql = await SqlHarness.open();
    context.after(() => sql.close());
    const table = "it's\\a_b";
    await sql.query('CREATE DATABASE d');
    await sql.query(`CREATE TABLE ${quoteQualified('d', table)} (id INT PRIMARY KEY)`);
    await sql.query(`SET sql_mode = '${mode}'`);
    const { CommandGetPrimaryKeys: keys, CommandGetTables: tables } = flightSql;
    const filter = { tableNameFilterPattern: "it's\\\\a\\_%", tableTypes: ['TABLE', 'VIEW'] };
    const commands = {
      CommandGetPrimaryKeys: keys.encode(keys.create({ catalog: 'def', dbSchema: 'd', table })).finish(),
      CommandGetTables: tables.encode(tables.create(filter)).finish(),
    };
    for (const [name, command] of Object.entries(commands)) {
      const query = defined(catalogQueries[name], name)(command);
      const writer = new CapturingWriter();
      await runWithValues(sql.session, query.sql, query.values ?? [], writer);
      assert.deepEqual(
        writer.resultRows.map((row) => row[2]),
        [table],
      );
    }
  });
}

test('SHOW CREATE VIEW prints a definer whose user name contains @', async (context) => {
  const sql = await SqlHarness.open();
  context.after(() => sql.close());
  await sql.query('CREATE DATABASE d');
  await sql.query("CREATE USER 'ann@example.com'@'%'");
  await sql.query("CREATE DEFINER = 'ann@example.com'@'%' VIEW d.v AS SELECT 1");
  assert.match(String((await sql.query('SHOW CREATE VIEW d.v')).rows[0]?.[1]), /DEFINER=`ann@example.com`@`%` /);
});

test('SET assigns the values of expressions and parameters even if sql_select_limit is 0', async (context) => {
  const sql = await SqlHarness.open();
  context.after(() => sql.close());
  await sql.query('SET sql_select_limit = 0');
  await runWithValues(sql.session, "SET sql_mode = ?, @a = CONCAT('a', 'b')", ['ANSI_QUOTES'], new CapturingWriter());
  assert.deepEqual((await sql.query('SELECT @@sql_mode, @a LIMIT 1')).rows, [['ANSI_QUOTES', 'ab']]);
});
