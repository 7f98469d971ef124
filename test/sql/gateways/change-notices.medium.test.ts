/** Tests that idle gateways send few requests, and still learn of changes at once, through PD's change notices. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type PdClient, PdError } from '../../../pd/index.ts';
import { openSql } from '../../../sql/index.ts';
import { Stores } from '../../tikv-lite/client/stores.ts';
import { CONTROL, run } from './gateway-over-stores.ts';

const IDLE_SECONDS = 30;

/** Opens two gateways and lets them fall idle. While `pd.hasNotices` is false, PD acts like an earlier version. */
async function openIdleGateways(pd: { hasNotices: boolean }) {
  const stores = await Stores.open({ seed: 1, stores: 1 });
  const { world } = stores;
  const open = async (name: string) => {
    const client = stores.pd;
    const ask: PdClient['ask'] = client.ask.bind(client);
    client.ask = (question) =>
      pd.hasNotices || !question.kind.endsWith('-notices')
        ? ask(question)
        : Promise.reject(new PdError('invalid-value', 'the request is not supported'));
    const { storage, wire } = stores.client(client);
    const variables = { bind_address: name, port: 4000 };
    const options = { storage, isShared: true, version: '0.1.0', systemTimeZone: 'UTC', variables };
    const layer = await world.settle(openSql({ ...options, env: world.machine(name) }));
    const id = layer.sessions.newConnectionId?.() ?? 0;
    const requests = (): number => [...wire.calls.values()].reduce((sum, count) => sum + count, 0);
    return { layer, id, requests, session: layer.sessions.openInternal(id, CONTROL) };
  };
  const [a, b] = [await open('a'), await open('b')];
  await world.settle(run(a.session, 'CREATE DATABASE d'));
  await world.run(12_000);
  /** Runs a statement on the first gateway and returns its duration. */
  const timed = async (sql: string): Promise<number> => {
    const beganMs = world.queue.nowMs;
    await world.settle(run(a.session, sql));
    return world.queue.nowMs - beganMs;
  };
  const hasAccount = (user: string): boolean => [...b.layer.context.accounts.all()].some((one) => one.user === user);
  return { world, b, timed, hasAccount };
}

test('an idle gateway sends at most two requests a second and keeps its schema lease', async () => {
  const { world, b } = await openIdleGateways({ hasNotices: true });
  const before = b.requests();
  await world.run(IDLE_SECONDS * 1000);
  assert.ok(b.requests() - before <= 2 * IDLE_SECONDS, `${b.requests() - before} requests`);
  const idle = b.requests();
  await world.settle(Promise.resolve(b.layer.catalog.storage.currentTs()));
  assert.equal(b.requests(), idle, 'a timestamp needs no renewal');
});

test('an idle gateway is notified of DDL, locks, KILL and account changes before its next poll', async () => {
  const { world, b, timed, hasAccount } = await openIdleGateways({ hasNotices: true });
  const statements = ['CREATE TABLE d.t (a INT)', 'LOCK TABLES d.t WRITE', 'UNLOCK TABLES', `KILL QUERY ${b.id}`];
  for (const sql of [...statements, 'DROP TABLE d.t']) {
    const tookMs = await timed(sql);
    assert.ok(tookMs < 200, `${sql} took ${tookMs} ms`);
    await world.run(11_000);
  }
  await timed('CREATE USER u');
  assert.ok(await world.run(100, () => hasAccount('u')));
});

test('gateways poll if PD does not support change notifications', async () => {
  const { world, timed, hasAccount } = await openIdleGateways({ hasNotices: false });
  assert.ok((await timed('CREATE TABLE d.t (a INT)')) < 400);
  await timed('CREATE USER u');
  assert.ok(await world.run(1100, () => hasAccount('u')));
});

test('a lost change notification only delays the change', async () => {
  const pd = { hasNotices: true };
  const { world, timed, hasAccount } = await openIdleGateways(pd);
  pd.hasNotices = false;
  await timed('CREATE USER u');
  assert.ok((await timed('CREATE TABLE d.t (a INT)')) < 5500);
  assert.ok(await world.run(15_000, () => hasAccount('u')));
});
