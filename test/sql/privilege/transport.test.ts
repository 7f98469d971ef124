/** require_secure_transport, tls_version, and Flight SQL callers whose accounts change. */

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { createConnection, type RowDataPacket } from 'mysql2/promise';
import { realEnv } from '../../../base/index.ts';
import type { UnaryCall } from '../../../base/rpc/index.ts';
import { Shoal } from '../../../embedded/index.ts';
import { ClientSockets } from '../../../sql/protocol/flight/client-sockets.ts';
import { Logins } from '../../../sql/protocol/flight/logins.ts';
import { TrustedProxies } from '../../../sql/protocol/mysql/client-origin.ts';
import { MySqlServer } from '../../../sql/protocol/mysql/mysql-server.ts';
import { makeServerCertificate } from '../../../sql/protocol/mysql/server-certificate.ts';
import { startSqlServer } from '../session/sql-server.ts';

async function serverWithTls(t: TestContext) {
  const plain = await startSqlServer();
  const tls = await makeServerCertificate();
  const options = { host: '127.0.0.1', port: 0, version: '0.1.0', maxConnections: 9, connectTimeoutMs: 10_000, tls };
  const server = new MySqlServer(realEnv, plain.sql.sessions, options);
  const { port } = await server.listen();
  t.after(async () => {
    await server.close();
    await plain.close();
  });
  /** Returns the protocol version of a new connection; it is empty without TLS. */
  const negotiated = async (ssl?: object): Promise<string> => {
    const secure = ssl && { ssl: { ...ssl, rejectUnauthorized: false } };
    const connection = await createConnection({ host: '127.0.0.1', port, user: 'root', ...secure });
    const [rows] = await connection.query<RowDataPacket[]>("SHOW STATUS LIKE 'Ssl_version'");
    await connection.end();
    return rows[0]?.['Value'];
  };
  return { root: await plain.connect(), negotiated };
}

test('require_secure_transport refuses logins without TLS, and leaves open sessions alone', async (t) => {
  const { root, negotiated } = await serverWithTls(t);
  assert.equal(await negotiated(), '');
  await root.query('SET GLOBAL require_secure_transport = ON');
  await assert.rejects(negotiated(), { errno: 3159 });
  assert.equal(await negotiated({}), 'TLSv1.3');
  await root.query('SELECT 1');
  await assert.rejects(root.changeUser({ user: 'root' }), { errno: 3159 });
});

test('require_secure_transport accepts an in-process connection without TLS', async (t) => {
  const database = await Shoal.create();
  t.after(() => database.close());
  await database.query('SET GLOBAL require_secure_transport = ON');
  const connection = await createConnection(database.mysql2);
  await connection.end();
});

test('tls_version decides which protocol versions new connections may use', async (t) => {
  const { root, negotiated } = await serverWithTls(t);
  await root.query("SET GLOBAL tls_version = 'TLSv1.2'");
  assert.equal(await negotiated({}), 'TLSv1.2');
  await root.query("SET GLOBAL tls_version = 'TLSv1.3'");
  await assert.rejects(negotiated({ maxVersion: 'TLSv1.2' }), { code: 'HANDSHAKE_SSL_ERROR' });
  assert.equal(await negotiated({}), 'TLSv1.3');
  await assert.rejects(root.query("SET GLOBAL tls_version = 'TLSv1.1,TLSv1.2'"), { errno: 1231 });
  await root.query("SET GLOBAL tls_version = ''");
  await assert.rejects(negotiated({}), { code: 'HANDSHAKE_NO_SSL_SUPPORT' });
});

test('a Flight SQL login stays valid only while a new login with its password would succeed', async (t) => {
  const server = await startSqlServer();
  const { clock, random } = realEnv;
  const port = { isEncrypted: false, proxies: new TrustedProxies({ networks: [] }), sockets: new ClientSockets() };
  const logins = new Logins({ clock, random, sessions: server.sql.sessions, newConnectionId: () => 77 }, port);
  t.after(async () => {
    await logins.close();
    await server.close();
  });
  const root = await server.connect();
  const caller = (header: string): UnaryCall => ({ peer: '127.0.0.1:5', header: () => header });
  const basic = (password: string): UnaryCall => caller(`Basic ${Buffer.from(`app:${password}`).toString('base64')}`);
  await root.query("CREATE USER app IDENTIFIED WITH mysql_native_password BY 'one'");
  const token = caller(await logins.logIn(basic('one')));
  const first = await logins.authenticate(basic('one'));

  await root.query("ALTER USER app IDENTIFIED BY 'two' RETAIN CURRENT PASSWORD");
  assert.equal(await logins.authenticate(basic('one')), first);
  await logins.authenticate(token);
  await root.query('ALTER USER app DISCARD OLD PASSWORD');
  await assert.rejects(logins.authenticate(basic('one')), { errno: 1045 });
  await assert.rejects(logins.authenticate(token), /log in again/);

  const second = await logins.authenticate(basic('two'));
  await root.query('GRANT PROCESS ON *.* TO app');
  assert.notEqual(await logins.authenticate(basic('two')), second, 'its sessions have the former global privileges');
  await root.query('SET GLOBAL require_secure_transport = ON');
  await assert.rejects(logins.authenticate(basic('two')), { errno: 3159 });
  await root.query('SET GLOBAL require_secure_transport = OFF');
  await logins.authenticate(basic('two'));
  await root.query('ALTER USER app ACCOUNT LOCK');
  await assert.rejects(logins.authenticate(basic('two')), { errno: 3118 });
});
