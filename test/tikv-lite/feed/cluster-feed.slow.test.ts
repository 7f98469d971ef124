import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pause, SeededRandom, type StoreId, TemporaryFiles } from '../../../base/index.ts';
import { ACCOUNTS, Bank } from '../client/bank.ts';
import { Stores } from '../client/stores.ts';
import { vandal } from '../client/vandal.ts';
import { BulkWrites, checkBulk } from './bulk-writes.ts';
import { WireFeeds } from './feed-over-stores.ts';
import { Folding } from './folding.ts';

function sumOf(contents: Readonly<Record<string, string>>): number {
  return ACCOUNTS.reduce((sum, account) => sum + Number(contents[account] ?? 0), 0);
}

for (const [seed, isTight, transfers] of [
  [1, false, 120],
  [2, true, 80],
] as const) {
  const memory = isTight ? ', with next to no memory' : '';
  test(`each change is delivered exactly once while regions, leaders and connections change${memory}`, async () => {
    const feeds = isTight ? { recentBytes: 2000, waitingBytes: 1200 } : {};
    const stores = await Stores.open({ seed, stores: 3, feeds });
    const { world } = stores;
    const random = new SeededRandom(seed);
    const client = stores.client();
    const bank = new Bank(random);
    await world.settle(bank.open(client.storage));
    const wire = new WireFeeds(stores, client.storage, random.fork());
    const { disk } = world.machine('listener');
    const files = new TemporaryFiles(disk, { directory: '/tmp', quotaBytes: 1 << 30 });
    const folding = new Folding(wire.feed, undefined, '', files);
    await world.settle(folding.subscription.waitForResolvedTs(await stores.now(client.storage)));
    const sum = sumOf(folding.contents());
    assert.equal(sum, 800);
    Object.assign(client.wire.trouble, { requestLoss: 0.01, replyLoss: 0.01, duplication: 0.05 });

    if (isTight) folding.answer = () => pause(world.machine('listener').timers, random.below(300));
    let left: number = transfers;
    let audits = 0;
    const bulk = new BulkWrites();
    const bulkWriter = async (): Promise<void> => {
      for (; left > 0; await pause(world.machine('listener').timers, random.below(2000)))
        await bulk.write(client.storage);
    };
    const worker = async (): Promise<void> => {
      while (left-- > 0) await bank.transfer(client.storage);
    };
    const cutter = async (): Promise<void> => {
      for (let resolvedTs = folding.resolvedTs; left > 0;) {
        await new Promise<void>((resolve) => {
          world.queue.schedule(random.below(400), resolve);
        });
        if (random.below(8) === 0) wire.cut(random.below(2) === 0 ? undefined : ((1 + random.below(3)) as StoreId));
        if (folding.resolvedTs === resolvedTs) continue;
        resolvedTs = folding.resolvedTs;
        const contents = folding.contents();
        assert.equal(sumOf(contents), sum, `as of ${resolvedTs}`);
        checkBulk(contents);
        audits++;
      }
    };
    const chaos = vandal(stores, random.fork(), () => left <= 0);
    await world.settle(Promise.all([...[0, 1, 2, 3].map(worker), bulkWriter(), cutter(), chaos]), 3_600_000);
    Object.assign(client.wire.trouble, { requestLoss: 0, replyLoss: 0, duplication: 0 });
    await world.run(60_000);
    await world.settle(bank.verify(client.storage));

    await world.settle(folding.subscription.waitForResolvedTs(await stores.now(client.storage)));
    assert.equal(folding.failure, undefined);
    const contents = folding.contents();
    const scanner = client.storage.snapshot(folding.resolvedTs).scan({ start: '' as never }, {});
    const stored: Record<string, string> = {};
    for (;;) {
      const page = await world.settle(Promise.resolve(scanner.next(1000)));
      if (page.length === 0) break;
      for (const { key, value } of page) stored[key] = Buffer.from(value).toString();
    }
    assert.deepEqual(contents, stored);
    assert.ok(bulk.committed > 0, 'large transactions were committed');
    assert.equal(files.fileCount, 0);
    const sources = stores.cluster.nodes.map(({ storeId }) => stores.feeds(storeId));
    const total = (of: (source: (typeof sources)[0]) => number): number =>
      sources.reduce((all, one) => all + of(one), 0);
    if (isTight) assert.ok(total(({ scans }) => scans) > 0 && total(({ refusals }) => refusals) > 0);
    assert.ok(isTight || audits > 5, `${audits} audits`);
    await world.settle(client.storage.close());
  });
}
