/** Tests the mistakes and accidents of joining a cluster, with real nodes. */

import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { flagsFor, prepareCertificates } from '../../../cli/playground/certificates.ts';
import { openSites } from './node-sites.ts';

const ROLES = 'SELECT COUNT(*) FROM information_schema.cluster_info';

test('a node that cannot join names the cause, and changes neither the cluster nor its own data', async (context) => {
  const [a, b, c, unused] = await openSites(context);
  await Promise.all([prepareCertificates(a.directory), prepareCertificates(unused.directory)]);
  const tls = flagsFor(a.directory, 'node');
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
    [['--join', a.address, ...flagsFor(unused.directory, 'node')], /cannot join through .*TLS failure/],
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
