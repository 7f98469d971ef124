/** Tests that an interrupted read ends regardless of what it is waiting for, and sends no further requests. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { StoreId, ValueOrPromise } from '../../../base/index.ts';
import type { Snapshot } from '../../../tikv-lite/client/storage.ts';
import { StoreUnreachableError } from '../../../tikv-lite/txn/kv-service.ts';
import { FIRST_REGION } from '../raftstore/cluster.ts';
import { A, READS } from './reads.ts';
import { type Client, Stores } from './stores.ts';

const KILLED = new Error('killed');

class Statement {
  isKilled = false;

  readonly checkInterrupted = (): void => {
    if (this.isKilled) throw KILLED;
  };
}

/** The read waits for a second, is interrupted, and asks for nothing from then on. */
async function endsEarly(stores: Stores, { wire }: Client, read: (statement: Statement) => ValueOrPromise<unknown>) {
  const statement = new Statement();
  let isOver = false;
  const outcome = Promise.resolve(read(statement)).then(
    () => 'an answer',
    (error: unknown) => error,
  );
  void outcome.then(() => {
    isOver = true;
  });
  await stores.world.run(1000);
  assert.equal(isOver, false, 'the read waits');
  statement.isKilled = true;
  const killedAtMs = stores.world.queue.nowMs;
  assert.equal(await stores.world.settle(outcome), KILLED);
  assert.ok(stores.world.queue.nowMs - killedAtMs <= 200, 'the read ends within a moment');
  // As in a session, the kill flag is cleared when the statement ends.
  statement.isKilled = false;
  await stores.world.run(6000);
  const asked = [...wire.calls.values()].reduce((sum, count) => sum + count, 0);
  await stores.world.run(20_000);
  assert.equal(
    [...wire.calls.values()].reduce((sum, count) => sum + count, 0),
    asked,
    'nothing is asked for it any more',
  );
}

async function leaderless(): Promise<{
  readonly stores: Stores;
  readonly client: Client;
  readonly snapshot: Snapshot;
}> {
  const stores = await Stores.open({ seed: 21, stores: 3 });
  const client = stores.client();
  await stores.write(client.storage, { a: '1', z: '1' });
  const snapshot = client.storage.snapshot(await stores.now(client.storage));
  const leader = (await stores.cluster.untilLed(FIRST_REGION)).peer.storeId;
  const others = stores.cluster.nodes.map(({ storeId }) => storeId).filter((storeId) => storeId !== leader);
  stores.crash(leader);
  stores.crash(others[0] as StoreId);
  return { stores, client, snapshot };
}

for (const [name, read] of Object.entries(READS)) {
  test(`a read of a region without a leader can be interrupted: ${name}`, async () => {
    const { stores, client, snapshot } = await leaderless();
    await endsEarly(stores, client, ({ checkInterrupted }) =>
      read(client.storage.snapshot(snapshot.ts, { checkInterrupted })),
    );
  });
}

test('a read of the newest version in a region without a leader can be interrupted', async () => {
  const { stores, client } = await leaderless();
  await endsEarly(stores, client, ({ checkInterrupted }) => client.storage.getLatest(A, checkInterrupted));
});

test('snapshot reads and current reads of a transaction can be interrupted in a region without a leader', async () => {
  const { stores, client, snapshot } = await leaderless();
  const begin = ({ checkInterrupted }: Statement) =>
    client.storage.begin(snapshot.ts, { mode: 'pessimistic', maxMemoryBytes: 1 << 20, checkInterrupted });
  await endsEarly(stores, client, (statement) => begin(statement).get(A));
  const forUpdateTs = await stores.now(client.storage);
  await endsEarly(stores, client, (statement) => begin(statement).currentReader(forUpdateTs).get(A));
});

/** Leaves a transaction over two regions prewritten, with all of its commit requests lost. */
async function locked(): Promise<{ readonly stores: Stores; readonly client: Client }> {
  const stores = await Stores.open({ seed: 22, stores: 3 });
  await stores.split('m');
  const writer = stores.client();
  writer.wire.beforeCall = (method, storeId) => {
    if (method === 'commit') throw new StoreUnreachableError(storeId, 'the request is lost', false);
  };
  await stores.write(writer.storage, { a: '1', z: '1' });
  return { stores, client: stores.client() };
}

for (const [name, read] of Object.entries(READS)) {
  test(`a read that waits for the lock of another transaction can be interrupted: ${name}`, async () => {
    const { stores, client } = await locked();
    const ts = await stores.now(client.storage);
    await endsEarly(stores, client, ({ checkInterrupted }) => read(client.storage.snapshot(ts, { checkInterrupted })));
  });
}
