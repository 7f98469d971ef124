import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { type TestContext, test } from 'node:test';
import { readDirectly, writeDirectly } from '../../../base/index.ts';
import { Transport } from '../../../sql/protocol/mysql/transport.ts';

async function pair(t: TestContext): Promise<{ readonly client: Socket; readonly accepted: Socket }> {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const client = connect((server.address() as AddressInfo).port, '127.0.0.1');
  const [accepted] = (await once(server, 'connection')) as [Socket];
  t.after(() => {
    client.destroy();
    accepted.destroy();
    server.close();
  });
  return { client, accepted };
}

test('readDirectly bypasses the socket stream on this Node version, and does not overwrite earlier chunks', async (t) => {
  const { client, accepted } = await pair(t);
  const chunks: Buffer[] = [];
  readDirectly(accepted, (chunk) => chunks.push(chunk));
  accepted.on('data', () => assert.fail('the stream got it'));
  const sent = randomBytes(1 << 20);
  client.end(sent);
  await once(accepted, 'end');
  assert.ok(Buffer.concat(chunks).equals(sent));
});

test('writeDirectly sends a small response without the socket stream on this Node version', async (t) => {
  const { client, accepted } = await pair(t);
  // Windows has no file descriptors for sockets.
  const expected = process.platform === 'win32' ? '' : 'first';
  assert.equal(writeDirectly(accepted, Buffer.from('first, not this'), 5), expected.length);
  accepted.end();
  assert.equal(String(await buffer(client)), expected);
});

test('data that the socket does not accept at once is sent later, in order', async (t) => {
  const { client, accepted } = await pair(t);
  const transport = new Transport(accepted, { onData: () => {}, onDrain: () => {}, onClose: () => {} });
  const large = randomBytes(24 << 20);
  assert.equal(transport.write(Buffer.from('first, not this'), 5), true);
  assert.equal(transport.write(large, large.length - 1), false);
  assert.equal(transport.write(Buffer.from('last')), false);
  transport.end();
  const expected = Buffer.concat([Buffer.from('first'), large.subarray(0, -1), Buffer.from('last')]);
  assert.ok((await buffer(client)).equals(expected));
});
