/** Tests the binlog after an unsafe recovery. The change feed omits the commits that the recovery has lost. */

import assert from 'node:assert/strict';
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { NO_TS, realEnv, type Ts } from '../../base/index.ts';
import { type BinlogNode, gtidText, isGtidEvent, type ParsedEvent, readEvents, readGtid } from '../../binlog/index.ts';
import { ClusterForker } from '../../binlog/remote/index.ts';
import type { DumpRequest, LogStatus } from '../../sql/index.ts';
import type { ChangeFeed, CommittedChange } from '../../tikv-lite/index.ts';
import { CollectingClient, REQUEST } from './serve/collecting-client.ts';
import { openLoggedServer } from './statements/logged-server.ts';

const [SECOND, THIRD] = ['22222222-2222-4222-a222-222222222222', '33333333-3333-4333-a333-333333333333'];
const BEYOND_FORK = { errno: 1236, message: /history has forked.*beyond the fork/ };

/** The name of a side log that does not exist stands for the main binlog. */
function sidesOf(node: BinlogNode): Promise<LogStatus[]> {
  return Promise.all(['mariadb', 'stream1', 'stream2'].map((name) => node.status(undefined, name)));
}

async function openCluster(context: TestContext, ...settings: readonly string[]) {
  const server = await openLoggedServer();
  const { sql, binlog } = server;
  const { storage } = server.catalog;
  const nodes: BinlogNode[] = [];
  context.after(async () => {
    for (const node of nodes) await node.close();
    await server.close();
  });
  const history = { serverUuid: SECOND, hasLostRegions: false, safePoint: NO_TS };
  const losses: ((change: CommittedChange) => boolean)[] = [];
  const surviving = (feed: ChangeFeed): ChangeFeed => ({
    subscribe: ({ listener, ...request }) =>
      feed.subscribe({
        ...request,
        listener: {
          changes: (changes) => listener.changes(changes.filter((one) => !losses.some((isLost) => isLost(one)))),
          resolved: (ts) => listener.resolved(ts),
        },
      }),
  });
  for (const text of [...settings, 'CREATE DATABASE d', 'CREATE TABLE d.t (id INT PRIMARY KEY)']) await sql.query(text);
  return {
    ...server,
    history,
    storage,
    async insert(id: number, node = binlog): Promise<LogStatus> {
      await sql.query(`INSERT INTO d.t VALUES (${id})`);
      return node.status();
    },
    /** Commits a statement, whose changes the feed omits from then on. */
    async lose(text: string, node = binlog, isLost = (_: CommittedChange) => true): Promise<LogStatus> {
      const from: Ts = await storage.currentTs();
      await sql.query(text);
      const [to, status] = [await storage.currentTs(), await node.status()];
      await sidesOf(node);
      losses.push((change) => change.commitTs > from && change.commitTs <= to && isLost(change));
      return status;
    },
    async recover(name = 'log', peer?: BinlogNode): Promise<BinlogNode> {
      await binlog.close();
      const source = { current: async () => ({ ...history }), gcSafePoint: async () => history.safePoint };
      const forker = new ClusterForker(realEnv, source);
      const others = peer && { log: peer, areExpected: async () => true };
      const node = await server.openNode(name, others, (feed) => forker.guard(surviving(feed)), forker);
      nodes.push(node);
      await node.status();
      return node;
    },
  };
}

function gtidsIn(events: Iterable<ParsedEvent>): readonly string[] {
  return [...events].flatMap(({ type, body }) => (isGtidEvent(type) ? [gtidText(readGtid(type, body))] : []));
}

async function dump(node: BinlogNode, request: Partial<DumpRequest>): Promise<CollectingClient> {
  const client = new CollectingClient();
  await node.dump({ ...REQUEST, ...request }, client);
  return client;
}

async function assertContinues(node: BinlogNode, from: LogStatus, gtids: readonly string[]): Promise<void> {
  for (const request of [from, { gtids: from.executed }])
    assert.deepEqual(gtidsIn((await dump(node, request)).read()), gtids);
}

async function assertRefused(node: BinlogNode, from: LogStatus): Promise<void> {
  for (const request of [from, { gtids: from.executed }]) await assert.rejects(dump(node, request), BEYOND_FORK);
}

test('the binlog forks at the first lost transaction, and only the consumers before it continue', async (context) => {
  const cluster = await openCluster(context);
  const { binlog, directory, sql } = cluster;
  const early = await binlog.status();
  await cluster.insert(1);
  await sql.query('FLUSH BINARY LOGS');
  const atFork = await binlog.status();
  const lost = await cluster.lose('INSERT INTO d.t VALUES (2)');
  await sql.query('FLUSH BINARY LOGS');
  const survived = await cluster.insert(3);
  await (await cluster.recover()).close();
  const node = await cluster.recover();
  await cluster.insert(4, node);
  await assertContinues(node, atFork, [`${SECOND}:1`, `${SECOND}:2`]);
  await assertContinues(node, early, [`${binlog.serverUuid}:3`, `${SECOND}:1`, `${SECOND}:2`]);
  for (const status of [lost, survived]) await assertRefused(node, status);
  const saved = (await readdir(directory)).find((name) => name.startsWith('log-abandoned-')) ?? assert.fail();
  assert.deepEqual(await readdir(join(directory, saved)), [lost.file, survived.file]);
  assert.deepEqual(gtidsIn(readEvents(await readFile(join(directory, saved, lost.file)))), [`${binlog.serverUuid}:4`]);
  await node.purge(await node.status());
  await assertRefused(node, lost);
});

test('a transaction that has survived in part is beyond the fork, also after garbage collection', async (context) => {
  const cluster = await openCluster(context);
  await cluster.insert(1);
  await cluster.forget();
  cluster.history.safePoint = await cluster.storage.currentTs();
  const before = await cluster.insert(2);
  const torn = await cluster.lose('INSERT INTO d.t VALUES (3), (4)', undefined, ({ key }) => key.endsWith('\x04'));
  const node = await cluster.recover();
  await assertContinues(node, before, [`${SECOND}:1`]);
  await assertRefused(node, torn);
});

test('nodes that are ahead of the fork, behind it or empty get the same files', async (context) => {
  const cluster = await openCluster(context);
  for (const [id, name] of ['behind', 'first'].entries()) {
    await cluster.insert(id);
    const node = await cluster.openNode(name);
    await node.status();
    await node.close();
  }
  const ahead = await cluster.insert(2);
  const first = await cluster.recover('first');
  await assertRefused(first, ahead);
  for (const [id, name] of ['log', 'behind', 'empty'].entries()) {
    const node = await cluster.recover(name, first);
    await cluster.insert(10 + id, node);
    assert.deepEqual((await dump(node, {})).files(), (await dump(first, {})).files(), name);
  }
});

test('a running node forks its main binlog and its side logs, and can do so twice', async (context) => {
  const cluster = await openCluster(context, 'SET GLOBAL binlog_mariadb = ON', 'SET GLOBAL binlog_streams = 2');
  const [early, earlySides] = [await cluster.binlog.status(), await sidesOf(cluster.binlog)];
  const node = await cluster.recover();
  await cluster.insert(1, node);
  const lost = await cluster.lose('CREATE DATABASE lost', node);
  const lostSides = await sidesOf(node);
  cluster.history.serverUuid = THIRD;
  while (node.serverUuid !== THIRD) await node.status();
  await cluster.insert(2, node);
  await assertContinues(node, early, [`${SECOND}:1`, `${THIRD}:1`]);
  await assertRefused(node, lost);
  for (const side of lostSides) await assert.rejects(dump(node, side), BEYOND_FORK);
  for (const side of earlySides) assert.equal((await dump(node, side)).files().size, 3);
});

test('no consumer continues after a recovery that has lost whole regions', async (context) => {
  const cluster = await openCluster(context);
  const before = await cluster.insert(1);
  cluster.history.hasLostRegions = true;
  const node = await cluster.recover();
  await assertRefused(node, before);
  assert.equal(String((await cluster.insert(2, node)).executed), `${SECOND}:1-2`);
});
