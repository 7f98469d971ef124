import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { MemoryDisk, realEnv } from '../../base/index.ts';
import { CachedEngine } from '../../tikv-lite/cache/cached-engine.ts';
import { clusterViewOf, openStandaloneStore, openStorage } from '../../tikv-lite/index.ts';
import { temporaryDirectory } from '../tikv-lite/kv/temporary-directory.ts';
import { openBackedServer } from './backed-server.ts';

async function openStoreWithSmallCache() {
  const { clock, timers } = realEnv;
  const { path: directory, remove } = await temporaryDirectory();
  const options = { directory, pdDirectory: join(directory, 'pd'), address: '127.0.0.1:20160', cacheBytes: 1 << 20 };
  const lone = await openStandaloneStore(realEnv, options);
  const storage = await openStorage({ host: lone.node.host, oracle: lone.pd, clock, timers });
  const close = async (): Promise<void> => {
    await storage.close();
    await lone.close();
    await remove();
  };
  return {
    storage,
    cluster: clusterViewOf(lone.pd),
    feed: lone.feed,
    kv: lone.node.kv,
    directory,
    close,
    engine: lone.node.store.engine,
  };
}

test('a backup bypasses the read cache if the data is larger than the cache', async () => {
  const store = await openStoreWithSmallCache();
  const { engine } = store;
  assert.ok(engine instanceof CachedEngine);
  await using server = await openBackedServer(new MemoryDisk(), '11111111-2222-4333-8444-555555555555', store);
  await server.sql.query('SET GLOBAL innodb_stats_auto_recalc = OFF');
  await server.sql.query('CREATE DATABASE shop');
  await server.sql.query('CREATE TABLE shop.item (id INT PRIMARY KEY, name VARCHAR(100))');
  const rows = Array.from({ length: 25_000 }, (_, id) => `(${id}, '${'name '.repeat(20)}')`);
  await server.sql.query(`INSERT INTO shop.item VALUES ${rows.join()}`);
  const before = engine.cacheStatistics.misses;
  await server.sql.query("BACKUP DATABASE * TO 'local:///backup'");
  const missed = engine.cacheStatistics.misses - before;
  assert.ok(missed < 30, `${missed} misses; in small pages there are ninety`);
});
