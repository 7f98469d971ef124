/** Tests the binlog statements and replication commands against a real binlog. */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { Connection, FieldPacket } from 'mysql2/promise';
import { handshakeResponse, packet, RawClient } from '../server/raw-client.ts';
import { startLoggedServer } from '../support/logged-server.ts';
import { CDC_SETUP, CDC_STATEMENTS, type CdcAnswer } from './cdc-statements.ts';
import { rowsOf, type SqlServer, startSqlServer } from './sql-server.ts';

let server: SqlServer;
let admin: Connection;
before(async () => {
  server = await startLoggedServer();
  admin = await server.connect();
  for (const sql of CDC_SETUP) await admin.query(sql);
  await admin.query('CREATE USER reader@localhost');
  await admin.query('GRANT REPLICATION SLAVE ON *.* TO reader@localhost');
  await admin.query('CREATE USER nobody@localhost');
});
after(() => server.close());

// ---- statements -----------------------------------------------------------------------------------------------------------

async function answerOf(connection: Connection, sql: string): Promise<CdcAnswer> {
  const [rows, fields] = (await connection.query({
    sql,
    rowsAsArray: true,
    typeCast: (field: { string(encoding: string): string | null }) => field.string('utf8'),
  })) as unknown as [(string | null)[][], FieldPacket[] | undefined];
  return fields === undefined ? undefined : [fields.map(({ name }) => name).join(), ...rows];
}

/** The answer with `*` where the expected one has it. */
function masked(answer: CdcAnswer, expected: CdcAnswer): CdcAnswer {
  if (answer === undefined) return undefined;
  const [columns, ...rows] = answer;
  const mask = (row: readonly (string | null)[], y: number): (string | null)[] =>
    row.map((value, x) => (expected?.[y + 1]?.[x] === '*' ? '*' : value));
  return [columns, ...rows.map(mask)];
}

for (const [reader, statements] of Object.entries(CDC_STATEMENTS)) {
  test(`the statements that ${reader} sends return the same results as in MySQL`, async () => {
    const connection = await server.connect();
    for (const [sql, expected] of statements) {
      assert.deepEqual(masked(await answerOf(connection, sql), expected), expected, sql);
    }
    await connection.end();
  });
}

test("VERSION() reports 5.7 only to MariaDB's mysqlbinlog", async () => {
  const connectAttributes = { program_name: 'mysqlbinlog', _client_name: 'libmariadb' };
  const [versions, others] = [await server.connect({ connectAttributes }), admin];
  assert.match(JSON.stringify(await rowsOf(versions, 'SELECT VERSION()')), /"5\.7\./);
  assert.match(JSON.stringify(await rowsOf(others, 'SELECT VERSION()')), /"8\.4\./);
  await versions.end();
});

async function refusal(sql: string): Promise<string> {
  const error = await admin.query(sql).then(
    () => undefined,
    (thrown: { readonly errno: number; readonly message: string }) => thrown,
  );
  return `${error?.errno} ${error?.message}`;
}

test('FLUSH LOGS rotates, PURGE BINARY LOGS deletes and RESET MASTER restarts the binlog files', async () => {
  await admin.query('RESET MASTER TO 7');
  assert.deepEqual(await rowsOf(admin, 'SHOW MASTER STATUS'), [
    { File: 'binlog.000007', Position: 157, Binlog_Do_DB: '', Binlog_Ignore_DB: '', Executed_Gtid_Set: '' },
  ]);
  await admin.query('FLUSH LOGS');
  await admin.query('FLUSH BINARY LOGS');
  const names = async (): Promise<unknown[]> =>
    (await rowsOf(admin, 'SHOW BINARY LOGS')).map(({ Log_name }) => Log_name);
  assert.deepEqual(await names(), ['binlog.000007', 'binlog.000008', 'binlog.000009']);
  await admin.query("PURGE BINARY LOGS TO 'binlog.000008'");
  assert.deepEqual(await names(), ['binlog.000008', 'binlog.000009']);
  await admin.query('PURGE BINARY LOGS BEFORE NOW() + INTERVAL 1 DAY');
  assert.match(JSON.stringify(await rowsOf(admin, 'SHOW WARNINGS')), /1868.*binlog.000009 was not purged/);
  assert.deepEqual(await names(), ['binlog.000009']);
  assert.equal(await refusal("PURGE BINARY LOGS TO 'x'"), '1373 Target log not found in binlog index');
  assert.match(await refusal("SHOW BINLOG EVENTS IN 'x'"), /^1220 .*Could not find target log$/);
  assert.match(await refusal('RESET MASTER TO 0'), /^3567 /);
});

test('gtid_executed includes every transaction committed before the statement', async () => {
  const [[before]] = (await admin.query('SELECT @@gtid_executed AS gtids')) as unknown as [[{ gtids: string }]];
  for (let id = 10; id < 20; id++) {
    await admin.query(`INSERT INTO shop.item VALUES (${id}, 'x')`);
    const [[added]] = (await admin.query('SELECT GTID_SUBTRACT(@@GLOBAL.gtid_executed, ?) AS gtids', [
      before.gtids,
    ])) as unknown as [[{ gtids: string }]];
    assert.equal(countOf(added.gtids), id - 9);
  }
  await admin.query('SET @seen = @@gtid_executed');
  assert.deepEqual(await rowsOf(admin, 'SELECT WAIT_FOR_EXECUTED_GTID_SET(@seen) AS late'), [{ late: 0 }]);
  const unknown = 'aaaaaaaa-aaaa-aaaa-aaaa-aaaaaaaaaaaa:1';
  assert.deepEqual(await rowsOf(admin, `SELECT WAIT_FOR_EXECUTED_GTID_SET('${unknown}', 0.05) AS late`), [{ late: 1 }]);
});

/** Counts the GTIDs in a set with one source and one interval. */
function countOf(gtids: string): number {
  const [first = 0, last = first] = (gtids.split(':')[1] ?? '').split('-').map(Number);
  return last - first + 1;
}

test('GTIDs added to gtid_purged count as executed, and their transactions are skipped', async () => {
  await admin.query('RESET MASTER');
  const source = 'cccccccc-0000-11ef-8000-000000000001';
  await admin.query(`SET @@GLOBAL.GTID_PURGED=/*!80000 '+'*/ '${source}:1-5'`);
  const sets = { executed: `${source}:1-5`, purged: `${source}:1-5` };
  assert.deepEqual(await rowsOf(admin, 'SELECT @@gtid_executed AS executed, @@gtid_purged AS purged'), [sets]);
  for (const [number, id] of [
    [5, 90],
    [6, 91],
  ]) {
    await admin.query(`SET gtid_next = '${source}:${number}'`);
    await admin.query(`INSERT INTO shop.item VALUES (${id}, 'x')`);
  }
  await admin.query("SET gtid_next = 'AUTOMATIC'");
  assert.deepEqual(await rowsOf(admin, 'SELECT id FROM shop.item WHERE id >= 90'), [{ id: 91 }]);
  await admin.query(`SET GLOBAL gtid_purged = '+${source}:1-6'`);
  assert.deepEqual(await rowsOf(admin, 'SELECT @@gtid_purged AS purged'), [{ purged: sets.purged }]);
  assert.match(await refusal("SET GLOBAL gtid_purged = 'x'"), /^1231 /);
  await admin.query('RESET MASTER');
  assert.deepEqual(await rowsOf(admin, 'SELECT @@gtid_purged AS purged'), [{ purged: '' }]);
});

test('Binlog_snapshot_position gives the position of a consistent snapshot without a lock', async () => {
  const reader = await server.connect();
  const place = async (): Promise<string> =>
    JSON.stringify(await rowsOf(reader, "SHOW STATUS LIKE 'Binlog_snapshot_position'"));
  await admin.query("INSERT INTO shop.item VALUES (29, 'seen')");
  await reader.query('START TRANSACTION WITH CONSISTENT SNAPSHOT');
  const [status] = await rowsOf(admin, 'SHOW MASTER STATUS');
  const { Position: position } = status as { Position: number };
  await admin.query("INSERT INTO shop.item VALUES (30, 'later')");
  assert.match(await place(), new RegExp(`"${position}"`));
  await reader.query('COMMIT');
  await rowsOf(admin, 'SHOW MASTER STATUS');
  assert.doesNotMatch(await place(), new RegExp(`"${position}"`));
  await reader.end();
});

test('performance_schema.log_status has the same position as SHOW MASTER STATUS', async () => {
  const [status] = await rowsOf(admin, 'SHOW MASTER STATUS');
  const [log] = await rowsOf(admin, 'SELECT LOCAL AS place FROM performance_schema.log_status');
  assert.deepEqual(log?.['place'], {
    gtid_executed: status?.['Executed_Gtid_Set'],
    binary_log_file: status?.['File'],
    binary_log_position: status?.['Position'],
  });
});

test('server_id and max_binlog_size can be set globally, and new events have the new server id', async () => {
  await admin.query('SET GLOBAL server_id = 42, GLOBAL max_binlog_size = 8192');
  await admin.query('FLUSH BINARY LOGS');
  await admin.query("UPDATE shop.item SET name = 'coffee' WHERE id = 1");
  const status = await rowsOf(admin, 'SHOW MASTER STATUS');
  const events = await rowsOf(admin, `SHOW BINLOG EVENTS IN '${status[0]?.['File']}'`);
  assert.deepEqual([...new Set(events.map(({ Server_id }) => Server_id))], [42]);
  assert.deepEqual(await rowsOf(admin, 'SELECT @@server_id AS id, @@max_binlog_size AS size'), [
    { id: 42, size: 8192 },
  ]);
  await admin.query('SET GLOBAL server_id = 1, GLOBAL max_binlog_size = DEFAULT');
});

test('other GTID modes and binlog formats are refused, unless they allow the log as it is', async () => {
  for (const setting of ['gtid_mode = OFF_PERMISSIVE', "binlog_format = 'STATEMENT'"])
    await assert.rejects(admin.query(`SET GLOBAL ${setting}`), { errno: 1235 }, setting);
  for (const setting of ["binlog_format = 'MIXED'", 'enforce_gtid_consistency = OFF']) {
    await admin.query(`SET GLOBAL ${setting}`);
    assert.match(JSON.stringify(await rowsOf(admin, 'SHOW WARNINGS')), /option ignored/, setting);
  }
  assert.deepEqual(await rowsOf(admin, 'SELECT @@gtid_mode AS gtids, @@GLOBAL.binlog_format AS format'), [
    { gtids: 'ON', format: 'ROW' },
  ]);
});

test('without a replication channel, SHOW REPLICA STATUS is empty and START REPLICA fails', async () => {
  assert.deepEqual(await rowsOf(admin, 'SHOW REPLICA STATUS'), []);
  assert.equal(await refusal("SHOW REPLICA STATUS FOR CHANNEL 'x'"), "3074 Replica channel 'x' does not exist.");
  await admin.query('STOP REPLICA');
  await admin.query('RESET SLAVE ALL');
  assert.match(await refusal('START REPLICA'), /^1200 /);
  assert.match(await refusal("CHANGE MASTER TO MASTER_HOST = 'x'"), /^1235 .*replication from a source/);
});

// ---- clients --------------------------------------------------------------------------------------------------------------

async function logIn(user: string): Promise<RawClient> {
  const client = new RawClient(server.port);
  await client.receive();
  client.send(packet(1, handshakeResponse(user)));
  assert.equal((await client.receive())?.[0], 0);
  return client;
}

async function query(client: RawClient, sql: string): Promise<void> {
  client.send(packet(0, Buffer.concat([Buffer.from([3]), Buffer.from(sql)])));
  assert.equal((await client.receive())?.[0], 0, sql);
}

/** COM_BINLOG_DUMP from a file's begin, waiting for more. */
function dump(serverId: number, file = ''): Buffer {
  const head = Buffer.alloc(11);
  head[0] = 0x12;
  head.writeUInt32LE(4, 1);
  head.writeUInt32LE(serverId, 7);
  return packet(0, Buffer.concat([head, Buffer.from(file)]));
}

function register(serverId: number): Buffer {
  const id = Buffer.alloc(4);
  id.writeUInt32LE(serverId);
  return packet(0, Buffer.concat([Buffer.from([0x15]), id, Buffer.from('\x04here\0\0'), Buffer.alloc(10)]));
}

/** The first packet that is no event, as text. */
async function endOf(client: RawClient): Promise<string | undefined> {
  for (;;) {
    const payload = await client.receive();
    if (payload?.[0] !== 0) return payload?.toString('latin1', 3);
  }
}

const XID = 16;

async function untilCommit(client: RawClient): Promise<void> {
  for (let payload = await client.receive(); payload?.[5] !== XID; payload = await client.receive()) {
    assert.equal(payload?.[0], 0, 'the stream goes on');
  }
}

async function readers(): Promise<Record<string, unknown>[]> {
  const where = "COMMAND LIKE 'Binlog Dump%'";
  return rowsOf(
    admin,
    `SELECT ID, COMMAND, STATE, INFO FROM information_schema.PROCESSLIST WHERE ${where} ORDER BY ID`,
  );
}

test('a waiting binlog dump receives a new commit, appears in the process list and can be killed', async () => {
  await admin.query('RESET MASTER');
  const client = await logIn('reader');
  client.send(dump(9));
  await admin.query("INSERT INTO shop.item VALUES (50, 'tea')");
  await untilCommit(client);
  const [process] = await readers();
  assert.deepEqual(
    { ...process, ID: 0 },
    {
      ID: 0,
      COMMAND: 'Binlog Dump',
      STATE: 'Source has sent all binlog to replica; waiting for more updates',
      INFO: null,
    },
  );
  await admin.query(`KILL ${process?.['ID']}`);
  assert.equal(await client.receive(), undefined);
  assert.deepEqual(await readers(), []);
});

test('the lag of binlog readers is shown, and a reconnecting replica replaces its stalled dump', async () => {
  const stalled = await logIn('reader');
  await query(stalled, "SET @replica_uuid = 'b7f1c1d2-0000-11ef-8000-000000000002'");
  stalled.pause();
  await admin.query("CREATE TABLE shop.large (v LONGBLOB) SELECT REPEAT('x', 1 << 24) AS v");
  stalled.send(dump(9));
  const progress = (): Promise<Record<string, unknown>[]> =>
    rowsOf(
      admin,
      'SELECT USER, SERVER_ID, REPLICA_UUID, BEHIND_BYTES > 0 AS late FROM information_schema.BINLOG_READERS',
    );
  const late = { USER: 'reader', SERVER_ID: 9, REPLICA_UUID: 'b7f1c1d2-0000-11ef-8000-000000000002', late: 1 };
  while ((await progress()).length === 0);
  assert.deepEqual(await progress(), [late]);
  const next = await logIn('reader');
  await query(next, "SET @replica_uuid = 'b7f1c1d2-0000-11ef-8000-000000000002'");
  next.send(dump(10, '@'));
  await next.receive();
  while ((await progress()).length > 1);
  assert.deepEqual(await progress(), [{ ...late, SERVER_ID: 10, late: 0 }]);
  next.destroy();
  stalled.destroy();
});

test('replication slots can be created, listed and dropped, and show the lag of their readers', async () => {
  const slots = (): Promise<Record<string, unknown>[]> =>
    rowsOf(
      admin,
      'SELECT SLOT, STATE, BEHIND_BYTES > 0 AS late, BEHIND_SECONDS, IDLE_SECONDS FROM information_schema.BINLOG_SLOTS',
    );
  await admin.query("SET GLOBAL binlog_slots = 'reader, canal'");
  assert.deepEqual(await rowsOf(admin, 'SELECT @@binlog_slots AS names'), [{ names: 'reader,canal' }]);
  const unread = { STATE: 'kept', late: 0, BEHIND_SECONDS: 0, IDLE_SECONDS: null };
  assert.deepEqual(await slots(), [
    { ...unread, SLOT: 'canal' },
    { ...unread, SLOT: 'reader' },
  ]);
  await admin.query("INSERT INTO shop.item VALUES (75, 'slot')");
  const client = await logIn('reader');
  client.send(dump(9, '@'));
  await client.receive();
  await server.sql.slots?.saveProgress();
  const [canal, reader] = await slots();
  assert.deepEqual([canal?.['late'], reader?.['late'], reader?.['IDLE_SECONDS']], [1, 0, 0]);
  assert.ok((server.sql.slots?.behindBytes.get('canal') ?? 0) > 0);
  client.destroy();
  await assert.rejects(admin.query(`SET GLOBAL binlog_slots = '${'x'.repeat(33)}'`), { errno: 1231 });
  await assert.rejects(admin.query("SET GLOBAL binlog_slots = 'reader,debezium'"), /add a slot and drop 'canal'/);
  assert.deepEqual(await rowsOf(admin, 'SELECT @@binlog_slots AS names'), [{ names: 'reader,canal' }]);
  await admin.query("SET GLOBAL binlog_slots = 'reader'");
  assert.equal((await slots()).length, 1);
  await admin.query('SET GLOBAL binlog_slots = DEFAULT');
  assert.deepEqual(await slots(), []);
});

test('a binlog dump can start at a given time, and refuses invalid or future times', async () => {
  await admin.query("INSERT INTO shop.item VALUES (60, 'early')");
  const [time] = await rowsOf(admin, 'SELECT CAST(NOW(6) AS CHAR) AS now');
  const [end] = await rowsOf(admin, 'SHOW MASTER STATUS');
  await admin.query("INSERT INTO shop.item VALUES (61, 'late')");
  const client = await logIn('reader');
  client.send(dump(9, `@${time?.['now']}`));
  const rotate = await client.receive();
  assert.equal(rotate?.readBigUInt64LE(20), BigInt(end?.['Position'] as number));
  await untilCommit(client);
  client.destroy();
  for (const nonsense of ['@tea', '@2999-01-01']) {
    const other = await logIn('reader');
    other.send(dump(9, nonsense));
    assert.equal(await other.errorNumber(), 1236, nonsense);
  }
});

test('a binlog dump without the privilege is refused, and the connection stays usable', async () => {
  const client = await logIn('nobody');
  client.send(dump(9));
  assert.equal(await client.errorNumber(), 1227);
  client.send(register(9));
  assert.equal(await client.errorNumber(), 1045);
  await query(client, 'SET @a = 1');
  client.destroy();
});

test('a replica that reconnects replaces its old connection', async () => {
  await admin.query('RESET MASTER');
  await admin.query("INSERT INTO shop.item VALUES (70, 'x')");
  const [first, second] = [await logIn('reader'), await logIn('reader')];
  for (const client of [first, second]) {
    await query(client, "SET @slave_uuid = 'b7f1c1d2-0000-11ef-8000-000000000001'");
    client.send(register(client === first ? 8 : 9));
    await client.receive();
  }
  first.send(dump(8));
  await untilCommit(first);
  second.send(dump(9));
  assert.match(
    (await endOf(first)) ?? '',
    /^#HY000A replica with the same server_uuid\/server_id as this replica has connected to the source; the first event 'binlog\.000001' at 4, the last event read from '\.\/binlog\.000001' at \d+,/,
  );
  assert.deepEqual(await rowsOf(admin, 'SHOW REPLICAS'), [
    { Server_Id: 9, Host: 'here', Port: 0, Source_Id: 1, Replica_UUID: 'b7f1c1d2-0000-11ef-8000-000000000001' },
  ]);
  second.destroy();
});

test("a dump of an unknown binlog file ends with MySQL's error message", async () => {
  const client = await logIn('reader');
  client.send(dump(9, 'nowhere.000001'));
  assert.equal(await endOf(client), '#HY000Could not find first log file name in binary log index file');
  assert.equal(await client.receive(), undefined);
});

test('with the binlog off, binlog statements behave as in MySQL without log_bin', async () => {
  const bare = await startSqlServer();
  const connection = await bare.connect();
  assert.deepEqual(await rowsOf(connection, 'SELECT @@log_bin AS log'), [{ log: 0 }]);
  assert.deepEqual(await rowsOf(connection, 'SHOW MASTER STATUS'), []);
  assert.deepEqual(await rowsOf(connection, 'SHOW BINLOG EVENTS'), []);
  await assert.rejects(connection.query('SHOW BINARY LOGS'), { errno: 1381 });
  for (const sql of ['FLUSH BINARY LOGS', 'RESET MASTER', "PURGE BINARY LOGS TO 'x'"]) await connection.query(sql);
  await bare.close();
});
