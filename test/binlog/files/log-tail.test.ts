import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createLogger, type Disk, type DiskFile, MemoryDisk, realEnv, yieldNow } from '../../../base/index.ts';
import { LogTail } from '../../../binlog/files/log-tail.ts';

const MB = 1 << 20;

/** Opens a log tail on an in-memory disk whose syncs the test controls. */
function tailWith(sync: (file: DiskFile) => Promise<void>): LogTail {
  const disk: Disk = new MemoryDisk();
  const open = disk.open.bind(disk);
  disk.open = async (path, options) => {
    const file = await open(path, options);
    return { ...file, sync: () => sync(file) };
  };
  const logger = createLogger({ level: 'silent' });
  return new LogTail({ disk, timers: realEnv.timers, logger, directory: '/binlog', reserveBytes: 0 }, 1, 0);
}

test('a large transaction is synced incrementally while it is written', async () => {
  const syncedMb = [0];
  const tail = tailWith(async (file) => void syncedMb.push((await file.size()) / MB));
  for (let i = 0; i < 64; i++) {
    tail.put(Buffer.alloc(MB));
    await tail.waitIfBacklogged();
  }
  await tail.sync();
  await tail.close();
  assert.equal(syncedMb.at(-1), 64);
  const steps = syncedMb.slice(1).map((mb, i) => mb - syncedMb[i]!);
  assert.ok(Math.max(...steps) <= 17, `megabytes per sync: ${steps}`);
});

test('syncing the binlog file fails if a background sync that is still running fails', async () => {
  let syncs = 0;
  const tail = tailWith(async () => {
    if (++syncs > 1) return;
    while (syncs === 1) await yieldNow(realEnv.timers);
    throw new Error('lost');
  });
  tail.put(Buffer.alloc(8 * MB));
  await tail.waitIfBacklogged();
  while (syncs === 0) await yieldNow(realEnv.timers);
  await assert.rejects(tail.sync(), /lost/);
  await tail.close();
});
