/** Tests how much statements fetch ahead of their clients, what they are charged for it, and how they wait. */

import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Connection } from 'mysql2/promise';
import { MEGABYTE, realEnv, withResolvers } from '../../../base/index.ts';
import { CapturingWriter, TransferMemory } from '../../../sql/index.ts';
import type { ResultWriter } from '../../../sql/protocol/mysql/session-port.ts';
import { Command } from '../../../sql/protocol/mysql/wire/constants.ts';
import { StatementFrame } from '../../../sql/statement/frame.ts';
import { type MemoryPool, Reservation } from '../../../sql/statement/memory-pool.ts';
import { command, countUntilEof, int32, receive } from '../../memory/readers.ts';
import { loggedIn } from '../server/raw-client.ts';
import { SqlHarness } from '../support/sql-harness.ts';
import { rowsOf, type SqlServer, startSqlServer } from './sql-server.ts';

const TABLES = [
  { table: 'rows_20kb', rows: 400, rowBytes: 20_000 },
  { table: 'rows_400kb', rows: 40, rowBytes: 400_000 },
];

/** The store is behind for this many further checks. */
let checksBehind = 0;
const transfers = new TransferMemory(64 * MEGABYTE, realEnv.timers, () => checksBehind > 0 && checksBehind-- > 0);
let server: SqlServer;
let admin: Connection;
let nextConnectionId = 1000;

before(async () => {
  server = await startSqlServer(undefined, { transfers });
  admin = await server.connect({ multipleStatements: true });
  await admin.query('CREATE DATABASE d; USE d; CREATE TABLE written (id INT PRIMARY KEY, body LONGBLOB)');
  for (const { table, rows, rowBytes } of TABLES) {
    const values = Array.from({ length: rows }, (_, id) => `(${id}, ${(id * 7) % rows}, REPEAT('x', ${rowBytes}))`);
    await admin.query(`CREATE TABLE ${table} (id INT PRIMARY KEY, k INT, body LONGBLOB, KEY (k))`);
    await admin.query(`INSERT INTO ${table} VALUES ${values}`);
  }
});

after(() => server.close());

async function until(holds: () => boolean): Promise<void> {
  while (!holds()) await nextTurn();
}

/** Reserves more than the pool and its overdraft, until the returned function is called. */
function useUp(pool: MemoryPool): () => void {
  const reservation = new Reservation();
  assert.ok(pool.tryReserve(reservation, 2 * pool.limitBytes));
  return () => pool.release(reservation);
}

/** Runs a query whose client stops at the first rows. Returns the sizes at that moment, and the number of all rows. */
async function stallAtFirstRows(sql: string, setUp: readonly string[]) {
  const { session } = SqlHarness.over(server.sql, nextConnectionId++);
  for (const statement of ['USE d', ...setUp]) await session.query(Buffer.from(statement), new CapturingWriter());
  const [stalled, resumed] = [withResolvers<number>(), withResolvers()];
  let rows = 0;
  const writer: ResultWriter = {
    ok: () => undefined,
    columns: () => undefined,
    end: () => undefined,
    rows: (batch) => {
      rows += batch.length;
      stalled.resolve(rows);
      return resumed.promise;
    },
  };
  const done = session.query(Buffer.from(sql), writer);
  const firstRows = await stalled.promise;
  const chargedBytes = transfers.results.usedBytes;
  resumed.resolve();
  await done;
  await session.close();
  return { firstRows, chargedBytes, rows };
}

for (const { table, rows, rowBytes } of TABLES) {
  describe(table, () => {
    const shapes: Readonly<Record<string, readonly [string, ...string[]]>> = {
      'a scan': [`SELECT * FROM ${table}`],
      'a reverse scan': [`SELECT * FROM ${table} ORDER BY id DESC`],
      'a filter': [`SELECT * FROM ${table} WHERE k + id >= 0`],
      'an index lookup': [`SELECT * FROM ${table} FORCE INDEX (k) WHERE k >= 0 ORDER BY k`],
      'a list of keys': [`SELECT * FROM ${table} WHERE id IN (${[...Array(rows).keys()]})`],
      'an index join': [`SELECT a.body, b.k FROM ${table} a STRAIGHT_JOIN ${table} b ON b.id = a.k`],
      'a scan over uncommitted rows': [`SELECT * FROM ${table}`, 'BEGIN', `UPDATE ${table} SET k = k + 1`],
    };
    for (const [name, [sql, ...setUp]] of Object.entries(shapes)) {
      test(`${name} fetches about a megabyte ahead of its client at most, and is charged for it`, async () => {
        const stalled = await stallAtFirstRows(sql, setUp);
        const fetchedBytes = stalled.firstRows * rowBytes;
        assert.equal(stalled.rows, rows);
        assert.ok(fetchedBytes <= 1.25 * MEGABYTE, `${fetchedBytes} bytes were fetched`);
        assert.ok(stalled.chargedBytes >= fetchedBytes + rowBytes, `${stalled.chargedBytes} bytes are charged`);
        assert.ok(stalled.chargedBytes <= 4 * MEGABYTE, `${stalled.chargedBytes} bytes are charged`);
        assert.equal(transfers.usedBytes, 0);
      });
    }
  });
}

test('a snapshot reads the old versions of deleted rows in small pages too', async () => {
  await admin.query('CREATE TABLE old LIKE rows_400kb; INSERT INTO old SELECT * FROM rows_400kb');
  const { session } = SqlHarness.over(server.sql, nextConnectionId++);
  await session.query(Buffer.from('START TRANSACTION WITH CONSISTENT SNAPSHOT'), new CapturingWriter());
  await admin.query('DELETE FROM old');
  for (const order of ['ASC', 'DESC']) {
    const batches: number[] = [];
    const writer = Object.assign(new CapturingWriter(), {
      rows: ({ length }: { length: number }) => void batches.push(length),
    });
    await session.query(Buffer.from(`SELECT * FROM d.old ORDER BY id ${order}`), writer);
    assert.equal(
      batches.reduce((sum, length) => sum + length),
      40,
    );
    assert.ok(Math.max(...batches) <= 3, String(batches));
  }
  await session.close();
});

test('a scan that rejects every wide row still offers to yield after each page', async (t) => {
  const yieldIfDue = t.mock.method(StatementFrame.prototype, 'yieldIfDue');
  for (const { table, rows, rowBytes } of TABLES) {
    yieldIfDue.mock.resetCalls();
    assert.deepEqual(await rowsOf(admin, `SELECT id FROM ${table} WHERE LENGTH(body) < CONNECTION_ID()`), []);
    const calls = yieldIfDue.mock.callCount();
    assert.ok(calls >= (rows * rowBytes) / MEGABYTE, `${calls} calls for ${table}`);
  }
});

test('an ordered read of many partitions holds less than a full page of each', async () => {
  await admin.query(`
    CREATE TABLE parts (id INT PRIMARY KEY, body BLOB) PARTITION BY HASH (id) PARTITIONS 200;
    INSERT INTO parts SELECT a.id * 10 + b.id, LEFT(a.body, 8000) FROM rows_20kb a, (SELECT id FROM rows_20kb LIMIT 10) b`);
  const { rows, chargedBytes } = await stallAtFirstRows('SELECT * FROM parts ORDER BY id', []);
  assert.equal(rows, 4000);
  assert.ok(chargedBytes < 12 * MEGABYTE, `${chargedBytes} bytes are charged`);
});

test('a large query waits for memory and holds none meanwhile, while small statements and KILL work', async () => {
  const release = useUp(transfers.results);
  const usedBytes = transfers.usedBytes;
  const [killed, patient] = [await server.connect(), await server.connect()];
  const interrupted = assert.rejects(killed.query('SELECT * FROM d.rows_400kb'), { errno: 1317 });
  const result = rowsOf(patient, 'SELECT * FROM d.rows_20kb');
  await until(() => transfers.results.waitingCount === 2);
  assert.equal(transfers.usedBytes, usedBytes);
  const waiting = await rowsOf(
    admin,
    "SELECT id FROM information_schema.processlist WHERE state = 'Waiting for memory'",
  );
  assert.equal(waiting.length, 2);
  await admin.query(`KILL QUERY ${killed.threadId}`);
  await interrupted;
  await assert.rejects(killed.query('SELECT /*+ MAX_EXECUTION_TIME(50) */ * FROM d.rows_400kb'), { errno: 3024 });
  release();
  assert.equal((await result).length, 400);
  assert.equal(transfers.usedBytes, 0);
});

test('a write that waits for memory runs once', async () => {
  const release = useUp(transfers.results);
  const client = await server.connect();
  const done = client.query('INSERT INTO d.written SELECT id, body FROM d.rows_400kb');
  await until(() => transfers.results.waitingCount === 1);
  release();
  await done;
  assert.deepEqual(await rowsOf(admin, 'SELECT COUNT(*) AS n FROM written'), [{ n: 40 }]);
  await admin.query('DELETE FROM written');
});

for (const compress of [false, true]) {
  for (const bytes of [200_000, 2_000_000]) {
    test(`a ${compress ? 'compressed' : 'plain'} packet of ${bytes} bytes is not read until it has memory`, async () => {
      const release = useUp(transfers.requests);
      const client = await server.connect({ compress });
      const result = rowsOf(client, `SELECT LENGTH('${'x'.repeat(bytes)}') AS n, SLEEP(0.01) AS slept`);
      await until(() => transfers.requests.waitingCount === 1);
      assert.deepEqual(await rowsOf(admin, 'SELECT 1 AS n'), [{ n: 1 }]);
      release();
      assert.equal(Math.floor(transfers.requests.usedBytes / bytes), 2);
      assert.deepEqual(await result, [{ n: bytes, slept: 0 }]);
      assert.equal(transfers.usedBytes, 0);
    });
  }
}

test('a commit that waits for memory can be killed, and is then rolled back', async () => {
  const release = useUp(transfers.commits);
  const client = await server.connect();
  const done = assert.rejects(client.query("INSERT INTO d.written VALUES (1, REPEAT('x', 1e6))"), { errno: 1317 });
  await until(() => transfers.commits.waitingCount === 1);
  await admin.query(`KILL QUERY ${client.threadId}`);
  await done;
  release();
  await admin.query('INSERT INTO written VALUES (1, NULL); DELETE FROM written');
  assert.equal(transfers.usedBytes, 0);
});

test('a large commit waits while the store is behind, and a small one does not', async () => {
  checksBehind = 3;
  await admin.query("INSERT INTO written VALUES (1, 'x')");
  assert.equal(checksBehind, 3);
  await admin.query("INSERT INTO written VALUES (2, REPEAT('x', 1e6))");
  assert.equal(checksBehind, 0);
  await admin.query('DELETE FROM written');
});

test('the values of an open transaction are charged, and spill if other transactions have the memory', async () => {
  const files = server.sql.context.memory.files;
  await admin.query('BEGIN; INSERT INTO written SELECT id, body FROM rows_400kb LIMIT 10');
  assert.ok(transfers.uncommitted.usedBytes >= 4_000_000);
  assert.equal(files?.usedBytes, 0);
  await admin.query('ROLLBACK');
  const release = useUp(transfers.uncommitted);
  await admin.query('BEGIN; INSERT INTO written SELECT id, body FROM rows_400kb LIMIT 10');
  assert.ok((files?.usedBytes ?? 0) >= 3_000_000);
  await admin.query('COMMIT');
  release();
  assert.deepEqual(await rowsOf(admin, "SELECT COUNT(*) AS n FROM written WHERE body = REPEAT('x', 400000)"), [
    { n: 10 },
  ]);
  await admin.query('DELETE FROM written');
});

test('long data stays charged until its statement is closed', async () => {
  const client = await loggedIn(server.port);
  client.send(command(Command.STMT_PREPARE, 'DO ?'));
  const id = (await receive(client)).subarray(1, 5);
  await countUntilEof(client);
  for (const parts of [1, 2]) {
    client.send(
      command(Command.STMT_SEND_LONG_DATA, id, Buffer.alloc(2), Buffer.alloc(MEGABYTE)),
      command(Command.PING),
    );
    await receive(client);
    assert.equal(transfers.requests.usedBytes, parts * MEGABYTE);
  }
  client.send(command(Command.STMT_CLOSE, id), command(Command.PING));
  await receive(client);
  assert.equal(transfers.usedBytes, 0);
  client.destroy();
});

test('the fetch of a cursor goes at the pace of its client, and KILL frees its memory', async () => {
  const client = await loggedIn(server.port);
  client.send(command(Command.STMT_PREPARE, 'SELECT a.body FROM d.rows_400kb a, (VALUES ROW(1), ROW(2), ROW(3)) b'));
  const id = (await receive(client)).subarray(1, 5);
  await countUntilEof(client);
  client.send(command(Command.STMT_EXECUTE, id, Buffer.of(1), int32(1)));
  await countUntilEof(client);
  client.pause();
  client.send(command(Command.STMT_FETCH, id, int32(1000)));
  await until(() => transfers.results.usedBytes > 0);
  const [{ last }] = (await rowsOf(admin, 'SELECT MAX(id) AS last FROM information_schema.processlist')) as [
    { last: number },
  ];
  assert.ok(transfers.results.usedBytes > 0 && transfers.results.usedBytes < MEGABYTE);
  await admin.query(`KILL ${last}`);
  await until(() => transfers.usedBytes + server.sql.context.memory.usedBytes === 0);
  client.destroy();
});
