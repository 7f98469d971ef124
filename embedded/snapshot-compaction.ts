/** Reduces the data of a snapshot to its current contents, before it leaves the process as bytes or as a directory. */

import { realEnv, Task, withResource } from '../base/index.ts';
import { currentContents } from '../sql/index.ts';
import { engineOfPairs, type MemoryEngine, MemoryStore, openStorage } from '../tikv-lite/index.ts';
import { embeddedEnv } from './environment.ts';

/** The data is read through a store, which resolves the locks of transactions that were committing at the snapshot. */
export function compacted(data: MemoryEngine): Promise<MemoryEngine> {
  const { clock, timers } = embeddedEnv({ disk: realEnv.disk }).storage;
  const yieldPoint = new Task({ clock, timers }, { priority: 'normal' }).yieldPoint();
  return withResource(new MemoryStore({ engine: data.copy(), clock, timers }), async ({ host, oracle }) =>
    withResource(await openStorage({ host, oracle, clock, timers }), async (storage) => {
      const ts = await storage.currentTs();
      return engineOfPairs(currentContents({ reader: storage.snapshot(ts), ts, yieldPoint }), ts);
    }),
  );
}
