/** Shoal as the replica of other Shoal servers in the same process, over real connections. */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { after, beforeEach, test } from 'node:test';
import { realEnv } from '../../../base/index.ts';
import { EVENT, SourceDecoder } from '../../../binlog/index.ts';
import { openInternalSession } from '../../../sql/session/dispatch/internal-session.ts';
import { editChannel, withNewFencingEpoch } from '../../../sql/session/replication/channels/channel-records.ts';
import { DEFAULT_SOURCE } from '../../../sql/session/replication/channels/source-settings.ts';
import { requestBinlog } from '../../../sql/session/replication/source/request-binlog.ts';
import { SourceConnection } from '../../../sql/session/replication/source/source-connection.ts';
import { logIn } from '../../../sql/session/replication/source/source-login.ts';
import { openLoggedServer } from '../../binlog/statements/logged-server.ts';
import { eventually, firstRow, linesOf, REPLICA_ACCOUNT, ReplicaPair } from '../../ecosystem/sources/replica-pair.ts';
import { startSqlServer } from '../session/sql-server.ts';
import { startLoggedServer } from '../support/logged-server.ts';

const AS_REPLICA = { openSourceDecoder: () => new SourceDecoder() };
const servers = [await startLoggedServer(), await startLoggedServer(), await startLoggedServer(AS_REPLICA)] as const;
const [source, second, replica] = servers;
const pair = await ReplicaPair.open(source.port, replica.port);
await pair.onReplica('SET GLOBAL server_id = 2');
let count = 0;
let database = '';

beforeEach(async () => {
  database = `d${++count}`;
  await pair.follow();
  await pair.onSource(
    `CREATE DATABASE ${database}`,
    `USE ${database}`,
    'CREATE TABLE t (id INT PRIMARY KEY, u INT UNIQUE)',
  );
  await pair.catchUp();
  await pair.onReplica(`USE ${database}`);
});

after(async () => {
  pair.close();
  for (const server of servers.toReversed()) await server.close();
});

const ids = async (of = pair): Promise<string> =>
  (await linesOf(of.replica, `SELECT id FROM ${database}.t`)).join('').replaceAll(/\D/g, '');
const insert = (...values: number[]): Promise<void> =>
  pair.onSource(...values.map((id) => `INSERT INTO t VALUES (${id}, ${id})`));

/** Returns the events from a position on, without what differs between servers. */
async function eventsFrom(connection: typeof pair.source, { file, position }: { file: string; position: number }) {
  await connection.query('SHOW MASTER STATUS');
  const [rows] = await connection.query({ sql: `SHOW BINLOG EVENTS IN '${file}' FROM ${position}`, rowsAsArray: true });
  return (rows as unknown[][]).map(
    ([, , type, serverId, , info]) => `${type} ${serverId} ${type === 'Gtid' ? info : ''}`,
  );
}

test('the database grants of a source with partial_revokes do not become patterns', async () => {
  const granted = async (): Promise<unknown> =>
    (await firstRow(pair.replica, "SELECT GROUP_CONCAT(Db) AS names FROM mysql.db WHERE User = 'tenant'"))['names'];
  await pair.onSource('CREATE USER tenant', 'GRANT SELECT ON old_1.* TO tenant');
  await pair.catchUp();
  await pair.onSource('SET GLOBAL partial_revokes = ON');
  await pair.follow();
  await pair.onSource('GRANT SELECT ON app_1.* TO tenant', 'REVOKE SELECT ON old_1.* FROM tenant');
  await pair.catchUp();
  assert.equal(String(await granted()), 'app\\_1');
  await pair.onSource('REVOKE SELECT ON app_1.* FROM tenant', 'SET GLOBAL partial_revokes = OFF');
  await pair.catchUp();
  assert.equal(await granted(), null);
});

test('a channel keeps its continuity id across restarts, and loses it when it may have left a change out', async () => {
  const continuity = async (): Promise<unknown> =>
    (await firstRow(pair.replica, 'SELECT CONTINUITY_ID AS id FROM information_schema.REPLICATION_CONTINUITY'))['id'];
  let id = 0;
  const keepsId = async (...statements: string[]): Promise<boolean> => {
    await pair.onReplica('STOP REPLICA', 'START REPLICA', 'STOP REPLICA');
    const before = await continuity();
    await insert(++id);
    await pair.onReplica(...statements, 'START REPLICA');
    await pair.catchUp();
    return before === (await continuity());
  };
  assert.ok(
    await keepsId(
      `CHANGE REPLICATION SOURCE TO SOURCE_PORT = ${source.port}`,
      'CHANGE REPLICATION FILTER REPLICATE_DO_DB = ()',
    ),
  );
  assert.ok(!(await keepsId('SET GLOBAL sql_replica_skip_counter = 1')));
  assert.ok(!(await keepsId("SET GLOBAL replica_exec_mode = 'IDEMPOTENT'")));
  assert.ok(await keepsId('SET GLOBAL replica_exec_mode = DEFAULT'));
  assert.ok(!(await keepsId('RESET REPLICA')));
  assert.ok(!(await keepsId('CHANGE REPLICATION FILTER REPLICATE_IGNORE_DB = (other)')));
  assert.ok(!(await keepsId('CHANGE REPLICATION FILTER REPLICATE_IGNORE_DB = ()')));
});

test('a replica commits several source transactions together, but logs each with its GTID and server id', async () => {
  await pair.onReplica('STOP REPLICA');
  const own = await firstRow(pair.replica, 'SHOW MASTER STATUS');
  const start = await pair.sourceEnd();
  await insert(1, 2, 3);
  await pair.onSource(
    'DELETE FROM t WHERE id = 1',
    'UPDATE t SET u = 1 WHERE id = 2',
    'UPDATE t SET id = 1 WHERE id = 2',
  );
  await pair.onSource(
    "SET gtid_next = 'aaaaaaaa-0000-0000-0000-000000000000:1'",
    'BEGIN',
    'COMMIT',
    "SET gtid_next = 'AUTOMATIC'",
  );
  await insert(4);
  const { gtids } = await pair.sourceEnd();
  await pair.onReplica('START REPLICA IO_THREAD');
  await eventually(
    'everything is received',
    async () => (await pair.status())['Read_Source_Log_Pos'] === (await pair.sourceEnd()).position,
  );
  assert.equal(await ids(), '');
  await pair.onReplica('START REPLICA SQL_THREAD');
  await pair.verify(database);
  const place = { file: String(own['File']), position: Number(own['Position']) };
  assert.deepEqual(await eventsFrom(pair.replica, place), await eventsFrom(pair.source, start));
  const [rows] = await pair.replica.query({ sql: `SHOW BINLOG EVENTS FROM ${place.position}`, rowsAsArray: true });
  const commits = (rows as unknown[][]).filter((row) => row[2] === 'Xid').map((row) => row[5]);
  assert.ok(new Set(commits).size < commits.length, 'some transactions share a commit');
  assert.equal((await pair.status())['Executed_Gtid_Set'], gtids);
});

for (const options of [{ hasOrderRecords: true }, { memoryBytes: 1024 }]) {
  test(`transactions applied in one batch are logged separately with ${JSON.stringify(options)}`, async () => {
    const own = await openLoggedServer(options);
    await own.log([`CREATE DATABASE ${database}`, `CREATE TABLE ${database}.t (id INT PRIMARY KEY, u INT UNIQUE)`]);
    const start = await pair.sourceEnd();
    await insert(3, 2, 1);
    await pair.onSource('UPDATE t SET u = u + 10', 'DELETE FROM t WHERE id = 3');
    const end = await pair.sourceEnd();
    const events = await own.log([
      `CHANGE REPLICATION SOURCE TO SOURCE_HOST = '127.0.0.1', SOURCE_PORT = ${source.port}, SOURCE_USER = 'root',
         SOURCE_LOG_FILE = '${start.file}', SOURCE_LOG_POS = ${start.position}`,
      'START REPLICA',
      `DO SOURCE_POS_WAIT('${end.file}', ${end.position})`,
    ]);
    await own.close();
    const kinds = [EVENT.writeRows, EVENT.writeRows, EVENT.writeRows, EVENT.updateRows, EVENT.deleteRows];
    assert.deepEqual(
      events.map(({ type }) => type).slice(-5 * kinds.length),
      kinds.flatMap((kind) => [EVENT.gtid, EVENT.query, EVENT.tableMap, kind, EVENT.xid]),
    );
  });
}

test('a duplicate row stops the channel right before its transaction, which can then be retried', async () => {
  await pair.onReplica('STOP REPLICA', 'INSERT INTO t VALUES (3, 30)');
  await insert(1, 2, 3, 4);
  await pair.onReplica('START REPLICA');
  const status = await pair.until('Last_SQL_Errno', 1062);
  assert.match(
    String(status['Last_SQL_Error']),
    new RegExp(`Write_rows event on table ${database}.t; Duplicate entry.*START REPLICA`),
  );
  assert.deepEqual([status['Replica_SQL_Running'], status['Seconds_Behind_Source'], await ids()], ['No', null, '123']);
  const worker = 'SELECT SERVICE_STATE, LAST_ERROR_NUMBER FROM performance_schema.replication_applier_status_by_worker';
  assert.deepEqual(await linesOf(pair.replica, worker), ['["OFF","1062"]']);
  assert.deepEqual(replica.sql.channels?.statuses.length, 1);
  await pair.onReplica('DELETE FROM t WHERE id = 3', 'START REPLICA');
  await pair.verify(database);
  assert.equal((await pair.status())['Last_SQL_Errno'], 0);
});

test('a transaction that fails on the replica can be skipped with gtid_next or sql_replica_skip_counter', async () => {
  await insert(1, 2);
  await pair.catchUp();
  await pair.onReplica('DELETE FROM t');
  await pair.onSource('DELETE FROM t WHERE id = 1', 'DELETE FROM t WHERE id = 2');
  await insert(3);
  const [, gtid] =
    /transaction '(.*?)'/.exec(String((await pair.until('Last_SQL_Errno', 1032))['Last_SQL_Error'])) ?? [];
  await pair.onReplica(`SET gtid_next = '${gtid}'`, 'BEGIN', 'COMMIT', "SET gtid_next = 'AUTOMATIC'", 'START REPLICA');
  assert.doesNotMatch(String((await pair.until('Last_SQL_Errno', 1032))['Last_SQL_Error']), new RegExp(`'${gtid}'`));
  await pair.onReplica('SET GLOBAL sql_replica_skip_counter = 1', 'START REPLICA');
  await pair.verify(database);
  const { gtids } = await pair.sourceEnd();
  assert.deepEqual(
    await linesOf(pair.replica, `SELECT GTID_SUBSET('${gtids}', @@gtid_executed), @@sql_replica_skip_counter`),
    ['["1","0"]'],
  );
});

test('failed DDL stops replication, appears in Last_SQL_Error, and is applied after the cause is removed', async () => {
  await pair.onReplica('CREATE TABLE u (a INT)');
  await pair.onSource('CREATE TABLE u (b INT)');
  assert.match(String((await pair.until('Last_SQL_Errno', 1050))['Last_SQL_Error']), /Query: 'CREATE TABLE u/);
  await pair.onReplica('DROP TABLE u', 'START REPLICA');
  await pair.verify(database);
});

test('STOP REPLICA ends DDL that waits for a lock, and START REPLICA runs it once', async () => {
  const blocker = await replica.connect({ database });
  await blocker.query('BEGIN');
  await blocker.query('INSERT INTO t VALUES (9, 9)');
  await pair.onSource('RENAME TABLE t TO renamed');
  const isWaiting = (): boolean =>
    [...replica.sql.context.processes.all()].some((process) => process.info()?.startsWith('RENAME') === true);
  await eventually('the statement waits', async () => isWaiting());
  await pair.onReplica('STOP REPLICA');
  await eventually('the statement has ended', async () => !isWaiting());
  await blocker.query('ROLLBACK');
  assert.equal(await ids(), '');
  await pair.onReplica('START REPLICA');
  await pair.verify(database);
});

test('two source servers replicate into one database, each through its own channel and filter', async () => {
  const other = await ReplicaPair.open(second.port, replica.port);
  await other.onSource('CREATE DATABASE shard', 'USE shard', 'CREATE TABLE t (id INT PRIMARY KEY, u INT UNIQUE)');
  await other.configure({ channel: 'Second' });
  await other.onReplica(
    `CHANGE REPLICATION FILTER REPLICATE_REWRITE_DB = ((shard, ${database})), REPLICATE_DO_TABLE = (${database}.t) FOR CHANNEL 'second'`,
    "START SLAVE FOR CHANNEL 'second'",
  );
  await other.onSource(
    'INSERT INTO t VALUES (7, 7)',
    'CREATE TABLE private (a INT)',
    'INSERT INTO private VALUES (1)',
    'INSERT INTO t VALUES (8, 8)',
  );
  await insert(1);
  await other.catchUp('second');
  await pair.catchUp();
  assert.deepEqual([await ids(), await linesOf(pair.replica, 'SHOW TABLES')], ['178', ['["t"]']]);
  const { gtids } = await other.sourceEnd();
  assert.deepEqual(await linesOf(pair.replica, `SELECT GTID_SUBSET('${gtids}', @@gtid_executed)`), ['["1"]']);
  const errors = {
    'CHANGE REPLICATION SOURCE TO SOURCE_PORT = 1': 3079,
    "CHANGE REPLICATION SOURCE TO SOURCE_PORT = 1 FOR CHANNEL 'second'": 3021,
    'CHANGE REPLICATION FILTER REPLICATE_DO_DB = ()': 3085,
    "RESET REPLICA FOR CHANNEL 'second'": 3081,
    'RESET MASTER': 3081,
    "STOP REPLICA FOR CHANNEL 'third'": 3074,
  };
  for (const [sql, errno] of Object.entries(errors)) await assert.rejects(pair.onReplica(sql), { errno }, sql);
  other.close();
});

test('UNTIL stops the applier before or after the given transactions', async () => {
  await pair.onReplica('STOP REPLICA');
  const ends = [];
  for (const id of [1, 2, 3, 4]) ends.push(await insert(id).then(() => pair.sourceEnd()));
  const conditions = [
    `SQL_BEFORE_GTIDS = '${(await firstRow(pair.source, `SELECT GTID_SUBTRACT('${ends[1]?.gtids}', '${ends[0]?.gtids}') AS g`))['g']}'`,
    `SQL_AFTER_GTIDS = '${ends[1]?.gtids}'`,
    `SOURCE_LOG_FILE = '${ends[2]?.file}', SOURCE_LOG_POS = ${ends[2]?.position}`,
  ];
  for (const [i, condition] of conditions.entries()) {
    await pair.onReplica(`START REPLICA UNTIL ${condition}`);
    await pair.until('Replica_SQL_Running', 'No');
    assert.equal(await ids(), '123'.slice(0, i + 1));
  }
});

test('SOURCE_DELAY holds transactions back', async () => {
  await pair.onReplica('STOP REPLICA SQL_THREAD', 'CHANGE REPLICATION SOURCE TO SOURCE_DELAY = 3600', 'START REPLICA');
  await insert(1);
  await eventually('the transaction waits', async () => Number((await pair.status())['SQL_Remaining_Delay']) > 3000);
  assert.equal(await ids(), '');
  await pair.onReplica('STOP REPLICA SQL_THREAD', 'CHANGE REPLICATION SOURCE TO SOURCE_DELAY = 0', 'START REPLICA');
  await pair.verify(database);
});

test('super_read_only does not stop replication, and a replica does not delete rows by TTL itself', async () => {
  await pair.onReplica('SET GLOBAL super_read_only = ON');
  await pair.onSource('CREATE TABLE visits (at DATETIME) TTL = at + INTERVAL 1 DAY', 'CREATE USER reader');
  await insert(1);
  try {
    await pair.verify(database);
  } finally {
    await pair.onReplica('SET GLOBAL read_only = OFF');
  }
  assert.match(String((await firstRow(pair.replica, 'TABLE mysql.tidb_ttl_table_status'))['paused_reason']), /replica/);
});

test('a prepared XA transaction outlasts a restart of the channel, and is visible only after its commit', async () => {
  await pair.onReplica('STOP REPLICA');
  const { gtids } = await pair.sourceEnd();
  await pair.onSource("XA START 'x'", 'INSERT INTO t VALUES (1, 1)', "XA END 'x'", "XA PREPARE 'x'", "XA COMMIT 'x'");
  const added = String((await firstRow(pair.source, `SELECT GTID_SUBTRACT(@@gtid_executed, '${gtids}') AS g`))['g']);
  await pair.onReplica(`START REPLICA UNTIL SQL_AFTER_GTIDS = '${added.replace(/-\d+$/, '')}'`);
  await pair.until('Replica_SQL_Running', 'No');
  assert.equal(await ids(), '');
  await pair.onReplica('START REPLICA');
  await pair.verify(database);
});

test('a prepared XA transaction that the source rolls back changes nothing', async () => {
  await pair.onSource("XA START 'y'", 'INSERT INTO t VALUES (1, 1)', "XA END 'y'", "XA PREPARE 'y'", "XA ROLLBACK 'y'");
  await insert(2);
  await pair.catchUp();
  assert.equal(await ids(), '2');
});

test('a replication applier cannot commit after another SQL server has taken over its channel', async () => {
  await insert(1, 2);
  await pair.catchUp();
  const blocker = await replica.connect({ database });
  await blocker.query('BEGIN');
  await blocker.query('SELECT u FROM t WHERE id = 2 FOR UPDATE');
  await pair.onSource('UPDATE t SET u = u + 10 ORDER BY id');
  // Another internal session must not hide the applier's.
  await openInternalSession(replica.sql.sessions).close();
  await eventually(
    'the applier waits for the second row',
    async () => (await linesOf(pair.replica, 'SELECT 1 FROM performance_schema.data_lock_waits')).length > 0,
  );
  await editChannel(replica.sql.context.sharedPlanner.catalog.storage, '', (stored, transaction) => {
    const next = stored && withNewFencingEpoch(stored, transaction);
    return next && { ...next, channel: { ...next.channel, receives: false, applies: false } };
  });
  await blocker.query('ROLLBACK');
  // This statement waits until the applier's transaction has ended.
  assert.deepEqual((await blocker.query('SELECT u FROM t WHERE id = 1 FOR UPDATE'))[0], [{ u: 1 }]);
  await pair.onReplica('START REPLICA');
  await pair.verify(database);
});

test('a receiver reconnects once after a late dump of its own identity has displaced it', async () => {
  const { uuid } = await firstRow(pair.replica, 'SELECT @@server_uuid AS uuid');
  const displace = async () => {
    const late = new SourceConnection(realEnv, {
      host: '127.0.0.1',
      port: source.port,
      timeoutMs: 60_000,
      maxPacketBytes: 2 ** 20,
    });
    await late.connect();
    const sourceVersion = await logIn(late, realEnv.disk, { ...DEFAULT_SOURCE, SOURCE_USER: 'root' });
    const { file, position } = await pair.sourceEnd();
    const replica = { serverId: 2, uuid: String(uuid), port: 0 };
    await requestBinlog(late, { sourceVersion, replica, heartbeatSeconds: 30, from: { file, position } });
    await late.read();
    late.close();
  };
  await displace();
  await insert(1);
  await pair.verify(database);
  await displace();
  await eventually('the receiver stops', async () => (await pair.status())['Replica_IO_Running'] === 'No');
  assert.match(String((await pair.status())['Last_IO_Error']), /same server_uuid/);
});

test('a binlog event corrupted in transit stops the receiver, and a silent source causes a reconnect', async () => {
  const link = { mode: 'damage', connections: 0 };
  const proxy = createServer((near) => {
    link.connections++;
    const far = connect(source.port, '127.0.0.1');
    near.pipe(far);
    far.on('data', (bytes: Buffer) => {
      const at = bytes.indexOf('marker');
      if (at >= 0 && link.mode === 'silence') far.pause();
      else near.write(at >= 0 && link.mode === 'damage' ? bytes.fill('M', at, at + 1) : bytes);
    });
    near.on('close', () => far.destroy()).on('error', () => undefined);
    far.on('error', () => near.destroy());
  }).listen(0, '127.0.0.1');
  await once(proxy, 'listening');
  await pair.onReplica('SET GLOBAL replica_net_timeout = 2');
  await pair.follow({ options: `SOURCE_PORT = ${(proxy.address() as AddressInfo).port}` });
  await pair.onSource('CREATE TABLE texts (a TEXT)', "INSERT INTO texts VALUES ('marker')");
  assert.match(String((await pair.until('Last_IO_Errno', 13_122))['Last_IO_Error']), /checksum/);
  await eventually('the applier has caught up', async () => (await pair.status())['Relay_Log_Space'] === 0);
  assert.deepEqual(await linesOf(pair.replica, 'SELECT * FROM texts'), []);
  Object.assign(link, { mode: 'silence', connections: 0 });
  await pair.onReplica('START REPLICA');
  await eventually('the replica reconnects', async () => link.connections > 1);
  link.mode = 'pass';
  await pair.verify(database);
  await pair.onReplica('STOP REPLICA', 'SET GLOBAL replica_net_timeout = DEFAULT');
  await once(proxy.close(), 'close');
});

test('the replication password appears in no replica status, statement summary or log table', async () => {
  await pair.onReplica(
    "SET GLOBAL log_output = 'TABLE', GLOBAL general_log = ON, GLOBAL slow_query_log = ON, SESSION long_query_time = 0",
  );
  await pair.follow();
  const change = `CHANGE MASTER TO MASTER_PASSWORD = '${REPLICA_ACCOUNT.password}'`;
  await assert.rejects(pair.onReplica(change), { errno: 3021 });
  await assert.rejects(pair.onReplica(change.replace('TO', 'TO ,')), { errno: 1064 });
  await pair.onReplica('SET GLOBAL general_log = OFF, GLOBAL slow_query_log = OFF');
  const tables = [
    ...['mysql.general_log', 'mysql.slow_log', 'mysql.slave_master_info', 'information_schema.statement_errors'],
    ...['events_statements_summary_by_digest', 'replication_connection_configuration'].map(
      (name) => `performance_schema.${name}`,
    ),
  ];
  let shown = JSON.stringify(await pair.status());
  for (const table of tables) shown += await linesOf(pair.replica, `SELECT * FROM ${table}`);
  assert.match(shown, /MASTER_PASSWORD = <secret>/);
  assert.ok(!shown.includes(REPLICA_ACCOUNT.password));
});

test('a replica without a binlog resumes at the right transaction after RESET REPLICA', async () => {
  const plain = await startSqlServer(undefined, { ...AS_REPLICA, variables: { server_id: 3 } });
  const own = await ReplicaPair.open(source.port, plain.port);
  await own.onReplica(`CREATE DATABASE ${database}`, `CREATE TABLE ${database}.t (id INT PRIMARY KEY, u INT UNIQUE)`);
  await own.follow();
  for (const id of [1, 2]) {
    await insert(id);
    await pair.onSource(`ALTER TABLE t ADD INDEX i${id} (u)`, `CREATE USER u${id}`);
    await own.verify(database);
    await own.onReplica('STOP REPLICA', 'RESET REPLICA', 'START REPLICA');
  }
  own.close();
  await plain.close();
});
