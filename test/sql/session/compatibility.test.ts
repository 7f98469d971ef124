/** Nothing is accepted and silently ignored: it works, raises a warning, or is a documented tuning knob. */

import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import {
  isSafelyIgnoredVariable,
  SAFELY_IGNORED_VARIABLES,
  VARIABLES_REPORTED_AS_IGNORED,
} from '../../../sql/session/variables/ignored-variables.ts';
import { findVariable, variableDefinitions } from '../../../sql/session/variables/variable-definition.ts';
import { SqlHarness } from '../support/sql-harness.ts';

const ROOT = join(import.meta.dirname, '..', '..', '..', '..');
/** These files name variables without acting on their values. */
const LISTS = /(variable-definitions|ignored-variables|set-privileges|plan-settings|statement-job|errors|\.test)\.ts$/;

let sql: SqlHarness;

before(async () => {
  sql = await SqlHarness.open();
  for (const each of ['CREATE DATABASE d', 'USE d', 'CREATE TABLE t (id INT PRIMARY KEY)', 'CREATE USER u'])
    await sql.query(each);
});
after(() => sql.close());

async function rowsOf(query: string): Promise<readonly string[]> {
  return (await sql.query(query)).rows.map((row) => row.join(' '));
}

async function warningsOf(statement: string): Promise<readonly string[]> {
  await sql.query(statement);
  return rowsOf('SHOW WARNINGS');
}

function sourceCode(): string {
  const files = ['sql', 'engine'].flatMap((folder) =>
    readdirSync(join(ROOT, folder), { recursive: true, encoding: 'utf8' }).map((file) => join(ROOT, folder, file)),
  );
  return files.map((file) => (file.endsWith('.ts') && !LISTS.test(file) ? readFileSync(file, 'utf8') : '')).join('\n');
}

test('each settable variable takes effect, warns that it does not, or is a harmless tuning option', () => {
  const named = new Set(sourceCode().match(/(?<=')\w+(?=')|(?<=^ +)\w+_\w+(?=: )/gm));
  // The code puts these names together from parts.
  const isUsed = (name: string): boolean =>
    named.has(name) || name === 'character_set_server' || name.startsWith('validate_password.');
  const forgotten = variableDefinitions
    .filter(({ readOnly }) => !readOnly)
    .map(({ name }) => name)
    .filter((name) => !isUsed(name) && !VARIABLES_REPORTED_AS_IGNORED.includes(name) && !isSafelyIgnoredVariable(name));
  assert.deepEqual(forgotten, []);
});

test('the manual lists the variables without effect, both those that warn and the harmless ones', () => {
  const [reported = '', harmless = ''] = readFileSync(join(ROOT, 'docs/reference/compatibility.md'), 'utf8').split(
    '## Harmless tuning knobs',
  );
  assert.deepEqual(
    VARIABLES_REPORTED_AS_IGNORED.filter(
      (name) => findVariable(name) === undefined || !reported.includes(`\`${name}\``),
    ),
    [],
  );
  assert.deepEqual(
    SAFELY_IGNORED_VARIABLES.filter((pattern) => !harmless.includes(`\`${pattern}\``)),
    [],
  );
});

/** Each statement with the error that refuses it. */
const REPORTED: readonly (readonly [string, number])[] = [
  ['SET GLOBAL binlog_encryption = ON', 3794],
  ['SET default_table_encryption = ON', 1235],
  ['SET max_join_size = 10', 1235],
  ['SET TRANSACTION ISOLATION LEVEL READ UNCOMMITTED', 1235],
  ['SET SESSION TRANSACTION ISOLATION LEVEL READ UNCOMMITTED', 1235],
  ['SET GLOBAL TRANSACTION ISOLATION LEVEL READ UNCOMMITTED', 1235],
  ["SET PERSIST_ONLY transaction_isolation = 'read-uncommitted'", 1235],
  ['SET @@tx_isolation = 0', 1235],
  ['SET transaction_isolation = DEFAULT', 1235],
  ['SELECT /*+ SET_VAR(sql_auto_is_null = 1) */ id FROM t WHERE id = 1', 1235],
  ['DELETE /*+ SET_VAR(max_join_size = 1) */ FROM t', 1235],
  ['SELECT * FROM t TABLESAMPLE REGIONS()', 1235],
  ["CREATE TABLE secret (id INT) ENCRYPTION='Y'", 3185],
  ["CREATE TEMPORARY TABLE own (id INT) ENCRYPTION='y'", 3185],
  ['CREATE DATABASE frozen READ ONLY = 1', 1235],
  ['CREATE TABLE wide (a VARCHAR(9000), b VARCHAR(9000))', 1118],
  ["CREATE USER two IDENTIFIED BY 'a' AND IDENTIFIED BY 'b'", 1235],
  ['GRANT SELECT ON d.* TO u REQUIRE SSL', 1064],
  ["GRANT SELECT ON d.* TO u IDENTIFIED BY 'a'", 1064],
];

test('an option without effect is refused under shoal_strict_compatibility, and otherwise raises one warning', async () => {
  for (const [statement, errno] of REPORTED) {
    await sql.query('SET shoal_strict_compatibility = ON');
    await assert.rejects(sql.query(statement), { errno }, statement);
    await sql.query('SET shoal_strict_compatibility = OFF');
    const warnings = await warningsOf(statement);
    assert.equal(warnings.length, 1, statement);
    assert.match(warnings.join(), /^Warning \d+ (.* has no effect|MySQL replicas cannot follow)/);
  }
});

test('a SET of several variables changes none if strict compatibility mode refuses one of them', async () => {
  await sql.query('SET shoal_strict_compatibility = ON, @kept = 1');
  await assert.rejects(sql.query('SET @kept = 2, sql_auto_is_null = 1'), { errno: 1235 });
  assert.deepEqual(await rowsOf('SELECT @kept, @@sql_auto_is_null'), ['1 0']);
  await sql.query('SET shoal_strict_compatibility = OFF');
});

test('settings that match what the server does anyway, or only tune speed, raise no compatibility warning', async () => {
  for (const statement of [
    'SET GLOBAL binlog_encryption = OFF, max_connect_errors = 100000, innodb_flush_log_at_trx_commit = 2',
    "SET sql_auto_is_null = 0, unique_checks = 0, sql_big_selects = 1, transaction_isolation = 'READ-COMMITTED'",
    "CREATE TABLE plain (id INT) ENGINE=MyISAM ENCRYPTION='N' STATS_PERSISTENT=0",
    'SELECT /*+ SET_VAR(sort_buffer_size = 16M) */ 1',
    'CREATE PROCEDURE handled() BEGIN DECLARE EXIT HANDLER FOR SQLEXCEPTION DO 1; END',
  ])
    assert.deepEqual(await warningsOf(statement), [], statement);
});

test('a second authentication factor does not replace the password of the account', async () => {
  const hash = "SELECT authentication_string FROM mysql.user WHERE user = 'u'";
  const first = await rowsOf(hash);
  await sql.query("ALTER USER u ADD 2 FACTOR IDENTIFIED BY 'second'");
  assert.deepEqual(await rowsOf(hash), first);
});

test('sql_notes = OFF suppresses notes', async () => {
  await sql.query('SET sql_notes = OFF');
  assert.deepEqual(await warningsOf('DROP TABLE IF EXISTS missing'), []);
  await sql.query('SET sql_notes = ON');
});

test('a constant TIMESTAMP default means the same instant after the session time zone changes', async () => {
  await sql.query("SET time_zone = '+09:00'");
  await sql.query("CREATE TABLE zoned (at TIMESTAMP DEFAULT '2020-01-01 12:00:00')");
  await sql.query("SET time_zone = '+00:00'");
  for (const row of ['()', '(DEFAULT)']) await sql.query(`INSERT INTO zoned VALUES ${row}`);
  assert.deepEqual(await rowsOf('SELECT DISTINCT at, DEFAULT(at) FROM zoned'), [
    '2020-01-01 03:00:00 2020-01-01 03:00:00',
  ]);
  for (const shown of ['SHOW CREATE TABLE zoned', 'SHOW COLUMNS FROM zoned'])
    assert.match((await rowsOf(shown)).join(), /2020-01-01 03:00:00/);
});

test('a new AUTO_INCREMENT column numbers existing rows in clustered index order, as in InnoDB', async () => {
  await sql.query('CREATE TABLE numbered (name CHAR(1) NOT NULL UNIQUE)');
  await sql.query("INSERT INTO numbered VALUES ('c'), ('a'), ('b')");
  await sql.query('ALTER TABLE numbered ADD id INT AUTO_INCREMENT PRIMARY KEY, AUTO_INCREMENT = 7');
  assert.deepEqual(await rowsOf('SELECT * FROM numbered ORDER BY id'), ['a 7', 'b 8', 'c 9']);
});
