/** A process refuses a cluster with TiDB's data or another API version. With `TEST_TIKV_DIR`, the cluster is TiKV. */

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { createLogger, type Key, keyOf, ResourceStack, realEnv } from '../../base/index.ts';
import { debugpb, GrpcServer, kvrpcpb } from '../../base/rpc/index.ts';
import { detectTikv } from '../../cli/roles/detect-tikv.ts';
import { GrpcPdClient } from '../../pd/rpc/index.ts';
import { openClusterStorage, type Storage } from '../../tikv-lite/index.ts';
import { GrpcStoreClient } from '../../tikv-lite/server/index.ts';
import { type ClusterProcesses, startCluster, TIKV_ONLY } from '../support/cluster-process.ts';
import { freePorts } from '../support/free-ports.ts';

const SHOAL = join(import.meta.dirname, '..', '..', 'cli', 'shoal.cjs');
/** The key under which TiDB stores its bootstrap version. */
const BOOTSTRAP_KEY = 'mBootstra\xffpKey\0\0\0\0\xfb\0\0\0\0\0\0\0s' as Key;
const { clock, timers, random } = realEnv;
const logger = createLogger({ level: 'silent' });

const opened = new ResourceStack();
let cluster: ClusterProcesses;
let pd: GrpcPdClient;
let storage: Storage;

before(async () => {
  cluster = opened.add(await startCluster({ stores: 1, gateways: 0, environment: TIKV_ONLY }), (it) => it.stop());
  const endpoints = [`${cluster.pd.host}:${cluster.pd.port}`];
  pd = opened.add(await GrpcPdClient.connect({ endpoints, clock, timers }), (it) => it.close());
  const stores = opened.add(new GrpcStoreClient({ pd, clock, timers }), (it) => it.close());
  storage = opened.add(openClusterStorage({ pd, stores, clock, timers, random, isTikv: true }), (it) => it.close());
});

after(() => opened.close());

async function put(key: Key): Promise<void> {
  const transaction = storage.begin(await storage.currentTs(), { mode: 'optimistic', maxMemoryBytes: 1 << 20 });
  transaction.put(key, Buffer.from('220'));
  await transaction.commit();
}

function detect(client = pd): Promise<boolean> {
  return detectTikv({ pd: client, clock, timers, random, security: undefined, logger });
}

/** Detects the cluster with one more store in PD's list, which only reports its API version. */
async function detectWithApi(apiVersion: kvrpcpb.APIVersion): Promise<boolean> {
  const server = opened.add(new GrpcServer({ logger }), (it) => it.close());
  const unused = (): never => assert.fail('only GetStoreInfo is called');
  server.add(debugpb.DebugDefinition, {
    getStoreInfo: () => debugpb.GetStoreInfoResponse.create({ apiVersion }),
    getClusterInfo: unused,
    checkRegionConsistency: unused,
  });
  const { host, port } = await server.listen({ host: '127.0.0.1', port: 0 });
  const client = await GrpcPdClient.connect({ endpoints: [pd.leaderAddress], clock, timers });
  const stores = await pd.getAllStores();
  client.getAllStores = async () => [...stores, { ...stores[0]!, address: `${host}:${port}` }];
  return await detect(opened.add(client, (it) => it.close()));
}

test('an empty TiKV cluster is accepted only if it uses storage API version 1', async () => {
  assert.equal(await detect(), true);
  await assert.rejects(detectWithApi(kvrpcpb.APIVersion.V2), /uses API V2, but Shoal needs storage.api-version = 1/);
  await assert.rejects(detectWithApi(kvrpcpb.APIVersion.V1TTL), /uses API V1TTL.*enable-ttl = false/);
});

test('SQL, binlog and columnar servers refuse a cluster that holds TiDB data, and write nothing', async () => {
  await put(BOOTSTRAP_KEY);
  for (const role of ['sql', 'binlog', 'columnar']) {
    const [port] = await freePorts(1);
    const listen = role === 'sql' ? `--sql-port=${port}` : `--addr=127.0.0.1:${port}`;
    const flags = [
      `--pd=${pd.leaderAddress}`,
      '--insecure',
      listen,
      '--status-port=0',
      `--data-dir=${join(cluster.directory, role)}`,
    ];
    const [code, output] = await new Promise<[unknown, string]>((resolve) =>
      execFile(process.execPath, [SHOAL, role, ...flags], { timeout: 60_000 }, (error, _, text) =>
        resolve([error?.code, text]),
      ),
    );
    assert.equal(code, 1, output);
    assert.match(output, /^shoal: this TiKV cluster holds TiDB's data/m);
  }
  const scanner = storage.snapshot(await storage.currentTs()).scan({ start: keyOf('a'), end: keyOf('z') }, {});
  assert.deepEqual(
    (await scanner.next(10)).map(({ key }) => key),
    [BOOTSTRAP_KEY],
  );
  scanner.close();
  assert.deepEqual(await pd.gcBarriers(), []);
});

test('a cluster that Shoal has used before still opens', async () => {
  await put(keyOf('mshoal:server-uuid'));
  assert.equal(await detect(), true);
  assert.equal(await detectWithApi(kvrpcpb.APIVersion.V2), true);
});
