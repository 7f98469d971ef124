/** Tests `shoal recover` and the status of real nodes that have lost their majority. */

import assert from 'node:assert/strict';
import { rename } from 'node:fs/promises';
import { test } from 'node:test';
import type { Status } from '../../../dashboard/reports/api.ts';
import type { Health } from '../../../pd/index.ts';
import { eventually } from '../../upgrade/followers.ts';
import { openSites, Run, type Site, startThree, untilReplicated } from './node-sites.ts';

function recover(site: Site, ...flags: readonly string[]): Run {
  const run = new Run(['recover', '--data-dir', site.directory, ...flags]);
  site.runs.push(run);
  return run;
}

async function problemsAt(site: Site): Promise<string> {
  const run = site.ctl('health');
  await run.exitCode;
  return (JSON.parse(run.output) as Health).problems.map(({ message }) => message).join('\n');
}

test('a survivor names the lost nodes, and one repeatable command recovers it into a new history', async (context) => {
  const [a, b, c, moved, spare] = await openSites(context, { isSecure: true });
  await startThree([a, b, c]);
  const target = `'local://${spare.directory}'`;
  for (const what of ['LOGS', 'DATABASE *']) await a.column(`BACKUP ${what} TO ${target}`);
  const [uuid] = await c.column('SELECT @@server_uuid');
  await c.end('SIGTERM');
  await recover(c, '--yes').fails(/has not lost its majority/);
  assert.equal(await problemsAt(a), `One of three nodes is down: ${c.address}.`);
  await a.column('INSERT INTO d.t VALUES (2)');
  await b.wipe();
  const outage = (...down: readonly Site[]): string =>
    `Two of three nodes are down, so the cluster has no quorum: ${down
      .map(({ address }) => address)
      .sort()
      .join(', ')}.`;
  await eventually(async () =>
    assert.deepEqual(((await (await a.get('/api/status')).json()) as Status).problems, [outage(b, c)]),
  );
  await a.wipe();

  const waiting = c.node();
  await waiting.prints(/PD is not responding/);
  for (const route of ['/', '/health']) assert.ok((await (await c.get(route)).text()).includes(outage(a, b)), route);
  assert.equal((await c.get('/health')).status, 503);
  assert.match(await (await c.get('/metrics')).text(), /^shoal_pd_leader 0/m);
  assert.equal(await problemsAt(c), outage(a, b));
  assert.doesNotMatch(waiting.output, /"stack"/);
  await c.end();

  await rename(c.directory, moved.directory);
  await recover(moved, '--addr', moved.address).fails(/To remove permanently: stores.*nothing was changed/s);
  await recover(moved, '--addr', moved.address, '--yes').prints(/abandoned stores/);
  await moved.end();
  await recover(moved, '--addr', moved.address, '--yes').succeeds();
  assert.match(await recover(moved, '--addr', moved.address, '--yes').succeeds(), /nothing to recover/);
  await moved.node().ready();
  await moved.column('INSERT INTO d.t VALUES (3)');
  assert.deepEqual(await moved.column('SELECT id FROM d.t'), [1, 3]);
  const [newUuid] = await moved.column('SELECT @@server_uuid');
  assert.notEqual(newUuid, uuid);
  assert.match(String(await moved.column('SELECT @@GLOBAL.gtid_executed')), new RegExp(`${newUuid}:1`));
  assert.deepEqual(await moved.column('SHOW BINARY LOGS'), ['binlog.000001', 'binlog.010001']);

  await eventually(async () => assert.match(await problemsAt(moved), /until you take a new backup/));
  assert.match(await new Run(['verify', spare.directory]).succeeds(), /abandoned its history after/);
  const restore = (name: string): Promise<unknown> =>
    moved.column(`RESTORE TABLE d.t AS d.${name} FROM ${target} RESTORED_TS = 'end'`);
  await assert.rejects(restore('abandoned'), /forked the history/);
  await moved.column(`BACKUP DATABASE * TO ${target}`);
  await moved.column('INSERT INTO d.t VALUES (4)');
  const token = await moved.token();
  await Promise.all([a, b].map((site) => site.node('--join', moved.address, '--token', token).ready()));
  await untilReplicated([a, b, moved]);
  await eventually(async () => assert.equal(await problemsAt(moved), ''));
  await restore('restored');
  assert.deepEqual(await a.column('SELECT id FROM d.restored'), [1, 3, 4]);
});

test('all nodes change their addresses and keep their history, and a PD member can be removed', async (context) => {
  const [a, b, c, d, e] = await openSites(context, { isSecure: true });
  await startThree([a, b, c]);
  const executed = await a.column('SELECT @@GLOBAL.gtid_executed');
  await Promise.all([a, b, c].map((site) => site.end()));
  // The last node takes the former address of the first.
  const moves = [
    [a, d],
    [b, e],
    [c, a],
  ] as const;
  await recover(a, '--move', `${a.address}=${b.address}`).fails(/two nodes would have the address/);
  await recover(a, '--move', `${d.address}=${e.address}`).fails(/no node has the address/);
  for (const [from, to] of moves) {
    await rename(from.directory, to.directory);
    await recover(to, '--move', moves.map((pair) => pair.map(({ address }) => address).join('=')).join()).succeeds();
  }
  await Promise.all([a, d, e].map((site) => site.node().ready()));
  await untilReplicated([a, d, e]);
  assert.deepEqual(await d.column('SELECT @@GLOBAL.gtid_executed'), executed);
  await eventually(async () => assert.equal(await problemsAt(d), ''));

  await e.end('SIGTERM');
  await a.ctl('member', 'remove', d.address).fails(/would lose its quorum/);
  await a.ctl('member', 'remove', e.address).succeeds();
  await a.column('INSERT INTO d.t VALUES (2)');
  assert.equal(JSON.parse(await a.ctl('members').succeeds()).length, 2);
});
