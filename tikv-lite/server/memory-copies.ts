/** What a store holds, on its way between memory and a directory. */

import { type Env, type Key, type KvPair, nextKey, physicalMsOf, type Ts } from '../../base/index.ts';
import type { KvEngine, KvReader, WriteOperation } from '../kv/kv-engine.ts';
import { MemoryEngine } from '../kv/memory-engine.ts';
import { LOCAL_RANGE } from '../raftstore/region.ts';
import { type LoneStore, openLoneStore } from './lone-store.ts';
import { makeReplacement } from './replacement.ts';

/** In memory: all timestamps of the data lie below the milliseconds that stand here. */
const TIMESTAMPS_KEY = '\x01timestamps' as Key;
const PAGE_PAIRS = 1024;
/** Nobody reaches a store that is only filled. */
const NO_ADDRESS = '127.0.0.1:0';

/** Where the timestamps of whoever goes on with the data begin, in milliseconds; 0 where there is no data. */
export function timestampsOf(engine: MemoryEngine): number {
  const known = engine.get(TIMESTAMPS_KEY);
  return known === undefined ? 0 : Number(Buffer.from(known).toString());
}

/** `ts` was given out after everything in there. */
export function noteTimestamps(engine: MemoryEngine, ts: Ts): void {
  engine.apply([{ kind: 'put', key: TIMESTAMPS_KEY, value: Buffer.from(String(physicalMsOf(ts) + 1)) }]);
}

/** What the store holds at the call, without what is proposed and not applied: nobody was told that it was done. */
export async function copyInMemory({ node, pd }: Pick<LoneStore, 'node' | 'pd'>): Promise<MemoryEngine> {
  const data = node.store.engine.snapshot();
  const copy = new MemoryEngine();
  try {
    await copyData(data, copy);
  } finally {
    data.release();
  }
  noteTimestamps(copy, await pd.getTs());
  return copy;
}

/** Puts a store with this data into the directory, in place of what is there; it counts when the directory is opened next. */
export async function copyToDirectory(env: Env, data: MemoryEngine, directory: string): Promise<void> {
  const leastMs = timestampsOf(data);
  const clock = { ...env.clock, nowMs: () => Math.max(leastMs, env.clock.nowMs()) };
  await makeReplacement(env.disk, directory, async (place) => {
    const options = { directory: place, pdDirectory: `${place}/pd`, address: NO_ADDRESS, cacheBytes: 0 };
    const made = await openLoneStore({ ...env, clock }, options);
    try {
      const { engine } = made.node.store;
      await copyData(data, engine);
      await engine.flush();
    } finally {
      await made.close();
    }
  });
}

/** All but what a store notes for itself. */
async function copyData(from: KvReader, to: KvEngine): Promise<void> {
  let page: readonly KvPair[];
  let start = LOCAL_RANGE.end as Key;
  do {
    page = await from.scan({ start }, PAGE_PAIRS, false);
    // Bytes of their own: a page of LevelDB may be one large buffer.
    const operations = page.map(({ key, value }): WriteOperation => ({ kind: 'put', key, value: Buffer.from(value) }));
    await to.write(operations, { sync: false });
    const last = page.at(-1);
    if (last !== undefined) start = nextKey(last.key);
  } while (page.length === PAGE_PAIRS);
}
