/** Tests that the `mysql` database of a dump made with --all-databases becomes accounts. The statements are abridged. */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { Connection } from 'mysql2/promise';
import { type SqlServer, startSqlServer } from '../session/sql-server.ts';

/** mysql_native_password's hash of 'secret'. */
const HASH = '*14E65567ABDB5135D0CFD9A70B3032C179A49EE7';
const HEADER = `SET unique_checks = 0, foreign_key_checks = 0; CREATE DATABASE /*!32312 IF NOT EXISTS*/ mysql; USE mysql`;
const USER_COLUMNS = 'Host User Process_priv plugin authentication_string account_locked User_attributes';

let server: SqlServer;

before(async () => {
  server = await startSqlServer();
});

after(() => server.close());

async function column(connection: Connection, sql: string, at = 0): Promise<unknown[]> {
  return ((await connection.query({ sql, rowsAsArray: true }))[0] as unknown[][]).map((row) => row[at]);
}

/** Sends what a dump has for one table. Returns the warnings of its rows. */
async function dumpTable(
  dump: Connection,
  name: string,
  columns: string,
  rows: string,
  options = '',
): Promise<unknown[]> {
  await dump.query(`DROP TABLE IF EXISTS ${name}`);
  await dump.query(`CREATE TABLE ${name} (\n${columns.split(' ').map((each) => `\`${each}\` TEXT`)}\n) ${options}`);
  await dump.query(`LOCK TABLES ${name} WRITE; ALTER TABLE ${name} DISABLE KEYS`);
  await dump.query(`INSERT INTO ${name} VALUES ${rows}`);
  const warnings = await column(dump, 'SHOW WARNINGS', 2);
  await dump.query(`ALTER TABLE ${name} ENABLE KEYS; UNLOCK TABLES`);
  return warnings;
}

async function openDump(options: object = {}): Promise<Connection> {
  const dump = await server.connect({ multipleStatements: true, ...options });
  await dump.query(HEADER);
  return dump;
}

test("loading a dump of MySQL's grant tables creates the accounts, and reports what it skips", async () => {
  const dump = await openDump();
  await dumpTable(dump, 'db', 'Host Db User Select_priv Grant_priv', "('%','shop','reader','Y','N')");
  await dumpTable(
    dump,
    'default_roles',
    'HOST USER DEFAULT_ROLE_HOST DEFAULT_ROLE_USER',
    "('%','app','%','reader'),('%','app','%','writer')",
  );
  assert.match(
    String(await dumpTable(dump, 'func', 'name', "('udf')")),
    /mysql.func was not loaded.*no loadable functions/,
  );
  await dumpTable(
    dump,
    'global_grants',
    'USER HOST PRIV WITH_GRANT_OPTION',
    "('app','%','BACKUP_ADMIN','N'),('app','%','NO_SUCH','N')",
  );
  await dumpTable(
    dump,
    'procs_priv',
    'Host Db User Routine_name Routine_type Proc_priv',
    "('%','shop','app','p','PROCEDURE','Execute')",
  );
  await dumpTable(
    dump,
    'role_edges',
    'FROM_HOST FROM_USER TO_HOST TO_USER WITH_ADMIN_OPTION',
    "('%','reader','%','app','N'),('%','writer','%','app','N')",
  );
  await dumpTable(
    dump,
    'tables_priv',
    'Host Db User Table_name Table_priv',
    "('%','shop','writer','later','Insert,Show view')",
  );
  const users = [
    `('%','app','Y','mysql_native_password','${HASH}','N',NULL)`,
    ...['reader', 'writer'].map((role) => `('%','${role}','N','caching_sha2_password','','Y',NULL)`),
    `('localhost','root','Y','mysql_native_password','${HASH}','N',NULL)`,
    "('localhost','os','N','auth_socket','','N',NULL)",
    `('%','partial','Y','caching_sha2_password','','N','{"Restrictions": []}')`,
  ];
  const warnings = (await dumpTable(dump, 'user', USER_COLUMNS, users.join())).join('\n');
  for (const lost of [
    /NO_SUCH/,
    /root@localhost.*exists already/,
    /os@localhost.*auth_socket/,
    /partial@%.*partial revokes/,
  ]) {
    assert.match(warnings, lost);
  }
  await dump.query('CREATE DATABASE shop; USE shop; CREATE TABLE later (a INT); DROP PROCEDURE IF EXISTS p');
  await dump.query('CREATE PROCEDURE p() DO 1');
  assert.deepEqual(await column(dump, 'SELECT User FROM mysql.user ORDER BY 1'), ['app', 'reader', 'root', 'writer']);
  const app = await server.connect({ user: 'app', password: 'secret', multipleStatements: true });
  await app.query('INSERT INTO shop.later VALUES (1); CALL shop.p()');
  assert.deepEqual(await column(app, 'SELECT a FROM shop.later'), [1]);
  assert.deepEqual((await column(app, 'SHOW GRANTS')).slice(0, 2), [
    'GRANT PROCESS ON *.* TO `app`@`%`',
    'GRANT BACKUP_ADMIN ON *.* TO `app`@`%`',
  ]);
});

test("loading a dump of MariaDB's grant tables creates the accounts", async () => {
  const dump = await openDump();
  const aria = "ENGINE=Aria DEFAULT CHARSET=utf8mb3 PAGE_CHECKSUM=1 TRANSACTIONAL=1 COMMENT='Users'";
  const maria = `{"access":257,"plugin":"mysql_native_password","authentication_string":"${HASH}","default_role":"staff"}`;
  await dumpTable(
    dump,
    'global_priv',
    'Host User Priv',
    `('%','maria','${maria}'),('','staff','{"is_role":true}')`,
    aria,
  );
  await dumpTable(dump, 'roles_mapping', 'Host User Role Admin_option', "('%','maria','staff','N')", aria);
  const client = await server.connect({ user: 'maria', password: 'secret' });
  assert.deepEqual(await column(client, 'SELECT CURRENT_ROLE()'), ['`staff`@`%`']);
  assert.equal((await column(client, 'SHOW GRANTS'))[0], 'GRANT SELECT, PROCESS ON *.* TO `maria`@`%`');
});

test('loading dumped grant tables needs the privileges to manage accounts, and creates no table in mysql', async () => {
  const root = await openDump();
  await assert.rejects(root.query('CREATE TABLE own (a INT)'), { errno: 1044 });
  await root.query("CREATE USER loader IDENTIFIED BY 'x'; GRANT ALL ON mysql.* TO loader");
  const loader = await openDump({ user: 'loader', password: 'x' });
  const row = "('%','mine','Y','caching_sha2_password','','N',NULL)";
  await assert.rejects(dumpTable(loader, 'user', USER_COLUMNS, row), { errno: 1045 });
  await root.query('SET unique_checks = 1');
  await assert.rejects(root.query("INSERT INTO user (Host, User) VALUES ('%', 'plain')"), { errno: 1288 });
});

test('a privilege column in a dumped grant table cannot inject SQL', async () => {
  const dump = await openDump();
  await dump.query('CREATE USER plain');
  await dumpTable(dump, 'user', USER_COLUMNS, "('%','odd','N','caching_sha2_password','','N',NULL)");
  const row = "('%','shop','odd','t','Select on *.* to plain -- ')";
  const warnings = await dumpTable(dump, 'tables_priv', 'Host Db User Table_name Table_priv', row);
  assert.match(warnings.join(), /TO 'odd'@'%' was not loaded/);
  assert.deepEqual(await column(dump, 'SHOW GRANTS FOR plain'), ['GRANT USAGE ON *.* TO `plain`@`%`']);
});

test('a dump with a partial revoke has no patterns in its database grants', async () => {
  const dump = await openDump();
  await dumpTable(
    dump,
    'db',
    'Host Db User Select_priv Grant_priv',
    "('%','app_1','before','Y','Y'),('%','app%','later','Y','N')",
  );
  const user = (name: string, attributes = 'NULL') =>
    `('%','${name}','N','caching_sha2_password','','N',${attributes})`;
  const restricted = user('restricted', `'{"Restrictions": [{"Database": "mysql", "Privileges": ["SELECT"]}]}'`);
  await dumpTable(dump, 'user', USER_COLUMNS, [user('before'), restricted, user('later')].join());
  const granted = await column(
    dump,
    "SELECT CONCAT(Db, Grant_priv) FROM mysql.db WHERE User IN ('before', 'later') ORDER BY User",
  );
  assert.deepEqual(granted, ['app\\_1Y', 'app\\%N']);
});
