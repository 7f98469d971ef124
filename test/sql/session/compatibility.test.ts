/** Nothing is accepted and silently ignored: it works, is refused, or cannot change a result, an access or a retention. */

import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { inTransaction } from '../../../sql/metadata/metadata-transaction.ts';
import {
  isSafelyIgnoredVariable,
  SAFELY_IGNORED_VARIABLES,
  VARIABLES_REPORTED_AS_IGNORED,
} from '../../../sql/session/variables/ignored-variables.ts';
import { PersistedVariables, persistingWriter } from '../../../sql/session/variables/persisted-variables.ts';
import { findVariable, variableDefinitions } from '../../../sql/session/variables/variable-definition.ts';
import { SqlHarness } from '../support/sql-harness.ts';
import { openTestStorage } from '../support/test-storage.ts';

const ROOT = join(import.meta.dirname, '..', '..', '..', '..');
/** These files name variables without acting on their values. */
const LISTS = /(variable-definitions|ignored-variables|set-privileges|plan-settings|statement-job|errors|\.test)\.ts$/;
const HASH = '*14E65567ABDB5135D0CFD9A70B3032C179A49EE7';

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

test('each settable variable takes effect, is refused, or is a harmless tuning option', () => {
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

test('the manual lists the variables without effect, both those that are refused and the harmless ones', () => {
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
const REFUSED: readonly (readonly [string, number])[] = [
  ['SET GLOBAL binlog_encryption = ON', 3794],
  ['SET PERSIST_ONLY innodb_redo_log_encrypt = ON', 1235],
  ['SET default_table_encryption = ON', 1235],
  ["SET GLOBAL ssl_cipher = 'ECDHE-RSA-AES256-GCM-SHA384'", 1235],
  ["SET GLOBAL ssl_crl = 'crl.pem'", 1235],
  ['SET GLOBAL relay_log_purge = OFF', 1235],
  ['SET default_storage_engine = BLACKHOLE', 1235],
  ["SET sql_mode = 'PAD_CHAR_TO_FULL_LENGTH'", 1235],
  ["SET innodb_ft_user_stopword_table = 'd/t'", 1235],
  ['SET rand_seed1 = 7', 1235],
  ["SET session_track_transaction_info = 'STATE'", 1235],
  ['SELECT /*+ SET_VAR(sql_auto_is_null = 1) */ id FROM t WHERE id = 1', 1235],
  ['SELECT * FROM t TABLESAMPLE BERNOULLI(10)', 1064],
  ['WITH c AS (SELECT 1) SELECT * FROM c TABLESAMPLE SYSTEM(10)', 1064],
  ['CREATE VIEW sampled AS SELECT * FROM t TABLESAMPLE REGIONS()', 1064],
  ["CREATE TABLE secret (id INT) ENCRYPTION='Y'", 3185],
  ["CREATE TEMPORARY TABLE own (id INT) ENCRYPTION='y'", 3185],
  ["ALTER TABLE t ENCRYPTION='yes'", 3184],
  ["ALTER DATABASE d ENCRYPTION='Y'", 3185],
  ["CREATE TABLE placed (id INT) DATA DIRECTORY='/vault' ENGINE=BLACKHOLE", 1235],
  ["CREATE TABLE placed (id INT) DATA DIRECTORY='/vault'", 3121],
  ['CREATE TABLE placed (id INT) TABLESPACE vault', 3510],
  ['ALTER TABLE t ENGINE=BLACKHOLE', 1235],
  ['CREATE GLOBAL TEMPORARY TABLE g (id INT) ON COMMIT DELETE ROWS', 1064],
  ['CREATE DATABASE frozen READ ONLY = 1', 1064],
  ["CREATE USER two IDENTIFIED BY 'a' AND IDENTIFIED BY 'b'", 1235],
  ["ALTER USER u ADD 2 FACTOR IDENTIFIED BY 'second'", 1235],
  ['GRANT PROXY ON root@localhost TO u', 1235],
  ['GRANT SELECT ON d.* TO u REQUIRE SSL', 1064],
  ['GRANT SELECT ON d.* TO u WITH MAX_USER_CONNECTIONS 1', 1064],
  ["GRANT SELECT ON d.* TO u IDENTIFIED BY 'a'", 1064],
  [`GRANT SELECT ON d.* TO u IDENTIFIED BY PASSWORD '${HASH}'`, 1064],
  ['GRANT SELECT ON d.* TO u DISCARD OLD PASSWORD', 1064],
];

test('a protection or a result that Shoal would not give is refused', async () => {
  for (const [statement, errno] of REFUSED) await assert.rejects(sql.query(statement), { errno }, statement);
  assert.deepEqual(await rowsOf('SHOW GRANTS FOR u'), ['GRANT USAGE ON *.* TO `u`@`%`']);
  assert.deepEqual(await rowsOf('SHOW TABLES'), ['t']);
});

test('a SET of several variables changes none if one of them is refused', async () => {
  await sql.query('SET @kept = 1');
  await assert.rejects(sql.query('SET @kept = 2, sql_auto_is_null = 1'), { errno: 1235 });
  assert.deepEqual(await rowsOf('SELECT @kept, @@sql_auto_is_null'), ['1 0']);
});

test('each variable without effect can be set to the value that it shows', async () => {
  for (const name of VARIABLES_REPORTED_AS_IGNORED) {
    const scope = findVariable(name)?.hasSession === true ? 'session' : 'global';
    assert.deepEqual(await warningsOf(`SET @@${scope}.${name} = @@${scope}.${name}`), [], name);
  }
});

test('what cannot change a result only raises a warning, also under shoal_strict_compatibility', async () => {
  await sql.query('SET shoal_strict_compatibility = ON');
  for (const statement of ['SET SESSION TRANSACTION ISOLATION LEVEL READ UNCOMMITTED', "SET lc_messages = 'de_DE'"])
    assert.match((await warningsOf(statement)).join(), /^Warning 1618 .* has no effect/, statement);
  await assert.rejects(sql.query('CREATE TABLE wide (a VARCHAR(9000), b VARCHAR(9000))'), { errno: 1118 });
  await sql.query('SET shoal_strict_compatibility = OFF');
});

test('a replayed binlog keeps its clauses and settings, and a view from it stays readable', async () => {
  await sql.query('SET pseudo_slave_mode = ON');
  for (const statement of [
    'SET sql_auto_is_null = 1, sql_auto_is_null = 0',
    "CREATE TABLE replayed (id INT) ENCRYPTION='Y'",
  ])
    assert.match((await warningsOf(statement)).join(), /Warning 1618 .* has no effect/, statement);
  await sql.query('CREATE VIEW sampled AS SELECT * FROM t TABLESAMPLE REGIONS()');
  await assert.rejects(sql.query('SET require_row_format = ON'), { errno: 1235 });
  await sql.query('SET pseudo_slave_mode = OFF');
  assert.deepEqual(await rowsOf('SELECT COUNT(*) FROM sampled'), ['0']);
});

test("the GRANTs of MariaDB's dumps load, because they only repeat what the account has", async () => {
  const options = 'REQUIRE SSL WITH MAX_USER_CONNECTIONS 3';
  await sql.query(`CREATE USER dumped IDENTIFIED WITH mysql_native_password AS '${HASH}' ${options}`);
  await sql.query(`GRANT USAGE ON *.* TO dumped IDENTIFIED BY PASSWORD '${HASH}' ${options}`);
  await sql.query("GRANT PROXY ON ''@'%' TO dumped WITH GRANT OPTION");
  await assert.rejects(sql.query('GRANT USAGE ON *.* TO dumped REQUIRE NONE'), { errno: 1064 });
});

test('persisted values without effect are not applied, and can be reset', async () => {
  const storage = await openTestStorage();
  await inTransaction(storage, async (transaction) => {
    const values = {
      binlog_encryption: 1,
      expire_logs_days: 1,
      sql_mode: 'ANSI_QUOTES,PAD_CHAR_TO_FULL_LENGTH',
      max_error_count: 7,
    };
    for (const [name, value] of Object.entries(values)) await persistingWriter(name, value)(transaction);
  });
  const started = await SqlHarness.open(storage);
  const { rows } = await started.query('SELECT @@binlog_encryption, @@expire_logs_days, @@sql_mode, @@max_error_count');
  assert.deepEqual(rows, [['0', '0', 'ANSI_QUOTES', '7']]);
  const persisted = new PersistedVariables(storage);
  await persisted.reload();
  assert.deepEqual(persisted.ignoredNames(), ['binlog_encryption', 'expire_logs_days', 'sql_mode']);
  await started.query('RESET PERSIST');
  await persisted.reload();
  assert.deepEqual(persisted.ignoredNames(), []);
  await started.close();
});

test('a deprecated variable sets its successor', async () => {
  await sql.query('SET GLOBAL expire_logs_days = 0, GLOBAL slave_net_timeout = 5');
  assert.deepEqual(await rowsOf('SELECT @@binlog_expire_logs_seconds, @@replica_net_timeout, @@slave_net_timeout'), [
    '2592000 5 5',
  ]);
  await sql.query('SET PERSIST expire_logs_days = 90');
  assert.deepEqual(await rowsOf('SELECT * FROM performance_schema.persisted_variables'), [
    'binlog_expire_logs_seconds 7776000',
  ]);
  await sql.query('RESET PERSIST expire_logs_days');
  assert.deepEqual(await rowsOf('SELECT * FROM performance_schema.persisted_variables'), []);
});

test('max_join_size refuses a big query, as `mysql --safe-updates` expects', async () => {
  await sql.query('CREATE TABLE ten (n INT PRIMARY KEY)');
  await sql.query('INSERT INTO ten VALUES (0), (1), (2), (3), (4), (5), (6), (7), (8), (9)');
  const big = 'SELECT COUNT(*) FROM ten a, ten b, ten c';
  assert.deepEqual(await rowsOf(big), ['1000']);
  await assert.rejects(sql.query(big.replace('SELECT', 'SELECT /*+ SET_VAR(max_join_size = 100) */')), { errno: 1104 });
  await sql.query('SET max_join_size = 100');
  await assert.rejects(sql.query(big), { errno: 1104 });
  await sql.query(`EXPLAIN ${big}`);
  assert.deepEqual(await rowsOf('SELECT COUNT(*) FROM ten'), ['10']);
  await sql.query('SET sql_big_selects = ON');
  assert.deepEqual(await rowsOf(big), ['1000']);
});

test('max_prepared_stmt_count limits the prepared statements', async () => {
  await sql.query('SET GLOBAL max_prepared_stmt_count = 1');
  await sql.query("PREPARE one FROM 'DO 1'");
  await assert.rejects(sql.query("PREPARE two FROM 'DO 2'"), { errno: 1461 });
  await sql.query('DEALLOCATE PREPARE one');
  await sql.query("PREPARE two FROM 'DO 2'");
  await sql.query('SET GLOBAL max_prepared_stmt_count = DEFAULT');
});

test('rows can only be added to an ARCHIVE table', async () => {
  await sql.query('CREATE TABLE trail (n INT) ENGINE=ARCHIVE');
  await sql.query('INSERT INTO trail VALUES (1)');
  for (const statement of ['UPDATE trail SET n = 2', 'DELETE FROM trail', 'TRUNCATE trail'])
    await assert.rejects(sql.query(statement), { errno: 1031 }, statement);
  assert.deepEqual(await rowsOf('SELECT n FROM trail'), ['1']);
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
