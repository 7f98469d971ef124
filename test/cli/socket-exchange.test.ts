import assert from 'node:assert/strict';
import { IncomingMessage, ServerResponse } from 'node:http';
import { Socket } from 'node:net';
import { test } from 'node:test';
import { SocketExchange } from '../../cli/sql-over-http/socket-exchange.ts';

test('a body that has arrived in several chunks is read whole', async () => {
  const chunks = ['{"query":"DELETE FROM t', ' WHERE id = 1"}'];
  const request = new IncomingMessage(new Socket());
  request.headers['content-length'] = String(chunks.join('').length);
  for (const chunk of [...chunks, null]) request.push(chunk);
  const sender = { host: 'localhost', tls: false, isReadableOnNetwork: false, isOwner: () => false };
  const exchange = new SocketExchange(request, new ServerResponse(request), sender, () => 1000);
  assert.equal(String(await exchange.readBody(100)), chunks.join(''));
});
