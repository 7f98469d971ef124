import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../../../base/index.ts';
import { SimulatedDisk } from './simulated-disk.ts';

test('a file shares no memory with the Buffer that wrote it, or with its readers', async () => {
  const queue = { schedule: (_delayMs: number, run: () => void) => void setImmediate(run) };
  const disk = new SimulatedDisk({ queue: queue as never, random: new SeededRandom(1) });
  const written = Buffer.from([1, 2, 3]);
  await disk.replaceFile('/file', written);
  const [first, second] = [await disk.readFile('/file'), await disk.readFile('/file')];
  written[0] = 9;
  second![1] = 9;
  assert.deepEqual([...first!], [1, 2, 3]);
});
