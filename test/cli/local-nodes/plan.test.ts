/** Tests how the settings and the data directory determine a server's local nodes. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { defined, MemoryDisk } from '../../../base/index.ts';
import { configSchema } from '../../../cli/config.ts';
import { readLayout, writeTopology } from '../../../cli/data-directory/layout.ts';
import { type LocalNodePlan, planLocalNodes } from '../../../cli/local-nodes/plan.ts';
import { resolveTopology } from '../../../cli/local-nodes/topology.ts';

async function start(disk: MemoryDisk, server: object, node: object = {}): Promise<readonly LocalNodePlan[]> {
  const config = configSchema.parse({ server: { 'data-dir': '/d', ...server }, node });
  await disk.makeDirectory('/d/pd');
  const layout = await readLayout(disk, '/d');
  const topology = defined(resolveTopology(config, layout), 'the server has local nodes');
  const plans = planLocalNodes(config, layout, topology, 1000);
  await disk.replaceFile('/d/pd/member', Buffer.from('{}'));
  await writeTopology(disk, '/d', topology);
  return plans;
}

function ownPorts(plans: readonly LocalNodePlan[]): readonly (number | false)[] {
  return plans.map(({ hasOwnPort, config }) => hasOwnPort && config.server['sql-port']);
}

test('conflicting settings are refused with an error that names the flag', async () => {
  for (const [server, node, message] of [
    [{ stores: 2 }, {}, /--cores cannot be combined with --stores/],
    [{ memory: true }, {}, /--memory/],
    [{ 'sql-port': 0 }, {}, /fixed ports/],
    [{ 'sql-port': 65_500 }, {}, /100 consecutive ports/],
    [{ 'status-port': 4099 }, {}, /--status-port 4099/],
    [{}, { addr: 'a:3999' }, /overlap/],
    [{}, { addr: 'a:65535' }, /fixed port from 1/],
  ] as const)
    await assert.rejects(start(new MemoryDisk(), { cores: 2, ...server }, node), message);
});

test('a directory remembers its nodes, its shared port and its cluster', async () => {
  const disk = new MemoryDisk();
  assert.deepEqual(ownPorts(await start(disk, { stores: 2, gateways: 3 })), [4000, 4001, 4002]);
  assert.deepEqual(ownPorts(await start(disk, { stores: 2 })), [4000, false, false]);
  await start(disk, { cores: 3 });
  assert.deepEqual(ownPorts(await start(disk, {})), [false, false, false]);
  await assert.rejects(start(disk, { 'hold-upgrade': true }, { addr: 'a:1' }), /cannot be rolled back/);
  await start(disk, {}, { addr: 'a:1' });
  await assert.rejects(start(disk, {}), /belongs to a cluster/);
  await disk.replaceFile('/d/LOCAL_NODES', Buffer.from('{'));
  await assert.rejects(start(disk, {}), /LOCAL_NODES is damaged/);
});

test('a lower number of cores or stores removes nodes, but not while an upgrade is held or a cluster is started', async () => {
  const disk = new MemoryDisk();
  await start(disk, { stores: 3, gateways: 4 });
  await assert.rejects(start(disk, { cores: 2, 'hold-upgrade': true }), /finish the upgrade before you lower/);
  await assert.rejects(start(disk, { cores: 2 }, { addr: 'a:1' }), /in a start without this flag first/);
  assert.deepEqual(ownPorts(await start(disk, { stores: 2 })), [4000, false]);
  assert.deepEqual(ownPorts(await start(disk, { cores: 1 })), [false]);
  assert.deepEqual(ownPorts(await start(disk, {})), [false]);
});

test('the most nodes and gateways have distinct ports', async () => {
  const plans = await start(new MemoryDisk(), { stores: 20, gateways: 10 });
  const ports = plans.flatMap(({ config: { server, node } }) => [
    server['sql-port'],
    server['status-port'],
    Number(node.addr.split(':')[1]),
  ]);
  assert.equal(new Set(ports).size, 10 + 20 + 20);
});
