import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { type EchoServer, startEchoServer } from './echo-session.ts';
import { loggedIn, packet, type RawClient } from './raw-client.ts';

const PING = packet(0, Buffer.from([0x0e]));
const MAX_FRAME = 0xff_ffff;

let server: EchoServer;
before(async () => {
  server = await startEchoServer();
});
after(() => server.server.close());

/** COM_BINLOG_DUMP of an echo server's file: how many events of how many bytes. */
function dump(file: string): Buffer {
  const head = Buffer.alloc(11);
  head[0] = 0x12;
  head.writeUInt32LE(4, 1);
  return packet(0, Buffer.concat([head, Buffer.from(file)]));
}

async function expectEnd(client: RawClient): Promise<void> {
  assert.deepEqual(await client.receive(), Buffer.from([0xfe, 0, 0, 2, 0]));
  assert.equal(await client.receive(), undefined);
}

test('binlog events arrive with consecutive sequence ids, and the connection closes after the last', async () => {
  const client = await loggedIn(server.port);
  client.send(dump('300x20'));
  for (let i = 0; i < 300; i++) {
    assert.deepEqual(await client.receive(), Buffer.concat([Buffer.from([0]), Buffer.alloc(20, i)]));
    assert.equal(client.sequence, (i + 1) & 0xff);
  }
  await expectEnd(client);
});

test('an event that does not fit one packet comes in several', async () => {
  const client = await loggedIn(server.port);
  client.send(dump(`1x${MAX_FRAME + 10}`));
  assert.equal((await client.receive())?.length, MAX_FRAME);
  assert.equal((await client.receive())?.length, 11);
  await expectEnd(client);
});

test('client packets during a binlog dump are ignored', async () => {
  const client = await loggedIn(server.port);
  client.send(dump('2000x1000'), PING, Buffer.from('garbage that is no packet'), PING);
  for (let i = 0; i < 2000; i++) assert.equal((await client.receive())?.length, 1001);
  await expectEnd(client);
});

test('a client that stops reading stalls only its own dump, which ends when it disconnects', async () => {
  const client = await loggedIn(server.port);
  client.pause();
  client.send(dump('1000000x1000'));
  const session = server.sessions.at(-1);
  const other = await loggedIn(server.port);
  other.send(PING);
  assert.equal((await other.receive())?.[0], 0);
  other.destroy();
  client.destroy();
  while (session?.closed === false) await new Promise<void>((resolve) => setImmediate(resolve));
  assert.ok((session?.sentEvents ?? 0) < 100_000, `${session?.sentEvents} events were sent to nobody`);
});

test('a truncated dump command gets error 1835, and the connection closes', async () => {
  const commands = [
    Buffer.from([0x12]),
    Buffer.from([0x12, 4, 0, 0]),
    Buffer.from([0x1e, 0, 0, 1, 0, 0, 0, 99, 0, 0, 0]),
  ];
  for (const command of commands) {
    const client = await loggedIn(server.port);
    client.send(packet(0, command));
    assert.equal(await client.errorNumber(), 1835);
    assert.equal(await client.receive(), undefined);
  }
});

test('a dump command with a malformed GTID set gets error 1773', async () => {
  const client = await loggedIn(server.port);
  const command = Buffer.concat([Buffer.alloc(19), Buffer.from([7, 0, 0, 0]), Buffer.from('garbage')]);
  command[0] = 0x1e;
  client.send(packet(0, command));
  assert.equal(await client.errorNumber(), 1773);
  assert.equal(await client.receive(), undefined);
});
