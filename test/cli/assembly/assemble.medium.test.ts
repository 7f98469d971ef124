/** Tests that any description of a process can be built, and that a single server loads no code of a cluster. */

import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { createLogger, realEnv } from '../../../base/index.ts';
import { assemble } from '../../../cli/assembly/assemble.ts';
import type { ProcessDescription, RoleName } from '../../../cli/assembly/description.ts';
import { describeProcess } from '../../../cli/assembly/presets.ts';
import type { RunningProcess } from '../../../cli/assembly/process.ts';
import { configSchema } from '../../../cli/config.ts';
import { memorySettings } from '../../../cli/memory-settings.ts';
import { freePorts } from '../../support/free-ports.ts';
import { startRole } from '../../support/role-process.ts';
import { eventually, query } from '../../upgrade/followers.ts';

async function temporaryDirectory(context: TestContext): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), 'shoal-assembly-'));
  context.after(() => rm(directory, { recursive: true, force: true }));
  return directory;
}

async function assembleNodeWith(context: TestContext, roles: readonly RoleName[]): Promise<RunningProcess> {
  const [port, sqlPort] = await freePorts(2);
  const server = { 'data-dir': await temporaryDirectory(context), 'sql-port': sqlPort, 'status-port': 0 };
  const settings = { server, node: { addr: `127.0.0.1:${port}` }, security: { insecure: true } };
  const node = describeProcess('start', configSchema.parse(settings));
  const description: ProcessDescription = { ...node, roles, peers: { kind: 'pd', endpoints: [] } };
  const log = createLogger({ level: 'error' });
  const { config, memory } = memorySettings(description, realEnv.host, log);
  return assemble(description, { env: { ...realEnv, host: memory.host }, config, log, memory });
}

test('the roles of all separate commands run in one process, on one gRPC port', async (context) => {
  const running = await assembleNodeWith(context, ['pd', 'store', 'binlog', 'columnar', 'gateway']);
  try {
    const ports = Object.fromEntries(running.listeners.map(({ role, address }) => [role, address.port]));
    assert.deepEqual(Object.keys(ports), ['sql', 'status', 'node']);
    const column = async (sql: string): Promise<unknown[]> =>
      (await query(`mysql://root@127.0.0.1:${ports['sql']}`, sql)).map((row) => Object.values(row)[0]);
    await query(`mysql://root@127.0.0.1:${ports['sql']}`, 'CREATE DATABASE d');
    assert.match(String(await column('SELECT @@GLOBAL.gtid_executed')), /:1$/);
    const onPort = `SELECT type FROM information_schema.cluster_info WHERE instance LIKE '%:${ports['node']}' ORDER BY 1`;
    await eventually(async () => assert.deepEqual(await column(onPort), ['binlog', 'pd', 'tiflash', 'tikv']));
  } finally {
    await running.close();
  }
});

test('the status port of a process shows all its roles', async (context) => {
  const running = await assembleNodeWith(context, ['pd', 'store', 'binlog', 'columnar']);
  try {
    const port = running.listeners.find(({ role }) => role === 'status')?.address.port;
    const get = (route: string): Promise<Response> => fetch(`http://127.0.0.1:${port}${route}`);
    assert.equal((await get('/health')).status, 200);
    const status = (await (await get('/status')).json()) as object;
    for (const field of ['members', 'store', 'binlog', 'columnar', 'mutualTls', 'timeZoneData'])
      assert.ok(field in status, field);
    const metrics = await (await get('/metrics')).text();
    for (const name of ['shoal_pd_leader', 'shoal_store_leaders', 'shoal_columnar_copies'])
      assert.match(metrics, new RegExp(`^${name} \\d`, 'm'));
  } finally {
    await running.close();
  }
});

test('a role that lacks what it needs names it', async (context) => {
  await assert.rejects(assembleNodeWith(context, ['node-binlog']), /node-binlog needs 'node'/);
});

test('a single server loads neither gRPC nor the roles of a cluster', async (context) => {
  const directory = await temporaryDirectory(context);
  const [preload, list] = [join(directory, 'list-modules.cjs'), join(directory, 'modules.json')];
  await writeFile(
    preload,
    `process.on('exit', () => require('node:fs').writeFileSync(${JSON.stringify(list)}, JSON.stringify(Object.keys(require.cache))));`,
  );
  const flags = ['--data-dir', join(directory, 'data'), '--sql-port', '0', '--status-port', '0'];
  await (await startRole('start', flags, { nodeArguments: ['--require', preload] })).end('SIGTERM');
  const chunks = (JSON.parse(await readFile(list, 'utf8')) as string[]).filter((path) =>
    /program.[^/\\]+\.js$/.test(path),
  );
  const maps = await Promise.all(chunks.map((path) => readFile(`${path}.map`, 'utf8').catch(() => '{"sources":[]}')));
  const sources = maps.flatMap((map) => (JSON.parse(map) as { sources: string[] }).sources);
  assert.ok(sources.some((path) => path.endsWith('cli/roles/standalone.ts')));
  const ofCluster = /@grpc|cli\/(roles\/(?!standalone)|supervisor\/|assembly\/(network|role-server))/;
  assert.deepEqual(
    sources.filter((path) => ofCluster.test(path)),
    [],
  );
});
