/** Checks that interrupted statements leave no keys behind: once all tables are dropped and collected, a store has none. */

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { keyOf, prefixRange, realEnv, withResource } from '../../base/index.ts';
import { openLevelEngine } from '../../tikv-lite/index.ts';
import { DATA_FAMILY, familyRange, HISTORY_FAMILY, LOCK_FAMILY, STATUS_FAMILY } from '../../tikv-lite/mvcc/keys.ts';
import { CollectionWatch, DELETION_MARGIN_MS, PERIOD_MS, THREAD_POOL } from '../support/past/collection-watch.ts';
import { untilDone } from '../support/past/past.ts';
import { ServerTime } from '../support/past/server-time.ts';

export interface Stores {
  readonly directories: readonly string[];
  stop(): Promise<unknown>;
}

export class ReturnedSpace {
  /** The servers need it, and the arguments for Node of `collection-watch.ts`. */
  readonly environment: Readonly<Record<string, string>>;
  readonly #time: ServerTime;
  readonly #watch: CollectionWatch;

  constructor(directory: string) {
    this.#time = new ServerTime(directory);
    this.#watch = new CollectionWatch(directory, this.#time);
    this.environment = { ...THREAD_POOL, ...this.#watch.environment };
  }

  /** All tables must have been dropped. It stops the stores. */
  async verify(stores: Stores): Promise<void> {
    const dueMs = this.#time.nowMs + DELETION_MARGIN_MS;
    this.#time.shiftBy(PERIOD_MS);
    await untilDone(async () =>
      this.#watch.progress.finishedMs < dueMs ? 'garbage has not been collected' : undefined,
    );
    await stores.stop();
    for (const directory of stores.directories)
      await withResource(await openLevelEngine({ ...realEnv, directory: join(directory, 'kv') }), async (engine) => {
        assert.equal((await engine.scan(familyRange(DATA_FAMILY, { start: keyOf('') }), 1, false)).length, 1);
        for (const family of [DATA_FAMILY, HISTORY_FAMILY, LOCK_FAMILY, STATUS_FAMILY] as const) {
          const left = await engine.scan(familyRange(family, prefixRange(keyOf('t'))), 3, false);
          assert.deepEqual(
            left.map(({ key }) => key),
            [],
            `keys of dropped tables in ${directory}`,
          );
        }
      });
  }
}
