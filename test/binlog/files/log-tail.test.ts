import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createLogger, type Disk, MemoryDisk, realEnv } from '../../../base/index.ts';
import { LogTail } from '../../../binlog/files/log-tail.ts';

const MB = 1 << 20;

test('a long transaction is synced piece by piece', async () => {
  const disk: Disk = new MemoryDisk();
  const open = disk.open.bind(disk);
  const syncedMb = [0];
  disk.open = async (path, options) => {
    const file = await open(path, options);
    return { ...file, sync: async () => void syncedMb.push((await file.size()) / MB) };
  };
  const logger = createLogger({ level: 'silent' });
  const options = { disk, timers: realEnv.timers, logger, directory: '/binlog', reserveBytes: 0 };
  const tail = new LogTail(options, 1, 0);
  for (let i = 0; i < 64; i++) {
    tail.put(Buffer.alloc(MB));
    await tail.room();
  }
  await tail.sync();
  await tail.close();
  assert.equal(syncedMb.at(-1), 64);
  const steps = syncedMb.slice(1).map((mb, i) => mb - syncedMb[i]!);
  assert.ok(Math.max(...steps) <= 17, `megabytes per sync: ${steps}`);
});
