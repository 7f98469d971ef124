/** Tests mutual TLS: who gets a connection, what both sides report about a refusal, and replacing certificates. */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createConnection, isIP } from 'node:net';
import { type TestContext, test } from 'node:test';
import tls from 'node:tls';
import { realEnv, withResolvers } from '../../../base/index.ts';
import { tcpEndpointOf } from '../../../base/rpc/direct-handshake.ts';
import { frameOf, OPEN_FRAME } from '../../../base/rpc/direct-stream.ts';
import {
  addHealthService,
  DirectStreamsDefinition,
  GrpcChannel,
  health,
  type MessageStream,
  pdpb,
  type RpcCertificates,
  RpcError,
  RpcSecurity,
} from '../../../base/rpc/index.ts';
import { type CertificateRequest, makeCertificate } from '../../../sql/protocol/mysql/server-certificate.ts';
import { type LoopbackOptions, openLoopback } from './loopback.ts';

const ourCa = await makeCertificate({ kind: 'ca', commonName: 'ours', hosts: [] });
const otherCa = await makeCertificate({ kind: 'ca', commonName: 'other', hosts: [] });

/** Returns a certificate of our CA for a node, unless `request` says otherwise. */
async function issue(request: Partial<CertificateRequest> = {}): Promise<RpcCertificates> {
  const made = await makeCertificate({
    kind: 'node',
    commonName: 'n',
    hosts: ['localhost'],
    issuer: ourCa,
    ...request,
  });
  return { ca: Buffer.from(ourCa.certificate), cert: Buffer.from(made.certificate), key: Buffer.from(made.key) };
}

const valid = await issue();
const expired = await issue({ validity: { nowMs: Date.UTC(2020, 0), days: 1 } });
const foreign = await issue({ issuer: otherCa });

function check(channel: GrpcChannel): Promise<unknown> {
  return channel.client(health.HealthDefinition).check({ service: '' }, { timeoutMs: 30_000 });
}

async function connect(context: TestContext, options: LoopbackOptions): Promise<GrpcChannel> {
  return (await openLoopback(context, (server) => addHealthService(server, []), options)).channel;
}

const REFUSED_CLIENTS = [
  ['no certificate', undefined, /if it uses TLS, this process needs a certificate/, /does not use TLS/],
  ['an expired certificate', expired, /TLS failure.*\(CN=n\) expired on Jan +2/, /\(CN=n\) has expired/],
  ['a foreign certificate', foreign, /TLS failure.*not signed by the trusted CA/, /not signed by the trusted CA/],
  ['an unlisted name', await issue({ commonName: 'x' }), /TLS failure.*cert-allowed-cn/, /\(CN=x\) is not listed/],
] as const;

for (const [what, certificates, atClient, atServer] of REFUSED_CLIENTS)
  test(`a client with ${what} is refused, and both sides name the cause`, async (context) => {
    let serverSecurity!: RpcSecurity;
    const reported = new Promise<string>((resolve) => {
      const onFailure = ({ peer, cause }: { peer: string; cause: string }): void => resolve(`${peer} ${cause}`);
      serverSecurity = new RpcSecurity(valid, { allowedNames: ['n'], onFailure });
    });
    const channel = await connect(context, {
      serverSecurity,
      ...(certificates && { clientSecurity: new RpcSecurity(certificates) }),
    });
    await assert.rejects(check(channel), { code: 'unavailable', message: atClient });
    assert.match(await reported, atServer);
    assert.match(await reported, /^127\.0\.0\.1 /);
  });

test('a TLS server closes the connection of a stall probe, and reports no failure', async (context) => {
  const causes: string[] = [];
  const serverSecurity = new RpcSecurity(valid, { onFailure: ({ cause }) => causes.push(cause) });
  const { address } = await connect(context, { serverSecurity });
  const socket = createConnection(tcpEndpointOf(address)!).resume().end();
  assert.deepEqual([await once(socket, 'close'), causes], [[false], []]);
});

test('a TLS client that sends no certificate is refused', async (context) => {
  const causes: string[] = [];
  const serverSecurity = new RpcSecurity(valid, { onFailure: ({ cause }) => causes.push(cause) });
  const port = Number((await connect(context, { serverSecurity })).address.split(':')[1]);
  const socket = tls.connect({
    host: '127.0.0.1',
    servername: 'localhost',
    port,
    ca: ourCa.certificate,
    ALPNProtocols: ['h2'],
  });
  await new Promise((resolve) => socket.on('error', resolve).on('close', resolve).resume());
  assert.equal(socket.bytesRead, 0);
  assert.match(causes.join(), /sent no certificate/);
});

const REFUSED_SERVERS = [
  ['no certificate', undefined, /does not use TLS/],
  ['an expired certificate', expired, /server's certificate has expired/],
  ['a foreign certificate', foreign, /server's certificate is not signed by the trusted CA/],
  ['the certificate of another host', await issue({ hosts: ['elsewhere'] }), /is for another host/],
  ['a client certificate', await issue({ kind: 'client' }), /not issued for this purpose/],
] as const;

for (const [what, certificates, message] of REFUSED_SERVERS)
  test(`a server with ${what} is refused, and the client names the cause`, async (context) => {
    const causes: string[] = [];
    const channel = await connect(context, {
      clientSecurity: new RpcSecurity(valid, { onFailure: ({ cause }) => causes.push(cause) }),
      ...(certificates && { serverSecurity: new RpcSecurity(certificates) }),
    });
    await assert.rejects(check(channel), { code: 'unavailable', message });
    assert.match(causes.join(), message);
  });

test('a paused direct stream slows its sender down over TLS, and then delivers everything in order', async (context) => {
  const security = new RpcSecurity(valid);
  const counts: number[] = [];
  const accepted = withResolvers<MessageStream<pdpb.TsoRequest, pdpb.TsoResponse>>();
  const { channel } = await openLoopback(
    context,
    (server) => server.add(pdpb.PDDefinition, { tso: accepted.resolve }),
    { serverSecurity: security, clientSecurity: security },
  );
  const stream = channel.directCall(pdpb.PDDefinition, 'tso', realEnv.timers);
  const served = await accepted.promise;
  served.onMessage(({ count }) => counts.push(count));
  served.pause();
  const sent = Array.from({ length: 400 }, (_, count) => count);
  for (const count of sent) stream.send(pdpb.TsoRequest.create({ count, dcLocation: 'x'.repeat(100_000) }));
  stream.end();
  // Other calls give the data the time to arrive.
  for (let i = 0; i < 100; i++)
    await channel.client(DirectStreamsDefinition).check({ service: '' }, { timeoutMs: 5000 });
  assert.deepEqual([counts, stream.unsentMessages], [[], Infinity]);
  const ended = new Promise<void>((resolve) => served.onEnd(resolve));
  served.resume();
  await ended;
  assert.deepEqual(counts, sent);
});

test('new connections use replaced certificates, and established ones stay open', async (context) => {
  const serverSecurity = new RpcSecurity(valid, { allowedNames: ['n'] });
  const clientSecurity = new RpcSecurity(valid);
  const established = await connect(context, { serverSecurity, clientSecurity });
  assert.deepEqual(await check(established), { status: 1 });
  const another = (): GrpcChannel => {
    const channel = new GrpcChannel({ address: established.address, clock: realEnv.clock, security: clientSecurity });
    context.after(() => channel.close());
    return channel;
  };
  const rotated = { ...foreign, ca: Buffer.from(otherCa.certificate) };
  serverSecurity.replace(rotated);
  await assert.rejects(check(another()), /not signed by the trusted CA/);
  const openedBefore = another();
  clientSecurity.replace(rotated);
  assert.deepEqual([await check(openedBefore), await check(established)], [{ status: 1 }, { status: 1 }]);
});

test('an IP address is checked against the certificate, but never sent as TLS server name', async (context) => {
  const connects = context.mock.method(tls, 'connect');
  const checkWith = async (ip: string): Promise<unknown> => {
    const security = new RpcSecurity(await issue({ hosts: [ip] }));
    return check(await connect(context, { serverSecurity: security, clientSecurity: security, host: '127.0.0.1' }));
  };
  assert.deepEqual(await checkWith('127.0.0.1'), { status: 1 });
  await assert.rejects(checkWith('127.0.0.2'), { code: 'unavailable' });
  const names = connects.mock.calls.map((call) => (call.arguments[0] as tls.ConnectionOptions).servername ?? '');
  assert.ok(names.length > 0 && names.every((name) => isIP(name) === 0), names.join());
});

test('a stream that bypasses gRPC requires the same TLS certificate as gRPC', async (context) => {
  let calls = 0;
  const security = new RpcSecurity(valid, { allowedNames: ['n'] });
  const { channel } = await openLoopback(
    context,
    (server) =>
      server.add(pdpb.PDDefinition, {
        tso: (stream) => stream.cancel(new RpcError('aborted', `call ${++calls} by ${stream.constructor.name}`)),
      }),
    { serverSecurity: security, clientSecurity: security },
  );
  const port = Number(channel.address.split(':')[1]);
  for (const { cert, key } of [{ cert: '', key: '' }, foreign, expired, await issue({ commonName: 'x' })]) {
    const options = {
      ca: Buffer.from(valid.ca),
      cert: Buffer.from(cert),
      key: Buffer.from(key),
      ALPNProtocols: ['h2'],
    };
    const socket = tls.connect({
      host: '127.0.0.1',
      servername: 'localhost',
      port,
      ...(cert.length > 0 ? options : { ca: options.ca }),
    });
    socket
      .on('error', () => undefined)
      .resume()
      .write(frameOf(OPEN_FRAME, Buffer.from('/pdpb.PD/Tso')));
    await new Promise((resolve) => socket.on('close', resolve));
  }
  const stream = channel.directCall(pdpb.PDDefinition, 'tso', realEnv.timers);
  const error = await new Promise<RpcError | undefined>((resolve) => stream.onClose(resolve));
  assert.equal(error?.message, 'call 1 by DirectStream');
});

test('a channel connects although Date.now has been replaced by a clock that is behind', async (context) => {
  const channel = await connect(context, {});
  const { now } = Date;
  context.mock.method(Date, 'now', () => now() - 3_600_000);
  await assert.doesNotReject(channel.ready({ timeoutMs: 30_000 }).then(() => check(channel)));
});

const STAGES = [undefined, 'allow', 'prefer', 'require'] as const;

for (const [serverAt, serverMode] of STAGES.entries())
  test(`a server in the TLS mode ${serverMode ?? 'off'} serves exactly the clients whose protocol it accepts`, async (context) => {
    const served: boolean[] = [];
    for (const mode of STAGES) {
      const channel = await connect(context, {
        ...(serverMode && { serverSecurity: new RpcSecurity(valid, { mode: serverMode }) }),
        ...(mode && { clientSecurity: new RpcSecurity(valid, { mode }) }),
      });
      served.push(
        await check(channel).then(
          () => true,
          () => false,
        ),
      );
    }
    assert.deepEqual(served, [serverAt < 3, serverAt < 3, serverAt > 0, serverAt > 0]);
  });
