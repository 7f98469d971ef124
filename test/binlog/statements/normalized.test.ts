/**
 * Tests how statements that a MySQL replica could not run as written are rewritten for the binlog. The `replica` suite
 * uses a real replica.
 */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { EVENT, readQuery } from '../../../binlog/index.ts';
import { OPTION } from '../../../binlog/translate/status-variables.ts';
import { eventLines } from './event-lines.ts';
import { openLoggedServer } from './logged-server.ts';

let server: Awaited<ReturnType<typeof openLoggedServer>>;

before(async () => {
  server = await openLoggedServer();
  await server.log(['CREATE DATABASE d', 'USE d', 'CREATE TABLE t (id INT PRIMARY KEY)', 'INSERT INTO t VALUES (1)']);
});
after(() => server.close());

/** Returns the texts of the statement's events, with 'rows' for inserted and 'updates' for updated rows. */
async function logOf(sql: string): Promise<readonly string[]> {
  const events = await server.log([], async () => void (await server.sql.query(sql)));
  return events.flatMap(({ type, body, flags }) =>
    type === EVENT.query
      ? [readQuery(body, flags).text]
      : type === EVENT.writeRows
        ? ['rows']
        : type === EVENT.updateRows
          ? ['updates']
          : [],
  );
}

test('statements that make MySQL copy a TIMESTAMP default are logged with the time zone UTC', async () => {
  await server.log([
    `CREATE TABLE dated (id INT PRIMARY KEY, at TIMESTAMP NULL DEFAULT '2024-11-03 03:45:00+00:00')
       PARTITION BY RANGE (id) (PARTITION a VALUES LESS THAN (10))`,
  ]);
  for (const sql of [
    'ALTER TABLE dated ADD n INT',
    'CREATE INDEX n ON dated (n)',
    'ALTER TABLE dated ADD PARTITION (PARTITION b VALUES LESS THAN (20))',
    'CREATE TABLE dated_too LIKE dated',
  ]) {
    const events = await server.log([], async () => void (await server.sql.query(sql)));
    const queries = events.filter(({ type }) => type === EVENT.query).map(({ body, flags }) => readQuery(body, flags));
    assert.deepEqual(
      queries.map(({ text, timeZone }) => [text, timeZone]),
      [[sql, '+00:00']],
    );
  }
});

test('a change that may alter the values of a foreign key column is logged with foreign key checks off', async () => {
  await server.log(['CREATE TABLE tree (id INT UNIQUE, up INT, n INT, FOREIGN KEY (up) REFERENCES tree (id))']);
  for (const [action, skipsChecks] of [
    ['ADD PRIMARY KEY (id)', true],
    ['MODIFY id INT AUTO_INCREMENT', true],
    ['MODIFY up INT NOT NULL', true],
    ['MODIFY up INT NULL', false],
    ['MODIFY n BIGINT NOT NULL', false],
  ] as const) {
    const lines = eventLines(await server.log([`ALTER TABLE tree ${action}`]));
    assert.equal(lines.join().includes(`options=${OPTION.noForeignKeyChecks}`), skipsChecks, action);
  }
});

test('DDL with versioned comments is logged without unmatched comment delimiters', async () => {
  const partitioned = 'CREATE TABLE p (id INT) /*!50100 PARTITION BY HASH (id) */';
  assert.deepEqual(await logOf(partitioned), [partitioned]);
  assert.deepEqual(await logOf('/*!50001 CREATE */ /*!50001 VIEW v AS SELECT 1 */'), [
    'CREATE ALGORITHM=UNDEFINED DEFINER=`root`@`localhost` SQL SECURITY DEFINER VIEW `v` AS SELECT 1',
  ]);
  assert.deepEqual(await logOf('/*!50000 TRUNCATE*/p'), ['TRUNCATE p']);
});

test('logged DDL omits clauses that had no effect or that MySQL does not support', async () => {
  assert.deepEqual(await logOf('ALTER TABLE t ADD IF NOT EXISTS id INT'), []);
  assert.deepEqual(await logOf('DROP INDEX IF EXISTS missing ON t'), []);
  assert.deepEqual(await logOf('ALTER TABLE t LOCK=NONE, DROP IF EXISTS x, ADD IF NOT EXISTS n INT, AUTO_ID_CACHE=1'), [
    'ALTER TABLE t ADD n INT',
    "ALTER TABLE `d`.`t` COMMENT='' /*T! AUTO_ID_CACHE=1 */",
  ]);
});

test('GRANT on a procedure is logged with the qualified name of the procedure', async () => {
  await server.log(['CREATE PROCEDURE work() SELECT 1', 'CREATE USER u']);
  assert.deepEqual(await logOf('GRANT EXECUTE ON PROCEDURE work TO u'), [
    "GRANT EXECUTE ON PROCEDURE `d`.`work` TO 'u'@'%'",
  ]);
});

test('logged GRANT and REVOKE omit or comment out privileges that MySQL 8.0 lacks', async () => {
  assert.deepEqual(await logOf('GRANT FIREWALL_ADMIN ON *.* TO u'), ["GRANT USAGE ON *.* TO 'u'@'%'"]);
  assert.deepEqual(await logOf('REVOKE FIREWALL_ADMIN ON *.* FROM u'), ['REVOKE USAGE ON *.* FROM u']);
  const hidden = 'USAGE /*!80400 , SET_ANY_DEFINER */ /*T! , SET_ANY_DEFINER */ ON *.*';
  assert.deepEqual(await logOf('GRANT SET_ANY_DEFINER ON *.* TO u WITH GRANT OPTION'), [
    `GRANT ${hidden} TO 'u'@'%' /*T! WITH GRANT OPTION */`,
  ]);
  assert.deepEqual(await logOf('REVOKE SET_ANY_DEFINER ON *.* FROM u'), [`REVOKE ${hidden} FROM u`]);
  const [again = ''] = await logOf(`REVOKE ${hidden} FROM u`);
  assert.match(
    (await logOf(again)).join(),
    /SET_ANY_DEFINER/,
    'a replica logs a statement that its own replica can run',
  );
});

test('REVOKE SET_USER_ID is logged with the privileges that replace it in MySQL 8.4', async () => {
  const logged = 'REVOKE SET_USER_ID /*!80400 , SET_ANY_DEFINER, ALLOW_NONEXISTENT_DEFINER */ ON *.* FROM u';
  assert.deepEqual(await logOf('REVOKE SET_USER_ID ON *.* FROM u'), [logged]);
  assert.deepEqual(await logOf('/*!80000 REVOKE SET_USER_ID ON *.* FROM u */'), [logged]);
});

test('adding a column with a nondeterministic default logs the values as row events', async () => {
  assert.deepEqual(await logOf('ALTER TABLE t ADD u CHAR(36) DEFAULT (UUID())'), [
    'ALTER TABLE t ADD u CHAR(36)',
    'ALTER TABLE `d`.`t` ALTER COLUMN `u` SET DEFAULT (uuid())',
    'BEGIN',
    'updates',
  ]);
});

test('a unique column with a nondeterministic default becomes NOT NULL after its values are logged', async () => {
  assert.deepEqual(await logOf('ALTER TABLE t ADD w CHAR(36) NOT NULL DEFAULT (UUID()) UNIQUE'), [
    'ALTER TABLE t ADD w CHAR(36) UNIQUE',
    'ALTER TABLE `d`.`t` ALTER COLUMN `w` SET DEFAULT (uuid())',
    'BEGIN',
    'updates',
    'ALTER TABLE `d`.`t` MODIFY `w` char(36) NOT NULL DEFAULT (uuid())',
  ]);
});

test('a table is emptied and filled again only if updates cannot correct its rows', async () => {
  const uuid = 'ADD u CHAR(36) DEFAULT (UUID())';
  for (const [key, action, isEmptied] of [
    ['UNIQUE (id)', uuid, false],
    ['PRIMARY KEY (id)', 'MODIFY v CHAR(30)', false],
    ['PRIMARY KEY (id)', 'ADD n INT AUTO_INCREMENT, ADD KEY (n)', false],
    ['KEY (id)', uuid, true],
    ['UNIQUE (v)', uuid, true],
    ['KEY (id)', `${uuid} PRIMARY KEY`, true],
    ['PRIMARY KEY (v)', 'MODIFY v CHAR(30)', true],
    ['PRIMARY KEY (id), UNIQUE (v)', 'MODIFY v CHAR(30)', true],
    ['PRIMARY KEY (id)', 'MODIFY v JSON', true],
    ['PRIMARY KEY (id)', `${uuid}, ADD CHECK (u IS NOT NULL)`, true],
    ['PRIMARY KEY (id)', `${uuid}, ADD g INT AS (LENGTH(u)) NOT NULL`, true],
  ] as const) {
    await server.log(['DROP TABLE k', `CREATE TABLE k (id INT NOT NULL, v DOUBLE, ${key})`, 'INSERT k VALUES (1, 2)']);
    const log = await logOf(`ALTER TABLE k ${action}`);
    const expected = isEmptied ? ['TRUNCATE TABLE `d`.`k`', 'rows'] : [`ALTER TABLE k`, 'updates'];
    assert.deepEqual([log[0]?.slice(0, expected[0]?.length), log.at(-1)], expected, `${key}: ${action}`);
  }
});

test('a foreign key that was validated online is logged with foreign key checks off', async () => {
  await server.log(['CREATE TABLE large (p INT)', `INSERT INTO large VALUES ${Array(1000).fill('(1)')}`]);
  const lines = eventLines(await server.log(['ALTER TABLE large ADD FOREIGN KEY (p) REFERENCES t (id)']));
  assert.match(lines.join(), new RegExp(`options=${OPTION.noForeignKeyChecks}`));
  await server.log(['DROP TABLE large']);
});

test('a table recovered after DROP is logged as its definition and its rows, in transactions of limited size', async () => {
  const fill = 'INSERT INTO back VALUES (REPEAT(1, 600000)), (REPEAT(2, 600000)), (3)';
  await server.log(['CREATE TABLE back (v LONGBLOB)', fill, 'DROP TABLE back']);
  const [definition, ...rest] = await logOf('FLASHBACK TABLE back');
  assert.match(definition ?? '', /^CREATE TABLE `back` \(/);
  assert.deepEqual(rest, ['BEGIN', 'rows', 'rows', 'BEGIN', 'rows']);
  await server.log(['DROP TABLE back', 'SET sql_log_bin = 0']);
  assert.deepEqual(await logOf('FLASHBACK TABLE back'), []);
  await server.log(['SET sql_log_bin = 1']);
});

test('a copy in a zone with daylight saving time is followed by updates if a TIMESTAMP is in a repeated hour', async (t) => {
  const own = await openLoggedServer();
  t.after(() => own.close());
  await own.log(['CREATE DATABASE d', 'USE d', 'CREATE TABLE t (id INT PRIMARY KEY, at TIMESTAMP NULL)']);
  for (const [id, utc, isCorrected] of [
    [1, '2024-10-27 00:30:00', false],
    [2, '2024-10-27 01:30:00', true],
  ] as const) {
    await own.log([`SET time_zone = '+00:00'`, `INSERT INTO t (id, at) VALUES (${id}, '${utc}')`]);
    const events = await own.log([`SET time_zone = 'Europe/Berlin'`, `ALTER TABLE t ADD c${id} INT DEFAULT (id + 1)`]);
    assert.equal(
      events.some(({ type }) => type === EVENT.updateRows),
      isCorrected,
    );
  }
});
