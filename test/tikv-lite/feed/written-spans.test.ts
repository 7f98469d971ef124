import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Key, MIN_KEY, NO_TS, type RegionId, type TableId, type Ts } from '../../../base/index.ts';
import { encodeIntHandle, recordKey } from '../../../engine/index.ts';
import { decodePersistedWrites, encodePersistedWrites } from '../../../tikv-lite/feed/persisted-writes.ts';
import { RecentWrites } from '../../../tikv-lite/feed/recent-writes.ts';
import { rangeContains } from '../../../tikv-lite/kv/key-tree.ts';
import { versionBatch } from '../../../tikv-lite/mvcc/sorted-batches.ts';
import { fc } from '../../support/fast-check.ts';
import { LoneHost } from './lone-host.ts';

const REGION = 2 as RegionId;
const EVERYTHING = { start: MIN_KEY };
const ENTRY = new Uint8Array(1 << 20);
const row = (table: number, id: number): Key => recordKey(table as TableId, encodeIntHandle(id));

function restored(kept: Parameters<RecentWrites['restore']>[0] = { wholeAbove: NO_TS, entries: [] }): RecentWrites {
  const recent = new RecentWrites();
  recent.restore(kept);
  return recent;
}

function restarted(recent: RecentWrites): RecentWrites {
  return restored(decodePersistedWrites(encodePersistedWrites([{ checkpoint: 'c', ...recent.toPersisted(0)! }]))[0]);
}

function commit(recent: RecentWrites, keys: readonly Key[], ts: number, asRun = false): void {
  const run = versionBatch(
    keys.map((key) => ({ key })),
    1n as Ts,
    BigInt(ts) as Ts,
  );
  recent.add(ENTRY, asRun ? [run] : run.puts());
}

function scanned(recent: RecentWrites, after: number, withoutIndexes = true) {
  return recent.rangesToScan({ regionId: REGION, range: EVERYTHING, after: BigInt(after) as Ts, withoutIndexes });
}

test('after a crash in a bulk load, a change feed that needs no index keys rescans only the end of the table', () => {
  const recent = restored();
  for (let id = 0; id < 100; id++) commit(recent, [row(1, id)], 100 + id);
  assert.deepEqual(scanned(restarted(recent), 197), [{ start: row(1, 96), end: row(1, 100) }]);
  assert.deepEqual(scanned(recent, 197, false), [EVERYTHING]);
});

test('the key ranges that a lagging subscriber rescans cover all rows it missed, across restarts and many tables', () => {
  const step = fc.record({
    tables: fc.constantFrom(1, 3, 600),
    first: fc.nat(5),
    id: fc.nat(300),
    tail: fc.constantFrom('', '\xff'.repeat(40)),
    ts: fc.integer({ min: 2, max: 30 }),
    asRun: fc.boolean(),
    restarts: fc.boolean(),
  });
  fc.assert(
    fc.property(fc.array(step, { maxLength: 8 }), fc.nat(30), (steps, after) => {
      let recent = restored();
      const newer: Key[] = [];
      for (const { tables, first, id, tail, ts, asRun, restarts } of steps) {
        const keys = Array.from({ length: tables }, (_, i) => (row(first + i, id) + tail) as Key);
        commit(recent, keys, ts, asRun);
        if (ts > after) newer.push(...keys);
        if (restarts) recent = restarted(recent);
      }
      const ranges = scanned(recent, after);
      for (const key of newer) assert.equal(ranges.filter((range) => rangeContains(range, key)).length, 1);
    }),
    { numRuns: 60 },
  );
});

test('a subscriber that resumes from before a Raft snapshot rescans the whole region, also after a restart', () => {
  const recent = restored();
  recent.onSnapshotApplied(REGION);
  for (const ts of [20, 40]) {
    recent.beforeTsRequest();
    recent.note(BigInt(ts) as Ts);
    for (const asked of [recent, restarted(recent)]) assert.deepEqual(scanned(asked, 15), [EVERYTHING]);
    for (let id = 0; id < 40; id++) commit(recent, [row(1, id)], ts + 1);
  }
});

test('change feed state in the old format causes a full rescan, and saving it again keeps the old bytes as a prefix', () => {
  const without = Buffer.from('0101016308000000000000003200', 'hex');
  const all = decodePersistedWrites(without);
  assert.deepEqual(scanned(restored(all[0]), 49), [EVERYTHING]);
  assert.deepEqual(Buffer.from(encodePersistedWrites(all).subarray(0, without.length)), without);
});

test('a subscriber that lags behind the checkpoint gets its changes from one scan after a crash', async () => {
  const host = new LoneHost(1);
  await host.open();
  await host.write({ a: 'old', b: 'old' });
  const after = await host.storage.currentTs();
  for (const key of ['b', 'x', 'y']) await host.write({ [key]: 'x'.repeat(3 << 20) });
  await host.world.run(20_000);
  host.crash();
  await host.open();
  const told: string[] = [];
  const subscription = host.lone.feed.subscribe({
    ranges: [EVERYTHING],
    after,
    withoutIndexes: true,
    listener: {
      changes: (changes) => void told.push(...changes.map(({ key, oldValue }) => `${key} ${oldValue ?? '-'}`)),
      resolved: () => {},
    },
    failed: assert.ifError,
  });
  await host.settle(subscription.waitForResolvedTs(await host.storage.currentTs()));
  assert.deepEqual([told, host.lone.node.feeds.scans], [['b old', 'x -', 'y -'], 1]);
  await host.close();
});
