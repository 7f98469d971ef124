/** What an operator and a client are told while a real cluster loses its quorum, and then PD. The tests run in order. */

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { createConnection } from 'mysql2/promise';
import type { Status } from '../../../dashboard/reports/api.ts';
import { type ClusterProcesses, type Member, startCluster } from '../../support/cluster-process.ts';
import { untilReplicated } from '../../support/cluster-view.ts';
import { DashboardClient } from './dashboard-client.ts';

const SHOAL = join(import.meta.dirname, '..', '..', '..', 'cli', 'shoal.cjs');

let cluster: ClusterProcesses;
let gateway: Member;

function basic(user: string, password: string): Record<string, string> {
  return { 'x-forwarded-for': '10.1.1.1', authorization: `Basic ${btoa(`${user}:${password}`)}` };
}

function openDashboard(): Promise<DashboardClient> {
  return DashboardClient.open(gateway.statusPort ?? 0, basic('watcher', 'w'));
}

async function statusWith(condition: string): Promise<Status> {
  const dashboard = await openDashboard();
  for (const endMs = Date.now() + 60_000; ; await delay(500)) {
    const status = await dashboard.view('status');
    if (status.problemDetails.some((one) => one.condition === condition)) return status;
    assert.ok(Date.now() < endMs, `${condition} is not among: ${status.problems.join(' ')}`);
  }
}

function ctlHealth(): Promise<readonly [exitCode: unknown, output: string]> {
  const words = [SHOAL, 'ctl', '--data-dir', cluster.pdDirectory, 'health'];
  return new Promise((resolve) => execFile(process.execPath, words, (error, out) => resolve([error?.code ?? 0, out])));
}

before(async () => {
  cluster = await startCluster({
    stores: 3,
    gateways: 1,
    tlsMode: () => 'require',
    environment: { SHOAL_BINLOG_MODE: 'off', SHOAL_HTTP_TRUSTED_PROXIES: '127.0.0.1' },
  });
  gateway = cluster.gateways[0] ?? assert.fail();
  await untilReplicated(cluster, 3);
  const client = await createConnection({ uri: gateway.url, multipleStatements: true });
  await client.query(`CREATE USER watcher IDENTIFIED BY 'w', other IDENTIFIED BY 'o'; GRANT PROCESS ON *.* TO watcher`);
  await client.end();
});

after(async () => {
  await Promise.all(cluster.members.map((member) => member.end('SIGKILL')));
  await rm(cluster.directory, { recursive: true });
});

test('without a quorum, every diagnostic names the affected region and stores', async () => {
  assert.deepEqual(await ctlHealth(), [0, 'The cluster is healthy.\n']);
  const lost = cluster.stores.slice(0, 2);
  await Promise.all(lost.map((store) => store.end('SIGKILL')));
  const message = /region \d+ on stores \d+, \d+ and \d+: stores \d+ and \d+ cannot be reached/;
  // Logins succeed for as long as the gateway's lease covers them.
  const keepLoggingIn = async (): Promise<void> => {
    for (const endMs = Date.now() + 10_000; Date.now() < endMs; await delay(200))
      (await createConnection(gateway.url)).destroy();
  };
  const refusal = assert.rejects(keepLoggingIn(), { errno: 1030, message });

  const { state, problems, problemDetails, members } = await statusWith('quorum-lost');
  assert.equal(state, 'unavailable');
  assert.match(problemDetails[0]?.remedy ?? '', /shoal ctl recover/);
  assert.deepEqual(members.map((member) => member.state).sort(), ['Down', 'Down', 'Up', 'Up', 'Up']);
  const [exitCode, output] = await ctlHealth();
  assert.equal(exitCode, 1);
  for (const text of [problems.join(' '), output]) {
    assert.match(text, /Without stores \d+ and \d+, there is no quorum in region \d+/);
    for (const { host, port } of lost) assert.ok(text.includes(`at ${host}:${port} is down`), text);
  }
  const metrics = await (await fetch(`http://127.0.0.1:${cluster.pd.statusPort}/metrics`)).text();
  assert.equal(metrics.match(/^shoal_health_problems\{condition="store-down",store="\d+"\} 1$/gm)?.length, 2);
  await refusal;
});

test('during an outage, viewing the dashboard needs PROCESS, and console logins fail with 503', async () => {
  const dashboard = await openDashboard();
  for (const headers of [basic('watcher', 'wrong'), basic('other', 'o'), basic('root', '')])
    assert.equal((await fetch(`${dashboard.url}api/status`, { headers })).status, 401);
  const { graphs } = await dashboard.view('history');
  for (const name of ['elections', 'sync', 'replicas'] as const) assert.ok(graphs[name].length > 0, name);
  await assert.rejects(dashboard.logIn('watcher', 'w'), /503 .*cannot read the accounts/);
});

test('the dashboard and ctl report an unreachable PD', async () => {
  await cluster.pd.end('SIGKILL');
  const [{ members }, [exitCode, output]] = await Promise.all([statusWith('pd-unavailable'), ctlHealth()]);
  assert.equal(members.length, 5);
  assert.equal(exitCode, 1);
  assert.match(output, /^pd-unavailable: /m);
});
