/** Tests the LOAD DATA LOCAL protocol with files larger than the buffers and with clients that stop partway. */

import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { after, before, test } from 'node:test';
import mysql, { type Connection, type ResultSetHeader } from 'mysql2/promise';
import { type EchoServer, type EchoSession, startEchoServer } from './echo-session.ts';

const PIECE = Buffer.alloc(100_000, 'x');

let echo: EchoServer;
let witness: Connection;

before(async () => {
  echo = await startEchoServer();
  witness = await connect();
});

after(async () => {
  await witness.end();
  await echo.server.close();
});

function connect(): Promise<Connection> {
  return mysql.createConnection({ host: '127.0.0.1', port: echo.port, user: 'root' });
}

async function load(connection: Connection, file: AsyncIterable<Buffer>): Promise<number> {
  const [result] = await connection.query({ sql: 'load x', infileStreamFactory: () => Readable.from(file) });
  return (result as ResultSetHeader).affectedRows;
}

async function* pieces(count: number): AsyncGenerator<Buffer> {
  for (let i = 0; i < count; i++) yield PIECE;
}

/** Yields some chunks, calls `stalled`, and never finishes. */
async function* stalling(count: number, stalled: () => void): AsyncGenerator<Buffer> {
  yield* pieces(count);
  stalled();
  await new Promise(() => undefined);
}

async function closed(session: EchoSession | undefined): Promise<void> {
  assert.ok(session !== undefined);
  while (!session.closed) await witness.ping();
}

test('LOAD DATA LOCAL receives all of a file that is much larger than the network buffers', async () => {
  const connection = await connect();
  assert.equal(await load(connection, pieces(200)), 20_000_000);
  await connection.ping();
  await connection.end();
});

test('a client disconnect ends its LOAD DATA LOCAL', async () => {
  const connection = await connect();
  const session = echo.sessions.at(-1);
  connection.on('error', () => undefined);
  await new Promise<void>((stalled) => {
    load(connection, stalling(50, stalled)).catch(() => undefined);
  });
  connection.destroy();
  await closed(session);
});

test('a client that stops sending gets error 1159 after net_read_timeout, and is disconnected', async () => {
  const connection = await connect();
  const session = echo.sessions.at(-1);
  assert.ok(session !== undefined);
  session.netReadTimeout = 0;
  connection.on('error', () => undefined);
  await assert.rejects(
    load(
      connection,
      stalling(1, () => undefined),
    ),
    { errno: 1159 },
  );
  await closed(session);
  connection.destroy();
});
