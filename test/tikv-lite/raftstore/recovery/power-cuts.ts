/** Cuts the power of a store on the real LevelDB. It must open again by itself, with every acknowledged row. */

import assert from 'node:assert/strict';
import { realpathSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { type Key, keyOf, realEnv, SeededRandom } from '../../../../base/index.ts';
import { openStandaloneStore } from '../../../../tikv-lite/index.ts';
import type { StandaloneStore } from '../../../../tikv-lite/server/standalone-store.ts';
import { restoreImage, scratchDirectory } from '../../../support/file-damage.ts';
import { canTrace, TracedDisk, traceProgram } from '../../../support/traced-disk.ts';

export function openServerStore(directory: string): Promise<StandaloneStore> {
  const pdDirectory = join(directory, 'pd');
  return openStandaloneStore(realEnv, {
    directory,
    pdDirectory,
    address: '127.0.0.1:0',
    segmentBytes: 1 << 18,
    cacheBytes: 0,
  });
}

export function rowKey(row: number): Key {
  return keyOf(`dk${row}`);
}

export function rowValue(row: number): Buffer {
  return Buffer.alloc(40_000, `row ${row} `);
}

/** Cuts the power after the given share of the file operations, chosen at random. */
export async function checkPowerCuts(context: TestContext, share: number): Promise<void> {
  assert.ok(canTrace(), 'this test needs strace');
  const scratch = realpathSync(scratchDirectory(context));
  const traced = join(scratch, 'traced');
  const trace = traceProgram(join(scratch, 'trace'), [join(import.meta.dirname, 'power-cut-child.js'), traced]);
  const seed = realEnv.random.below(2 ** 31);
  const random = new SeededRandom(seed);
  const disk = new TracedDisk(traced);
  const directory = join(scratch, 'cut');
  const seenPaths = new Set<string>();
  for (const [step, line] of trace.entries()) {
    if (!disk.replay(line) || random.float() >= share) continue;
    const image = disk.afterPowerCut(random);
    for (const path of image.keys()) seenPaths.add(path);
    restoreImage(directory, image);
    const files = [...image].map(([path, bytes]) => `${path} (${bytes.length})`).join(', ');
    const place = `seed ${seed}, step ${step}, ${files}`;
    const lone = await openServerStore(directory).catch((error: Error) => assert.fail(`${error.stack}\n${place}`));
    const acknowledged = disk.output.split('\n').length - 1;
    const lost = Array.from({ length: acknowledged }, (_, row) => row).filter(
      (row) => !rowValue(row).equals(lone.node.store.engine.get(rowKey(row)) ?? Buffer.of()),
    );
    await lone.close();
    assert.deepEqual(lost, [], place);
  }
  assert.ok(
    disk.output.endsWith('52\n') && [...seenPaths].some((path) => path.endsWith('.ldb')),
    'the trace was understood',
  );
}
