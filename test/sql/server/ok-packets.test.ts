import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { type EchoServer, startEchoServer } from './echo-session.ts';
import { loggedIn, packet } from './raw-client.ts';

const SESSION_TRACK = 1 << 23;
let echo: EchoServer;

before(async () => {
  echo = await startEchoServer();
});

after(() => echo.server.close());

test('the info of an OK packet has a length prefix, with and without CLIENT_SESSION_TRACK', async () => {
  for (const capabilities of [0, SESSION_TRACK]) {
    const client = await loggedIn(echo.port, capabilities);
    client.send(packet(0, Buffer.from('\x03do something')));
    const ok = await client.receive();
    assert.equal(ok?.toString('latin1'), '\0\x03\x07\x02\0\x01\0\x0fRows matched: 3');
    client.destroy();
  }
});
