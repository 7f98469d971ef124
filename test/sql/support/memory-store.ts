/** Opens a real store with in-memory data and a temporary directory, and lets tests inspect its committed versions. */

import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Key, type KeyRange, realEnv, type Ts } from '../../../base/index.ts';
import {
  clusterViewOf,
  type KvEngine,
  MemoryEngine,
  openStandaloneStore,
  openStorage,
  type Storage,
} from '../../../tikv-lite/index.ts';
import { DATA_FAMILY, familyRange, plainUserKey } from '../../../tikv-lite/mvcc/keys.ts';
import { isPut, isVersion, startTsOf, statementOrderOf, valueBytesOf } from '../../../tikv-lite/mvcc/version.ts';
import { TIKV_ADAPTER } from '../../tikv/imitation/adapter.ts';

/** The newest version of a key. */
export interface CommittedVersion {
  readonly key: Key;
  readonly startTs: Ts;
  readonly order: number | undefined;
  /** Undefined: a deletion. */
  readonly value: Uint8Array | undefined;
}

/** Waits for commits that are still finishing in the background, by reading the range. */
async function settle(storage: Storage, range: KeyRange): Promise<void> {
  const scanner = storage.snapshot(await storage.currentTs()).scan(range, {});
  while ((await scanner.next(1000)).length > 0);
  scanner.close();
}

export async function openMemoryStore({ recordsOrder = false, isTikvOnly = false } = {}) {
  const { clock, timers } = realEnv;
  const directory = await mkdtemp(join(tmpdir(), 'shoal-sql-'));
  const engine = new MemoryEngine();
  const lone = await openStandaloneStore(realEnv, {
    directory,
    pdDirectory: join(directory, 'pd'),
    address: '127.0.0.1:20160',
    labels: [{ key: 'zone', value: 'z1' }],
    openEngine: async () => engine,
    segmentBytes: 1 << 20,
    adapter: isTikvOnly ? TIKV_ADAPTER : undefined,
  });
  const storage = await openStorage({ host: lone.node.host, oracle: lone.pd, clock, timers, recordsOrder });
  return {
    storage,
    engine: engine as KvEngine,
    cluster: clusterViewOf(lone.pd),
    feed: lone.feed,
    pd: lone.pd,
    kv: lone.node.kv,
    directory,
    /** Nothing older can be read or followed any more. */
    async forget(): Promise<void> {
      const safePoint = await storage.currentTs();
      await lone.pd.advanceTxnSafePoint(safePoint);
      await lone.pd.advanceGcSafePoint(safePoint);
      await storage.collectGarbage(safePoint);
    },
    async committed(range: KeyRange): Promise<CommittedVersion[]> {
      await settle(storage, range);
      const pairs = engine.scan(familyRange(DATA_FAMILY, range), Number.MAX_SAFE_INTEGER, false);
      return pairs
        .filter(({ value }) => isVersion(value))
        .map(({ key, value: record }) => ({
          key: plainUserKey(key),
          startTs: startTsOf(record),
          order: statementOrderOf(record),
          value: isPut(record) ? valueBytesOf(record) : undefined,
        }));
    },
    close: async () => {
      await storage.close();
      await lone.close();
      await rm(directory, { recursive: true });
    },
  };
}
