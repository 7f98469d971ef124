import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../../../base/index.ts';
import { Bank } from './bank.ts';
import { Stores } from './stores.ts';
import { vandal } from './vandal.ts';

const WORKERS = 6;
const TRANSFERS = 150;
async function underChaos(seed: number): Promise<void> {
  const stores = await Stores.open({ seed, stores: 3 });
  const { world } = stores;
  const random = new SeededRandom(seed);
  const clients = [stores.client(), stores.client()];
  const bank = new Bank(random);
  await world.settle(bank.open(clients[0]!.storage));
  for (const { wire } of clients)
    Object.assign(wire.trouble, { requestLoss: 0.01, replyLoss: 0.01, duplication: 0.05 });
  let left = TRANSFERS;
  let running = 0;
  const worker = async (i: number): Promise<void> => {
    running++;
    while (left-- > 0) {
      await bank.transfer(clients[i % clients.length]!.storage);
    }
    running--;
  };
  const auditor = async (): Promise<void> => {
    while (left > 0) await bank.audit(clients[0]!.storage);
  };
  const workers = Array.from({ length: WORKERS }, (_, i) => worker(i));
  const chaos = vandal(stores, random.fork(), () => left <= 0);
  await world.settle(Promise.all([...workers, auditor(), chaos]), 3_600_000);
  assert.equal(running, 0);
  for (const { wire } of clients) Object.assign(wire.trouble, { requestLoss: 0, replyLoss: 0, duplication: 0 });
  await world.run(60_000);
  await world.settle(bank.verify(clients[1]!.storage));
  assert.deepEqual(await world.settle(bank.missing(clients[1]!.storage)), [], `seed ${seed}`);
  assert.ok(bank.acknowledged.length > 30, `${bank.acknowledged.length} transfers, ${[...bank.failures]}`);
  for (const { storage } of clients) await world.settle(storage.close());
}

test('bank transfers keep the total despite region changes, crashes, and lost or duplicated messages', async () => {
  for (const seed of [1, 2, 3]) await underChaos(seed);
});
