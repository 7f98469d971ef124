import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdir, readdir, rmdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { DiskError, keyOf, realEnv, type Timers, yieldNow } from '../../../base/index.ts';
import { openLevelEngine } from '../../../tikv-lite/index.ts';
import { engineConformance, put, readable } from '../kv/engine-conformance.ts';
import { temporaryDirectory } from '../kv/temporary-directory.ts';

const SIZES = { default: {}, 'tiny memtables and no cache': { writeBufferBytes: 2000, blockCacheBytes: 0 } };

for (const [name, sizes] of Object.entries(SIZES))
  engineConformance(`LevelEngine (${name})`, async () => {
    const directory = await temporaryDirectory();
    const { timers, disk } = realEnv;
    const options = {
      directory: join(directory.path, 'db'),
      timers,
      disk,
      ...sizes,
    };
    let engine = await openLevelEngine(options);
    return {
      engine,
      reopen: async () => {
        await engine.close();
        engine = await openLevelEngine(options);
        return engine;
      },
      dispose: async () => {
        await engine.close();
        await directory.remove();
      },
    };
  });

test('opening a directory that is already open fails with ELOCKED', async () => {
  const directory = await temporaryDirectory();
  const options = { directory: join(directory.path, 'db'), timers: realEnv.timers, disk: realEnv.disk };
  const engine = await openLevelEngine(options);
  await assert.rejects(openLevelEngine(options), (error) => error instanceof DiskError && error.code === 'ELOCKED');
  await engine.close();
  await directory.remove();
});

test('writes after close are refused', async () => {
  const directory = await temporaryDirectory();
  const engine = await openLevelEngine({
    directory: join(directory.path, 'db'),
    timers: realEnv.timers,
    disk: realEnv.disk,
  });
  await engine.close();
  await assert.rejects(engine.write([put(keyOf('a'), '1')], { sync: false }), DiskError);
  await directory.remove();
});

/** Directories of these names keep LevelDB from writing its next tables. */
const nextTables = Array.from({ length: 20 }, (_, i) => `${String(i + 4).padStart(6, '0')}.ldb`);

test('after a disk failure, reads continue and writes are rejected, and recovery loses no data', async () => {
  const directory = await temporaryDirectory();
  const path = join(directory.path, 'db');
  const engine = await openLevelEngine({ directory: path, timers: realEnv.timers, disk: realEnv.disk });
  await engine.write([put(keyOf('a'), '1')], { sync: false });
  for (const table of nextTables) await mkdir(join(path, table));
  await assert.rejects(engine.flush(), DiskError);
  assert.equal(engine.state, 'refusing');
  await assert.rejects(engine.flush(), DiskError);
  await assert.rejects(engine.write([put(keyOf('b'), '2')], { sync: false }), DiskError);
  await assert.rejects(engine.write([put(keyOf('c'), '3')], { sync: false, keep: true }), DiskError);
  assert.deepEqual(readable(await engine.scan({ start: keyOf('a') }, 10, false)), ['a=1', 'c=3']);
  for (const table of nextTables) await rmdir(join(path, table));
  assert.equal(await engine.recover(), true);
  assert.equal(engine.state, 'open');
  await engine.write([put(keyOf('d'), '4')], { sync: true });
  await engine.close();
  const again = await openLevelEngine({ directory: path, timers: realEnv.timers, disk: realEnv.disk });
  assert.deepEqual(readable(await again.scan({ start: keyOf('a') }, 10, false)), ['a=1', 'c=3', 'd=4']);
  await again.close();
  await directory.remove();
});

test('the disk space of many deleted keys is reclaimed without further writes', async () => {
  const directory = await temporaryDirectory();
  const path = join(directory.path, 'db');
  const delays: (() => void)[] = [];
  const timers: Timers = {
    ...realEnv.timers,
    after: (delayMs, callback) => {
      if (delayMs < 5000) return realEnv.timers.after(delayMs, callback);
      delays.push(callback);
      return { cancel: () => {} };
    },
  };
  const engine = await openLevelEngine({ directory: path, timers, disk: realEnv.disk });
  const keys = Array.from({ length: 12_000 }, (_, i) => keyOf(`d${String(i).padStart(6, '0')}`));
  await engine.write(
    keys.map((key) => ({ kind: 'put', key, value: randomBytes(300) })),
    { sync: false },
  );
  await engine.flush();
  const range = { start: keyOf('d'), end: keyOf('e') };
  assert.ok(engine.approximateSizeBytes(range) > 3 << 20);
  await engine.write(
    keys.slice(100).map((key) => ({ kind: 'delete', key })),
    { sync: false },
  );
  await engine.flush();
  // Recent deletions postpone the compaction, which sets another timer.
  while (engine.approximateSizeBytes(range) > 1 << 20) {
    delays.shift()?.();
    await yieldNow(realEnv.timers);
  }
  assert.equal((await engine.scan(range, 1000, false)).length, 100);
  await engine.close();
  await directory.remove();
});

test('the disk space of destroyed ranges is reclaimed, also for many small, recently written ones', async () => {
  const directory = await temporaryDirectory();
  const path = join(directory.path, 'db');
  const engine = await openLevelEngine({ directory: path, timers: realEnv.timers, disk: realEnv.disk });
  const sizeOnDisk = async (): Promise<number> => {
    const files = (await readdir(path)).filter((name) => /\.(ldb|log)$/.test(name));
    const sizes = await Promise.all(files.map(async (name) => (await stat(join(path, name))).size));
    return sizes.reduce((sum, size) => sum + size, 0);
  };
  const tables = Array.from({ length: 9 }, (_, i) => ({ start: keyOf(`d${i}`), end: keyOf(`d${i}z`) }));
  for (const { start } of tables) {
    const keys = Array.from({ length: 20 }, (_, i) => keyOf(`${start}/${i}`));
    await engine.write(
      keys.map((key) => ({ kind: 'put', key, value: randomBytes(100_000) })),
      { sync: false },
    );
  }
  assert.ok((await sizeOnDisk()) > 16 << 20);
  for (const range of tables) await engine.destroyRange(range);
  assert.ok((await sizeOnDisk()) < 10 << 20, `${await sizeOnDisk()} bytes are left`);
  await engine.close();
  await directory.remove();
});
