/** Tests the mistakes and accidents of joining a cluster, with real nodes. */

import assert from 'node:assert/strict';
import { cpSync, existsSync } from 'node:fs';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { issueCertificate, tlsFlags } from '../../../cli/certificates/certificate-directory.ts';
import { playgroundTlsFlags, prepareCertificates } from '../../../cli/playground/certificates.ts';
import { openSites } from './node-sites.ts';

const ROLES = 'SELECT COUNT(*) FROM information_schema.cluster_info';
const STORES = 'SELECT address FROM information_schema.tikv_store_status ORDER BY store_id';

test('a node that cannot join names the cause, and changes neither the cluster nor its own data', async (context) => {
  const [a, b, c, unused] = await openSites(context);
  await Promise.all([prepareCertificates(a.directory), prepareCertificates(unused.directory)]);
  const tls = playgroundTlsFlags(a.directory, 'node');
  await Promise.all([a.node(...tls).ready(), b.server().ready()]);
  await b.column('CREATE DATABASE own');
  await b.end();
  await b.node('--join', a.address, ...tls).fails(/holds the data of a single server/);
  await b.node('--join', `${a.address},${b.address}`, ...tls).fails(/belongs to cluster \d+, but the data directory/);
  await b.server().ready();
  await b.column('USE own');
  await b.end();

  for (const [flags, cause] of [
    [['--join', a.address], /cannot join through .*TLS/],
    [['--join', a.address, ...playgroundTlsFlags(unused.directory, 'node')], /cannot join through .*TLS failure/],
    [['--join', a.address, '--advertise-addr', unused.address, ...tls], /cannot reach the node's address/],
    [['--join', unused.address, ...tls], /cannot join through .*ECONNREFUSED/],
    [tls, /cannot join through .*ECONNREFUSED/],
  ] as const) {
    await c.node(...flags).prints(cause);
    await c.end();
  }
  await c.server().fails(/belongs to a node of a cluster/);
  assert.deepEqual(await a.column(ROLES), [4]);
});

test('a node whose --join is a MySQL port says which address to give instead', async (context) => {
  const [a, b] = await openSites(context);
  await a.server().ready();
  await prepareCertificates(a.directory);
  const [port] = await a.column('SELECT @@port');
  for (const tls of [[], playgroundTlsFlags(a.directory, 'node')]) {
    await b.node('--join', `127.0.0.1:${port}`, ...tls).prints(/takes the --addr of a node, not its MySQL/);
    await b.end();
  }
});

test('if the certificate of a node is for another host, the error names the host that is missing from it', async (context) => {
  const [a, { directory }] = await openSites(context);
  await issueCertificate(directory, { kind: 'ca', name: 'ca' });
  await issueCertificate(directory, { kind: 'node', name: 'node', hosts: ['other.example'] });
  await a.node(...tlsFlags(directory, 'node')).prints(/not issued for 127\.0\.0\.1; create one with/);
});

test('a copy of a data directory cannot join the cluster of its original', async (context) => {
  const [a, copy] = await openSites(context);
  await a.server().ready();
  await a.end('SIGTERM');
  cpSync(a.directory, copy.directory, { recursive: true });
  await a.node().ready();
  await copy.node('--join', `${a.address},${copy.address}`).fails(/is a copy .* other PD members/);
  assert.ok(!existsSync(`${copy.directory}/NODE`));
  await copy.node().ready();
  await copy.end('SIGTERM');
  await copy.node('--join', a.address).fails(/is a copy .* other PD members/);
  assert.deepEqual(await a.column(STORES), [a.address]);
});

test('a copy of a running node is refused even if the copy omits the placement driver data', async (context) => {
  const [a, b, copy] = await openSites(context);
  await Promise.all([a.node().ready(), b.node('--join', a.address).ready()]);
  await b.end('SIGTERM');
  cpSync(b.directory, copy.directory, { recursive: true, filter: (path) => path !== `${b.directory}/pd` });
  await b.node().ready();
  await copy.node().fails(/is a copy .* still runs at its former address/);
  assert.deepEqual(await a.column(STORES), [a.address, b.address]);
});

test('a node that is killed at each step of joining resumes without --join', async (context) => {
  const [a, b] = await openSites(context);
  await a.node().ready();
  for (const file of ['NODE', 'raft', 'STORE', 'pd', 'pd/member', 'binlog']) {
    b.node(...(file === 'NODE' ? ['--join', a.address] : []));
    for (let polls = 0; !existsSync(`${b.directory}/${file}`); await sleep(5)) assert.ok(polls++ < 12_000, file);
    await b.end();
  }
  await b.node().ready();
  assert.deepEqual(await b.column(ROLES), [8]);
});
