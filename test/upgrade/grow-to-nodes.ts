/**
 * `npm run test:growth [-- --checkout DIRECTORY]`
 *
 * Grows a single server of Shoal 0.8.0 into three nodes with TLS, under load and with a MySQL replica attached, and then
 * kills the first node. That release is built from this repository's history, or taken from a built checkout.
 */

import assert from 'node:assert/strict';
import { mkdir, readFile } from 'node:fs/promises';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { realEnv } from '../../base/index.ts';
import { callOnce, debugpb } from '../../base/rpc/index.ts';
import { GrpcPdClient } from '../../pd/rpc/index.ts';
import { openSites, type Site, untilReplicated } from '../cli/node/node-sites.ts';
import { securityIn } from '../support/cluster-access.ts';
import { buildVersion, EARLIER_VERSIONS } from './earlier-versions.ts';
import { eventually, Followers, query } from './followers.ts';
import { follow, startReplica } from './mysql-replica.ts';

const { values: flags } = parseArgs({ options: { checkout: { type: 'string' } } });
const WRITE_INTERVAL_MS = 200;

async function oldCheckout(directory: string): Promise<string> {
  if (flags.checkout !== undefined) return flags.checkout;
  await mkdir(directory);
  await buildVersion(EARLIER_VERSIONS.find(({ commit }) => commit === '60241362') ?? assert.fail(), directory);
  return directory;
}

/** Inserts rows through every node that responds, with an account of the old server. */
class Load {
  readonly acknowledged: number[] = [];
  readonly #writers: readonly Promise<void>[];
  #lastId = 0;
  #isStopped = false;

  constructor(sites: readonly Site[]) {
    this.#writers = sites.map(({ url }) => this.#write(url.replace('root', 'app:secret')));
  }

  async #write(url: string): Promise<void> {
    for (; !this.#isStopped; await sleep(WRITE_INTERVAL_MS)) {
      const id = ++this.#lastId;
      const [result] = await Promise.allSettled([query(url, `INSERT INTO d.t VALUES (${id}, ${id})`)]);
      if (result.status === 'fulfilled') this.acknowledged.push(id);
    }
  }

  progresses(): Promise<void> {
    const goal = this.acknowledged.length + 20;
    return eventually(async () => assert.ok(this.acknowledged.length >= goal, 'writes are acknowledged'));
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await Promise.all(this.#writers);
  }
}

/** Moves the GC safe point to the present, so that new nodes cannot generate the earlier binlog themselves. */
async function collectGarbage({ address, directory }: Site): Promise<void> {
  const links = { ...realEnv, address, security: await securityIn(directory) };
  const pd = await GrpcPdClient.connect({ ...links, endpoints: [address] });
  try {
    const ts = await pd.getTs();
    await eventually(async () => {
      // The gateway's barrier would keep the last ten minutes.
      for (const name of await pd.gcBarriers()) if (!name.startsWith('shoal-binlog')) await pd.deleteGcBarrier(name);
      assert.equal(await pd.advanceTxnSafePoint(ts), ts);
    });
    await pd.advanceGcSafePoint(ts);
    await callOnce(links, debugpb.DebugDefinition, (store) =>
      eventually(async () => assert.equal((await store.getStoreInfo({}, { timeoutMs: 3000 })).gcSafePoint, ts)),
    );
  } finally {
    await pd.close();
  }
}

test('an old server grows to three nodes, loses the first, and keeps every acknowledged commit', async (context) => {
  const [a, b, c, spare] = await openSites(context, { isSecure: true });
  await a.server([], await oldCheckout(spare.directory)).ready();
  const followers = new Followers();
  await a.column('CREATE DATABASE d');
  await a.column('CREATE TABLE d.t (id INT PRIMARY KEY, v INT, KEY (v))');
  await a.column("CREATE USER app IDENTIFIED BY 'secret'");
  await a.column('GRANT INSERT ON d.* TO app');
  await followers.create(a.url);
  await followers.addStep(a.url);
  await followers.checkReplica(a.url);
  await a.column('FLUSH BINARY LOGS');
  const replica = await startReplica();
  context.after(() => replica.stop());
  await follow(replica, a.sqlPort);
  const load = new Load([a, b, c]);
  context.after(() => load.stop());
  await load.progresses();

  await a.end('SIGTERM');
  await a.node().ready();
  await followers.addStep(a.url);
  await followers.checkReplica(a.url);
  await collectGarbage(a);
  const token = await a.token();
  for (const run of [b, c].map((site) => site.node('--join', a.address, '--token', token))) {
    await run.ready();
    await run.prints(/copied the missing files/);
    assert.doesNotMatch(run.output, /failed to write the binlog/);
  }
  await untilReplicated([a, b, c]);
  await follow(replica, b.sqlPort);
  await load.progresses();
  await a.end();
  await load.progresses();
  await load.stop();

  const rows = 'SELECT id FROM d.t ORDER BY id';
  const stored = new Set(await c.column(rows));
  assert.deepEqual(
    load.acknowledged.filter((id) => !stored.has(id)),
    [],
  );
  await eventually(async () => {
    const [status] = await query(replica.url, 'SHOW REPLICA STATUS');
    assert.deepEqual([status?.['Last_IO_Error'], status?.['Last_SQL_Error']], ['', '']);
    assert.deepEqual(await query(replica.url, rows), await query(c.url, rows));
  });
  await followers.addStep(b.url);
  await followers.checkBinlog(c.url);
  await followers.checkReplica(c.url);
  const firstFile = ({ directory }: Site): Promise<Buffer> => readFile(`${directory}/binlog/binlog.000001`);
  for (const site of [b, c]) assert.deepEqual(await firstFile(site), await firstFile(a));
  context.diagnostic(`${load.acknowledged.length} acknowledged commits`);
});
