/** Tests the launcher of TiKV with shell scripts in place of its programs. `test/tikv/` runs the real ones. */

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { parse } from 'smol-toml';
import { checkTikvNodes, fatalErrorOf, spawnTikvNode, untilTikvServes } from '../../cli/playground/tikv/launch.ts';
import { planTikv, type TikvNode } from '../../cli/playground/tikv/nodes.ts';
import { findTikvPrograms } from '../../cli/playground/tikv/programs.ts';
import { freePorts } from '../support/free-ports.ts';

const root = mkdtempSync(join(tmpdir(), 'shoal "launcher" '));
after(() => rmSync(root, { recursive: true }));

/** Plans one PD member and one store, whose programs both run the script. */
async function nodesOf(name: string, script: string): Promise<[TikvNode, TikvNode]> {
  const directory = join(root, name);
  mkdirSync(directory, { recursive: true });
  for (const program of ['pd-server', 'tikv-server'])
    writeFileSync(join(directory, program), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  const [port = 0, peer = 0, store = 0, status = 0] = await freePorts(4);
  const pd = [{ name: 'pd-1', port, secondPort: peer }];
  const stores = [{ name: 'store-1', port: store, secondPort: status, labels: 'zone=a' }];
  const layout = { programs: findTikvPrograms(directory), directory, pd, stores };
  return planTikv(layout) as [TikvNode, TikvNode];
}

function playground(...args: readonly string[]): string {
  const main = join(import.meta.dirname, '..', '..', 'cli', 'shoal.cjs');
  const options = { encoding: 'utf8', env: { PATH: root }, timeout: 60_000 } as const;
  const { status, stderr } = spawnSync(process.execPath, [main, 'playground', ...args], options);
  assert.equal(status, 1, stderr);
  return stderr;
}

test('without the TiKV and PD binaries, the playground says where to get them', () => {
  assert.match(
    playground('--tikv', '--data-dir', join(root, 'none')),
    /no executable pd-server or tikv-server in the PATH.*tiup install/s,
  );
});

test('the TiKV and PD processes are configured to listen on loopback, with telemetry off', async () => {
  const nodes = await nodesOf('settings', 'exit 0');
  await Promise.all(nodes.map((node) => once(spawnTikvNode(node), 'close')));
  const [pd, store] = nodes.map(({ configFile }) =>
    JSON.parse(JSON.stringify(parse(readFileSync(configFile, 'utf8')))),
  );
  assert.equal(pd.dashboard['enable-telemetry'], false);
  assert.equal(store.storage['data-dir'], join(nodes[1].directory, 'data'));
  assert.deepEqual(store.server.labels, { zone: 'a' });
  for (const address of [pd['client-urls'], pd['peer-urls'], store.server.addr, store.server['status-addr']])
    assert.match(address, /^(http:\/\/)?127\.0\.0\.1:\d+$/);
});

test('an existing data directory refuses a switch to or from TiKV, and changed PD peer URLs', async () => {
  const [pd] = await nodesOf('used', 'exit 0');
  await once(spawnTikvNode(pd), 'close');
  await checkTikvNodes([pd]);
  await assert.rejects(checkTikvNodes(await nodesOf('used', 'exit 0')), /same --base-port and --tls/);
  assert.match(playground('--data-dir', join(root, 'used')), /holds the data of TiKV; add --tikv/);
  assert.match(playground('--tikv', '--pd=3', '--data-dir', join(root, 'used')), /number of PD members stays 1/);
  rmSync(pd.configFile);
  assert.match(playground('--tikv', '--data-dir', join(root, 'used')), /Shoal's own stores; omit --tikv/);
});

test('a port that is in use is refused before anything starts', async (context) => {
  const server = createServer().listen(0, '127.0.0.1');
  context.after(() => server.close());
  await once(server, 'listening');
  const [pd] = await nodesOf('busy', 'exit 0');
  await assert.rejects(
    checkTikvNodes([{ ...pd, port: (server.address() as AddressInfo).port }]),
    /pd-1 cannot use port/,
  );
});

test('a node that fails to start has the reason in its log', async () => {
  const [, store] = await nodesOf('failing', "echo '[now] [FATAL] too few files' > tikv.log; exit 1");
  assert.equal(await untilTikvServes(store, spawnTikvNode(store)), false);
  assert.equal(fatalErrorOf(store), '[now] [FATAL] too few files');
});

test('a node is killed when its standard input closes, as it does when the playground dies', async () => {
  const [pd] = await nodesOf('orphan', 'exec sleep 600');
  const child = spawnTikvNode(pd);
  child.stdin?.end();
  assert.deepEqual(await once(child, 'close'), [null, 'SIGKILL']);
});
