import assert from 'node:assert/strict';
import { test } from 'node:test';
import { openTarget } from '../../backup/open-target.ts';
import { logsIn, readUploadProgress } from '../../backup/shipped-log.ts';
import { MemoryDisk, realEnv } from '../../base/index.ts';
import { openBackedServer, run, untilShipped } from './backed-server.ts';

test('while nothing is committed, the binlog backup status reports only a time that a restore can reach', async () => {
  const disk = new MemoryDisk();
  await using source = await openBackedServer(disk, '11111111-1111-1111-1111-111111111111');
  await run(source, 'CREATE DATABASE d', "BACKUP LOGS TO 'local:///backups'");
  await untilShipped(source);
  await untilShipped(source);
  const shown = await source.backups.logStatus();
  const target = await openTarget({ ...realEnv, disk }, 'local:///backups');
  const saved = await readUploadProgress(target, (await logsIn(target))[0]!);
  assert.ok(saved!.reachedMs >= shown!.reachedMs);
});
