/** Tests the view of a TiKV cluster against an HTTP server with responses in the format of PD 8.5. */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { after, before, test } from 'node:test';
import { type Key, MIN_KEY, realEnv } from '../../base/index.ts';
import type { PdClient } from '../../pd/index.ts';
import { TikvPdApi } from '../../pd/rpc/index.ts';
import { regionMetrics } from '../../sql/session/cluster/region-figures.ts';
import { type ClusterView, tikvClusterViewOf } from '../../tikv-lite/index.ts';
import { regionKeyOf } from '../../tikv-lite/raftstore/region-keys.ts';

const BOUNDARY = regionKeyOf('t+\xff' as Key);
const peer = { peerId: 9, storeId: 1, role: 'voter' };
const pd = {
  scanRegions: async () => [
    { region: { regionId: 2, range: { start: MIN_KEY, end: BOUNDARY }, peers: [peer] }, leader: peer },
    { region: { regionId: 3, range: { start: BOUNDARY }, peers: [peer] }, leader: undefined },
  ],
  getAllStores: async () => [{ storeId: 1, state: 'up' }],
  getStoreReport: async () => undefined,
  ask: async () => [],
} as unknown as PdClient;

let respond: (path: string) => string | undefined;
const server = createServer((request, response) => {
  const body = respond(request.url ?? '');
  response.writeHead(body === undefined ? 503 : 200).end(body);
});
let api: TikvPdApi;
let view: ClusterView;

before(async () => {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const address = (): string => `127.0.0.1:${(server.address() as AddressInfo).port}`;
  api = new TikvPdApi({ address, security: undefined, timers: realEnv.timers });
  view = tikvClusterViewOf(pd, api);
});

after(() => server.close());

async function figures(): Promise<unknown> {
  return (await view.regions({ start: MIN_KEY })).map((region) => Object.values(regionMetrics(region)));
}

test('a region has the statistics from PD, and no size until its leader has measured it', async () => {
  const measured = { id: 2, written_bytes: 10, read_bytes: 20, approximate_size: 96, approximate_keys: 500 };
  respond = () => JSON.stringify({ count: 2, regions: [measured, { id: 3, written_bytes: 7, approximate_size: 0 }] });
  assert.deepEqual(await figures(), [
    [10, 20, 96, 500],
    [7, 0, null, null],
  ]);
});

test("every byte of a key is escaped in a request to PD's HTTP API", async () => {
  respond = (path) => (path === '/pd/api/v1/regions/key?key=%74%2b%ff&end_key=&limit=5' ? '{"count":0}' : undefined);
  assert.equal((await api.regions({ start: 't+\xff' as Key }, 5)).size, 0);
});

test('the status of a store shows the state and the scores that PD reports', async () => {
  const status = { leader_count: 4, leader_weight: 1, leader_score: 4, leader_size: 12 };
  respond = () => JSON.stringify({ stores: [{ store: { id: 1, state_name: 'Disconnected' }, status }] });
  const [store] = await view.stores();
  assert.equal(store?.condition, 'disconnected');
  assert.deepEqual(store?.figures?.leaders, { count: 4, weight: 1, score: 4, sizeMb: 12 });
});

test("hot regions come from PD's statistics of leaders", async () => {
  const hot = { store_id: 1, stores: [1, 4], region_id: 2, hot_degree: 3, flow_bytes: 1000.4, flow_keys: 9 };
  respond = (path) => (path.endsWith('/write') ? JSON.stringify({ as_leader: { 1: { statistics: [hot] } } }) : 'null');
  const [found] = await view.ask({ kind: 'hot-regions', flow: 'write' });
  assert.deepEqual([found?.regionId, found?.leaderStoreId, found?.hotDegree, found?.bytesPerSecond], [2, 1, 3, 1000]);
  assert.deepEqual(await view.ask({ kind: 'hot-regions', flow: 'read' }), []);
});

test("without a valid response from PD's HTTP API, region and leader counts are known, but no sizes", async () => {
  for (const body of [undefined, '<html>', '{"regions": 1, "stores": 1}']) {
    respond = () => body;
    assert.deepEqual(await figures(), new Array(2).fill([null, null, null, null]));
    const [store] = await view.stores();
    assert.deepEqual(store?.figures?.leaders, { count: 1, weight: null, score: null, sizeMb: null });
    assert.equal(store?.figures?.regions.count, 2);
  }
});
