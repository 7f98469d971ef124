/** Tests that GRANT and REVOKE on one gateway take effect on the other. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SqlError } from '../../../engine/index.ts';
import { openTwoGateways } from './two-gateways.ts';

const isDenied = (error: unknown): boolean => error instanceof SqlError && error.errno === 1142;

test('open sessions of the other gateway gain and lose privileges at once', async () => {
  const { a, b, close } = await openTwoGateways();
  const root = a.session();
  for (const sql of ['CREATE DATABASE d', 'CREATE TABLE d.t (a INT)', 'CREATE USER app@localhost'])
    await root.query(sql);
  const app = await b.login('app');
  await assert.rejects(app.query('SELECT * FROM d.t'), isDenied);
  await root.query('GRANT SELECT ON d.t TO app@localhost');
  assert.deepEqual(await app.query('SELECT * FROM d.t'), []);
  await root.query('REVOKE SELECT ON d.t FROM app@localhost');
  await assert.rejects(app.query('SELECT * FROM d.t'), isDenied);
  await app.close();
  await close();
});

test('an account has the privileges of GRANT statements that ran on two different gateways', async () => {
  const { a, b, close } = await openTwoGateways();
  const [left, right] = [a.session(), b.session()];
  await left.query('CREATE USER app@localhost');
  await left.query('GRANT SELECT ON d.* TO app@localhost');
  await right.query('GRANT SELECT ON e.* TO app@localhost');
  await left.query('GRANT SELECT ON f.* TO app@localhost');
  assert.deepEqual(
    (await right.query('SELECT TABLE_SCHEMA FROM information_schema.SCHEMA_PRIVILEGES ORDER BY 1')).flat(),
    ['d', 'e', 'f'],
  );
  assert.equal((await left.query('SHOW GRANTS FOR app@localhost')).length, 4);
  await close();
});

async function withAccount() {
  const gateways = await openTwoGateways();
  const root = gateways.a.session();
  for (const sql of ['CREATE DATABASE d', 'CREATE TABLE d.t (a INT)', 'CREATE USER app', 'GRANT SELECT ON d.* TO app'])
    await root.query(sql);
  await gateways.world.run(5000);
  return { ...gateways, root };
}

test('a login on an idle gateway reads nothing from the stores', async (t) => {
  const { world, b, close } = await withAccount();
  const refresh = t.mock.method(b.layer.sessions, 'refreshAccounts');
  for (let second = 0; second < 12; second++) {
    await world.run(1000);
    assert.ok(await world.settle(b.layer.sessions.findAccount('app', 'localhost')));
    await (await b.login('app')).close();
  }
  assert.equal(refresh.mock.callCount(), 0);
  await close();
});

test('the next login on another gateway sees a revoked privilege, a new password and a dropped user', async () => {
  const { world, b, root, close } = await withAccount();
  await root.query('REVOKE SELECT ON d.* FROM app');
  await assert.rejects((await b.login('app')).query('SELECT * FROM d.t'), isDenied);
  await root.query("ALTER USER app IDENTIFIED WITH mysql_native_password BY 'new'");
  assert.ok((await world.settle(b.layer.sessions.findAccount('app', 'localhost')))?.authenticationString.length);
  await root.query('DROP USER app');
  await assert.rejects(b.login('app'), { errno: 1045 });
  await close();
});

test('a dropped user cannot log in through a gateway that has lost contact with storage', async () => {
  const { b, root, close } = await withAccount();
  b.storage.hold();
  await root.query('DROP USER app');
  await assert.rejects(b.login('app'), { errno: 1030 });
  b.storage.release();
  await assert.rejects(b.login('app'), { errno: 1045 });
  await close();
});
