/** A replica whose applier is behind keeps receiving, and applies everything once without its source. */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { after, type TestContext, test } from 'node:test';
import { SourceDecoder } from '../../../binlog/index.ts';
import { relayRange } from '../../../sql/index.ts';
import { scanLatest } from '../../../sql/metadata/range-scans.ts';
import { eventually, firstRow, linesOf, ReplicaPair } from '../../ecosystem/sources/replica-pair.ts';
import { startSqlServer } from '../session/sql-server.ts';
import { startLoggedServer } from '../support/logged-server.ts';
import { openMemoryStore } from '../support/memory-store.ts';

const source = await startLoggedServer();
after(() => source.close());
let count = 0;

/** Starts a replica that reaches the source through a link. Its table has no key, so it would show a repeated row. */
async function open(t: TestContext, { byGtid = true, options = 'SOURCE_DELAY = 0' } = {}) {
  const link = { bytesLeft: Number.POSITIVE_INFINITY, sockets: new Set<Socket>() };
  const proxy = createServer((near) => {
    const far = connect(source.port, '127.0.0.1');
    link.sockets.add(near);
    near.pipe(far);
    far.on('data', (bytes: Buffer) => {
      link.bytesLeft -= bytes.length;
      if (link.bytesLeft < 0) near.end();
      else near.write(bytes);
    });
    near.on('close', () => far.destroy()).on('error', () => undefined);
    far.on('error', () => near.destroy());
  }).listen(0, '127.0.0.1');
  await once(proxy, 'listening');
  const store = await openMemoryStore();
  const { storage } = store;
  const start = () =>
    startSqlServer(undefined, { storage, openSourceDecoder: () => new SourceDecoder(), variables: { server_id: 2 } });
  let replica = await start();
  const pair = await ReplicaPair.open(source.port, replica.port);
  t.after(async () => {
    pair.close();
    await replica.close();
    await store.close();
    proxy.close();
  });
  const database = `d${++count}`;
  const setUp = [`CREATE DATABASE ${database}`, `USE ${database}`, 'CREATE TABLE t (n INT, b LONGBLOB)'];
  await pair.onSource(...setUp);
  await pair.onReplica(...setUp);
  await pair.follow({ byGtid, options: `SOURCE_PORT = ${(proxy.address() as AddressInfo).port}, ${options}` });
  const shows = (column: string, value: unknown): Promise<void> =>
    eventually(`${column} is ${value}`, async () => (await pair.status())[column] === value);
  await shows('Replica_IO_Running', 'Yes');
  return {
    ...{ pair, link, shows },
    insert: (n: number, bytes = 1) => pair.onSource(`INSERT INTO t (n, b) VALUES (${n}, REPEAT('x', ${bytes}))`),
    numbers: async () => (await linesOf(pair.replica, `SELECT n FROM ${database}.t`)).join().replaceAll(/\D/g, ''),
    receiveAll: async () => shows('Read_Source_Log_Pos', (await pair.sourceEnd()).position),
    segmentCount: async () =>
      (await scanLatest(storage, relayRange)).filter(({ key }) => key.includes(':data:')).length,
    verify: () => pair.verify(database),
    loseSource(): void {
      link.bytesLeft = 0;
      for (const socket of link.sockets) socket.destroy();
    },
    async restart(): Promise<void> {
      await replica.close();
      replica = await start();
      pair.replica = await replica.connect();
    },
  };
}

test('a delayed replica is rescued after the loss of its source and a restart', async (t) => {
  const { pair, shows, insert, numbers, receiveAll, segmentCount, loseSource, restart } = await open(t, {
    options: 'SOURCE_DELAY = 3600',
  });
  for (const n of [1, 2, 3, 4]) await insert(n, 3 << 20);
  await pair.onSource('ALTER TABLE t ADD c INT');
  await insert(5);
  const before = await pair.sourceEnd();
  await insert(6);
  const end = await pair.sourceEnd();
  await receiveAll();
  loseSource();
  await restart();
  await pair.onReplica('STOP REPLICA');
  const status = await pair.status();
  assert.equal(status['Read_Source_Log_Pos'], end.position);
  assert.equal(status['Retrieved_Gtid_Set'], end.gtids);
  assert.equal(Math.round(Number(status['Relay_Log_Space']) / 2 ** 20), 12);
  await pair.onReplica(
    'CHANGE REPLICATION SOURCE TO SOURCE_DELAY = 0',
    `START REPLICA SQL_THREAD UNTIL SQL_AFTER_GTIDS = '${before.gtids}'`,
  );
  await shows('Replica_SQL_Running', 'No');
  assert.equal(await numbers(), '12345');
  await pair.onReplica('START REPLICA SQL_THREAD');
  await shows('Replica_SQL_Running_State', 'Replica has read all relay log; waiting for more updates');
  assert.deepEqual([await numbers(), (await pair.status())['Relay_Log_Space']], ['123456', 0]);
  await eventually('the applied events are deleted', async () => (await segmentCount()) === 0);
});

test('without GTIDs, a failed transaction and those after it are applied once without the source', async (t) => {
  const { pair, shows, insert, numbers, receiveAll, loseSource } = await open(t, { byGtid: false });
  await pair.onReplica('STOP REPLICA SQL_THREAD', 'CREATE TABLE u (a INT)');
  await insert(1);
  await pair.onSource('CREATE TABLE u (b INT)');
  await insert(2);
  await receiveAll();
  loseSource();
  await pair.onReplica('START REPLICA SQL_THREAD');
  await shows('Last_SQL_Errno', 1050);
  await pair.onReplica('DROP TABLE u', 'START REPLICA SQL_THREAD');
  await pair.catchUp();
  assert.equal(await numbers(), '12');
});

for (const thread of ['running', 'stopped']) {
  test(`a transaction that arrives in part is applied once, with a ${thread} applier`, async (t) => {
    const { pair, link, shows, receiveAll, verify } = await open(t, { byGtid: false });
    if (thread === 'stopped') await pair.onReplica('STOP REPLICA SQL_THREAD');
    await shows('Replica_IO_Running', 'Yes');
    link.bytesLeft = 700_000;
    await pair.onSource(`INSERT INTO t VALUES ${[1, 2, 3, 4].map((n) => `(${n}, REPEAT('x', 300000))`).join()}`);
    await shows('Replica_IO_Running', 'Connecting');
    link.bytesLeft = Number.POSITIVE_INFINITY;
    await receiveAll();
    await pair.onReplica('START REPLICA');
    await verify();
  });
}

test('the receiver waits at relay_log_space_limit, which a single transaction may exceed', async (t) => {
  const { pair, shows, insert, verify } = await open(t);
  await pair.onReplica('SET GLOBAL relay_log_space_limit = 250000', 'STOP REPLICA SQL_THREAD');
  for (const n of [1, 2, 3, 4, 5, 6]) await insert(n, 100_000);
  await pair.onSource('INSERT INTO t SELECT * FROM t');
  await shows('Replica_IO_State', 'Waiting for the replica SQL thread to free relay log space');
  assert.equal(Math.round(Number((await pair.status())['Relay_Log_Space']) / 100_000), 3);
  await pair.onReplica('START REPLICA SQL_THREAD');
  await verify();
});

test('RESET REPLICA and another source discard the relay log', async (t) => {
  const { pair, insert, receiveAll, segmentCount } = await open(t);
  const { gtids } = await pair.sourceEnd();
  await pair.onReplica('STOP REPLICA SQL_THREAD');
  await insert(1);
  for (const sql of ['RESET REPLICA', "CHANGE REPLICATION SOURCE TO SOURCE_HOST = '127.0.0.1'", 'RESET REPLICA ALL']) {
    await pair.onReplica('START REPLICA IO_THREAD');
    await eventually('the row is received', async () => (await pair.status())['Retrieved_Gtid_Set'] !== gtids);
    await receiveAll();
    await pair.onReplica('STOP REPLICA');
    assert.notEqual(await segmentCount(), 0, sql);
    await pair.onReplica(sql);
    const { Relay_Log_Space: space = 0, Retrieved_Gtid_Set: retrieved = gtids } = await firstRow(
      pair.replica,
      'SHOW REPLICA STATUS',
    );
    assert.deepEqual([await segmentCount(), space, retrieved], [0, 0, gtids], sql);
  }
});
