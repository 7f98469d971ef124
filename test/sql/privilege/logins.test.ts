/** Login and password tests that the scripts cannot express: certificates, random passwords and the passing of days. */

import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { createConnection, type RowDataPacket } from 'mysql2/promise';
import { generate } from 'selfsigned';
import { realEnv } from '../../../base/index.ts';
import { loadServerCertificate } from '../../../cli/tls-files.ts';
import { checkPlainPassword } from '../../../sql/protocol/mysql/auth/plain-password.ts';
import { MySqlServer } from '../../../sql/protocol/mysql/mysql-server.ts';
import { newAccount } from '../../../sql/schema/privilege/account-store.ts';
import { AccountUsage, DAY_MS } from '../../../sql/schema/privilege/account-usage.ts';
import { startSqlServer } from '../session/sql-server.ts';

async function certificate(name: string, ca?: { readonly key: string; readonly cert: string }) {
  const names = [
    { name: 'organizationName', value: 'Fish Ltd' },
    { name: 'commonName', value: name },
  ];
  const extensions = [{ name: 'basicConstraints' as const, cA: ca === undefined }];
  const made = await generate(names, { keyType: 'ec', algorithm: 'sha256', extensions, ...(ca && { ca }) });
  return { key: made.private, cert: made.cert };
}

test('REQUIRE X509, SUBJECT and ISSUER admit clients with a matching certificate of the CA in ca.pem', async (t) => {
  const directory = await mkdtemp(join(tmpdir(), 'shoal-logins-'));
  t.after(() => rm(directory, { recursive: true }));
  const authority = await certificate('ca');
  await writeFile(join(directory, 'ca.pem'), authority.cert);
  const plain = await startSqlServer();
  t.after(() => plain.close());
  const tls = await loadServerCertificate(realEnv.disk, realEnv.clock, directory);
  const options = { host: '127.0.0.1', port: 0, version: '0.1.0', maxConnections: 9, connectTimeoutMs: 10_000, tls };
  const server = new MySqlServer(realEnv, plain.sql.sessions, { ...options, onInternalError: assert.ifError });
  const { port } = await server.listen();
  t.after(() => server.close());
  const root = await plain.connect();
  await root.query('CREATE USER encrypted REQUIRE SSL');
  await root.query('CREATE USER anybody REQUIRE X509');
  await root.query("CREATE USER app REQUIRE SUBJECT '/O=Fish Ltd/CN=app' AND ISSUER '/O=Fish Ltd/CN=ca'");
  const letIn = async (shown: object): Promise<string[]> => {
    const users: string[] = [];
    for (const user of ['encrypted', 'anybody', 'app']) {
      try {
        const ssl = { ...shown, rejectUnauthorized: false };
        await (await createConnection({ host: '127.0.0.1', port, user, ssl })).end();
        users.push(user);
      } catch (error) {
        assert.equal((error as { errno: number }).errno, 1045);
      }
    }
    return users;
  };
  assert.deepEqual(await letIn(await certificate('app', authority)), ['encrypted', 'anybody', 'app']);
  assert.deepEqual(await letIn(await certificate('other', authority)), ['encrypted', 'anybody']);
  assert.deepEqual(await letIn(await certificate('app', await certificate('ca'))), ['encrypted']);
  assert.deepEqual(await letIn({}), ['encrypted']);

  await writeFile(join(directory, 'ca.pem'), 'no certificate');
  await assert.rejects(
    loadServerCertificate(realEnv.disk, realEnv.clock, directory),
    /ca\.pem is not a PEM certificate/,
  );
});

test('a random password is returned once, and logs its account in', async (t) => {
  const server = await startSqlServer();
  t.after(() => server.close());
  const root = await server.connect();
  const [made] = await root.query<RowDataPacket[]>('CREATE USER a IDENTIFIED BY RANDOM PASSWORD, b');
  const password = made[0]?.['generated password'];
  assert.deepEqual(made, [{ user: 'a', host: '%', 'generated password': password, auth_factor: 1 }]);
  assert.equal(password.length, 20);
  const own = await server.connect({ user: 'a', password });
  await own.query('SET generated_random_password_length = 30');
  const [[next]] = await own.query<RowDataPacket[]>('SET PASSWORD TO RANDOM');
  assert.equal(next?.['generated password'].length, 30);
  await server.connect({ user: 'a', password: next?.['generated password'] });
  await assert.rejects(server.connect({ user: 'a', password }), { errno: 1045 });
  const [again] = await root.query('CREATE USER IF NOT EXISTS a IDENTIFIED BY RANDOM PASSWORD');
  assert.ok(!Array.isArray(again));
});

test('validate_password refuses what is too weak for its policy', async (t) => {
  const server = await startSqlServer();
  t.after(() => server.close());
  const root = await server.connect({ rowsAsArray: true });
  const passwords = ['abc', 'toor', 'short', 'long enough', 'Herring-42', 'Sardine-42'];
  const strengths = async () =>
    (await root.query(`SELECT ${passwords.map(() => 'VALIDATE_PASSWORD_STRENGTH(?)')}`, passwords))[0];
  assert.deepEqual(await strengths(), [[0, 0, 0, 0, 0, 0]]);
  await root.query("SET GLOBAL validate_password.enable = ON, GLOBAL validate_password.dictionary = 'cod;herring'");
  assert.deepEqual(await strengths(), [[0, 0, 25, 50, 75, 100]]);
  await assert.rejects(root.query('CREATE USER a'), { errno: 1819 });
  await assert.rejects(root.query("CREATE USER a IDENTIFIED BY 'long enough'"), { errno: 1819 });
  await root.query("CREATE USER a IDENTIFIED BY 'Herring-42'");
  await root.query('SET GLOBAL validate_password.policy = STRONG');
  await assert.rejects(root.query("SET PASSWORD FOR a = 'Herring-43'"), { errno: 1819 });
  await root.query('ALTER USER a IDENTIFIED BY RANDOM PASSWORD');
  await root.query('SET GLOBAL validate_password.length = 21');
  await assert.rejects(root.query('ALTER USER a IDENTIFIED BY RANDOM PASSWORD'), { errno: 1819 });
});

test('logins over HTTP and gRPC follow dual passwords, password expiry and failed-login locking', async (t) => {
  const server = await startSqlServer();
  t.after(() => server.close());
  const root = await server.connect();
  const logIn = (password: string) =>
    checkPlainPassword(server.sql.sessions, { user: 'a', password, host: 'far' }, { isOwner: () => false });
  await root.query("CREATE USER a IDENTIFIED BY 'one' FAILED_LOGIN_ATTEMPTS 1 PASSWORD_LOCK_TIME 1");
  await root.query("ALTER USER a IDENTIFIED BY 'two' RETAIN CURRENT PASSWORD");
  await logIn('one');
  await logIn('two');
  await root.query('ALTER USER a PASSWORD EXPIRE');
  await assert.rejects(logIn('two'), { errno: 1862 });
  await assert.rejects(logIn('three'), { errno: 3955 });
});

test('failed-login locks and hourly resource limits expire after their periods', () => {
  let nowMs = 100 * DAY_MS;
  const usage = new AccountUsage({ ...realEnv.clock, nowMs: () => nowMs, monotonicMs: () => nowMs });
  const limits = { max_queries_per_hour: 1 };
  const account = { ...newAccount('a', '%'), policy: { failedAttempts: 2, lockDays: 2 }, limits };
  usage.recordLoginAttempt(account, false);
  assert.throws(() => usage.recordLoginAttempt(account, false), /blocked for 2 day\(s\) \(2 day\(s\) remaining\)/);
  usage.chargeHourlyLimit(account, 'max_queries_per_hour');
  assert.throws(() => usage.chargeHourlyLimit(account, 'max_queries_per_hour'), { errno: 1226 });
  nowMs += DAY_MS;
  usage.chargeHourlyLimit(account, 'max_queries_per_hour');
  assert.throws(() => usage.recordLoginAttempt(account, true), /\(1 day\(s\) remaining\)/);
  nowMs += DAY_MS;
  usage.recordLoginAttempt(account, false);
  usage.recordLoginAttempt(account, true);
});
