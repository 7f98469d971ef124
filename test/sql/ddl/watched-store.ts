/** A real store that SQL servers reach as gateways do, through requests that a test can count, delay or fail. */

import { type Key, keyOf, prefixRange, realEnv } from '../../../base/index.ts';
import { keyRangeTableIds, tableRange } from '../../../engine/index.ts';
import { discardedRanges } from '../../../sql/metadata/meta-keys.ts';
import { scanLatest } from '../../../sql/metadata/range-scans.ts';
import { openClusterStorage } from '../../../tikv-lite/index.ts';
import type { StoreClient } from '../../../tikv-lite/txn/kv-service.ts';
import { openMemoryStore } from '../support/memory-store.ts';
import { SqlHarness } from '../support/sql-harness.ts';

export interface WatchedServer {
  readonly sql: SqlHarness;
  /** A second session. */
  readonly other: SqlHarness;
  /** The number of requests by method, and the bytes of the keys and values that they wrote. */
  readonly requests: Map<string, number>;
  writtenBytes: number;
  /** Runs before each ingest request, which waits for it and fails with it. `send` executes a copy of the request. */
  beforeIngest: ((send: () => unknown) => unknown) | undefined;
  /** Runs before each request that begins to commit a transaction. */
  beforePrewrite: (() => void) | undefined;
  /** Refuses all further transactions and ingest requests, including those that clean up. */
  crash(): void;
}

interface WriteRequest {
  readonly pairs?: readonly { readonly key: Key; readonly value?: Uint8Array }[];
  readonly mutations?: WriteRequest['pairs'];
}

export async function openWatchedStore() {
  const store = await openMemoryStore();
  const closers: (() => Promise<unknown>)[] = [];

  async function startServer(): Promise<WatchedServer> {
    let isGone = false;
    const refuseIfGone = (): void => {
      if (isGone) throw new Error('the process is gone');
    };
    const watch: Omit<WatchedServer, 'sql' | 'other' | 'crash'> = {
      requests: new Map(),
      writtenBytes: 0,
      beforeIngest: undefined,
      beforePrewrite: undefined,
    };
    const stores: StoreClient = {
      call: (_storeId, context, method, args) => {
        const send = () => store.kv.handle(context, method, args);
        watch.requests.set(method, (watch.requests.get(method) ?? 0) + 1);
        const { pairs, mutations = pairs } = (args[0] ?? {}) as WriteRequest;
        for (const { key, value } of mutations ?? []) watch.writtenBytes += key.length + (value?.length ?? 0);
        if (method === 'prewrite') watch.beforePrewrite?.();
        if (method !== 'ingest') return send();
        return Promise.resolve(watch.beforeIngest?.(send)).then(refuseIfGone).then(send);
      },
      close: async () => undefined,
    };
    const storage = openClusterStorage({ ...realEnv, pd: store.pd, stores });
    const begin = storage.begin.bind(storage);
    storage.begin = (startTs, options) => {
      refuseIfGone();
      return begin(startTs, options);
    };
    const sql = await SqlHarness.open(storage);
    const other = SqlHarness.over(sql.layer, 2);
    closers.push(async () => {
      await other.session.close();
      await sql.close().catch((error: unknown) => isGone || Promise.reject(error));
      await storage.close();
    });
    await sql.query('CREATE DATABASE IF NOT EXISTS d');
    for (const session of [sql, other]) await session.query('USE d');
    const crash = (): void => {
      isGone = true;
    };
    return Object.assign(watch, { sql, other, crash });
  }

  return {
    startServer,
    /** Returns the number of keys that belong to no table and are not scheduled for deletion. */
    async leakedKeys({ sql }: WatchedServer): Promise<number> {
      const tables = [...(sql.layer.catalog.snapshot().database('d')?.tables.values() ?? [])];
      const known = tables.flatMap((table) => keyRangeTableIds(table)).map((id) => tableRange(id));
      for (const { value } of await scanLatest(store.storage, discardedRanges)) {
        const { start, end } = JSON.parse(Buffer.from(value).toString()) as { start: string; end: string };
        const [from, to] = [start, end].map((hex) => Buffer.from(hex, 'hex').toString('latin1') as Key);
        known.push({ start: from!, end: to });
      }
      const pairs = await scanLatest(store.storage, prefixRange(keyOf('t')));
      return pairs.filter(({ key }) => !known.some(({ start, end }) => key >= start && key < end!)).length;
    },
    async close(): Promise<void> {
      for (const close of closers) await close();
      await store.close();
    },
  };
}
