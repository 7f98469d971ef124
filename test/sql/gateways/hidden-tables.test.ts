/** The rows of a table that is filled before it is published are deleted if its gateway disappears. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keyOf, prefixRange } from '../../../base/index.ts';
import { scanAll } from '../../../sql/metadata/range-scans.ts';
import { type Gateway, openTwoGateways } from './two-gateways.ts';

async function storedRows({ storage }: Gateway): Promise<number> {
  return (await scanAll(storage.snapshot(await storage.currentTs()), prefixRange(keyOf('t')))).length;
}

/** Starts CREATE TABLE … SELECT on gateway a, and returns when it has written its rows. */
async function startFilling() {
  const gateways = await openTwoGateways();
  const { world, a, b } = gateways;
  await a.session().query('CREATE DATABASE d');
  const { catalog } = a.layer;
  const change = catalog.changeSchema.bind(catalog);
  let resume: (() => void) | undefined;
  // The statement stops just before the schema change that publishes its rows.
  catalog.changeSchema = async (edit, note) => {
    if (resume === undefined && (await storedRows(b)) > 0) {
      await new Promise<void>((resolve) => {
        resume = resolve;
      });
    }
    return change(edit, note);
  };
  const creating = a.session().start('CREATE TABLE d.t SELECT 1 AS v UNION SELECT 2');
  assert.ok(await world.run(5000, () => resume !== undefined));
  const finish = (): Promise<unknown> => {
    resume?.();
    return world.settle(creating);
  };
  return { ...gateways, finish };
}

test('the rows of a table that is being filled and is not yet visible are kept while its gateway runs', async () => {
  const { world, b, finish, close } = await startFilling();
  await world.run(70_000);
  await finish();
  assert.deepEqual(await b.session().query('SELECT COUNT(*) FROM d.t'), [['2']]);
  await close();
});

test('if a SQL server stalls while loading a not yet visible table, its rows are deleted and the load fails with 8027', async () => {
  const { world, a, b, finish, close } = await startFilling();
  a.storage.hold();
  await world.run(70_000);
  assert.equal(await world.settle(storedRows(b)), 0);
  a.storage.release();
  await assert.rejects(finish(), { errno: 8027 });
  assert.deepEqual(await b.session().query('SHOW TABLES FROM d'), []);
  await close();
});
