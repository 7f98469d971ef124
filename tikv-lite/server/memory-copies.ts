/** Copies the data of a store between memory and a directory. */

import { composeTs, type Env, type Key, type KeyRange, type KvPair, physicalMsOf, type Ts } from '../../base/index.ts';
import { RETENTION_KEY, retentionWithFloor } from '../client/retention.ts';
import { rangeAfterPage } from '../kv/key-tree.ts';
import type { KeyOperation, KvEngine, KvReader, WriteOperation } from '../kv/kv-engine.ts';
import { MemoryEngine } from '../kv/memory-engine.ts';
import { dataKey } from '../mvcc/keys.ts';
import { encodeVersion, valueOfRecord } from '../mvcc/version.ts';
import { LOCAL_RANGE } from '../raftstore/region.ts';
import { stageReplacementStore } from './replacement.ts';
import { openStandaloneStore, type StandaloneStore } from './standalone-store.ts';

/** In a memory engine, this key holds an upper bound, in milliseconds, on all timestamps of the data. */
const TIMESTAMP_FLOOR_KEY = '\x01timestamps' as Key;
const COPY_PAGE_SIZE = 1024;
/** A placeholder address for a store that is only being filled. */
const NO_ADDRESS = '127.0.0.1:0';

/** Returns the time in milliseconds at which new timestamps must start, or 0 if there is no data. */
export function readTimestampFloorMs(engine: MemoryEngine): number {
  const known = engine.get(TIMESTAMP_FLOOR_KEY);
  return known === undefined ? 0 : Number(Buffer.from(known).toString());
}

/** Returns the write that records that `ts` is above all timestamps of the data. */
export function timestampFloorPut(ts: Ts): KeyOperation {
  return { kind: 'put', key: TIMESTAMP_FLOOR_KEY, value: Buffer.from(String(physicalMsOf(ts) + 1)) };
}

export function saveTimestampFloor(engine: MemoryEngine, ts: Ts): void {
  engine.apply([timestampFloorPut(ts)]);
}

export function allPairsOf(engine: MemoryEngine): readonly KvPair[] {
  return engine.scan({ start: '' as Key }, Number.POSITIVE_INFINITY, false);
}

function committedPut({ key, value }: KvPair, commitTs: Ts): WriteOperation {
  const startTs = (commitTs - 1n) as Ts;
  return { kind: 'put', key: dataKey(key), value: encodeVersion({ kind: 'put', commitTs, startTs, value }) };
}

/** Moves the safe point of a copy that no store has opened up to the time of the copy, and returns the copy. */
export function expireHistory(copy: MemoryEngine): MemoryEngine {
  const floorTs = (composeTs(readTimestampFloorMs(copy), 0) - 1n) as Ts;
  const value = retentionWithFloor(valueOfRecord(copy.get(dataKey(RETENTION_KEY))), floorTs);
  copy.apply([committedPut({ key: RETENTION_KEY, value }, floorTs)]);
  return copy;
}

/** Returns the data of a store in which each pair has a single version, which was committed at `ts`. */
export async function engineOfPairs(pages: AsyncIterable<readonly KvPair[]>, ts: Ts): Promise<MemoryEngine> {
  const engine = new MemoryEngine();
  for await (const page of pages) engine.apply(page.map((pair) => committedPut(pair, ts)));
  saveTimestampFloor(engine, ts);
  return expireHistory(engine);
}

/** Copies the store's applied data into memory. Unapplied proposals are omitted, since they were never acknowledged. */
export async function copyInMemory({ node, pd }: Pick<StandaloneStore, 'node' | 'pd'>): Promise<MemoryEngine> {
  const { store } = node;
  const data = store.engine.snapshot();
  const copy = new MemoryEngine();
  try {
    await copyData(data, copy);
  } finally {
    data.release();
  }
  saveTimestampFloor(copy, await pd.getTs());
  return copy;
}

/** Writes a store with this data into the directory. It replaces the existing one at the next open. */
export async function copyToDirectory(env: Env, data: MemoryEngine, directory: string): Promise<void> {
  const leastMs = readTimestampFloorMs(data);
  const nowMs = (): number => Math.max(leastMs, env.clock.nowMs());
  const clock = { ...env.clock, nowMs, nowMicros: () => 1000 * nowMs() };
  await stageReplacementStore(env.disk, directory, async (place) => {
    const options = { directory: place, pdDirectory: `${place}/pd`, address: NO_ADDRESS, cacheBytes: 0 };
    const made = await openStandaloneStore({ ...env, clock }, options);
    try {
      const { engine } = made.node.store;
      await copyData(data, engine);
      await engine.flush();
    } finally {
      await made.close();
    }
  });
}

/** Copies everything except the store's local metadata. */
async function copyData(from: KvReader, to: KvEngine): Promise<void> {
  for (let rest: KeyRange | undefined = { start: LOCAL_RANGE.end as Key }; rest !== undefined;) {
    const page = await from.scan(rest, COPY_PAGE_SIZE, false);
    // Copy the values, because a LevelDB page may be one large buffer.
    const operations = page.map(({ key, value }): WriteOperation => ({ kind: 'put', key, value: Buffer.from(value) }));
    await to.write(operations, { sync: false });
    rest = rangeAfterPage(rest, page, COPY_PAGE_SIZE);
  }
}
