/** Tests the stored history of backups and restores, and what it must not contain. */

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import {
  hasLastBackupFailed,
  JOB_LEASE_MS,
  jobRecordsRange,
  MAX_ENDED_JOBS,
  readJobs,
  type StoredJob,
  writeJobs,
} from '../../backup/job-records.ts';
import { logBackupProblems } from '../../backup/log-health.ts';
import { acquireShipperLease, writeLogBackupTask } from '../../backup/log-record.ts';
import { withoutSecrets } from '../../backup/secrets.ts';
import { MINUTE_MS, physicalMsOf } from '../../base/index.ts';
import { localJobLeases } from '../../sql/coordination/membership/job-lease.ts';
import { scanAll } from '../../sql/metadata/range-scans.ts';
import { openMemoryStore } from '../sql/support/memory-store.ts';

async function open(context: TestContext) {
  const store = await openMemoryStore();
  context.after(() => store.close());
  const { storage } = store;
  const write = (owner: string, sequence: number, state: StoredJob['state'], ageMs = 0): Promise<void> => {
    const rest = { target: '/b', progress: 0.5, bytes: 1, ts: '0', startedMs: 0, finishedMs: undefined, message: '' };
    const job = { ...rest, kind: 'backup', server: owner, connectionId: 1, owner, sequence, state } as const;
    return writeJobs(storage, (ms) => [{ ...job, startTsoMs: sequence, updateTsoMs: ms - ageMs }], undefined);
  };
  const states = async (): Promise<string> => (await readJobs(storage)).map(({ state }) => state).join();
  return { storage, write, states };
}

test('a job that is not renewed has failed, unless its server comes back', async (context) => {
  const { storage, write, states } = await open(context);
  await write('a', 1, 'Running');
  assert.deepEqual([await states(), await hasLastBackupFailed(storage)], ['Running', false]);
  await write('a', 1, 'Running', JOB_LEASE_MS + 1);
  assert.deepEqual([await states(), await hasLastBackupFailed(storage)], ['Failed', true]);
  await write('b', 2, 'Running');
  assert.deepEqual([await states(), await hasLastBackupFailed(storage)], ['Running,Failed', true]);
  await write('a', 1, 'Completed');
  assert.deepEqual([await states(), await hasLastBackupFailed(storage)], ['Running,Completed', false]);
});

test('a failure that is stored late does not hide a later good backup', async (context) => {
  const { storage, write } = await open(context);
  await write('b', 2, 'Completed');
  await write('a', 1, 'Failed', 5000);
  assert.equal(await hasLastBackupFailed(storage), false);
});

test('the history keeps the newest jobs in a fixed number of keys', async (context) => {
  const { storage, write } = await open(context);
  for (let sequence = 1; sequence <= MAX_ENDED_JOBS + 20; sequence++) await write('a', sequence, 'Completed');
  const jobs = await readJobs(storage);
  assert.deepEqual([jobs.length, jobs.at(-1)?.sequence], [MAX_ENDED_JOBS, 21]);
  const keys = await scanAll(storage.snapshot(await storage.currentTs()), jobRecordsRange);
  assert.equal(keys.length, MAX_ENDED_JOBS + 1);
});

test('a server that takes over the binlog backup does not report the time since its start as lag', async (context) => {
  const { storage } = await open(context);
  const nowMs = physicalMsOf(await storage.currentTs());
  const task = { target: '/b', targetId: 'b', sinceMs: nowMs - 14 * MINUTE_MS };
  await writeLogBackupTask(storage, task, { replaces: undefined, access: undefined, keptFrom: undefined });
  const position = { file: '', position: 0, lagSeconds: 0, behindBytes: 0 };
  const statusAt = (reachedMs: number) =>
    ({ ...position, target: '/b', state: 'shipping', message: '', reachedMs }) as const;
  await acquireShipperLease(storage, localJobLeases('a'), statusAt(task.sinceMs));
  assert.match(JSON.stringify(await logBackupProblems(storage)), /14 minutes behind/);
  for (const [owner, status] of [
    ['a', statusAt(nowMs)],
    ['b', undefined],
    ['b', statusAt(task.sinceMs)],
  ] as const) {
    await acquireShipperLease(storage, localJobLeases(owner), status);
    assert.deepEqual(await logBackupProblems(storage), []);
  }
});

test('credentials are removed from mistyped URLs too', () => {
  for (const [url, shown] of [
    ['s3://bucket/x?access-key=anna&secret-access-key=hunter2', 's3://bucket/x'],
    ['s3://bucket/x&secret_access_key=hunter2', 's3://bucket/x'],
    ['s3://anna:hun/ter2@bucket/x', 's3://bucket/x'],
    ['bucket/x?key:hunter2', 'bucket/x'],
    ['local:///mnt/a@b', 'local:///mnt/a@b'],
  ] as const)
    assert.equal(withoutSecrets(`'${url}' fails`, url), `'${shown}' fails`);
  assert.equal(withoutSecrets("unknown 'ter2'", 's3://bucket?secret-access-key=hun&ter2'), "unknown '…'");
});
