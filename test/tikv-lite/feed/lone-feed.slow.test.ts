import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keyOf, NO_TS, pause, SeededRandom, type Ts, withResolvers } from '../../../base/index.ts';
import { Folding } from './folding.ts';
import { contentsAt, LoneHost } from './lone-host.ts';

async function hostWith(seed: number): Promise<LoneHost> {
  const host = new LoneHost(seed);
  await host.open();
  return host;
}

/** Resolves when everything committed so far has been delivered. */
async function reachNow(host: LoneHost, { subscription }: Folding): Promise<Ts> {
  const now = await host.storage.currentTs();
  await host.settle(subscription.waitForResolvedTs(now));
  return now;
}

test('each committed change is delivered once, with its old value', async () => {
  const host = await hostWith(1);
  const folding = new Folding(host.lone.feed);
  await host.write({ row1: 'a', row2: 'b' });
  await host.write({ row1: 'c', row2: undefined, row3: 'd' });
  await reachNow(host, folding);
  assert.deepEqual(folding.contents(), { row1: 'c', row3: 'd' });
  assert.equal(folding.told.length, 5);
  assert.equal(folding.subscription.holdUp, undefined);
  await host.close();
});

test('a change feed delivers a commit and advances its watermark past it within 50 ms, without polling', async () => {
  const host = await hostWith(2);
  const folding = new Folding(host.lone.feed);
  await reachNow(host, folding);
  await host.write({ row1: 'a' });
  const committed = await host.storage.currentTs();
  await host.settle(pause(host.machine.timers, 50));
  assert.ok(folding.resolvedTs >= folding.told[0]!.commitTs && folding.told.length === 1);
  assert.ok(folding.resolvedTs >= committed - (50n << 18n));
  await host.close();
});

test('a subscription delivers the changes after its start timestamp, even one from before a restart', async () => {
  const host = await hostWith(3);
  await host.write({ row1: 'a', row2: 'b' });
  await host.write({ row1: 'c' });
  const middle = await host.storage.currentTs();
  await host.write({ row1: 'd', row2: undefined });
  await host.write({ row1: 'e' });
  const late = new Folding(host.lone.feed, middle);
  await reachNow(host, late);
  const versions = ({ told }: Folding) =>
    told.map(({ key, value, oldValue }) => `${key} ${oldValue ?? '-'} ${value ?? '-'}`).sort();
  assert.deepEqual(versions(late), ['row1 c d', 'row1 d e', 'row2 b -']);
  await host.write({ other: 'x'.repeat(5 << 20) });
  await host.close();
  await host.open();
  const again = new Folding(host.lone.feed, middle);
  const whole = new Folding(host.lone.feed, NO_TS);
  await reachNow(host, again);
  await reachNow(host, whole);
  assert.equal(host.lone.node.feeds.scans, 2);
  assert.deepEqual(versions(again), versions(late));
  assert.deepEqual(versions(whole), ['row1 - a', 'row1 a c', 'row1 c d', 'row1 d e', 'row2 - b', 'row2 b -']);
  await host.close();
});

for (const end of ['close', 'crash'] as const) {
  test(`after a ${end}, a change feed subscriber that was up to date resumes without scanning the stored data`, async () => {
    const host = await hostWith(6);
    await host.write({ row1: 'a', row2: 'b' });
    const middle = await host.storage.currentTs();
    await host.write({ row1: 'c' });
    if (end === 'crash') host.crash();
    else await host.close();
    await host.open();
    await host.write({ row1: 'd' });
    const folding = new Folding(host.lone.feed, middle);
    await reachNow(host, folding);
    assert.deepEqual(folding.contents(), { row1: 'd' });
    assert.equal(folding.told.length, 2);
    assert.equal(host.lone.node.feeds.scans, 0);
    await host.close();
  });
}

test('a subscriber that missed a few small writes before the last checkpoint resumes without a scan', async () => {
  const host = await hostWith(7);
  for (let i = 0; i < 3; i++) await host.write({ other: 'x'.repeat(3 << 20) });
  const middle = await host.storage.currentTs();
  await host.write({ row1: 'a' });
  await host.world.run(20_000);
  host.crash();
  await host.open();
  const folding = new Folding(host.lone.feed, middle);
  await reachNow(host, folding);
  assert.deepEqual(folding.contents(), { row1: 'a' });
  assert.equal(host.lone.node.feeds.scans, 0);
  await host.close();
});

test('the change feed still delivers earlier changes after a crash in the middle of a checkpoint', async () => {
  const host = await hostWith(8);
  const before = await host.storage.currentTs();
  await host.write({ row1: 'a' });
  await host.close();
  await host.open();
  const { feeds, store } = host.lone.node;
  await host.settle(store.engine.write([feeds.checkpoint('torn', false)!], { sync: true }));
  await host.settle(store.engine.flush());
  host.crash();
  await host.open();
  const folding = new Folding(host.lone.feed, before);
  await reachNow(host, folding);
  assert.deepEqual(folding.contents(), { row1: 'a' });
  await host.close();
});

test('a change to a 5 MiB value is delivered with its old value', async () => {
  const host = await hostWith(4);
  const folding = new Folding(host.lone.feed);
  await host.write({ row1: 'a'.repeat(5 << 20) });
  await host.write({ row1: 'b'.repeat(5 << 20) });
  await reachNow(host, folding);
  assert.deepEqual(
    folding.told.map(({ value, oldValue }) => [value?.length, oldValue?.length, oldValue?.[0]]),
    [
      [5 << 20, undefined, undefined],
      [5 << 20, 5 << 20, 'a'.charCodeAt(0)],
    ],
  );
  await host.close();
});

test('locks, rollbacks and uncommitted writes produce no change events', async () => {
  const host = await hostWith(5);
  await host.write({ row1: 'a', row2: 'b' });
  const folding = new Folding(host.lone.feed, await host.storage.currentTs());
  const txn = host.storage.begin(await host.storage.currentTs(), { mode: 'pessimistic', maxMemoryBytes: 1 << 20 });
  await host.settle(
    Promise.resolve(txn.lockKeys([keyOf('row1'), keyOf('row2')], { forUpdateTs: txn.startTs, waitTimeoutMs: 0 })),
  );
  txn.put(keyOf('row2'), Buffer.from('c'));
  await host.settle(Promise.resolve(txn.commit()));
  const gone = host.storage.begin(await host.storage.currentTs(), { mode: 'optimistic', maxMemoryBytes: 1 << 20 });
  gone.put(keyOf('row1'), Buffer.from('never'));
  await host.settle(Promise.resolve(gone.rollback()));
  await reachNow(host, folding);
  assert.deepEqual(folding.contents(), { row2: 'c' });
  await host.close();
});

for (const seed of [11, 12, 13]) {
  test(`replaying the change feed up to each of its watermarks gives the data stored at that time, seed ${seed}`, async () => {
    const host = new LoneHost(seed);
    await host.open({ splitBytes: 10_000, secondsPerSizeCheck: 1 });
    const random = new SeededRandom(seed);
    const foldings = [new Folding(host.lone.feed)];
    foldings[0]!.answer = () => (random.below(3) > 0 ? undefined : pause(host.machine.timers, random.below(200)));
    const checked: Ts[] = [];
    for (let round = 0; round < 60; round++) {
      const writes = Array.from({ length: 1 + random.below(4) }, async () => {
        const values: Record<string, string | undefined> = {};
        for (let i = random.below(12); i >= 0; i--)
          values[`row${random.below(300)}`] = random.below(5) === 0 ? undefined : `${round}`.repeat(random.below(300));
        await host.write(values, random.below(2) === 0 ? 'optimistic' : 'pessimistic').catch(() => undefined);
      });
      await Promise.all(writes);
      await host.settle(pause(host.machine.timers, random.below(200)));
      if (round % 15 === 7) foldings.push(new Folding(host.lone.feed));
      const { resolvedTs } = foldings[0] as Folding;
      if (resolvedTs === NO_TS || checked.includes(resolvedTs)) continue;
      checked.push(resolvedTs);
      assert.deepEqual(foldings[0]!.contents(resolvedTs), await contentsAt(host, resolvedTs));
    }
    for (const folding of foldings) {
      await reachNow(host, folding);
      assert.equal(folding.failure, undefined);
      assert.deepEqual(folding.contents(), await contentsAt(host, folding.resolvedTs));
      assert.equal(folding.told.length, foldings[0]!.told.length);
    }
    assert.ok(checked.length > 5, 'many timestamps were resolved');
    assert.ok(host.lone.node.store.regions.length > 1, 'the region was split');
    await host.close();
  });
}

test('a slow commit does not stall the change feed, and the locks of a dead transaction are cleaned up', async () => {
  const host = await hostWith(7);
  const folding = new Folding(host.lone.feed);
  const startTs = await host.storage.currentTs();
  const [region] = host.lone.node.host.regions;
  const prewrite = (key: string, primary: string, at: Ts, lockTtlMs: number) =>
    host.settle(
      Promise.resolve(
        region!.prewrite({
          mutations: [{ op: 'put', key: keyOf(key), value: Buffer.from('late') }],
          primary: keyOf(primary),
          startTs: at,
          lockTtlMs,
          forUpdateTs: NO_TS,
          txnSize: 100_000,
          minCommitTs: (at + 1n) as Ts,
          maxCommitTs: NO_TS,
          tryOnePc: false,
        }),
      ),
    );
  await prewrite('row1', 'row1', startTs, 3_600_000);
  await prewrite('row2', 'row1', startTs, 3_600_000);
  await host.write({ row5: 'b' });
  const now = await reachNow(host, folding);
  assert.deepEqual(folding.contents(), { row5: 'b' });
  const dead = await host.storage.currentTs();
  await prewrite('row6', 'row6', dead, 1);
  await reachNow(host, folding);
  // A lock holds back the region's resolved ts even if it is outside the subscribed keys.
  await prewrite('index1', 'index1', await host.storage.currentTs(), 1);
  const later = await host.storage.currentTs();
  await host.settle(Promise.race([folding.subscription.waitForResolvedTs(later), pause(host.machine.timers, 5000)]));
  assert.ok(folding.resolvedTs >= later);
  const early = await host.settle(
    Promise.resolve(region!.commit({ keys: [keyOf('row1')], startTs, commitTs: (now - 1n) as Ts })),
  );
  assert.equal(early.kind, 'failed');
  const commitTs = await host.storage.currentTs();
  const done = await host.settle(
    Promise.resolve(region!.commit({ keys: [keyOf('row1'), keyOf('row2')], startTs, commitTs })),
  );
  assert.equal(done.kind, 'ok');
  await reachNow(host, folding);
  assert.deepEqual(folding.contents(), { row1: 'late', row2: 'late', row5: 'b' });
  await host.close();
});

/** Transactions whose keys are written and committed one by one. */
class LargeTransaction {
  readonly #host: LoneHost;
  readonly #keys: readonly string[];
  readonly startTs: Ts;

  private constructor(host: LoneHost, keys: readonly string[], startTs: Ts) {
    this.#host = host;
    this.#keys = keys;
    this.startTs = startTs;
  }

  static async begin(host: LoneHost, keys: readonly string[]): Promise<LargeTransaction> {
    return new LargeTransaction(host, keys, await host.storage.currentTs());
  }

  async prewrite(key: string, value: string | undefined): Promise<void> {
    const { startTs } = this;
    const reply = await this.#host.settle(
      Promise.resolve(
        this.#host.lone.node.host.regions[0]!.prewrite({
          mutations: [
            { op: value === undefined ? 'delete' : 'put', key: keyOf(key), value: value && Buffer.from(value) },
          ],
          primary: keyOf(this.#keys[0]!),
          startTs,
          lockTtlMs: 3_600_000,
          forUpdateTs: NO_TS,
          txnSize: 100_000,
          minCommitTs: (startTs + 1n) as Ts,
          maxCommitTs: NO_TS,
          tryOnePc: false,
        } as never),
      ),
    );
    assert.equal(reply.kind, 'prewritten');
  }

  async commit(keys: readonly string[], commitTs: Ts): Promise<void> {
    const { startTs } = this;
    const region = this.#host.lone.node.host.regions[0]!;
    const done = await this.#host.settle(Promise.resolve(region.commit({ keys: keys.map(keyOf), startTs, commitTs })));
    assert.equal(done.kind, 'ok');
  }

  async rollBack(): Promise<void> {
    const region = this.#host.lone.node.host.regions[0]!;
    const keys = this.#keys.map(keyOf);
    await this.#host.settle(Promise.resolve(region.batchRollback({ keys, startTs: this.startTs })));
  }
}

test('a large transaction is delivered once its primary is committed, before its secondaries are', async () => {
  const host = await hostWith(8);
  await host.write({ row1: 'a', row2: 'b', row3: 'c' });
  const folding = new Folding(host.lone.feed, NO_TS);
  await reachNow(host, folding);
  const keys = ['row1', 'row2', 'row3', 'row4'];
  const large = await LargeTransaction.begin(host, keys);
  await large.prewrite('row1', 'A');
  await large.prewrite('row2', 'B');
  await large.prewrite('row3', undefined);
  await large.prewrite('row4', 'D');
  await host.write({ row5: 'e' });
  await reachNow(host, folding);
  assert.deepEqual(folding.contents(), { row1: 'a', row2: 'b', row3: 'c', row5: 'e' });
  const { promise: resumed, resolve: resume } = withResolvers();
  void host.lone.node.host.concurrency.oneLockCleanupAtATime(() => resumed);
  const commitTs = await host.storage.currentTs();
  await large.commit(['row1'], commitTs);
  await reachNow(host, folding);
  assert.deepEqual(folding.contents(), { row1: 'A', row2: 'B', row4: 'D', row5: 'e' });
  assert.equal(host.lone.node.host.regions[0]!.pending.decidedLocks.length, 1);
  const late = new Folding(host.lone.feed, commitTs);
  const late2 = new Folding(host.lone.feed, NO_TS);
  await reachNow(host, late);
  await large.commit(keys, commitTs);
  resume();
  await host.write({ row2: 'later' });
  for (const one of [folding, late, late2]) await reachNow(host, one);
  assert.deepEqual(folding.contents(), { row1: 'A', row2: 'later', row4: 'D', row5: 'e' });
  assert.deepEqual(late2.contents(), folding.contents());
  assert.deepEqual(late.contents(), { row2: 'later' });
  await host.close();
});

test('a large transaction that rolls back delivers no changes', async () => {
  const host = await hostWith(9);
  const folding = new Folding(host.lone.feed, NO_TS);
  await reachNow(host, folding);
  const large = await LargeTransaction.begin(host, ['row1', 'row2']);
  await large.prewrite('row1', 'A');
  await large.prewrite('row2', 'B');
  await host.settle(pause(host.machine.timers, 100));
  await large.rollBack();
  await host.write({ row2: 'b' });
  await reachNow(host, folding);
  assert.deepEqual(folding.contents(), { row2: 'b' });
  await host.close();
});
