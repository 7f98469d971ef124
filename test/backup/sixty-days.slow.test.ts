/** Runs a backup schedule on a real server whose clock is moved, and which is killed at random moments. */

import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { DirectoryTarget } from '../../backup/directory-target.ts';
import { verifyTarget } from '../../backup/verify.ts';
import { composeTs, DAY_MS, realEnv, SeededRandom, sum } from '../../base/index.ts';
import { Deployment } from '../ageing/deployment.ts';
import { startServer } from '../support/server-process.ts';
import { eventually, query } from '../upgrade/followers.ts';

const CONTENTS = 'SELECT COUNT(*) AS n, SUM(CRC32(CONCAT(id, v))) AS sum FROM d.t';

function bytesIn(directory: string): number {
  const names = readdirSync(directory, { recursive: true, encoding: 'utf8' });
  return sum(names.map((name) => statSync(join(directory, name), { throwIfNoEntry: false })?.size ?? 0));
}

test('over 60 days with crashes the target levels off, and ten random moments of the window are restored', async (context) => {
  const directory = mkdtempSync(join(tmpdir(), 'shoal-schedule-'));
  const deployment = await Deployment.start(directory, { hasNodes: false });
  context.after(async () => {
    await deployment.kill();
    rmSync(directory, { recursive: true });
  });
  const [server, target, random] = [deployment.servers[0]!, join(directory, 'backups'), new SeededRandom(1)];
  const run = (sql: string) => query(server.url, sql);
  await run('CREATE DATABASE d');
  await run('CREATE TABLE d.t (id INT PRIMARY KEY, v BLOB)');
  await run(
    'INSERT INTO d.t WITH RECURSIVE n (i) AS (SELECT 1 UNION SELECT i + 1 FROM n WHERE i < 600) SELECT i, REPEAT(RANDOM_BYTES(1024), 8) FROM n',
  );
  await run('SET PERSIST binlog_expire_logs_seconds = 86400');
  await run(`BACKUP LOGS TO '${target}' RETENTION = '7d'`);
  const isScheduleIdle = async () => {
    await deployment.probe('runTasks');
    const [status] = await run('SHOW BACKUP LOGS STATUS');
    assert.ok(new Date(status?.['Next_backup']).getTime() > deployment.nowMs, JSON.stringify(status));
  };
  await eventually(isScheduleIdle);
  const states: { contents: unknown; fromMs: number }[] = [];
  const sizes = [];
  for (let day = 0; day < 60; day++) {
    for (let third = 0; third < 3; third++) {
      await run(`UPDATE d.t SET v = REPEAT(RANDOM_BYTES(1024), 8) WHERE id > ${random.below(590)} LIMIT 5`);
      states.push({ contents: await run(CONTENTS), fromMs: deployment.nowMs });
      await deployment.advanceClocks(DAY_MS / 3);
      await deployment.probe('runTasks');
    }
    if (day % 5 === 0) {
      await delay(random.below(300));
      await server.end('SIGKILL');
      await server.start();
    }
    await eventually(isScheduleIdle);
    sizes.push(bytesIn(target));
  }
  await run('STOP BACKUP LOGS');
  await server.end('SIGTERM');
  const [middle, end] = [Math.max(...sizes.slice(15, 30)), Math.max(...sizes.slice(45))];
  context.diagnostic(`largest size on days 16 to 30: ${middle} bytes; on days 46 to 60: ${end}`);
  assert.ok(end < 1.2 * middle, sizes.join());
  assert.deepEqual((await verifyTarget(new DirectoryTarget(realEnv.disk, target))).faults, []);

  const restored = await startServer();
  context.after(() => restored.stop());
  for (let n = 0; n < 10; n++) {
    const { contents, fromMs } = states.at(n === 0 ? -21 : -1 - random.below(21))!;
    const tso = composeTs(fromMs + 60_000 + random.below(DAY_MS / 4), 0);
    await query(restored.url, `RESTORE DATABASE d FROM '${target}' RESTORED_TS = '${tso}'`);
    assert.deepEqual(await query(restored.url, CONTENTS), contents);
    await query(restored.url, 'DROP DATABASE d');
  }
});
