import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DiskError } from '../../../base/index.ts';
import { PlacementDriver } from '../../../pd/index.ts';
import { SimulatedWorld } from '../../simulation/env/index.ts';

const PATH = '/pd/cluster';

async function clusterFile() {
  const world = new SimulatedWorld(3);
  const machine = world.machine('pd');
  const open = () => world.settle(PlacementDriver.open({ env: machine, directory: '/pd' }));
  await world.settle((await open()).close());
  const text = Buffer.from((await world.settle(machine.disk.readFile(PATH))) ?? []).toString();
  const write = (changed: string) => world.settle(machine.disk.replaceFile(PATH, Buffer.from(changed)));
  return { world, open, text, write };
}

test('PD fails to open a state file with a changed digit, and names the file', async () => {
  const { open, text, write } = await clusterFile();
  await write(text.replace(/"idBound": \d/, '"idBound": 9'));
  await assert.rejects(open(), (error) => error instanceof DiskError && error.message.startsWith(PATH));
});

test('PD opens a state file of an earlier version that has no checksum', async () => {
  const { world, open, text, write } = await clusterFile();
  await write(text.replace(/,\n "checksum": "\w+"/, ''));
  await world.settle((await open()).close());
});
