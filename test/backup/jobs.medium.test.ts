/** Tests the state and the progress of backups, and backups that are interrupted or large. */

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { DirectoryTarget } from '../../backup/directory-target.ts';
import { jobRecordsRange } from '../../backup/job-records.ts';
import { manifestsIn } from '../../backup/layout.ts';
import { backupHealth } from '../../backup/log-health.ts';
import { BackupError } from '../../backup/target.ts';
import { verifyTarget } from '../../backup/verify.ts';
import { FEATURES } from '../../base/feature-versions.ts';
import { DAY_MS, MemoryDisk } from '../../base/index.ts';
import { scanAll } from '../../sql/metadata/range-scans.ts';
import { type BackedServer, openBackedServer, refusal, run } from './backed-server.ts';

const [OLD, NEW] = ['11111111-2222-4333-8444-555555555555', '99999999-2222-4333-8444-555555555555'];
const FULL = "BACKUP DATABASE * TO '/b'";
const ROWS = 20_000;
const CHECKSUM = 'SELECT COUNT(*), SUM(CRC32(v)) FROM d.t';

async function open(context: TestContext, { featureVersion, maxFileBytes }: Partial<Record<string, number>> = {}) {
  const disk = new MemoryDisk();
  const source = await openBackedServer(disk, OLD, undefined, featureVersion, maxFileBytes);
  const fresh = await openBackedServer(disk, NEW);
  context.after(async () => {
    for (const server of [source, fresh]) await server[Symbol.asyncDispose]();
  });
  await run(source, 'CREATE DATABASE d', 'CREATE TABLE d.t (id INT PRIMARY KEY, v VARCHAR(300))');
  return { disk, source, fresh };
}

function load(server: BackedServer): Promise<void> {
  return run(
    server,
    `SET cte_max_recursion_depth = ${ROWS}`,
    `INSERT INTO d.t WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ${ROWS})
     SELECT i, REPEAT(MD5(i), 6) FROM n`,
  );
}

async function health({ layer }: BackedServer): Promise<string> {
  return (await backupHealth(layer.catalog.storage)).problems.map(({ message }) => message).join();
}

test('a backup that cannot start is a failed job without secrets, until a good one follows', async (context) => {
  const { source, fresh } = await open(context);
  for (const statement of [
    "BACKUP LOGS TO 'relative?secret-access-key=hunter2' RETENTION = '14d'",
    "BACKUP DATABASE * TO 's3://bucket?secret-access-key=hunter2'",
    "BACKUP DATABASE * TO 'ftp://anna:hunter2@host'",
    "BACKUP DATABASE typo TO '/b'",
    `${FULL} ENCRYPTION_KEYFILE = '/absent'`,
  ]) {
    await refusal(source, statement);
    assert.match((await source.rows('SHOW BACKUPS'))[0] ?? '', / Failed /, statement);
    assert.deepEqual([await health(source), source.backups.hasLastBackupFailed], ['The last backup has failed.', true]);
    await run(source, FULL);
    assert.deepEqual([await health(source), source.backups.hasLastBackupFailed], ['', false]);
  }
  assert.equal((await source.rows('SHOW BACKUPS')).length, 10);
  const { storage } = source.layer.catalog;
  const stored = await scanAll(storage.snapshot(await storage.currentTs()), jobRecordsRange);
  assert.doesNotMatch(Buffer.concat(stored.map(({ value }) => value)).toString(), /hunter2/);

  await run(fresh, "RESTORE DATABASE * FROM '/b'");
  assert.deepEqual([await fresh.rows('SHOW BACKUPS'), (await fresh.rows('SHOW RESTORES')).length], [[], 1]);
});

test('no job is stored before an upgrade is finished, but its server lists it', async (context) => {
  const { source } = await open(context, { featureVersion: FEATURES['backup-jobs'] - 1 });
  await refusal(source, "BACKUP DATABASE * TO 'relative'");
  assert.equal(await source.countKeys('mshoal:backup:jobs:'), 0);
  assert.deepEqual([(await source.rows('SHOW BACKUPS')).length, source.backups.hasLastBackupFailed], [1, true]);
});

test('the progress follows the data even if the row count is wrong, and the size is what is stored', async (context) => {
  const { source } = await open(context);
  await load(source);
  const { catalog } = source.layer;
  catalog.statistics.add(catalog.snapshot().databases.get('d')?.tables.get('t')?.id ?? 0, -ROWS);
  let isRunning = true;
  const running = source.backups
    .backUp({ target: '/b', connectionId: 1, maxBytesPerSecond: 2 << 20, checkInterrupted: () => undefined })
    .finally(() => (isRunning = false));
  const seen: (readonly [progress: number, bytes: number])[] = [];
  while (isRunning) {
    const [job] = await source.backups.jobs();
    if (job?.state === 'Running') seen.push([job.progress, job.bytes]);
    await source.rows('DO SLEEP(0.05)');
  }
  const { bytes: size } = await running;
  const shares = [...new Set(seen.map(([progress]) => progress))];
  assert.deepEqual(shares, shares.toSorted());
  assert.ok(shares.filter((share) => share > 0.05 && share < 0.95).length >= 3, String(shares));
  assert.ok(seen.some(([, bytes]) => bytes > 0) && seen.every(([, bytes]) => bytes <= size), `${seen} of ${size}`);
});

test('a full data file is continued in another, and a resumed backup has the commits since it began', async (context) => {
  const { disk, source, fresh } = await open(context, { maxFileBytes: 1 << 20 });
  await load(source);
  const rename = disk.rename.bind(disk);
  const failing = context.mock.method(disk, 'rename', (from: string, to: string) =>
    to.endsWith('000002.data') ? Promise.reject(new BackupError('injected')) : rename(from, to),
  );
  assert.match(await refusal(source, `${FULL} COMPRESSION_LEVEL = 0`), /injected/);
  failing.mock.restore();
  const written = context.mock.method(disk, 'rename');
  await run(source, "INSERT INTO d.t VALUES (0, 'later')", `${FULL} COMPRESSION_LEVEL = 0`);
  assert.ok(!written.mock.calls.some(({ arguments: [, to] }) => /copies.*000001\.data$/.test(to)));
  const target = new DirectoryTarget(disk, '/b');
  const [resumed, added] = await manifestsIn(target);
  assert.ok(resumed !== undefined && resumed.files.length >= 3 && added?.base === resumed.ts);
  assert.deepEqual((await verifyTarget(target)).faults, []);
  await run(fresh, "RESTORE DATABASE * FROM '/b'", `RESTORE TABLE d.t AS early FROM '/b' BACKUP_TS = '${resumed.ts}'`);
  assert.deepEqual(await fresh.rows(CHECKSUM), await source.rows(CHECKSUM));
  assert.deepEqual(await fresh.rows('SELECT COUNT(*) FROM d.early'), [`${ROWS}`]);
});

test('a purge stops when another process has taken its lock', async (context) => {
  const { disk, source } = await open(context);
  await run(source, FULL, FULL, FULL);
  const confirm = async (): Promise<void> => {
    if ((await disk.list('/b/copies')).length === 3) return;
    for (const name of await disk.list('/b')) if (/^LOCK\.\w+$/.test(name)) await disk.remove(`/b/${name}`);
  };
  const purge = { target: '/b', retentionMs: 0, isDryRun: false, confirm, checkInterrupted: () => undefined };
  await assert.rejects(source.backups.purge(purge), /has taken over the lock/);
  assert.equal((await disk.list('/b/copies')).length, 2);
});

test('a scheduled purge deletes nothing once the retention has been extended', async (context) => {
  const { disk, source } = await open(context);
  await run(source, FULL, FULL);
  const { backups } = source;
  const purge = backups.purge.bind(backups);
  const outcome = new Promise<unknown>((resolve) => {
    const extendAndPurge: typeof purge = async (options) => {
      await backups.shipLog('/b', undefined, { intervalMs: DAY_MS, retentionMs: 14 * DAY_MS });
      const purging = purge(options);
      resolve(purging.catch(String));
      return purging;
    };
    context.mock.method(backups, 'purge', extendAndPurge, { times: 1 });
  });
  await backups.shipLog('/b', undefined, { intervalMs: DAY_MS, retentionMs: 1 });
  assert.match(String(await outcome), /the backup schedule has changed|no longer runs the backup schedule/);
  assert.ok((await disk.list('/b/copies')).length >= 3);
});
