import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import mysql, { type Connection } from 'mysql2/promise';
import { type EchoServer, startEchoServer } from './echo-session.ts';
import { handshakeResponse, loggedIn, packet, RawClient } from './raw-client.ts';

let echo: EchoServer;
let witness: Connection;

before(async () => {
  echo = await startEchoServer();
  witness = await mysql.createConnection({ host: '127.0.0.1', port: echo.port, user: 'root' });
});

after(async () => {
  await witness.ping();
  await witness.end();
  await echo.server.close();
});

test('garbage instead of a handshake is answered with 1043', async () => {
  for (const payload of [Buffer.alloc(0), Buffer.from('GET / HTTP/1.1'), Buffer.alloc(40, 0xff), Buffer.alloc(33)]) {
    const client = new RawClient(echo.port);
    await client.receive();
    client.send(packet(1, payload));
    assert.equal(await client.errorNumber(), 1043, payload.toString('hex'));
    assert.equal(await client.receive(), undefined);
  }
});

test('an oversized handshake packet is refused', async () => {
  const client = new RawClient(echo.port);
  await client.receive();
  client.send(packet(1, Buffer.alloc(100_000)));
  assert.equal(await client.errorNumber(), 1153);
});

test('the server releases the connection of a client that disconnects during the handshake', async () => {
  const count = echo.server.connectionCount;
  const client = new RawClient(echo.port);
  await client.receive();
  client.send(Buffer.from([200, 0, 0, 1, 7]));
  client.destroy();
  while (echo.server.connectionCount > count) await witness.ping();
});

test('unknown commands are answered with 1047 and the connection goes on', async () => {
  const client = await loggedIn(echo.port);
  for (const command of [0x05, 0x06, 0x0b, 0x0f, 0x20, 0x21, 0x7f, 0xff]) {
    client.send(packet(0, Buffer.from([command])));
    assert.equal(await client.errorNumber(), 1047, `command ${command}`);
  }
  client.send(packet(0, Buffer.from([0x0e])));
  assert.equal((await client.receive())?.[0], 0);
  client.destroy();
});

test('an empty command packet gets error 1047', async () => {
  const client = await loggedIn(echo.port);
  client.send(packet(0, Buffer.alloc(0)));
  assert.equal(await client.errorNumber(), 1047);
  client.destroy();
});

test('truncated prepared statement packets get error 1835', async () => {
  const client = await loggedIn(echo.port);
  client.send(packet(0, Buffer.from('\x16echo ?, ?')));
  assert.equal((await client.receive())?.[0], 0);
  for (let i = 0; i < 3; i++) await client.receive();
  const execute = Buffer.from([0x17, 1, 0, 0, 0, 0, 1, 0, 0, 0]);
  const bodies = [
    execute.subarray(0, 1),
    execute.subarray(0, 4),
    execute,
    Buffer.concat([execute, Buffer.from([0])]),
    Buffer.concat([execute, Buffer.from([0, 0])]),
    Buffer.concat([execute, Buffer.from([0, 1, 8, 0])]),
    Buffer.concat([execute, Buffer.from([0, 1, 8, 0, 8, 0, 1, 2, 3])]),
    Buffer.concat([execute, Buffer.from([0, 1, 253, 0, 253, 0, 250, 1])]),
    Buffer.concat([execute, Buffer.from([0, 1, 12, 0, 12, 0, 5, 1, 2, 3, 4, 5])]),
    Buffer.concat([execute, Buffer.from([0, 1, 253, 0, 253, 0, 254, 255, 255, 255, 255, 255, 255, 255, 255])]),
  ];
  for (const body of bodies) {
    client.send(packet(0, body));
    assert.equal(await client.errorNumber(), 1835, body.toString('hex'));
  }
  client.send(packet(0, Buffer.from([0x17, 9, 0, 0, 0, 0, 1, 0, 0, 0])));
  assert.equal(await client.errorNumber(), 1243);
  client.send(packet(0, Buffer.from([0x1c, 1, 0, 0, 0, 1, 0, 0, 0])));
  assert.equal(await client.errorNumber(), 1421);
  client.destroy();
});

test('COM_STMT_EXECUTE may omit the parameter types if all parameters are NULL', async () => {
  const client = await loggedIn(echo.port);
  client.send(packet(0, Buffer.from('\x16do ?')));
  for (let i = 0; i < 3; i++) await client.receive();
  client.send(packet(0, Buffer.from([0x17, 1, 0, 0, 0, 0, 1, 0, 0, 0, 1, 0])));
  assert.equal((await client.receive())?.[0], 0);
  client.destroy();
});

test('a wrong sequence id ends the connection with 1156', async () => {
  const client = await loggedIn(echo.port);
  client.send(packet(3, Buffer.from([0x0e])));
  assert.equal(await client.errorNumber(), 1156);
  assert.equal(await client.receive(), undefined);
});

const COMPRESS = 1 << 5;

/** A frame of the compressed protocol that is stored as it is. */
function stored(bytes: Buffer, sequence = 0): Buffer {
  const header = Buffer.alloc(7);
  header[3] = sequence;
  header.writeUIntLE(bytes.length, 0, 3);
  return Buffer.concat([header, bytes]);
}

test('sequence ids inside compressed frames are not checked', async () => {
  const client = await loggedIn(echo.port, COMPRESS);
  client.send(stored(packet(7, Buffer.from('\x03echo'))));
  const answer = await client.receiveBytes(7 + 4 + 1);
  assert.equal(answer[11], 0);
  client.destroy();
});

test('the response to a request in two compressed packets continues their sequence ids', async () => {
  const client = await loggedIn(echo.port, COMPRESS);
  const request = packet(0, Buffer.from('\x03echo'));
  client.send(stored(request.subarray(0, 6)), stored(request.subarray(6), 1));
  const response = await client.receiveBytes(7 + 4);
  assert.deepEqual([response[3], response[10]], [2, 2]);
  client.destroy();
});

test('an error that refuses a connection before the handshake has no SQLSTATE', async () => {
  const full = await startEchoServer({ maxConnections: 0 });
  const client = new RawClient(full.port);
  assert.equal((await client.receive())?.toString('latin1'), '\xff\x10\x04Too many connections');
  client.destroy();
  await full.server.close();
});

test('a packet above max_allowed_packet gets error 1153', async () => {
  const client = new RawClient(echo.port);
  await client.receive();
  client.send(packet(1, handshakeResponse('root')));
  await client.receive();
  const big = 0xffffff;
  for (let i = 0; i < 5; i++) client.send(packet(i, Buffer.alloc(i === 4 ? 10 : big, 3)));
  assert.equal(await client.errorNumber(), 1153);
  assert.equal(client.sequence, 5);
  client.destroy();
});

test('packets are processed whether they arrive byte by byte or several at once', async () => {
  const client = await loggedIn(echo.port);
  const query = packet(0, Buffer.from('\x03numbers 3'));
  for (const byte of query) client.send(Buffer.from([byte]));
  const drain = async (): Promise<number> => {
    let packets = 0;
    for (let eofs = 0; eofs < 2; packets++) if ((await client.receive())?.[0] === 0xfe) eofs++;
    return packets;
  };
  assert.equal(await drain(), 8);
  client.send(query, query, query, packet(0, Buffer.from([0x0e])));
  for (let i = 0; i < 3; i++) assert.equal(await drain(), 8);
  assert.equal((await client.receive())?.[0], 0);
  client.destroy();
});

test('a parameter sent with COM_STMT_SEND_LONG_DATA is returned whole through a cursor', async () => {
  const client = await loggedIn(echo.port);
  client.send(packet(0, Buffer.from('\x16echo ?')));
  for (let i = 0; i < 3; i++) await client.receive();
  const long = (text: string): Buffer =>
    packet(0, Buffer.concat([Buffer.from([0x18, 1, 0, 0, 0, 0, 0]), Buffer.from(text)]));
  client.send(long('abc'), long('def'));
  client.send(packet(0, Buffer.from([0x17, 1, 0, 0, 0, 1, 1, 0, 0, 0, 0, 1, 253, 0])));
  await client.receive();
  await client.receive();
  const eof = await client.receive();
  assert.equal((eof?.readUInt16LE(3) ?? 0) & 0x40, 0x40);
  client.send(packet(0, Buffer.from([0x1c, 1, 0, 0, 0, 10, 0, 0, 0])));
  assert.equal((await client.receive())?.toString('latin1'), '\0\0\x06abcdef');
  assert.equal(((await client.receive())?.readUInt16LE(3) ?? 0) & 0x80, 0x80);
  client.destroy();
});

test('a connection that never answers the greeting is closed after connect_timeout', async () => {
  const hasty = await startEchoServer({ connectTimeoutMs: 1 });
  const client = new RawClient(hasty.port);
  await client.receive();
  assert.equal(await client.receive(), undefined);
  await hasty.server.close();
});

test('an idle connection gets error 4031 and is closed', async () => {
  const client = await loggedIn(echo.port);
  const session = echo.sessions.at(-1);
  assert.ok(session !== undefined);
  session.waitTimeout = 0;
  assert.equal(await client.errorNumber(), 4031);
  assert.equal(await client.receive(), undefined);
  assert.equal(session.closed, true);
});
