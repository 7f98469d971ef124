/** Tests that a binlog backup continues only from the copy of the binlog that the target has. */

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { DirectoryTarget } from '../../backup/directory-target.ts';
import { logsIn, readUploadProgress, writeUploadProgress } from '../../backup/shipped-log.ts';
import { MemoryDisk } from '../../base/index.ts';
import { plantDifference } from '../binlog/planted-difference.ts';
import { openMemoryStore } from '../sql/support/memory-store.ts';
import { eventually } from '../upgrade/followers.ts';
import { openBackedServer, run, untilShipped } from './backed-server.ts';

const UUID = '11111111-2222-4333-8444-555555555555';

for (const hasChecksum of [true, false]) {
  test(`the binlog backup refuses another copy, if its progress has ${hasChecksum ? 'a' : 'no'} checksum`, async (t) => {
    const [disk, store] = [new MemoryDisk(), await openMemoryStore()];
    const target = new DirectoryTarget(disk, '/b');
    const open = () => openBackedServer(disk, UUID, { ...store, close: async () => undefined });
    let server = await open();
    t.after(() => server[Symbol.asyncDispose]().then(store.close));
    const restart = async (whileStopped?: () => Promise<unknown>) => {
      await server[Symbol.asyncDispose]();
      const [start = ''] = await logsIn(target);
      const progress = (await readUploadProgress(target, start))!;
      if (!hasChecksum) await writeUploadProgress(target, start, { ...progress, prefixChecksum: undefined });
      await whileStopped?.();
      server = await open();
      await run(server, "BACKUP LOGS TO '/b'", "INSERT INTO d.t VALUES ('later')");
      return { start, progress };
    };
    await run(server, "BACKUP LOGS TO '/b'", 'CREATE DATABASE d', 'CREATE TABLE d.t (s TEXT)', 'FLUSH BINARY LOGS');
    await run(server, "INSERT INTO d.t VALUES ('planted')", 'STOP BACKUP LOGS');
    await restart();
    await untilShipped(server);
    await run(server, 'STOP BACKUP LOGS');

    const { start, progress } = await restart(() => plantDifference(join(store.directory, 'log', 'binlog.000002')));
    await eventually(async () =>
      assert.match((await server.backups.logStatus())?.message ?? '', /000002 differs from the copy in the target/),
    );
    const { position, reachedMs } = (await readUploadProgress(target, start))!;
    assert.deepEqual([position, reachedMs], [progress.position, progress.reachedMs]);
  });
}
