/** Tests ssl_crl and ssl_crlpath with lists that OpenSSL issues. */

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { createConnection } from 'mysql2/promise';
import type { TlsCredentials } from '../../sql/index.ts';
import { makeCertificate } from '../../sql/protocol/mysql/server-certificate.ts';
import { startServer } from '../support/server-process.ts';

const dataDirectory = mkdtempSync(join(tmpdir(), 'shoal-test-'));
const authority = mkdtempSync(join(tmpdir(), 'shoal-test-'));
const issuer = await makeCertificate({ kind: 'ca', commonName: 'clients', hosts: [] });
const issue = (commonName: string) => makeCertificate({ kind: 'client', commonName, hosts: [], issuer });
const [stolen, good] = [await issue('stolen'), await issue('good')];
const files = {
  'ca.pem': issuer.certificate,
  'ca.key': issuer.key,
  index: '',
  config:
    '[ca]\ndefault_ca=own\n[own]\ndatabase=index\ncertificate=ca.pem\nprivate_key=ca.key\ndefault_md=sha256\ndefault_crl_days=1\n',
};
for (const [name, text] of Object.entries(files)) writeFileSync(join(authority, name), text);
writeFileSync(join(dataDirectory, 'ca.pem'), issuer.certificate);

let server = await startServer({ dataDirectory });
after(async () => {
  await server.stop();
  for (const directory of [dataDirectory, authority]) rmSync(directory, { recursive: true });
});

function revoke({ certificate }: TlsCredentials, list: string): void {
  writeFileSync(join(authority, 'revoked.pem'), certificate);
  for (const step of [
    ['-revoke', 'revoked.pem'],
    ['-gencrl', '-out', list],
  ])
    execFileSync('openssl', ['ca', '-config', 'config', ...step], { cwd: authority, stdio: 'pipe' });
}

async function asRoot(sql: string): Promise<void> {
  const root = await createConnection({ uri: server.url, multipleStatements: true });
  await root.query(sql).finally(() => root.end());
}

async function logIn(user: string, { key, certificate }: TlsCredentials): Promise<void> {
  const ssl = { key, cert: certificate, rejectUnauthorized: false };
  await (await createConnection({ host: server.host, port: server.sqlPort, user, ssl })).end();
}

test('a revoked certificate is refused, for any account', async () => {
  await asRoot('CREATE USER app REQUIRE X509; CREATE USER anybody');
  await logIn('app', stolen);
  revoke(stolen, join(dataDirectory, 'crl.pem'));
  await asRoot("SET PERSIST ssl_crl = 'crl.pem'; ALTER INSTANCE RELOAD TLS");
  for (const user of ['app', 'anybody']) await assert.rejects(logIn(user, stolen), { errno: 1045 });
  await logIn('app', good);
});

test('a list that cannot be used is refused, and the previous one stays in use', async () => {
  for (const setting of ["ssl_crl = 'missing.pem'", "ssl_crl = 'ca.pem'", "ssl_crl = '.'", "ssl_crlpath = 'missing'"])
    await assert.rejects(asRoot(`SET GLOBAL ${setting}`), { errno: 3888 }, setting);
  writeFileSync(join(dataDirectory, 'crl.pem'), '-----BEGIN X509 CRL-----\nAAAA\n-----END X509 CRL-----\n');
  await assert.rejects(asRoot('ALTER INSTANCE RELOAD TLS'), { errno: 3888 });
  await assert.rejects(logIn('app', stolen), { errno: 1045 });
  await logIn('app', good);
});

test('a server starts with an unreadable list, and accepts no certificate until it has one', async () => {
  await server.stop();
  server = await startServer({ dataDirectory });
  await assert.rejects(logIn('app', good), { errno: 1045 });
  const another = await issue('another');
  mkdirSync(join(dataDirectory, 'lists'));
  revoke(another, join(dataDirectory, 'lists', 'a1b2c3d4.r0'));
  await asRoot("SET GLOBAL ssl_crl = DEFAULT, GLOBAL ssl_crlpath = 'lists'; ALTER INSTANCE RELOAD TLS");
  await logIn('app', good);
  for (const revoked of [stolen, another]) await assert.rejects(logIn('app', revoked), { errno: 1045 });
});
