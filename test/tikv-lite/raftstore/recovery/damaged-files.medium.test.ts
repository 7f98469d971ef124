/** Damages every file of a single server's store and PD, on the real LevelDB. */

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { type Key, keyOf, SeededRandom, type Ts } from '../../../../base/index.ts';
import type { StandaloneStore } from '../../../../tikv-lite/server/standalone-store.ts';
import {
  type DirectoryImage,
  damagesOf,
  imageOf,
  openDamaged,
  scratchDirectory,
} from '../../../support/file-damage.ts';
import { openServerStore } from './power-cuts.ts';

const ROWS = { start: 'dk' as Key, end: 'dl' as Key };

class History {
  readonly directory: string;
  readonly values: Buffer[] = [];
  readonly older: DirectoryImage[] = [];
  lastTs = 0n as Ts;
  readonly #random = new SeededRandom(1);

  constructor(context: TestContext) {
    this.directory = join(scratchDirectory(context), 'data');
  }

  /** Resolves when the rows are acknowledged and have reached LevelDB's WAL. */
  async write({ node: { store }, pd }: StandaloneStore, rows: number): Promise<void> {
    for (let i = 0; i < rows; i++) {
      const value = Buffer.from(this.#random.bytes(4000));
      const key = keyOf(`dk${String(this.values.length).padStart(4, '0')}`);
      await store.regions[0]!.propose([{ kind: 'put', key, value }]);
      this.values.push(value);
    }
    this.lastTs = await pd.getTs();
    await store.engine.write([{ kind: 'delete', key: keyOf('dz') }], { sync: true });
  }

  /** Leaves a store with several SSTables, a checkpoint, and later writes in two log segments. */
  async run(): Promise<StandaloneStore> {
    const first = await openServerStore(this.directory);
    await this.write(first, 20);
    await first.close();
    this.older.push(imageOf(this.directory));
    const second = await openServerStore(this.directory);
    await this.write(second, 10);
    await second.node.store.engine.flush();
    await this.write(second, 40);
    this.older.push(imageOf(this.directory));
    await this.write(second, 10);
    return second;
  }

  damage(image: DirectoryImage): Promise<ReadonlyMap<string, string>> {
    return openDamaged(this.directory, damagesOf(image, this.older), async ({ title }) => {
      const lone = await openServerStore(this.directory);
      try {
        const pairs = await lone.node.store.engine.scan(ROWS, 1000, false);
        const isComplete = Buffer.concat(pairs.map(({ value }) => value)).equals(Buffer.concat(this.values));
        assert.ok(isComplete, `${title}: ${pairs.length} of ${this.values.length} rows`);
        // An old copy of the bound of the timestamps cannot be detected.
        if (!/^pd\/(tso)? (from copy|changed)/.test(title)) assert.ok((await lone.pd.getTs()) > this.lastTs, title);
      } finally {
        await lone.close();
      }
    });
  }
}

test('whichever file is damaged after a kill, the server has all acknowledged rows or refuses to start', async (context) => {
  const history = new History(context);
  const lone = await history.run();
  const image = imageOf(history.directory);
  await lone.close();
  const refusals = await history.damage(image);
  assert.match(refusals.get('kv/CURRENT removed') ?? '', /^kv\/CURRENT is damaged: the file is missing/);
  assert.match(refusals.get('STORE removed') ?? '', /^STORE is missing/);
  assert.match(refusals.get('pd/tso removed') ?? '', /^pd\/tso is missing/);
  assert.match(refusals.get('raft/0000000002.raftlog removed') ?? '', /^raft\/0000000002.raftlog is missing/);
  assert.match(refusals.get('raft/0000000002.raftlog from copy 1') ?? '', /^raft\/0000000002.raftlog has lost its end/);
  const harmless = [...refusals.keys()].filter((title) => /^(kv\/(LOG|RESERVE|\d+\.log)|pd\/regions)/.test(title));
  assert.deepEqual(harmless, []);
});

test('whichever file is damaged after a clean shutdown, the server has all rows or refuses to start', async (context) => {
  const history = new History(context);
  await (await history.run()).close();
  const image = [...imageOf(history.directory)].filter(([path]) => !/^kv\/(LOG|RESERVE)/.test(path));
  const refusals = await history.damage(new Map(image));
  assert.match(refusals.get('kv/ from copy 1') ?? '', /^kv\/MANIFEST-\d+ is incomplete or an old copy/);
  assert.match(refusals.get('raft/ from copy 0') ?? '', /^raft\/\d+.raftlog has lost its end/);
  const ofManifest = [...refusals].filter(([title]) => /MANIFEST.* cut/.test(title));
  assert.equal(ofManifest.length, 3);
  for (const [, message] of ofManifest) assert.match(message, /^kv\/MANIFEST-\d+ is damaged/);
});
