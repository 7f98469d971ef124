/** Tests how a node decides to start, from its settings and its directory. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemoryDisk } from '../../../base/index.ts';
import { type Config, configSchema } from '../../../cli/config.ts';
import type { DirectoryState } from '../../../cli/data-directory/claim-directory.ts';
import { readRecord, writeRecord } from '../../../cli/data-directory/node-record.ts';
import { checkNodeSettings, gatewayHost } from '../../../cli/node/settings.ts';
import { planStart } from '../../../cli/node/start-plan.ts';
import { refuseNodeDirectory } from '../../../tikv-lite/index.ts';

const EMPTY: DirectoryState = { record: undefined, storeClusterId: undefined, pd: 'none' };
const SINGLE: DirectoryState = { record: undefined, storeClusterId: 7n, pd: 'single-server' };

function config(node: object = {}, server: object = {}): Config {
  return configSchema.parse({ node: { addr: 'a:1', ...node }, server });
}

test('invalid node settings are refused with an error that names the flag to change', () => {
  for (const [given, message] of [
    [config({ addr: '', join: 'b:1' }), /--join requires --addr/],
    [config({ addr: '0.0.0.0:1' }), /--advertise-addr/],
    [config({ 'advertise-addr': '[::]:1' }), /--advertise-addr/],
    [config({ addr: 'a:0' }), /fixed port/],
    [config({ join: 'b:99999' }), /fixed port/],
    [config({ addr: 'a:4000' }), /--sql-port/],
    [config({}, { memory: true }), /--memory/],
  ] as const)
    assert.throws(() => checkNodeSettings(given, {}), message);
});

test('a single server accepts cluster settings in its config file, but refuses cluster node flags', () => {
  const shared = configSchema.parse({ pd: { join: 'b:1' }, store: { addr: 'a:1', labels: 'zone=z' } });
  checkNodeSettings(shared, {});
  assert.throws(() => checkNodeSettings(shared, { labels: 'zone=z' }), /--labels requires --addr/);
});

test('a SQL server that listens on 0.0.0.0 is listed under the advertised host of its node', () => {
  assert.equal(gatewayHost(config({ addr: '0.0.0.0:1', 'advertise-addr': 'a:1' }, { host: '0.0.0.0' })), 'a');
  assert.equal(gatewayHost(config({}, { host: 'front' })), 'front');
});

test('an empty node creates a cluster only if it was never told to join one', () => {
  assert.equal(planStart(config(), EMPTY).kind, 'create');
  assert.equal(planStart(config({ join: 'a:1,b:1' }), EMPTY).kind, 'join');
  const interrupted = { ...EMPTY, record: { address: 'a:1', peers: ['b:1'] } };
  assert.deepEqual(planStart(config(), interrupted), { kind: 'join', clusterId: undefined, peers: ['b:1'] });
  assert.deepEqual(planStart(config({ join: 'c:1' }), interrupted).peers, ['c:1']);
});

test('a standalone server can restart as a cluster node, but not to join another cluster or with --hold-upgrade', () => {
  assert.equal(planStart(config(), SINGLE).kind, 'grow');
  assert.equal(planStart(config({ join: 'b:1,a:1' }), SINGLE).kind, 'grow');
  assert.throws(() => planStart(config({ join: 'b:1' }), SINGLE), /data of a single server/);
  assert.throws(() => planStart(config({}, { 'hold-upgrade': true }), SINGLE), /cannot be rolled back/);
  assert.throws(() => planStart(config(), { ...SINGLE, pd: 'none' }), /not its PD/);
});

test('a restarted node uses its saved peers, and may change address unless it runs one of several placement drivers', () => {
  const record = { address: 'old:1', clusterId: '7', peers: ['old:1', 'b:1'] };
  assert.deepEqual(planStart(config(), { ...EMPTY, record }), { kind: 'resume', clusterId: 7n, peers: ['b:1'] });
  assert.throws(() => planStart(config(), { ...SINGLE, record, pd: 'member' }), /cannot change its address/);
  assert.equal(
    planStart(config(), { ...SINGLE, record: { ...record, peers: ['old:1'] }, pd: 'member' }).kind,
    'resume',
  );
});

test('a single server refuses the directory of a cluster node, and a damaged NODE file is an error', async () => {
  const disk = new MemoryDisk();
  await disk.makeDirectory('/d');
  await writeRecord(disk, '/d', { address: 'a:1', peers: ['b:1'] });
  assert.deepEqual((await readRecord(disk, '/d'))?.peers, ['b:1']);
  await assert.rejects(refuseNodeDirectory(disk, '/d'), /--addr/);
  await disk.replaceFile('/d/NODE', Buffer.from('{}'));
  await assert.rejects(readRecord(disk, '/d'), /damaged/);
});
