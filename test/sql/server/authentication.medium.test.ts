import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import mysql, { type ConnectionOptions } from 'mysql2/promise';
import { generate } from 'selfsigned';
import { checkPassword, hashCachingSha2Password } from '../../../sql/protocol/mysql/auth/caching-sha2-password.ts';
import { sha256Crypt } from '../../../sql/protocol/mysql/auth/sha256-crypt.ts';
import { makeServerCertificate } from '../../../sql/protocol/mysql/server-certificate.ts';
import { type EchoServer, startEchoServer } from './echo-session.ts';

let echo: EchoServer;

before(async () => {
  echo = await startEchoServer({ tls: await makeServerCertificate() });
});

after(() => echo.server.close());

async function logIn(options: ConnectionOptions): Promise<void> {
  const connection = await mysql.createConnection({ host: '127.0.0.1', port: echo.port, ...options });
  await connection.ping();
  await connection.end();
}

const TLS = { ssl: { rejectUnauthorized: false } };

test('SHA-256 crypt agrees with crypt(3) and with MySQL', () => {
  const crypt = (password: string, salt: string): string => sha256Crypt(Buffer.from(password), Buffer.from(salt), 5000);
  assert.equal(crypt('Hello world!', 'saltstring'), '5B8vYYiY.CVt1RlTTf8KbXBH3hsxY/GNooZaBBGWEc5');
  assert.equal(crypt('This is just a test', 'saltstringsaltst'), 'x/zpfu1wRdjMeUna2pNrIP8Ex4hjxvm4nrkMHIHcl65');
  const stored = Buffer.from(
    '24412430304124' +
      '5D2B17723B5318570B4D6C5F435C3A17165A3C25' +
      '50624D356361304A416A514B316E596C66555867702F4D654641484B31573742784859637636632F304E30',
    'hex',
  );
  assert.equal(checkPassword(stored, Buffer.from('geheim')), true);
  assert.equal(checkPassword(stored, Buffer.from('geheim2')), false);
});

test('a stored password hash has the same length as in MySQL', () => {
  assert.equal(hashCachingSha2Password('x', Buffer.alloc(20, 65)).length, 70);
});

test('caching_sha2_password over TLS supports full and then fast authentication', async () => {
  await logIn({ user: 'sha2', password: 'geheim', ...TLS });
  await logIn({ user: 'sha2', password: 'geheim', ...TLS });
  await assert.rejects(logIn({ user: 'sha2', password: 'falsch', ...TLS }), { errno: 1045, sqlState: '28000' });
});

test('caching_sha2_password without TLS authenticates through RSA', async () => {
  const fresh = await startEchoServer();
  const options = { host: '127.0.0.1', port: fresh.port, user: 'sha2' };
  await assert.rejects(mysql.createConnection({ ...options, password: 'falsch' }), { errno: 1045 });
  const full = await mysql.createConnection({ ...options, password: 'geheim' });
  await full.end();
  const fast = await mysql.createConnection({ ...options, password: 'geheim' });
  await fast.end();
  await fresh.server.close();
});

test('caching_sha2_password works without TLS when the certificate has an elliptic curve key', async () => {
  const { cert, private: key } = await generate([{ name: 'commonName', value: 'shoal' }], { keyType: 'ec' });
  const fresh = await startEchoServer({ tls: { key, certificate: cert } });
  const options = { host: '127.0.0.1', port: fresh.port, user: 'sha2', password: 'geheim' };
  for (const ssl of [{}, TLS]) {
    const connection = await mysql.createConnection({ ...options, ...ssl });
    await connection.end();
  }
  await fresh.server.close();
});

test('sha256_password over TLS accepts only the correct password', async () => {
  await logIn({ user: 'sha256', password: 'geheim', ...TLS });
  await assert.rejects(logIn({ user: 'sha256', password: 'falsch', ...TLS }), { errno: 1045 });
  await assert.rejects(logIn({ user: 'sha256', ...TLS }), { errno: 1045 });
});

test("sha256_password without TLS accepts a password encrypted with the server's public key", async () => {
  await logIn({ user: 'sha256', password: 'geheim' });
  await assert.rejects(logIn({ user: 'sha256', password: 'falsch' }), { errno: 1045 });
});

test('mysql_native_password logs in through an authentication switch', async () => {
  await logIn({ user: 'native', password: 'geheim' });
  await assert.rejects(logIn({ user: 'native', password: 'falsch' }), {
    errno: 1045,
    message: "Access denied for user 'native'@'localhost' (using password: YES)",
  });
});

test('a missing password is refused, and so is a password for an account without one', async () => {
  await assert.rejects(logIn({ user: 'sha2' }), {
    message: "Access denied for user 'sha2'@'localhost' (using password: NO)",
  });
  await assert.rejects(logIn({ user: 'root', password: 'x' }), { errno: 1045 });
  await logIn({ user: 'root' });
});

test('an unknown account is refused like a wrong password', async () => {
  await assert.rejects(logIn({ user: 'nobody', password: 'x', ...TLS }), {
    errno: 1045,
    message: "Access denied for user 'nobody'@'localhost' (using password: YES)",
  });
  await assert.rejects(logIn({ user: 'nobody' }), { errno: 1045 });
});

test('a login fails for a locked account, without required TLS, or with an unknown database', async () => {
  await assert.rejects(logIn({ user: 'locked' }), { errno: 3118 });
  await assert.rejects(logIn({ user: 'tls_only', password: 'geheim' }), { errno: 1045 });
  await logIn({ user: 'tls_only', password: 'geheim', ...TLS });
  await assert.rejects(logIn({ user: 'root', database: 'nowhere' }), { errno: 1049, sqlState: '42000' });
});

test("the session receives the client's host, connection attributes and TLS state", async () => {
  await logIn({ user: 'root', connectAttributes: { program_name: 'probe' }, ...TLS });
  const identity = echo.sessions.at(-1)?.identity;
  assert.equal(identity?.host, 'localhost');
  assert.equal(identity?.attributes.get('program_name'), 'probe');
  assert.equal(identity?.tls, true);
});

test('queries work over a compressed connection', async () => {
  const connection = await mysql.createConnection({ host: '127.0.0.1', port: echo.port, user: 'root', compress: true });
  const [rows] = await connection.query('numbers 5000');
  assert.equal((rows as object[]).length, 5000);
  const [[row]] = (await connection.execute('echo ?', ['x'.repeat(100_000)])) as unknown as [[{ p0: string }]];
  assert.equal(row.p0.length, 100_000);
  await connection.end();
});

test('a connection beyond max_connections gets error 1040, and the others keep working', async () => {
  const small = await startEchoServer({ maxConnections: 1 });
  const options = { host: '127.0.0.1', port: small.port, user: 'root' };
  const first = await mysql.createConnection(options);
  await assert.rejects(mysql.createConnection(options), { errno: 1040 });
  await first.ping();
  await first.end();
  await small.server.close();
});
