/** Tests the commit protocol of foreign key conditions on TiKV, without the waits that usually keep the two sides apart. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { defined, prefixRange } from '../../../base/index.ts';
import type { PreparedLocks, Transaction } from '../../../tikv-lite/index.ts';
import { bytes, key } from './cluster.ts';
import { Stores } from './stores.ts';

const PARENT = key('parent');
const CHILD = key('child:1');
const CONFLICT = { kind: 'write-conflict' };

async function open(mode: Transaction['mode'] = 'pessimistic') {
  const stores = await Stores.open({ seed: 1, stores: 1, isTikvOnly: true });
  const { storage } = stores.client(stores.pd, { isTikv: true });
  const settle = <T>(work: () => T) => stores.world.settle((async () => await work())());
  await stores.write(storage, { parent: 'old' });
  await stores.split('m');
  const begin = async (): Promise<Transaction> =>
    storage.begin(await storage.currentTs(), { mode, maxMemoryBytes: 1 << 20 });
  const lock = (transaction: Transaction, locked = PARENT) =>
    transaction.lockKeys([locked], { forUpdateTs: transaction.startTs, waitTimeoutMs: 0 });
  const insertChild = async (): Promise<Transaction> => {
    const transaction = await begin();
    await lock(transaction, CHILD);
    defined(transaction.references, 'references').requireParent(PARENT, transaction.startTs);
    transaction.put(CHILD, bytes('new'));
    return transaction;
  };
  const deleteParent = async (): Promise<Transaction> => {
    const transaction = await begin();
    await lock(transaction);
    defined(transaction.references, 'references').requireNoChildren(prefixRange(key('child:')));
    transaction.delete(PARENT);
    return transaction;
  };
  const prepare = async (transaction: Transaction): Promise<PreparedLocks> => {
    let prepared: PreparedLocks | undefined;
    await transaction.prepare?.(async (locks) => {
      prepared = locks;
    });
    return defined(prepared, 'the locks of the prepared transaction');
  };
  return { storage, settle, begin, lock, insertChild, deleteParent, prepare };
}

for (const mode of ['pessimistic', 'optimistic'] as const) {
  test(`if a child insert races with the deletion of its parent, the later ${mode} commit fails`, async () => {
    for (const childFirst of [true, false]) {
      const { settle, insertChild, deleteParent } = await open(mode);
      const both = [await settle(insertChild), await settle(deleteParent)];
      const [first, second] = childFirst ? both : both.reverse();
      await settle(() => first!.commit());
      await assert.rejects(
        settle(() => second!.commit()),
        CONFLICT,
      );
    }
  });
}

test('if a child insert and the deletion of its parent commit at the same time, only the insert succeeds', async () => {
  const { settle, insertChild, deleteParent } = await open();
  const both = [await settle(insertChild), await settle(deleteParent)];
  const results = await settle(() => Promise.allSettled(both.map(async (transaction) => transaction.commit())));
  assert.deepEqual(
    results.map(({ status }) => status),
    ['fulfilled', 'rejected'],
  );
});

test('if a child insert or the deletion of its parent is prepared, the commit of the other one fails', async () => {
  for (const childFirst of [true, false]) {
    const { settle, insertChild, deleteParent, prepare } = await open();
    const both = [await settle(insertChild), await settle(deleteParent)];
    const [prepared, other] = childFirst ? both : both.reverse();
    await settle(() => prepare(prepared!));
    await assert.rejects(
      settle(() => other!.commit()),
      CONFLICT,
    );
  }
});

test('a transaction cannot be prepared after one that conflicts on a foreign key has committed', async () => {
  const { settle, insertChild, deleteParent, prepare } = await open();
  const [child, deletion] = [await settle(insertChild), await settle(deleteParent)];
  await settle(() => deletion.commit());
  await assert.rejects(
    settle(() => prepare(child)),
    CONFLICT,
  );
});

test('the insert of a child row commits while an update of its parent row is in the first commit phase', async () => {
  const { settle, begin, lock, insertChild, prepare } = await open();
  const [child, update] = [await settle(insertChild), await settle(begin)];
  await settle(() => lock(update));
  update.put(PARENT, bytes('new'));
  await settle(() => prepare(update));
  assert.ok((await settle(() => child.commit())).commitTs > child.startTs);
});

test('locking a parent row after its deletion does not bypass the foreign key check', async () => {
  const { storage, settle, insertChild, deleteParent } = await open();
  const [child, deletion] = [await settle(insertChild), await settle(deleteParent)];
  await settle(() => deletion.commit());
  await settle(async () => child.lockKeys([PARENT], { forUpdateTs: await storage.currentTs(), waitTimeoutMs: 500 }));
  await assert.rejects(
    settle(() => child.commit()),
    CONFLICT,
  );
});

test('foreign key checks are deferred to commit for at most 4,096 parent rows', async () => {
  const { settle, begin } = await open();
  const { references, startTs } = await settle(begin);
  let accepted = 0;
  for (; references?.acceptsParents === true && accepted < 10_000; accepted++)
    references.requireParent(key(`parent:${accepted}`), startTs);
  assert.equal(accepted, 4096);
});
