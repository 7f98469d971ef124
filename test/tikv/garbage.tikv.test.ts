/** Checks that garbage collection frees disk space on TiKV. The gateway runs in this process, to shorten its timers. */

import assert from 'node:assert/strict';
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { BinaryWriter, WireType } from '@bufbuild/protobuf/wire';
import { Client, credentials } from '@grpc/grpc-js';
import { pause, ResourceStack, realEnv } from '../../base/index.ts';
import { GrpcPdClient } from '../../pd/rpc/index.ts';
import { openClusterStorage } from '../../tikv-lite/index.ts';
import { GrpcStoreClient } from '../../tikv-lite/server/index.ts';
import { SqlHarness } from '../sql/support/sql-harness.ts';
import { type ClusterProcesses, type Member, startCluster } from '../support/cluster-process.ts';
import { TIKV_STORES } from '../support/tikv.ts';

const ROWS = 250;
const ROW_BYTES = 8192;
const TABLE_BYTES = ROWS * ROW_BYTES;
/** Random bytes, which TiKV cannot compress. */
const VALUE = `CONCAT(${new Array(ROW_BYTES / 1024).fill('RANDOM_BYTES(1024)').join()})`;
const LIMIT_MS = 300_000;
const { clock, timers, random } = realEnv;

/** TiKV removes old versions when it compacts. This requests a compaction now, as `tikv-ctl compact` does. */
async function compact({ host, port }: Member): Promise<void> {
  const [KV_DATABASE, FORCE_BOTTOMMOST] = [1, 1];
  const client = new Client(`${host}:${port}`, credentials.createInsecure(), { 'grpc.enable_http_proxy': 0 });
  const call = promisify((request: Uint8Array, done: (error: Error | null) => void) =>
    client.makeUnaryRequest('/debugpb.Debug/Compact', Buffer.from, (bytes) => bytes, request, done),
  );
  try {
    for (const family of ['write', 'default']) {
      const request = new BinaryWriter();
      request.tag(1, WireType.Varint).uint32(KV_DATABASE).tag(2, WireType.LengthDelimited).string(family);
      await call(request.tag(5, WireType.Varint).uint32(1).tag(6, WireType.Varint).uint32(FORCE_BOTTOMMOST).finish());
    }
  } finally {
    client.close();
  }
}

/** Returns the size of each store's SST files after a compaction. */
function compactedSizes({ stores, directory }: ClusterProcesses): Promise<readonly number[]> {
  return Promise.all(
    stores.map(async (store) => {
      await compact(store);
      const folder = join(directory, store.name, 'data', 'db');
      const files = readdirSync(folder).filter((name) => name.endsWith('.sst'));
      return files.reduce((sum, name) => sum + (statSync(join(folder, name), { throwIfNoEntry: false })?.size ?? 0), 0);
    }),
  );
}

test('the space of old versions, deleted rows and dropped tables is reclaimed', async (context) => {
  const opened = new ResourceStack();
  context.after(() => opened.close());
  const cluster = opened.add(await startCluster({ stores: TIKV_STORES, gateways: 0 }), (it) => it.stop());
  const endpoints = [`${cluster.pd.host}:${cluster.pd.port}`];
  const pd = opened.add(await GrpcPdClient.connect({ endpoints, clock, timers }), (it) => it.close());
  const stores = opened.add(new GrpcStoreClient({ pd, clock, timers }), (it) => it.close());
  let isHeld = true;
  const heldTs = await pd.getTs();
  const gc = { intervalMs: 2000, lifeMs: 5000, neededAfter: () => (isHeld ? heldTs : undefined) };
  const safePointTimes = { pollMs: 1000, leaseMs: 60_000, graceMs: 2000 };
  const options = { pd, stores, clock, timers, random, isTikv: true, gc, safePointTimes };
  const storage = opened.add(openClusterStorage(options), (it) => it.close());
  const sql = opened.add(await SqlHarness.open(storage, realEnv, {}, { isShared: true }), (it) => it.close());
  await sql.query('CREATE DATABASE d');
  for (const table of ['updated', 'deleted', 'dropped']) {
    await sql.query(`CREATE TABLE d.${table} (id INT PRIMARY KEY, v BLOB)`);
    await sql.query(`INSERT INTO d.${table}
      WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ${ROWS}) SELECT i, ${VALUE} FROM n`);
  }
  for (const change of [`UPDATE d.updated SET v = ${VALUE}`, 'DELETE FROM d.deleted', 'DROP TABLE d.dropped'])
    await sql.query(change);
  const { rows: checksum } = await sql.query('CHECKSUM TABLE d.updated');
  const before = await compactedSizes(cluster);
  assert.ok(Math.max(...before) > 4 * TABLE_BYTES, `a compaction alone keeps all versions: ${before}`);

  isHeld = false;
  for (const endMs = clock.monotonicMs() + LIMIT_MS; ;) {
    await pause(timers, 10_000);
    const sizes = await compactedSizes(cluster);
    if (Math.max(...sizes) < 1.5 * TABLE_BYTES) break;
    assert.ok(clock.monotonicMs() < endMs, `the stores still have ${sizes} bytes, for ${TABLE_BYTES} of live rows`);
  }
  assert.deepEqual((await sql.query('CHECKSUM TABLE d.updated')).rows, checksum);
});
