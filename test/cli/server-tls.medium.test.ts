/** Tests HTTPS on the status port, and the renewal of the server's certificate. */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import http from 'node:http';
import https from 'node:https';
import { join } from 'node:path';
import { after, test } from 'node:test';
import tls from 'node:tls';
import { createConnection } from 'mysql2/promise';
import { type CertificateRequest, makeCertificate } from '../../sql/protocol/mysql/server-certificate.ts';
import { startServer } from '../support/server-process.ts';
import { eventually } from '../upgrade/followers.ts';

const server = await startServer({
  environment: {
    SHOAL_FLIGHT_MODE: 'on',
    SHOAL_FLIGHT_TLS: 'on',
    SHOAL_FLIGHT_PORT: '0',
    SHOAL_HTTP_TRUSTED_PROXIES: '127.0.0.1',
  },
});
const { host } = server;
const root = await createConnection({ uri: server.url, ssl: { rejectUnauthorized: false } });
after(async () => {
  await root.end();
  await server.stop();
});

async function install(commonName: string, more: Partial<CertificateRequest> = {}) {
  const { key, certificate } = await makeCertificate({ kind: 'server', commonName, hosts: [host], ...more });
  writeFileSync(join(server.dataDirectory, 'server-key.pem'), key);
  writeFileSync(join(server.dataDirectory, 'server-cert.pem'), certificate);
  return certificate;
}

async function commonNameOn(role: string) {
  const socket = tls.connect({ host, port: server.ports.get(role), rejectUnauthorized: false });
  await once(socket, 'secureConnect');
  const { subject } = socket.getPeerCertificate();
  socket.destroy();
  return subject.CN;
}

async function statusOf(protocol: typeof http | typeof https, options: https.RequestOptions = {}) {
  const request = protocol.get({ host, port: server.statusPort, rejectUnauthorized: false, agent: false, ...options });
  const [response] = await once(request, 'response');
  await once(response.resume(), 'end');
  return response.statusCode;
}

test('ALTER INSTANCE RELOAD TLS renews the certificate of the MySQL, status and Flight ports', async () => {
  const ca = await install('renewed');
  await root.query('ALTER INSTANCE RELOAD TLS');
  await (await createConnection({ uri: server.url, ssl: { ca } })).end();
  assert.deepEqual([await commonNameOn('status'), await commonNameOn('flight')], ['renewed', 'renewed']);
});

test('an expired or damaged certificate is refused, and the previous one stays in use', async () => {
  const before = await commonNameOn('status');
  await install('expired', { validity: { nowMs: Date.UTC(2020, 0), days: 1 } });
  await assert.rejects(root.query('ALTER INSTANCE RELOAD TLS'), { errno: 3888, message: /expired on/ });
  writeFileSync(join(server.dataDirectory, 'server-key.pem'), 'text');
  await root.query('ALTER INSTANCE RELOAD TLS NO ROLLBACK ON ERROR');
  assert.match(JSON.stringify((await root.query('SHOW WARNINGS'))[0]), /3888.*damaged/);
  assert.equal(await commonNameOn('status'), before);
});

test('changed files are reloaded without a statement', async () => {
  await install('automatic');
  await eventually(async () => assert.equal(await commonNameOn('status'), 'automatic'));
});

test('an account with REQUIRE SSL, and any with require_secure_transport, sees the dashboard only over HTTPS', async () => {
  await root.query("CREATE USER watcher IDENTIFIED BY 'secret' REQUIRE SSL");
  await root.query('GRANT PROCESS ON *.* TO watcher');
  const remote = { auth: 'watcher:secret', headers: { host: 'db.example', 'x-forwarded-proto': 'https' } };
  assert.deepEqual([await statusOf(https, remote), await statusOf(http, remote)], [200, 401]);
  await root.query('SET GLOBAL require_secure_transport = ON');
  assert.deepEqual([await statusOf(https), await statusOf(http)], [200, 403]);
  assert.equal(await statusOf(http, { path: 'https://localhost/' }), 403);
  assert.equal(await statusOf(http, { path: '/health' }), 200);
});

test('HTTPS follows tls_version, and a failed handshake affects no other client', async () => {
  await root.query("SET GLOBAL tls_version = 'TLSv1.3'");
  await assert.rejects(statusOf(https, { maxVersion: 'TLSv1.2' }));
  await assert.rejects(statusOf(https, { rejectUnauthorized: true }));
  assert.equal(await statusOf(https), 200);
});
