/** Clients that fetch a large result over each protocol. All of them can stop reading at its start. */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type IncomingMessage, request } from 'node:http';
import { type ClientHttp2Stream, connect as connectHttp2 } from 'node:http2';
import { buffer } from 'node:stream/consumers';
import { type ConnectionOptions, createConnection } from 'mysql2';
import { encodeMessage, flight, flightSql } from '../../base/rpc/index.ts';
import { encodeCommand } from '../../sql/protocol/flight/commands.ts';
import { Command } from '../../sql/protocol/mysql/wire/constants.ts';
import { loggedIn, packet, type RawClient } from '../sql/server/raw-client.ts';
import { basic } from '../support/port-requests.ts';
import { connectionOptions, DATABASE, type Server } from './deployment.ts';

/** Is called when the query has been sent. It resolves to whether the client then reads the result, or disconnects. */
export type Stall = () => Promise<boolean>;

export type Reader = (server: Server, stall: Stall) => Promise<void>;

const OUT_OF_MEMORY = 1037;

/**
 * The server has refused a statement for lack of memory. It also refuses a new binlog consumer if the binlog does not
 * catch up within a minute, which happens when the other clients leave it too little CPU.
 */
export function isRefusal(error: unknown): boolean {
  const { errno, message } = Object(error);
  return errno === OUT_OF_MEMORY || /the binlog is (far behind|waiting for the change feed .* too slow)/.test(message);
}

function errorOf(message: string): Error {
  return Object.assign(new Error(message), { errno: /Out of memory/.test(message) ? OUT_OF_MEMORY : undefined });
}

export function overMysql(sql: string, rows: number, options: ConnectionOptions & { isPrepared?: true } = {}): Reader {
  const { isPrepared, ...more } = options;
  return async (server, stall) => {
    const connection = createConnection({ ...connectionOptions(server), ...more });
    try {
      await once(connection, 'connect');
      const query = isPrepared ? connection.execute(sql, []) : connection.query(sql);
      let count = 0;
      const outcome = new Promise<unknown>((resolve) => {
        connection.on('error', resolve);
        query.on('error', resolve).on('end', resolve);
      });
      query.on('result', (row) => (count += 'affectedRows' in row ? 0 : 1));
      query.once('fields', () => connection.pause());
      const reads = await stall();
      query.removeAllListeners('fields');
      if (!reads) return;
      connection.resume();
      const error = await outcome;
      if (error !== undefined) throw error;
      assert.equal(count, rows, sql);
    } finally {
      connection.destroy();
      // `destroy` only ends the sending side.
      Object(connection).stream.destroy();
    }
  };
}

export function command(code: number, ...parts: readonly (string | Buffer)[]): Buffer {
  return packet(0, Buffer.concat([Buffer.of(code), ...parts.map((part) => Buffer.from(part))]));
}

export function int32(value: number): Buffer {
  return Buffer.from(Uint32Array.of(value).buffer);
}

/** Throws the server's error, if the packet is one. */
export async function receive(client: RawClient): Promise<Buffer> {
  const payload = await client.receive();
  assert.ok(payload !== undefined, 'the server has closed the connection');
  if (payload[0] === 0xff) throw errorOf(payload.toString('latin1', 9));
  return payload;
}

/** Returns the number of packets before the next EOF packet. */
export async function countUntilEof(client: RawClient): Promise<number> {
  let count = 0;
  for (let payload = await receive(client); payload[0] !== 0xfe || payload.length > 5; payload = await receive(client))
    count++;
  return count;
}

export async function withRawClient(
  server: Pick<Server, 'sqlPort'>,
  work: (client: RawClient) => Promise<void>,
): Promise<void> {
  const client = await loggedIn(server.sqlPort);
  try {
    client.send(command(Command.INIT_DB, DATABASE));
    await receive(client);
    await work(client);
  } finally {
    client.destroy();
  }
}

/** Opens a cursor, and fetches all its rows with one command. */
export function overCursor(sql: string, rows: number): Reader {
  return (server, stall) =>
    withRawClient(server, async (client) => {
      client.send(command(Command.STMT_PREPARE, sql));
      const id = (await receive(client)).subarray(1, 5);
      await countUntilEof(client);
      client.send(command(Command.STMT_EXECUTE, id, Buffer.of(1), int32(1)));
      await countUntilEof(client);
      client.pause();
      client.send(command(Command.STMT_FETCH, id, int32(rows + 1)));
      if (!(await stall())) return;
      client.resume();
      assert.equal(await countUntilEof(client), rows, sql);
    });
}

/** Reads the start of the binlog, which has the rows of all tables. */
export const overBinlog: Reader = (server, stall) =>
  withRawClient(server, async (client) => {
    client.send(command(Command.QUERY, "SET @master_binlog_checksum = 'CRC32'"));
    await receive(client);
    client.pause();
    client.send(command(Command.BINLOG_DUMP, int32(4), Buffer.alloc(2), int32(0)));
    if (!(await stall())) return;
    client.resume();
    for (let bytes = 0; bytes < 20e6;) bytes += (await receive(client)).length;
  });

export async function postQuery({ httpPort }: Server, query: string): Promise<IncomingMessage> {
  const url = `http://127.0.0.1:${httpPort}/psdb.v1alpha1.Database/Execute`;
  const sent = request(url, { method: 'POST', headers: basic(`root+${DATABASE}`), agent: false });
  // After a refusal, the server may close the connection before the whole body has been sent.
  sent.on('error', () => undefined);
  const [response] = await once(sent.end(JSON.stringify({ query })), 'response');
  return response;
}

/** Returns the size of the response. Throws the error that it ends with, if any. */
export async function readResponse(response: IncomingMessage): Promise<number> {
  let [bytes, tail] = [0, ''];
  for await (const chunk of response) {
    bytes += chunk.length;
    tail = (tail + chunk.subarray(-1000).toString('latin1')).slice(-1000);
  }
  if (tail.includes('"error":')) throw errorOf(tail.slice(tail.indexOf('"error":')));
  return bytes;
}

export function overHttp(sql: string, minBytes: number): Reader {
  return async (server, stall) => {
    const response = await postQuery(server, sql);
    if (await stall()) assert.ok((await readResponse(response)) >= minBytes, sql);
    response.destroy();
  };
}

const GRPC_PREFIX_BYTES = 5;

export function overFlight(query: string, minBytes: number): Reader {
  return async ({ flightPort }, stall) => {
    const session = connectHttp2(`http://127.0.0.1:${flightPort}`);
    const received: Record<string, string> = {};
    const call = (method: string, message: Uint8Array): ClientHttp2Stream => {
      const path = `/arrow.flight.protocol.FlightService/${method}`;
      const authorization = received['authorization'] ?? basic('root').authorization;
      const stream = session.request({
        ':method': 'POST',
        ':path': path,
        'content-type': 'application/grpc',
        authorization,
      });
      for (const event of ['response', 'trailers']) stream.on(event, (more) => Object.assign(received, more));
      return stream.end(Buffer.concat([Buffer.of(0), int32(message.length).reverse(), message]));
    };
    const checkStatus = (): void => {
      if (Number(received['grpc-status'] ?? 0) !== 0) throw errorOf(decodeURIComponent(received['grpc-message'] ?? ''));
    };
    try {
      await buffer(call('Handshake', new Uint8Array()));
      const cmd = encodeCommand('CommandStatementQuery', flightSql.CommandStatementQuery, { query });
      const info = await buffer(
        call('GetFlightInfo', encodeMessage(flight.FlightDescriptor, { type: 2, cmd, path: [] })),
      );
      checkStatus();
      const ticket = flight.FlightInfo.decode(info.subarray(GRPC_PREFIX_BYTES)).endpoint[0]?.ticket;
      assert.ok(ticket !== undefined);
      const data = call('DoGet', encodeMessage(flight.Ticket, ticket));
      await once(data, 'response');
      if (!(await stall())) return;
      let bytes = 0;
      for await (const chunk of data) bytes += chunk.length;
      checkStatus();
      assert.ok(bytes >= minBytes, query);
    } finally {
      session.destroy();
    }
  };
}
