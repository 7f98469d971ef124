/** Tests mutual TLS: a connection requires both sides to present a certificate from the same CA. */
import assert from 'node:assert/strict';
import { isIP } from 'node:net';
import { test } from 'node:test';
import tls from 'node:tls';
import { generate } from 'selfsigned';
import {
  addHealthService,
  type GrpcChannel,
  type GrpcServer,
  health,
  type RpcSecurity,
} from '../../../base/rpc/index.ts';
import { openLoopback } from './loopback.ts';

/** A certificate that is its own authority. */
async function makeSecurity(ip?: string): Promise<RpcSecurity> {
  const pems = await generate([{ name: 'commonName', value: 'localhost' }], {
    keySize: 2048,
    algorithm: 'sha256',
    extensions: [
      { name: 'subjectAltName', altNames: [ip === undefined ? { type: 2, value: 'localhost' } : { type: 7, ip }] },
    ],
  });
  return { ca: Buffer.from(pems.cert), cert: Buffer.from(pems.cert), key: Buffer.from(pems.private) };
}

function check(channel: GrpcChannel) {
  return channel.client(health.HealthDefinition).check({ service: '' }, { timeoutMs: 5000 });
}

test('only a client with a certificate of the authority gets in', async (context) => {
  const [ours, theirs] = await Promise.all([makeSecurity(), makeSecurity()]);
  const prepare = (server: GrpcServer) => addHealthService(server, []);
  const trusted = await openLoopback(context, prepare, { serverSecurity: ours, clientSecurity: ours });
  assert.deepEqual(await check(trusted.channel), { status: 1 });
  const plain = await openLoopback(context, prepare, { serverSecurity: ours });
  await assert.rejects(check(plain.channel), { code: 'unavailable' });
  const stranger = await openLoopback(context, prepare, {
    serverSecurity: ours,
    clientSecurity: { ...theirs, ca: ours.ca },
  });
  await assert.rejects(check(stranger.channel), { code: 'unavailable' });
  const impostor = await openLoopback(context, prepare, { serverSecurity: theirs, clientSecurity: ours });
  await assert.rejects(check(impostor.channel), { code: 'unavailable' });
});

test('an IP address is checked against the certificate, but never sent as TLS server name', async (context) => {
  const connect = context.mock.method(tls, 'connect');
  const checkWith = async (ip: string): Promise<unknown> => {
    const security = await makeSecurity(ip);
    const options = { serverSecurity: security, clientSecurity: security, host: '127.0.0.1' };
    return check((await openLoopback(context, (server) => addHealthService(server, []), options)).channel);
  };
  assert.deepEqual(await checkWith('127.0.0.1'), { status: 1 });
  await assert.rejects(checkWith('127.0.0.2'), { code: 'unavailable' });
  const names = connect.mock.calls.map((call) => (call.arguments[0] as tls.ConnectionOptions).servername ?? '');
  assert.ok(names.length > 0 && names.every((name) => isIP(name) === 0), names.join());
});
