import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RegionId, StoreId } from '../../../base/index.ts';
import { HotRegions } from '../../../pd/cluster/hot-regions.ts';
import { infoOfHeartbeat, type RegionInfo } from '../../../pd/cluster/region-info.ts';
import { RegionTree } from '../../../pd/cluster/region-tree.ts';
import type { RegionTraffic, StoreHeartbeat } from '../../../pd/index.ts';
import type { ClusterView } from '../../../pd/schedule/cluster-view.ts';
import { balanceHotRegion } from '../../../pd/schedule/schedulers/balance-hot-region.ts';
import { balanceLeader } from '../../../pd/schedule/schedulers/balance-leader.ts';
import { aHeartbeat, aPeer, aRegion } from '../support/fixtures.ts';
import { aView } from '../support/view.ts';

const SECONDS = 10;
const [FIRST, SECOND, THIRD] = [1 as StoreId, 2 as StoreId, 3 as StoreId];

/** The region with three replicas, of which the one on `leader` leads. */
function infoOf(id: number, leader: StoreId): RegionInfo {
  const peers = [FIRST, SECOND, THIRD].map((store) => aPeer(id * 10 + store, store));
  const keyOf = (at: number): string => String(at).padStart(3, '0');
  const region = aRegion({ id, start: keyOf(id), end: keyOf(id + 1), peers });
  return infoOfHeartbeat(aHeartbeat(region, { leader: peers[leader - 1] ?? aPeer(0, 0) }));
}

function reads(id: number, perSecond: number): RegionTraffic {
  const count = perSecond * SECONDS;
  const nothing = { bytesWritten: 0, keysWritten: 0, writeRequests: 0 };
  return { regionId: id as RegionId, bytesRead: count * 100, keysRead: count, readRequests: count, ...nothing };
}

function heartbeatOf(storeId: StoreId, regions: readonly RegionTraffic[]): StoreHeartbeat {
  const figures = { capacityBytes: 0, availableBytes: 0, usedBytes: 0, regionCount: 9, leaderCount: 0, isBusy: false };
  const flow = { intervalMs: SECONDS * 1000, total: reads(0, 0), regions };
  return { storeId, ...figures, sendingSnapshots: 0, receivingSnapshots: 0, flow };
}

/** Builds regions led by the first store, with the given read rates, each reported `reports` times. */
function busyFirst(rates: readonly number[], reports = 3): { readonly view: ClusterView; readonly hot: HotRegions } {
  const regions = new RegionTree();
  const hot = new HotRegions();
  for (const id of rates.keys()) regions.put(infoOf(id, FIRST));
  for (let n = 0; n < reports; n++)
    hot.recordHeartbeat(
      heartbeatOf(
        FIRST,
        rates.map((rate, id) => reads(id, rate)),
      ),
      regions,
    );
  const view = aView(regions, [FIRST, SECOND, THIRD], hot);
  return { view, hot };
}

/** Applies the leader transfers immediately and returns each region with its new store. */
function carriedOut(
  view: ClusterView,
  propose: typeof balanceLeader,
): readonly (readonly [region: number, to: number])[] {
  const moved: (readonly [number, number])[] = [];
  for (const { regionId, steps } of propose(view)) {
    const [step] = steps;
    assert.ok(step?.kind === 'transfer-leader');
    const info = infoOf(regionId, step.to);
    view.regions.put(info);
    view.hot.updatePlacement(info);
    moved.push([regionId, step.to]);
  }
  return moved;
}

test('a heavily read region becomes hot, and its rate decays when the reads stop', () => {
  const { view, hot } = busyFirst([1000]);
  const region = 0 as RegionId;
  assert.deepEqual({ ...hot.get(region)?.read }, { bytes: 100_000, keys: 1000, requests: 1000, degree: 3 });
  const load = hot.loadOf(FIRST);
  assert.ok(load > 1000);
  hot.recordHeartbeat(heartbeatOf(FIRST, []), view.regions);
  const cooler = hot.get(region)?.read.requests ?? 0;
  assert.ok(cooler > 500 && cooler < 1000, `${cooler}`);
  for (let n = 0; n < 10; n++) hot.recordHeartbeat(heartbeatOf(FIRST, []), view.regions);
  assert.equal(hot.size, 0);
  assert.equal(hot.loadOf(FIRST), 0);
});

test('the load of a hot region moves with its leader, and reports of the former leader are ignored', () => {
  const { view, hot } = busyFirst([1000]);
  const info = infoOf(0, SECOND);
  view.regions.put(info);
  hot.updatePlacement(info);
  assert.equal(hot.loadOf(FIRST), 0);
  assert.ok(hot.loadOf(SECOND) > 1000);
  hot.recordHeartbeat(heartbeatOf(FIRST, []), view.regions);
  assert.equal(hot.get(0 as RegionId)?.read.requests, 1000, 'the former leader knows nothing of it any more');
});

test('the leaders of hot regions are spread across the stores and then stay', () => {
  const { view, hot } = busyFirst([900, 800, 700, 600, 500, 400, 300, 200, 100]);
  const moved = carriedOut(view, balanceHotRegion);
  assert.ok(moved.length >= 4 && moved.length <= 7, `${moved.length} moves`);
  const loads = [FIRST, SECOND, THIRD].map((store) => hot.loadOf(store));
  assert.ok(Math.max(...loads) < Math.min(...loads) * 1.35, `${loads}`);
  assert.deepEqual(carriedOut(view, balanceHotRegion), []);
});

test('no leader is moved for a brief load spike or for a single hot region', () => {
  assert.deepEqual(carriedOut(busyFirst([900, 800, 700], 2).view, balanceHotRegion), []);
  assert.deepEqual(carriedOut(busyFirst([5000]).view, balanceHotRegion), []);
});

test('leader balancing does not move hot regions back onto one store', () => {
  const { view } = busyFirst([3000, 3000, 10, 10, 10, 10, 10, 10, 10]);
  carriedOut(view, balanceHotRegion);
  carriedOut(view, balanceLeader);
  const leaders = [0, 1].map((id) => view.regions.get(id as RegionId)?.leader?.storeId);
  assert.notEqual(leaders[0], leaders[1]);
  assert.deepEqual(
    [FIRST, SECOND, THIRD].map((store) => view.regions.loadOf(store).leaderCount),
    [3, 3, 3],
  );
});
