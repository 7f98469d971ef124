/** Tests the deletion of old backups, compression, and how the binlog backup retains files and stops. */

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { DirectoryTarget } from '../../backup/directory-target.ts';
import { folderOf, manifestsIn } from '../../backup/layout.ts';
import { logBackupProblems } from '../../backup/log-health.ts';
import { whilePinned } from '../../backup/restore-pins.ts';
import { verifyTarget } from '../../backup/verify.ts';
import { DAY_MS, DiskError, MemoryDisk, realEnv } from '../../base/index.ts';
import { openMemoryStore } from '../sql/support/memory-store.ts';
import { eventually } from '../upgrade/followers.ts';
import { openBackedServer, refusal, run, untilShipped } from './backed-server.ts';

const UUID = '11111111-2222-4333-8444-555555555555';
const OTHER_UUID = '99999999-2222-4333-8444-555555555555';
const FULL = "BACKUP DATABASE * TO '/b'";
const PURGE = "PURGE BACKUPS FROM '/b' RETENTION = '36h'";

async function open(context: TestContext) {
  const [disk, store] = [new MemoryDisk(), await openMemoryStore()];
  const source = await openBackedServer(disk, UUID, store);
  context.after(() => source[Symbol.asyncDispose]());
  await run(
    source,
    'CREATE DATABASE d',
    'CREATE TABLE d.t (id INT PRIMARY KEY, v MEDIUMTEXT)',
    "INSERT INTO d.t VALUES (-2, REPEAT('a', 1500000)), (-1, REPEAT('b', 1500000))",
  );
  return { disk, source, storage: store.storage, target: new DirectoryTarget(disk, '/b') };
}

function passDay(): void {
  const [{ now }, { monotonicMs }] = [Date, realEnv.clock];
  Date.now = () => now() + DAY_MS;
  realEnv.clock.monotonicMs = () => monotonicMs() + DAY_MS;
}

test('a purge keeps the window, its base, and the backups of others, and survives a failure at each step', async (context) => {
  const { disk, source, target } = await open(context);
  await using other = await openBackedServer(disk, OTHER_UUID);
  await run(other, FULL);
  await run(source, "BACKUP LOGS TO '/b'", "BACKUP TABLE d.t TO '/b'");
  for (const [day, isFull] of [true, false, true, false, false].entries()) {
    await run(
      source,
      `INSERT INTO d.t VALUES (${day}, '')`,
      'FLUSH BINARY LOGS',
      isFull ? FULL : `${FULL} LAST_BACKUP = 'newest'`,
    );
    passDay();
  }
  await run(source, 'STOP BACKUP LOGS');
  const before = await manifestsIn(target);
  const listed = await source.rows(`${PURGE} DRY_RUN = 1`);
  assert.deepEqual(
    listed.slice(-2),
    [3, 2].map((at) => `${folderOf(before[at]!)} NO`),
  );
  assert.equal(listed.filter((name) => name.includes('binlog.')).length, 4);
  assert.match(
    await whilePinned({ ...realEnv, clusterClock: realEnv.clock }, target, () => refusal(source, PURGE)),
    /a restore is reading/,
  );
  assert.deepEqual(await source.rows(`${PURGE} DRY_RUN = 1`), listed);

  const remove = disk.remove.bind(disk);
  const crashing = context.mock.method(disk, 'remove', async (path: string) => {
    await remove(path);
    if (/binlog|manifest/.test(path)) throw new DiskError('EIO', 'injected');
  });
  for (const _ of listed) {
    assert.match(await refusal(source, PURGE), /injected/);
    assert.deepEqual((await verifyTarget(target)).faults, []);
  }
  crashing.mock.restore();
  assert.deepEqual(await source.rows(PURGE), []);
  assert.deepEqual(await manifestsIn(target), before.toSpliced(2, 2));
  await run(source, FULL);
  assert.deepEqual((await verifyTarget(target)).unfinished, []);
  const [cutoff] = await other.rows('SELECT NOW() - INTERVAL 36 HOUR');
  await run(other, `RESTORE DATABASE * FROM '/b' RESTORED_TS = '${cutoff}'`);
  assert.deepEqual(await other.rows('SELECT MAX(id), SUM(LENGTH(v)) FROM d.t'), ['3 3000000']);
});

test('compressed and uncompressed backups build on each other', async (context) => {
  const { source, target } = await open(context);
  await run(
    source,
    `${FULL} COMPRESSION_LEVEL = 0`,
    "UPDATE d.t SET v = REPEAT('c', 1500000) WHERE id = -1",
    `${FULL} LAST_BACKUP = 'newest'`,
    `${FULL} LAST_BACKUP = 'newest' COMPRESSION_LEVEL = 0`,
    "RESTORE TABLE d.t AS copy FROM '/b'",
  );
  const shapes = (await verifyTarget(target)).copies.map(({ format, bytes }) => [format, bytes < 50_000]);
  assert.deepEqual(shapes, [
    [7, false],
    [7, true],
    [7, true],
  ]);
  assert.deepEqual(await source.rows('SELECT COUNT(*) FROM d.t JOIN d.copy USING (id, v)'), ['2']);
});

test('invalid durations are refused', async (context) => {
  const { source } = await open(context);
  await run(source, FULL);
  for (const value of ['14', "'0d'", "'-1d'", "'a week'"])
    assert.match(await refusal(source, `PURGE BACKUPS FROM '/b' RETENTION = ${value}`), /^1525 /);
  assert.match(await refusal(source, "PURGE BACKUPS FROM '/b'"), /needs a window/);
});

test('binlog files are not purged while the target is unreachable, and STOP BACKUP LOGS then warns', async (context) => {
  const { disk, source } = await open(context);
  await run(source, "BACKUP LOGS TO '/b'");
  await disk.remove('/b');
  await run(source, 'FLUSH BINARY LOGS', "PURGE BINARY LOGS TO 'binlog.000002'");
  assert.equal((await source.rows('SHOW BINARY LOGS')).length, 2);
  await run(source, 'STOP BACKUP LOGS');
  assert.match((await source.rows('SHOW WARNINGS')).join(), /may lack the latest commits/);
  await run(source, "PURGE BINARY LOGS TO 'binlog.000002'");
  assert.equal((await source.rows('SHOW BINARY LOGS')).length, 1);
});

test('a schedule outlasts a repeated BACKUP LOGS, and health reports its late backup', async (context) => {
  const { source, storage, target } = await open(context);
  await run(source, "BACKUP LOGS TO '/b' BACKUP_INTERVAL = '1h'", "BACKUP LOGS TO '/b'");
  await eventually(async () => assert.ok((await source.backups.logStatus())?.lastBackupMs));
  const lock = await target.lock();
  passDay();
  await untilShipped(source);
  await eventually(async () => assert.match(JSON.stringify(await logBackupProblems(storage)), /minutes late/));
  await lock.release();
  passDay();
  await eventually(async () => assert.equal((await manifestsIn(target)).length, 2));
});
