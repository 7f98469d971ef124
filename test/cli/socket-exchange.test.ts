import assert from 'node:assert/strict';
import { IncomingMessage, ServerResponse } from 'node:http';
import { Socket } from 'node:net';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { SocketExchange } from '../../cli/sql-over-http/socket-exchange.ts';

test('a body is not read until its memory is reserved, and a refusal reaches the caller', async () => {
  const request = new IncomingMessage(new Socket());
  request.headers['content-length'] = '1000';
  request.push('x'.repeat(600));
  const sender = { host: 'localhost', tls: false, isReadableOnNetwork: false, isOwner: () => false };
  const exchange = new SocketExchange(request, new ServerResponse(request), sender, () => 1000);
  const refuse = async (bytes: number): Promise<void> => {
    await nextTurn();
    throw new Error(`${bytes} wanted, ${request.readableLength} unread`);
  };
  await assert.rejects(async () => exchange.readBody(2000, refuse), /1000 wanted, 600 unread/);
});

test('a body that has arrived in several chunks is read whole', async () => {
  const chunks = ['{"query":"DELETE FROM t', ' WHERE id = 1"}'];
  const request = new IncomingMessage(new Socket());
  request.headers['content-length'] = String(chunks.join('').length);
  for (const chunk of [...chunks, null]) request.push(chunk);
  const sender = { host: 'localhost', tls: false, isReadableOnNetwork: false, isOwner: () => false };
  const exchange = new SocketExchange(request, new ServerResponse(request), sender, () => 1000);
  assert.equal(String(await exchange.readBody(100, () => undefined)), chunks.join(''));
});
