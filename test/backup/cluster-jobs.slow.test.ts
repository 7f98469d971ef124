/** Kills real servers during a backup, and checks what the others, or the next run, report. */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect } from 'node:net';
import { test } from 'node:test';
import type { Jobs, Status } from '../../dashboard/reports/api.ts';
import { openSites, type Site, startThree } from '../cli/node/node-sites.ts';
import { eventually, query } from '../upgrade/followers.ts';

/** Starts a backup that takes many seconds, and returns when `observer` sees it under way. */
async function startSlowBackup(site: Site, observer: Site, target: string): Promise<void> {
  const digits = 'JSON_TABLE(\'[0,1,2,3,4,5,6,7,8,9]\', "$[*]" COLUMNS (n INT PATH "$"))';
  await observer.column('CREATE TABLE d.big (id INT AUTO_INCREMENT PRIMARY KEY, v TEXT)');
  await observer.column(
    `INSERT INTO d.big (v) SELECT REPEAT('x', 1000) FROM ${[...'abcd'].map((name) => `${digits} ${name}`)}`,
  );
  site.column(`BACKUP DATABASE * TO '${target}' RATE_LIMIT = 1 MB/SECOND`).catch(() => undefined);
  await eventually(async () => {
    const [job] = await query(observer.url, 'SHOW BACKUPS');
    assert.ok(job?.['State'] === 'Running' && job['Progress'] > 5 && job['Progress'] < 90, JSON.stringify(job));
  });
}

async function reportOf(site: Site): Promise<readonly unknown[]> {
  const { backups } = (await (await site.get('/api/jobs')).json()) as Jobs;
  const { problems } = (await (await site.get('/api/status')).json()) as Status;
  return [
    (await query(site.url, 'SHOW BACKUPS')).map((row) => row['State']).join(),
    backups.map(({ state }) => state).join(),
    problems.filter((text) => text.includes('backup')).join(),
    /^shoal_backup_failed\S* (\S+)/m.exec(await (await site.get('/metrics')).text())?.[1],
  ];
}

const FAILED = ['Failed', 'Failed', 'The last backup has failed.', '1'];

test('all nodes show a killed backup as failed, and a good one through any node clears it', async (context) => {
  const [a, b, c, store] = await openSites(context);
  await startThree([a, b, c]);
  await startSlowBackup(a, b, store.directory);
  await a.end();
  for (const site of [b, c]) await eventually(async () => assert.deepEqual(await reportOf(site), FAILED));
  const health = c.ctl('health');
  await health.exitCode;
  assert.match(health.output, /The last backup has failed/);
  await c.column(`BACKUP DATABASE * TO '${store.directory}'`);
  assert.deepEqual(await query(b.url, 'SHOW BACKUPS'), await query(c.url, 'SHOW BACKUPS'));
  for (const site of [b, c])
    await eventually(async () =>
      assert.deepEqual(await reportOf(site), ['Completed,Failed', 'Completed,Failed', '', '0']),
    );
});

test('any node restores a table with the commits just before its drop, and a failed start shows on all', async (context) => {
  const [a, b, c, store] = await openSites(context);
  await startThree([a, b, c]);
  await assert.rejects(a.column(`BACKUP LOGS TO '${a.directory}' RETENTION = '14d'`), /holds no backups/);
  for (const site of [a, b, c]) await eventually(async () => assert.deepEqual(await reportOf(site), FAILED));
  for (const what of ['LOGS', 'DATABASE *']) await a.column(`BACKUP ${what} TO '${store.directory}'`);
  for (const [at, site] of [a, b, c].entries()) {
    await site.column(`INSERT INTO d.t VALUES (${10 + at})`);
    const rows = await site.column('SELECT id FROM d.t');
    await site.column('DROP TABLE d.t');
    await site.column(`RESTORE TABLE d.t FROM '${store.directory}'`);
    assert.deepEqual(await site.column('SELECT id FROM d.t'), rows);
  }
});

test('a single server shows its killed backup as failed as soon as it has restarted', async (context) => {
  const [site, store] = await openSites(context);
  await site.server().ready();
  await site.column('CREATE DATABASE d');
  await startSlowBackup(site, site, store.directory);
  await site.end();
  await site.server().ready();
  assert.deepEqual(await reportOf(site), FAILED);
});

test('every node of a restored cluster greets clients with the MySQL version of the source', async (context) => {
  const [a, b, c, source, store] = await openSites(context);
  await source.server(['--mysql-version', '8.0']).ready();
  await source.column(`BACKUP DATABASE * TO '${store.directory}'`);
  await source.end();
  await Promise.all([a, b, c].map((site) => site.node('--join', `${a.address},${b.address},${c.address}`).ready()));
  await a.column(`RESTORE DATABASE * FROM '${store.directory}'`);
  for (const site of [a, b, c]) {
    assert.match(String(await site.column('SELECT VERSION()')), /^8\.0\./);
    const socket = connect(site.sqlPort, '127.0.0.1');
    assert.match(String(await once(socket, 'data')), /8\.0\.\d+-Shoal/);
    socket.destroy();
  }
});
