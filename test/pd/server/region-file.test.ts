import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../../../base/index.ts';
import { infoWithoutHeartbeat } from '../../../pd/cluster/region-info.ts';
import { RegionFile } from '../../../pd/state/region-file.ts';
import { SimulatedDisk, SimulatedWorld } from '../../simulation/env/index.ts';
import { aRegion } from '../support/fixtures.ts';

const PATH = '/pd/regions';

class WatchedDisk extends SimulatedDisk {
  underWay = 0;
  mostUnderWay = 0;

  override async replaceFile(path: string, contents: Uint8Array): Promise<void> {
    this.underWay++;
    this.mostUnderWay = Math.max(this.mostUnderWay, this.underWay);
    await super.replaceFile(path, contents);
    this.underWay--;
  }
}

test('closing the region file waits for the running write and then saves later changes', async () => {
  const world = new SimulatedWorld(1);
  const { timers } = world.machine('pd');
  const disk = new WatchedDisk({ queue: world.queue, random: new SeededRandom(1) });
  disk.slowdown = 1000;
  const file = new RegionFile(disk, timers, PATH);
  const { tree } = file;

  tree.put(infoWithoutHeartbeat(aRegion({ id: 2, end: 'm' }), undefined));
  file.changed();
  await world.run(5001);
  assert.equal(disk.underWay, 1);
  tree.put(infoWithoutHeartbeat(aRegion({ id: 3, start: 'm' }), undefined));
  file.changed();
  await world.settle(file.close());
  assert.equal(disk.mostUnderWay, 1);
  assert.equal(disk.underWay, 0);

  const found = new RegionFile(disk, timers, PATH);
  await world.settle(found.load());
  assert.deepEqual(
    [...found.tree.values()].map(({ region }) => region.regionId),
    [2, 3],
  );
});

test('closing the region file waits for the running write when there are no later changes', async () => {
  const world = new SimulatedWorld(1);
  const { timers } = world.machine('pd');
  const disk = new WatchedDisk({ queue: world.queue, random: new SeededRandom(1) });
  disk.slowdown = 1000;
  const file = new RegionFile(disk, timers, PATH);
  file.changed();
  await world.run(5001);
  await world.settle(file.close());
  assert.equal(disk.underWay, 0);
});
