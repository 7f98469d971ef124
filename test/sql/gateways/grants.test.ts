/** Tests that GRANT and REVOKE on one gateway take effect on the other. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SqlError } from '../../../engine/index.ts';
import { openTwoGateways } from './two-gateways.ts';

const isDenied = (error: unknown): boolean => error instanceof SqlError && error.errno === 1142;

test('open sessions of the other gateway gain and lose privileges within a second', async () => {
  const { world, a, b, close } = await openTwoGateways();
  const root = a.session();
  for (const sql of ['CREATE DATABASE d', 'CREATE TABLE d.t (a INT)', 'CREATE USER app@localhost'])
    await root.query(sql);
  const app = await b.login('app');
  await assert.rejects(app.query('SELECT * FROM d.t'), isDenied);
  await root.query('GRANT SELECT ON d.t TO app@localhost');
  await world.run(1100);
  assert.deepEqual(await app.query('SELECT * FROM d.t'), []);
  await root.query('REVOKE SELECT ON d.t FROM app@localhost');
  await world.run(1100);
  await assert.rejects(app.query('SELECT * FROM d.t'), isDenied);
  await app.close();
  await close();
});

test('grants made on two gateways add up', async () => {
  const { a, b, close } = await openTwoGateways();
  const [left, right] = [a.session(), b.session()];
  await left.query('CREATE USER app@localhost');
  await left.query('GRANT SELECT ON d.* TO app@localhost');
  await right.query('GRANT SELECT ON e.* TO app@localhost');
  await left.query('GRANT SELECT ON f.* TO app@localhost');
  assert.deepEqual(
    (await right.query('SELECT TABLE_SCHEMA FROM information_schema.SCHEMA_PRIVILEGES ORDER BY 1')).flat(),
    ['d', 'e'],
  );
  assert.equal((await left.query('SHOW GRANTS FOR app@localhost')).length, 4);
  await close();
});
