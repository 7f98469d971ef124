/** Clusters of real processes with the default credentials: renewal, the loss of the first node, and removal. */

import assert from 'node:assert/strict';
import { cpSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { realEnv } from '../../../base/index.ts';
import type { TlsMode } from '../../../base/rpc/index.ts';
import { membersAt } from '../../../pd/rpc/index.ts';
import { securityIn } from '../../support/cluster-access.ts';
import { startCluster } from '../../support/cluster-process.ts';
import { untilReplicated as untilClusterReplicated } from '../../support/cluster-view.ts';
import { runCtl } from '../../support/identical-binlogs.ts';
import { createAccounts, isBalanced, TransferClients } from '../../support/transfer-clients.ts';
import { eventually, query } from '../../upgrade/followers.ts';
import { openSites, startThree, untilReplicated } from '../node/node-sites.ts';

const TIMEOUT_MS = 5000;

test('certificates are renewed under load with no failed statement, also without the first node', async (context) => {
  const environment = { SHOAL_SECURITY_CERT_LIFETIME_S: '12' };
  const cluster = await startCluster({ nodes: 3, tlsMode: () => 'require', environment });
  context.after(() => cluster.stop('SIGKILL'));
  await untilClusterReplicated(cluster, 3);
  const [first, ...others] = cluster.nodes;
  assert.ok(first !== undefined);
  await createAccounts(first.url);
  await first.end('SIGTERM');
  const urls = others.map(({ url }) => url);
  const clients = new TransferClients({ urls, clients: 4, perConnection: 20 });
  context.after(() => clients.stop());
  const seen = others.map(() => new Set<string>());
  let inserts = 0;
  await query(urls[0]!, 'CREATE TABLE d.t (id INT PRIMARY KEY)');
  // The certificates that the nodes began with have expired after three renewals.
  while (seen.some(({ size }) => size < 4)) {
    for (const [at, { directory, url }] of others.entries()) {
      seen[at]?.add(readFileSync(join(directory, 'cluster-tls', 'member.pem'), 'utf8'));
      await query(url, `INSERT INTO d.t VALUES (${++inserts})`);
    }
  }
  await clients.stop();
  assert.ok(clients.transfers > 0);
  assert.deepEqual([...clients.surprises, ...clients.lost], []);
  // Its certificate has expired meanwhile, and all its connections are new.
  await first.start();
  assert.ok(await isBalanced(first.url));
  assert.deepEqual(await query(first.url, 'SELECT COUNT(*) AS n FROM d.t'), [{ n: inserts }]);
});

test('a node joins after the loss of the first one, whose removal locks it out across restarts', async (context) => {
  const [a, b, c, d, copy] = await openSites(context, { isSecure: true });
  await startThree([a, b, c]);
  const token = await a.token();
  await a.end();
  cpSync(join(a.directory, 'cluster-tls'), join(copy.directory, 'cluster-tls'), { recursive: true });
  const former = { ...realEnv, security: await securityIn(copy.directory) };
  await membersAt(b.address, former, TIMEOUT_MS);
  const fourth = d.node('--join', b.address, '--token', token);
  await fourth.ready();
  const settings = "SELECT CONCAT(`key`, value) FROM information_schema.cluster_config WHERE `key` LIKE 'security.%'";
  const shown = (await d.column(settings)).join();
  assert.match(shown, /tls-mode/);
  assert.ok(!shown.includes(token));
  if (process.platform === 'linux') assert.ok(!readFileSync(`/proc/${fourth.pid}/cmdline`, 'utf8').includes(token));

  await b.ctl('node', 'remove', a.address).succeeds();
  await untilReplicated([b, c, d]);
  await eventually(async () => assert.ok(!(await b.ctl('access').succeeds()).includes(a.address)));
  await Promise.all([b, c, d].map((site) => site.end()));
  // Without a quorum, only its own files can tell it of the removal.
  b.node();
  await eventually(async () => void (await b.get('/live')));
  await assert.rejects(membersAt(b.address, former, TIMEOUT_MS), /closed the connection after the handshake/);
  await Promise.all([c, d].map((site) => site.node().ready()));
  await a.node().fails(/was removed from the cluster/);
  rmSync(join(a.directory, 'cluster-tls'), { recursive: true });
  // Either PD refuses its store first, or PD's leader revokes it.
  await a.node('--join', b.address, '--token', await c.token()).fails(/permanently removed|was removed from/);
  await eventually(async () => assert.ok(!(await b.ctl('access').succeeds()).includes(a.address)));
  await a.wipe();
  await a.node('--join', b.address, '--token', token).fails(/a member was removed after it was created/);
  await a.node('--join', b.address, '--token', await c.token()).ready();
  assert.deepEqual(await a.column('SELECT id FROM d.t'), [1]);
});

test('a first node that has lost its directory creates no second cluster, and returns with a token', async (context) => {
  const [a, b, c] = await openSites(context, { isSecure: true });
  await startThree([a, b, c]);
  const before = await b.ctl('access').succeeds();
  await a.wipe();
  await a.node('--join', [a, b, c].map(({ address }) => address).join()).fails(/has a CA already/);
  await a.node().fails(/a running cluster .* expects one of its nodes/);
  await a.node('--join', b.address, '--token', await b.token()).ready();
  await untilReplicated([a, b, c]);
  const idsOf = (json: string): readonly string[] => (JSON.parse(json) as { id: string }[]).map(({ id }) => id);
  await eventually(async () => {
    const ids = idsOf(await b.ctl('access').succeeds());
    assert.deepEqual([ids.length, ids.filter((id) => idsOf(before).includes(id)).length], [3, 2]);
  });
});

test('every role joins with a token, and a revoked gateway exits', async (context) => {
  const counts = { drivers: 3, stores: 1, gateways: 2, binlogs: 1, columnars: 1 };
  const cluster = await startCluster({ ...counts, tlsMode: () => 'require' });
  context.after(() => cluster.stop('SIGKILL'));
  const { output } = await runCtl<readonly { id: string; role: string }[]>(cluster, 'access');
  assert.equal(
    output
      .map(({ role }) => role)
      .sort()
      .join(),
    'binlog,columnar,pd,pd,pd,sql,sql,store',
  );
  await runCtl(cluster, 'access', 'revoke', output.find(({ role }) => role === 'sql')?.id ?? '');
  await runCtl(cluster, 'member', 'remove', 'pd3');
  await runCtl(cluster, 'columnar-node', 'remove', cluster.columnars[0]?.address ?? '');
  await eventually(async () => {
    const ended = cluster.members.filter(({ isRunning }) => !isRunning).map(({ kind }) => kind);
    assert.deepEqual(ended, ['pd', 'sql', 'columnar']);
  });
  await query(cluster.gateways.find(({ isRunning }) => isRunning)?.url ?? '', 'CREATE DATABASE d');
});

test('a node of an open cluster needs --insecure, and three rounds with a token secure the cluster', async (context) => {
  const [a, b, c] = await openSites(context);
  const sites = [a, b, c] as const;
  await startThree(sites);
  assert.match(await (await a.get('/health')).text(), /insecure/);
  await eventually(async () => assert.match(await a.ctl('health').succeeds(), /The cluster is insecure/));
  for (const site of sites) site.isSecure = true;
  await b.end('SIGTERM');
  const files = readdirSync(b.directory, { recursive: true });
  await b.node().fails(/--insecure.*--tls-mode allow/);
  assert.deepEqual(readdirSync(b.directory, { recursive: true }), files);
  await b.node('--tls-mode', 'allow').ready();
  await a.end('SIGTERM');
  await a.node('--tls-mode', 'allow').fails(/has a CA already/);
  const token = await b.token();
  let rows = 1;
  for (const mode of ['allow', 'prefer', 'require']) {
    for (const site of mode === 'allow' ? [a, c] : sites) {
      await site.end('SIGTERM');
      for (const other of sites) if (other !== site) await other.column(`INSERT INTO d.t VALUES (${++rows})`);
      await site.node('--tls-mode', mode, '--token', token).ready();
      await untilReplicated(sites);
    }
    if (mode === 'prefer') await eventually(async () => assert.match(await a.ctl('health').succeeds(), /are insecure/));
  }
  assert.deepEqual(await c.column('SELECT COUNT(*) FROM d.t'), [rows]);
  await eventually(async () => assert.doesNotMatch(await a.ctl('health').succeeds(), /insecure/));
  await assert.rejects(membersAt(a.address, realEnv, TIMEOUT_MS), /needs a certificate/);
});

test('three rounds with tokens secure an open cluster of separate roles', async (context) => {
  let tlsMode: TlsMode | undefined;
  const cluster = await startCluster({ stores: 1, gateways: 1, binlogs: 1, tlsMode: () => tlsMode });
  context.after(() => cluster.stop('SIGKILL'));
  for (tlsMode of ['allow', 'prefer', 'require'] as const) {
    for (const member of cluster.members) {
      await member.end('SIGTERM');
      await member.start();
    }
    await query(cluster.gateways[0]?.url ?? '', `CREATE DATABASE with_${tlsMode}`);
  }
  for (const { address } of [cluster.pd, ...cluster.stores, ...cluster.binlogs])
    await assert.rejects(membersAt(address, realEnv, TIMEOUT_MS), /needs a certificate/);
});
