import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test } from 'node:test';
import { rowsOf, startSqlServer } from './sql-server.ts';

const GUEST = { user: 'guest', password: 'x' };

async function startWithGuest(t: { after(step: () => Promise<void>): void }) {
  const server = await startSqlServer();
  t.after(() => server.close());
  const root = await server.connect();
  await root.query("CREATE USER guest IDENTIFIED BY 'x'");
  return { server, root };
}

test('offline_mode disconnects and refuses all accounts but administrators', async (t) => {
  const { server, root } = await startWithGuest(t);
  await root.query('GRANT SYSTEM_VARIABLES_ADMIN ON *.* TO guest');
  const guest = await server.connect(GUEST);
  await assert.rejects(guest.query('SET GLOBAL offline_mode = ON'), { errno: 1227 });
  const lost = once(guest, 'error');
  await root.query('SET GLOBAL offline_mode = ON');
  await lost;
  await assert.rejects(server.connect(GUEST), { errno: 3032 });
  await (await server.connect()).query('SET GLOBAL offline_mode = OFF');
  assert.deepEqual(await rowsOf(await server.connect(GUEST), 'SELECT 1 AS n'), [{ n: 1 }]);
});

test('init_connect runs as the account that connects, unless it is an administrator', async (t) => {
  const { server, root } = await startWithGuest(t);
  await root.query("SET GLOBAL init_connect = 'SELECT 1; SET @who = CURRENT_USER(), autocommit = 0'");
  const state = 'SELECT @who AS who, @@autocommit AS autocommit';
  const guest = await server.connect({ ...GUEST, multipleStatements: false });
  assert.deepEqual(await rowsOf(guest, state), [{ who: 'guest@%', autocommit: 0 }]);
  await assert.rejects(guest.query('DO 1; DO 2'), { errno: 1064 });
  assert.deepEqual(await rowsOf(await server.connect(), state), [{ who: null, autocommit: 1 }]);
});

test('a failing init_connect closes the connection, but an expired password can still be changed', async (t) => {
  const { server, root } = await startWithGuest(t);
  await root.query("SET GLOBAL init_connect = 'SELECT user FROM mysql.user'");
  await assert.rejects(server.connect(GUEST), { errno: 1184 });
  assert.deepEqual(await rowsOf(root, "SELECT id FROM information_schema.processlist WHERE user = 'guest'"), []);
  await root.query('ALTER USER guest PASSWORD EXPIRE');
  const expired = await server.connect({ ...GUEST, flags: ['CAN_HANDLE_EXPIRED_PASSWORDS'] });
  await expired.query("SET PASSWORD = 'y'");
});
