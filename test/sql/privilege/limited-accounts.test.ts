/** Tests restrictions on limited accounts where MySQL has no equivalent or is more lenient. */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { Connection } from 'mysql2/promise';
import { defined, MIN_KEY } from '../../../base/index.ts';
import { runEvent } from '../../../sql/session/commands/programs/run-event.ts';
import { openInternalSession } from '../../../sql/session/dispatch/internal-session.ts';
import { rowsOf, type SqlServer, startSqlServer } from '../session/sql-server.ts';
import { openMemoryStore } from '../support/memory-store.ts';

let server: SqlServer;
let root: Connection;
let accounts = 0;

before(async () => {
  server = await startSqlServer();
  root = await server.connect({ multipleStatements: true });
  await root.query('CREATE DATABASE d; CREATE DATABASE own; CREATE TABLE d.t (a INT); CREATE TABLE own.t (a INT)');
});
after(() => server.close());

async function account(...grants: readonly string[]): Promise<{ name: string; connection: Connection }> {
  const name = `user${++accounts}`;
  await root.query([`CREATE USER ${name}`, ...grants.map((grant) => `GRANT ${grant} TO ${name}`)].join(';'));
  return { name, connection: await server.connect({ user: name }) };
}

/** Runs an event as the scheduler does. */
async function fire(name: string): Promise<void> {
  const session = openInternalSession(server.sql.sessions);
  try {
    await runEvent(
      session.session,
      defined(server.sql.catalog.snapshot().program('event', 'own', name), 'it was created'),
    );
  } finally {
    await session.close();
  }
}

test('an event has the identity and the limits of its definer, not those of the server', async () => {
  const { name, connection } = await account('ALL ON own.*');
  const create = (event: string, body: string) =>
    connection.query(`CREATE EVENT own.${event} ON SCHEDULE EVERY 1 DAY DISABLE DO ${body}`);
  await create('sets_password', "SET PASSWORD = 'new'");
  await fire('sets_password');
  assert.deepEqual(await rowsOf(root, "SELECT user FROM mysql.user WHERE authentication_string <> ''"), [
    { user: name },
  ]);
  await create('kills', `KILL ${root.threadId}`);
  await assert.rejects(fire('kills'), { errno: 1095 });
  await create('writes', 'INSERT INTO t VALUES (1)');
  await root.query('SET GLOBAL read_only = ON');
  await assert.rejects(fire('writes'), { errno: 1290 });
  await root.query(`SET GLOBAL read_only = OFF; REVOKE EVENT ON own.* FROM ${name}`);
  await assert.rejects(fire('writes'), { errno: 1044 });
});

test('INSERT … SELECT … FOR UPDATE needs more than the SELECT privilege on its source table', async () => {
  const { connection } = await account('ALL ON own.*', 'SELECT ON d.t');
  await connection.query('INSERT INTO own.t SELECT a FROM d.t');
  await assert.rejects(connection.query('INSERT INTO own.t SELECT a FROM d.t FOR UPDATE'), { errno: 1142 });
});

test('an account with ROLE_ADMIN cannot obtain SYSTEM_USER through a nested role', async () => {
  await root.query(
    'CREATE ROLE outer_role, inner_role; GRANT SYSTEM_USER ON *.* TO inner_role; GRANT inner_role TO outer_role',
  );
  const { name, connection } = await account('ROLE_ADMIN ON *.*');
  await assert.rejects(connection.query(`GRANT outer_role TO ${name}`), { errno: 1227 });
});

test('information_schema.DDL_JOBS hides definitions that the account may not see with SHOW CREATE', async () => {
  await root.query("CREATE PROCEDURE d.p() SELECT 'hidden'; CREATE VIEW d.v AS SELECT 'hidden'");
  await root.query("CREATE TRIGGER d.g BEFORE INSERT ON d.t FOR EACH ROW SET @a = 'hidden'");
  const { connection } = await account('SELECT ON d.t', 'SELECT ON d.v');
  const texts = 'SELECT QUERY FROM information_schema.DDL_JOBS WHERE QUERY IS NOT NULL';
  assert.deepEqual(await rowsOf(connection, texts), [{ QUERY: 'CREATE TABLE d.t (a INT)' }]);
  assert.equal((await rowsOf(root, `${texts} AND QUERY LIKE '%hidden%'`)).length, 3);
});

test('TIDB_HOT_REGIONS names only the tables that the account may see', async (t) => {
  const { storage, cluster, close } = await openMemoryStore();
  // A region becomes hot only after many heartbeats, so here all of them are reported as hot.
  const hot = (await cluster.regions({ start: MIN_KEY })).map(({ region: { regionId } }) => ({
    regionId,
    leaderStoreId: 1,
    hotDegree: 3,
    bytesPerSecond: 1,
  }));
  t.mock.method(cluster, 'ask', async () => hot);
  const other = await startSqlServer(undefined, { storage, cluster });
  t.after(async () => {
    await other.close();
    await close();
  });
  const admin = await other.connect({ multipleStatements: true });
  await admin.query('CREATE DATABASE d; CREATE TABLE d.seen (a INT); CREATE TABLE d.unseen (a INT)');
  await admin.query('CREATE USER reader; GRANT SELECT ON d.seen TO reader');
  const names = 'SELECT DISTINCT TABLE_NAME FROM information_schema.TIDB_HOT_REGIONS';
  assert.equal((await rowsOf(admin, names)).length, 2);
  assert.deepEqual(await rowsOf(await other.connect({ user: 'reader' }), names), [{ TABLE_NAME: 'seen' }]);
});

test('a routine stored by an earlier Shoal version can be run and dropped by its definer without a grant', async () => {
  const { name, connection } = await account();
  await root.query(`CREATE DEFINER = ${name} PROCEDURE d.earlier() DO 1`);
  await assert.rejects(connection.query('CALL d.earlier()'), { errno: 1370 });
  await server.sql.catalog.changeSchema((schema) => {
    const { creator: _, ...earlier } = defined(schema.snapshot.program('procedure', 'd', 'earlier'), 'it was created');
    schema.putProgram(defined(schema.snapshot.database('d'), 'it was created').info, earlier);
  });
  await root.query('CALL d.earlier()');
  await connection.query('CALL d.earlier()');
  await connection.query('DROP PROCEDURE d.earlier');
});

test('a stored function fails with 1422 if a procedure that it calls would commit through CREATE USER', async () => {
  await root.query('CREATE PROCEDURE d.grants() CREATE USER never');
  await root.query('CREATE FUNCTION d.f() RETURNS INT BEGIN CALL d.grants(); RETURN 1; END');
  await assert.rejects(root.query('SELECT d.f()'), { errno: 1422 });
});

test('a function cannot turn off the binary log for its statement', async () => {
  await root.query('CREATE FUNCTION d.unlogged() RETURNS INT BEGIN SET sql_log_bin = 0; RETURN 1; END');
  await assert.rejects(root.query('SELECT d.unlogged()'), { errno: 1695 });
});

test('an EXIT HANDLER gets error 1227 from GET DIAGNOSTICS after SET GLOBAL is denied', async () => {
  const { connection } = await account('ALL ON own.*');
  await connection.query(`CREATE PROCEDURE own.handles() BEGIN
    DECLARE EXIT HANDLER FOR SQLEXCEPTION GET DIAGNOSTICS CONDITION 1 @errno = MYSQL_ERRNO;
    SET GLOBAL read_only = ON;
  END`);
  await connection.query('CALL own.handles()');
  assert.deepEqual(await rowsOf(connection, 'SELECT @errno AS errno'), [{ errno: 1227 }]);
});

test('the process list and statement logs hide the passwords and secret keys in SQL text', async () => {
  await root.query("SET GLOBAL slow_query_log = ON, log_output = 'TABLE'; SET long_query_time = 0");
  const [running] = await rowsOf(
    root,
    "SELECT INFO, AES_DECRYPT('a', 'hunter') FROM information_schema.PROCESSLIST WHERE ID = CONNECTION_ID()",
  );
  assert.match(String(running?.['INFO']), /AES_DECRYPT\(<secret>, <secret>\)/);
  for (const sql of [
    "SELECT aes_decrypt(missing, 'hunter') FROM d.t",
    'CREATE USER x IDENTIFIED BY my-hunter!',
    "ALTER USER x IDENTIFIED BY 'a' REPLACE hunter",
    'SET PASSWORD = hunter',
    'change master to master_password = hunter',
    'CHANGE REPLICATION SOURCE TO SOURCE_PASSWORD hunter',
    "START REPLICA USER = 'u' PASSWORD = hunter",
    "BACKUP DATABASE * TO 's3://bucket/folder?region=eu&sk=hunter'",
    "RESTORE DATABASE * FROM 's3://id:hunter/hunter@bucket/folder'",
    "BACKUP LOGS TO 'bucket/folder?key:hunter'",
    "PREPARE s FROM 'CREATE USER x IDENTIFIED BY hunter'",
    "CREATE USER x IDENTIFED BY 'hunter'",
    "SET PASWORD = 'hunter'",
    "SET @s = 'CREATE USER x IDENTIFIED BY hunter'; PREPARE s FROM @s",
    "CREATE TABLE nowhere.t (a INT) CONNECTION = 'mysql://user:hunter@host/d/t'",
  ]) {
    await assert.rejects(root.query(sql), sql);
  }
  await root.query('SET long_query_time = 10');
  for (const table of [
    'performance_schema.events_statements_summary_by_digest',
    'information_schema.statement_errors',
    'information_schema.slow_query',
  ]) {
    const shown = JSON.stringify(await rowsOf(root, `SELECT * FROM ${table}`));
    assert.match(shown, /IDENTIFIED BY/, table);
    assert.doesNotMatch(shown, /hunter/, table);
  }
  assert.doesNotMatch(
    JSON.stringify(await rowsOf(root, 'TABLE performance_schema.events_statements_history')),
    /hunter/,
  );
});

test('changing which rows the TTL of a table expires needs the DELETE privilege', async () => {
  await root.query("CREATE TABLE d.expiring (at DATE) TTL = at + INTERVAL 1 YEAR TTL_ENABLE = 'OFF'");
  const { connection } = await account('ALTER ON d.expiring');
  const alter = (change: string, client = connection): Promise<unknown> =>
    client.query(`ALTER TABLE d.expiring ${change}`);
  const refusal = { errno: 1142, message: /^DELETE command denied/ };
  await assert.rejects(alter("TTL_ENABLE = 'ON'"), refusal);
  await alter("TTL_ENABLE = 'ON'", (await account('ALTER, DELETE ON d.expiring')).connection);
  await assert.rejects(alter('TTL = at + INTERVAL 1 DAY'), refusal);
  await assert.rejects(alter("MODIFY at DATE AS ('2000-01-01') STORED"), refusal);
  for (const change of ['ADD note TEXT', "TTL_ENABLE = 'OFF'", 'REMOVE TTL']) await alter(change);
});

test('statements that need a privilege new in MySQL 8.4 fail until that privilege is granted', async () => {
  const { name, connection } = await account('ALL ON own.*', 'CREATE USER, SESSION_VARIABLES_ADMIN ON *.*');
  const other = await account();
  for (const [privilege, sql, errno] of [
    ['FLUSH_PRIVILEGES', 'FLUSH PRIVILEGES', 1227],
    ['OPTIMIZE_LOCAL_TABLE', 'OPTIMIZE LOCAL TABLE d.t', 1142],
    ['SET_ANY_DEFINER', `CREATE DEFINER = ${other.name} VIEW own.lent AS SELECT 1`, 1227],
    ['ALLOW_NONEXISTENT_DEFINER', 'CREATE DEFINER = absent VIEW own.orphan AS SELECT 1', 1227],
    ['TRANSACTION_GTID_TAG', "SET gtid_next = 'AUTOMATIC:mine'", 6038],
  ] as const) {
    await assert.rejects(connection.query(sql), { errno });
    await root.query(`GRANT ${privilege} ON *.* TO ${name}`);
    assert.doesNotMatch(JSON.stringify((await connection.query(sql))[0]), /error/i);
  }
  await connection.query('CREATE USER absent');
  await assert.rejects(connection.query('OPTIMIZE TABLE d.t'), { errno: 1142 });
  await assert.rejects(connection.query(`GRANT FLUSH_PRIVILEGES ON *.* TO ${other.name}`), { errno: 1227 });
});

test('an administrator from MySQL 8.0 can grant the privileges of 8.4, and revoking one takes effect', async () => {
  const old = await account();
  await root.query(`GRANT RELOAD, SET_USER_ID, SYSTEM_USER, BINLOG_ADMIN ON *.* TO ${old.name} WITH GRANT OPTION`);
  await (await server.connect({ user: old.name })).query(
    `GRANT FLUSH_PRIVILEGES, SET_ANY_DEFINER, OPTIMIZE_LOCAL_TABLE, TRANSACTION_GTID_TAG ON *.* TO ${old.name}`,
  );
  const { name } = await account('ALL ON *.*');
  await root.query(`REVOKE SUPER, SET_ANY_DEFINER ON *.* FROM ${name}`);
  const connection = await server.connect({ user: name });
  await assert.rejects(connection.query(`CREATE DEFINER = ${old.name} VIEW own.refused AS SELECT 1`), { errno: 1227 });
});

test('SHOW PRIVILEGES lists dynamic privileges such as BACKUP_ADMIN', async () => {
  const names = (await rowsOf(root, 'SHOW PRIVILEGES')).map((row) => row['Privilege']);
  assert.ok(names.includes('BACKUP_ADMIN'));
});
