/** Tests a subscription against a scripted store that sends what TiKV's change feed may send. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  createLogger,
  keyOf,
  MIN_KEY,
  NO_TS,
  pause,
  type RegionId,
  type StoreId,
  TemporaryFiles,
  type Ts,
} from '../../../base/index.ts';
import type { Region } from '../../../pd/index.ts';
import { STALL_CHECK_MS } from '../../../tikv-lite/feed/limits.ts';
import type { FeedEvent, FeedRow, FeedSubscriber } from '../../../tikv-lite/feed/region-feed.ts';
import { type FeedStores, Subscription } from '../../../tikv-lite/feed/subscription.ts';
import { RegionError } from '../../../tikv-lite/raftstore/region-kv.ts';
import { SimulatedWorld } from '../../simulation/env/index.ts';
import { Folding } from './folding.ts';

const REGION: Region = {
  regionId: 1 as RegionId,
  range: { start: MIN_KEY },
  epoch: { confVer: 1, version: 1 },
  peers: [],
};
const PENDING_BYTES = 2000;

function row(type: FeedRow['type'], key: string, startTs: number, more: Partial<FeedRow> = {}): FeedRow {
  const times = { startTs: BigInt(startTs) as Ts, commitTs: NO_TS };
  return {
    type,
    key: keyOf(key),
    ...times,
    value: undefined,
    oldValue: undefined,
    order: undefined,
    generation: 0,
    ...more,
  };
}

const prewrite = (key: string, startTs: number, value: string, generation = 0): FeedRow =>
  row('prewrite', key, startTs, { value: Buffer.from(value), generation });
const commit = (key: string, startTs: number): FeedRow =>
  row('commit', key, startTs, { commitTs: BigInt(startTs + 1) as Ts });
const committed = (key: string, startTs: number, value: string): FeedRow => ({
  ...commit(key, startTs),
  type: 'committed',
  value: Buffer.from(value),
});

class ScriptedTikv {
  readonly world = new SimulatedWorld(1);
  readonly #machine = this.world.machine('subscriber');
  readonly files = new TemporaryFiles(this.#machine.disk, { directory: 'tmp', quotaBytes: 1 << 30 });
  readonly folding: Folding;
  /** The `upTo` of each request to resolve locks. */
  readonly settled: Ts[] = [];
  readonly warnings: unknown[] = [];
  readonly deregistered: number[] = [];
  hasLocks = true;
  #subscriber: FeedSubscriber | undefined;
  #requestId = 0;

  constructor() {
    const notify = (): never => assert.fail('TiKV panics when it receives a notification');
    const stores: FeedStores = {
      regionsIn: () => [{ region: REGION, range: REGION.range, storeId: 1 as StoreId }],
      connect: (_, subscriber) => {
        this.#subscriber = subscriber;
        return {
          register: ({ requestId }) => {
            this.#requestId = requestId;
          },
          deregister: (requestId) => void this.deregistered.push(requestId),
          close: () => undefined,
          requestResolvedTs: notify,
          notifyMinCommitTsPushed: notify,
        };
      },
      gcSafePoint: () => NO_TS,
      settleLocks: async (_, upTo) => {
        this.settled.push(upTo);
        return [{ startTs: upTo, minCommitTs: 1000n as Ts }];
      },
      tikv: { pendingBytes: PENDING_BYTES, hasLocks: async () => this.hasLocks },
      logger: { ...createLogger({ level: 'silent' }), warn: (fields: unknown) => void this.warnings.push(fields) },
    };
    const { timers } = this.#machine;
    this.folding = new Folding(
      { subscribe: (request) => new Subscription(request, stores, timers) },
      NO_TS,
      'row',
      this.files,
    );
  }

  /** Sends rows, the end of the scan, resolved timestamps and region errors in order. */
  async send(...script: readonly (FeedRow | 'initialized' | 'split' | number)[]): Promise<void> {
    for (const item of script) {
      await this.wait(1);
      await this.world.settle(Promise.resolve(this.#subscriber?.take([this.#eventOf(item)])));
    }
    await this.wait(1);
  }

  wait(ms: number): Promise<void> {
    return this.world.settle(pause(this.#machine.timers, ms));
  }

  #eventOf(item: FeedRow | 'initialized' | 'split' | number): FeedEvent {
    const requestId = this.#requestId;
    if (item === 'initialized') return { kind: 'initialized', requestId };
    if (item === 'split')
      return { kind: 'failed', requestId, error: new RegionError('epoch-not-match', REGION.regionId, item) };
    if (typeof item === 'number') return { kind: 'resolved', requestIds: [requestId], ts: BigInt(item) as Ts };
    return { kind: 'rows', requestId, rows: [item] };
  }

  contents(): Record<string, string> {
    assert.equal(this.folding.failure, undefined);
    return this.folding.contents();
  }
}

const MANY_KEYS = Array.from({ length: 40 }, (_, i) => `row${(i * 7) % 40}`);

test('an uncommitted change from TiKV is delivered when its commit arrives, and dropped when its rollback does', async () => {
  const tikv = new ScriptedTikv();
  const oldValue = Buffer.from('old');
  await tikv.send('initialized', { ...prewrite('row1', 10, 'a'), oldValue }, prewrite('row2', 12, 'b'));
  await tikv.send(row('rollback', 'row2', 12), row('rollback', 'row3', 12), commit('row1', 10));
  await tikv.send(committed('row4', 14, 'one phase'), commit('zzz outside the range', 16), 20);
  assert.deepEqual(tikv.contents(), { row1: 'a', row4: 'one phase' });
  assert.deepEqual(tikv.folding.told[0]?.oldValue, oldValue);
});

test('commit, rollback and heartbeat events are handled if they arrive before the scanned prewrite', async () => {
  const tikv = new ScriptedTikv();
  await tikv.send(prewrite('row1', 10, ''), commit('row1', 10), row('rollback', 'row2', 12), commit('row3', 14));
  await tikv.send(prewrite('row1', 10, 'a'), prewrite('row2', 12, 'b'), committed('row3', 14, 'c'), 'initialized', 20);
  assert.deepEqual(tikv.contents(), { row1: 'a', row3: 'c' });
  await tikv.wait(3 * STALL_CHECK_MS);
  assert.equal(tikv.settled[0], 21n, 'the rolled-back prewrite is gone');
});

test('a change keeps its latest value when TiKV also sends a lock heartbeat or an earlier write of the key', async () => {
  const tikv = new ScriptedTikv();
  await tikv.send('initialized', prewrite('row1', 10, 'long'), prewrite('row1', 10, ''), commit('row1', 10));
  await tikv.send(prewrite('row2', 12, 'second', 2), prewrite('row2', 12, 'first', 1), commit('row2', 12), 20);
  assert.deepEqual(tikv.contents(), { row1: 'long', row2: 'second' });
});

test('a change is delivered once, even if TiKV resends it in a scan or after resubscribing', async () => {
  const tikv = new ScriptedTikv();
  await tikv.send(committed('row1', 10, 'a'), committed('row1', 10, 'a'), 'initialized', prewrite('row2', 10, 'b'), 5);
  await tikv.send('split', commit('row2', 10), committed('row1', 10, 'a'), prewrite('row1', 10, 'a'));
  await tikv.send(prewrite('row2', 10, 'b'), 'initialized', 20);
  assert.deepEqual(tikv.contents(), { row1: 'a', row2: 'b' });
});

test('the prewrites of large transactions wait on disk for a commit or a rollback', async () => {
  const tikv = new ScriptedTikv();
  await tikv.send('initialized', ...MANY_KEYS.map((key) => prewrite(key, 10, 'lost')));
  assert.equal(tikv.files.fileCount, 1);
  await tikv.send(...MANY_KEYS.map((key) => row('rollback', key, 10)));
  assert.equal(tikv.files.fileCount, 0);
  await tikv.send(...MANY_KEYS.map((key) => prewrite(key, 12, key)), prewrite('row0', 12, ''));
  await tikv.send(...MANY_KEYS.map((key) => commit(key, 12)), 12);
  assert.equal(tikv.folding.told.length, 0);
  await tikv.send(13);
  assert.deepEqual(tikv.contents(), Object.fromEntries(MANY_KEYS.map((key) => [key, key])));
  assert.deepEqual([tikv.files.createdCount, tikv.files.fileCount], [2, 0]);
});

test('a commit without a prewrite fails the subscription', async () => {
  for (const keys of [['row0'], MANY_KEYS]) {
    const tikv = new ScriptedTikv();
    await tikv.send('initialized', ...keys.map((key) => prewrite(key, 10, key)));
    await tikv.send(...[...keys, 'rowX'].map((key) => commit(key, 10)), 20);
    assert.match(String(tikv.folding.failure), /a commit of transaction 10 without its prewrite/);
    assert.equal(tikv.folding.resolvedTs, NO_TS);
  }
});

test('a subscriber cleans up locks only while the change feed is stalled, and never sends NotifyTxnStatus to TiKV', async () => {
  const tikv = new ScriptedTikv();
  await tikv.send('initialized');
  const reached = tikv.folding.subscription.waitForResolvedTs(30n as Ts);
  for (let ts = 1; ts <= 9; ts++) await tikv.send(ts).then(() => tikv.wait(1000));
  assert.deepEqual(tikv.settled, []);
  await tikv.send(prewrite('row1', 10, 'a'), prewrite('row2', 15, 'b'), 10);
  await tikv.wait(2 * STALL_CHECK_MS);
  assert.deepEqual(tikv.settled, [15n]);
  assert.equal(tikv.folding.subscription.holdUp?.regionId, REGION.regionId);
  assert.match(tikv.folding.subscription.holdUp?.cause ?? '', /^the locks of .* in region 1$/);
  await tikv.send(row('rollback', 'row1', 10), row('rollback', 'row2', 15), 30);
  await reached;
});

test('a region subscription that keeps failing is logged once a minute and reported as the cause of lag', async () => {
  const tikv = new ScriptedTikv();
  await tikv.wait(1);
  assert.equal(tikv.folding.subscription.holdUp?.cause, 'the incremental scan of region 1');
  for (let second = 0; second < 30; second++) await tikv.send('split').then(() => tikv.wait(1000));
  assert.deepEqual(tikv.warnings, [{ regionId: 1, failures: 12, reason: 'store 1: split' }]);
  assert.match(
    tikv.folding.subscription.holdUp?.cause ?? '',
    /region 1, whose last registration failed: store 1: split/,
  );
});

test('a stalled region is registered again only if it has no lock, and then forgets its prewrites', async () => {
  const tikv = new ScriptedTikv();
  await tikv.send('initialized', prewrite('row1', 10, 'rolled back unnoticed'), 10);
  await tikv.wait(12 * STALL_CHECK_MS);
  assert.deepEqual(tikv.deregistered, []);
  tikv.hasLocks = false;
  await tikv.wait(6 * STALL_CHECK_MS);
  assert.deepEqual(tikv.deregistered, [1]);
  await tikv.send(committed('row2', 14, 'b'), 'initialized', 20);
  assert.deepEqual(tikv.contents(), { row2: 'b' });
  assert.equal(tikv.warnings.length, 1);
});
