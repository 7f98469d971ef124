import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { ClientOrigin, TrustedProxies } from '../../../sql/protocol/mysql/client-origin.ts';
import type { ProxyProtocolOptions } from '../../../sql/protocol/mysql/server-options.ts';
import { hostMatches } from '../../../sql/schema/privilege/host-pattern.ts';
import { type EchoServer, startEchoServer } from './echo-session.ts';
import { handshakeResponse, packet, RawClient } from './raw-client.ts';

const OPTIONS: ProxyProtocolOptions = {
  networks: ['10.1.0.0/16', '127.0.0.1', 'fd00::/8'],
  isHeaderOptional: false,
  headerTimeoutMs: 5000,
};
const LOGIN = packet(1, handshakeResponse('root'));

function v1(fields: string): Buffer {
  return Buffer.from(`PROXY ${fields}\r\n`, 'latin1');
}

function v2(command: number, protocol: number, hex = ''): Buffer {
  const body = Buffer.from(hex, 'hex');
  const fixed = Buffer.from([command, protocol, body.length >> 8, body.length & 0xff]);
  return Buffer.concat([Buffer.from('\r\n\r\n\0\r\nQUIT\n', 'latin1'), fixed, body]);
}

function originOf(peer: string | undefined, options: Partial<ProxyProtocolOptions> = {}): ClientOrigin {
  return new ClientOrigin(peer, new TrustedProxies({ ...OPTIONS, ...options }), 0);
}

/** Returns the host after checking that every way to split the bytes in two gives the same result. */
function hostOf(header: Buffer, peer = '10.1.0.1', options: Partial<ProxyProtocolOptions> = {}): string {
  const bytes = Buffer.concat([header, LOGIN]);
  const hosts = new Set<string>();
  for (let at = 1; at <= bytes.length; at++) {
    const origin = originOf(peer, options);
    assert.deepEqual(Buffer.concat([origin.take(bytes.subarray(0, at)), origin.take(bytes.subarray(at))]), LOGIN);
    hosts.add(origin.host);
  }
  return [...hosts].join();
}

const IPV6 = '20010db8000000000000000000000007';
const IPV6_LOOPBACK = '1'.padStart(32, '0');
const NO_HEADER = Buffer.alloc(0);

test('PROXY protocol v1 and v2 give the address of the client in canonical form', () => {
  assert.equal(hostOf(v1('TCP4 192.0.2.7 10.0.0.1 50000 3306')), '192.0.2.7');
  assert.equal(hostOf(v1('TCP6 2001:DB8:0:0:0:0:0:7 ::1 50000 3306')), '2001:db8::7');
  assert.equal(hostOf(v1('TCP6 ::ffff:192.0.2.7 ::1 50000 3306')), '192.0.2.7');
  assert.equal(hostOf(v2(0x21, 0x11, 'c00002070a000001c3500cea')), '192.0.2.7');
  assert.equal(hostOf(v2(0x21, 0x21, `${IPV6}${IPV6_LOOPBACK}c3500cea`)), '2001:db8::7');
  assert.equal(hostOf(v2(0x21, 0x11, 'c00002070a000001c3500cea0400020000')), '192.0.2.7');
});

test('if a PROXY header names no TCP client, the address of the proxy is used', () => {
  const headers = [v1('UNKNOWN'), v1('UNKNOWN a b 1 2'), v2(0x20, 0), v2(0x20, 0x11, 'c00002070a000001c3500cea')];
  for (const header of [...headers, v2(0x21, 0), v2(0x21, 0x31, '00'.repeat(216))])
    assert.equal(hostOf(header), '10.1.0.1');
});

test('a client behind a proxy matches no localhost account, even with a loopback address', () => {
  const hosts = [
    hostOf(v1('TCP4 127.0.0.1 10.0.0.1 1 2')),
    ...['::1', '0::0:1', '::ffff:127.0.0.1', '::ffff:7f00:1'].map((source) => hostOf(v1(`TCP6 ${source} ::1 1 2`))),
    hostOf(v2(0x21, 0x11, '7f0000010a000001c3500cea')),
    hostOf(v2(0x21, 0x21, `${IPV6_LOOPBACK}${IPV6}c3500cea`)),
    hostOf(v1('UNKNOWN'), '127.0.0.1'),
    hostOf(v2(0x20, 0), '::1', { networks: ['*'] }),
  ];
  for (const host of hosts) {
    const patterns = ['localhost', '127.0.0.1', '::1', '127.%', '127.0.0.0/8', '%'];
    assert.deepEqual(
      patterns.filter((pattern) => hostMatches(pattern, host)),
      ['%'],
      host,
    );
  }
});

test('only the configured networks may send a PROXY header, and they must unless it is set as optional', () => {
  const header = v1('TCP4 192.0.2.7 10.0.0.1 1 2');
  for (const peer of ['10.1.255.255', '::ffff:10.1.0.1', 'fd12::1', 'fd12::1%eth0']) {
    assert.equal(hostOf(header, peer), '192.0.2.7');
    assert.throws(() => hostOf(NO_HEADER, peer), { errno: 1130, message: /is required/ });
  }
  for (const peer of ['10.2.0.0', '127.0.0.2', 'fe00::1', '']) {
    assert.throws(() => hostOf(header, peer), { errno: 1130, message: /is not accepted/ });
    assert.equal(hostOf(NO_HEADER, peer), peer);
  }
  assert.equal(hostOf(NO_HEADER, '127.0.0.1', { isHeaderOptional: true }), 'localhost');
  assert.equal(hostOf(header, '127.0.0.1', { isHeaderOptional: true }), '192.0.2.7');
  assert.deepEqual(originOf(undefined, { networks: ['*'] }).take(header), header);
});

test('malformed and oversized headers are refused', () => {
  const headers = [
    ...['TCP5 1.1.1.1 1.1.1.1 1 2', 'TCP4 localhost 1.1.1.1 1 2', 'TCP4 127.0.0.01 1.1.1.1 1 2'].map(v1),
    ...['TCP4 ::1 ::1 1 2', 'TCP6 1.1.1.1 ::1 1 2', 'TCP6 ::1%lo ::1 1 2', 'TCP6 ::1::2 ::1 1 2'].map(v1),
    ...['TCP4 1.1.1.1 1.1.1.1 1', 'TCP4 1.1.1.1 1.1.1.1 1 65536', `UNKNOWN ${'x'.repeat(100)}`, ''].map(v1),
    v2(0x11, 0x11, '00'.repeat(12)),
    v2(0x22, 0x11, '00'.repeat(12)),
    v2(0x21, 0x41, '00'.repeat(12)),
    v2(0x21, 0x21, '00'.repeat(35)),
    v2(0x21, 0x11, '00'.repeat(5000)).subarray(0, 16),
  ];
  for (const header of headers)
    assert.throws(() => originOf('10.1.0.1').take(header), { errno: 1130, message: /is invalid/ }, header.toString());
});

test('the PROXY header timeout runs from the start of the connection until the header is complete', () => {
  const origin = originOf('10.1.0.1');
  origin.take(Buffer.from('PROXY UNKN'));
  assert.deepEqual([origin.hasProxyHeaderTimedOut(5000), origin.hasProxyHeaderTimedOut(5001)], [false, true]);
  origin.take(Buffer.from('OWN\r\n'));
  assert.equal(origin.hasProxyHeaderTimedOut(5001), false);
  assert.equal(originOf('10.2.0.1').hasProxyHeaderTimedOut(5001), false);
});

async function greeted(t: TestContext, proxyProtocol?: ProxyProtocolOptions): Promise<[EchoServer, RawClient]> {
  const echo = await startEchoServer({ proxyProtocol });
  t.after(() => echo.server.close());
  const client = new RawClient(echo.port);
  await client.receive();
  return [echo, client];
}

test('the client host of a session is the address in the PROXY header', async (t) => {
  const [echo, client] = await greeted(t, OPTIONS);
  client.send(v1('TCP4 192.0.2.7 10.0.0.1 1 2'), LOGIN);
  assert.equal((await client.receive())?.[0], 0);
  assert.equal(echo.sessions[0]?.identity.host, '192.0.2.7');
});

test('a client cannot add a header of its own after that of the proxy', () => {
  const [origin, forged] = [originOf('10.1.0.1'), v1('TCP4 192.0.2.8 10.0.0.1 1 2')];
  origin.take(v1('TCP4 192.0.2.7 10.0.0.1 1 2'));
  assert.deepEqual([origin.take(forged), origin.host], [forged, '192.0.2.7']);
});

test('a server without proxy networks refuses a header with an error packet', async (t) => {
  const [, client] = await greeted(t);
  client.send(v2(0x20, 0), LOGIN);
  assert.deepEqual([await client.errorNumber(), client.sequence], [1130, 2]);
});

test('the server closes a connection whose header is overdue', async (t) => {
  const [, client] = await greeted(t, { ...OPTIONS, headerTimeoutMs: 1 });
  const startedMs = Date.now();
  assert.equal(await client.receive(), undefined);
  assert.ok(Date.now() - startedMs < 9000, 'it was closed before the connect timeout');
});
