/** Tests several columnar nodes under concurrent writes, KILL, node failures and scale-out. */

import assert from 'node:assert/strict';
import { readdir } from 'node:fs/promises';
import { after, before, describe, it } from 'node:test';
import type { Connection } from 'mysql2/promise';
import { pause, realEnv } from '../../../base/index.ts';
import { rowsOf } from '../session/sql-server.ts';
import { answerOf, untilAllReplicas, untilAvailable } from './columnar-server.ts';
import { type SeveralNodes, startSeveralNodes } from './memory-nodes.ts';
import { fillShared, QUERIES } from './shared-tables.ts';

const LOST = 'node-2:1';

describe('three columnar nodes', () => {
  let server: SeveralNodes;
  let client: Connection;

  before(async () => {
    server = await startSeveralNodes(3, true);
    client = await server.connect();
    await client.query('create database d');
    await client.query('use d');
    await fillShared(client, 60);
  });

  after(() => server.close());

  /** Returns the number of shards of each replica on a node. */
  function shardCounts(address: string): number[] {
    const { tables } = server.links.nodes.get(address)!.status();
    return tables.map(({ shard }) => shard.of);
  }

  async function untilMissing(): Promise<void> {
    const there = 'select TABLE_NAME from information_schema.tiflash_replica where AVAILABLE = 1';
    while ((await rowsOf(client, there)).length > 0) await pause(realEnv.timers, 20);
  }

  it('columnar nodes return the same results as the row store with batches of two rows', async () => {
    for (const sql of QUERIES) await answerOf(client, sql);
    assert.deepEqual(server.failures, []);
  });

  it('queries on columnar nodes never see part of a transaction during concurrent writes', async () => {
    await client.query('create table account (id int primary key, balance int)');
    const rows = Array.from({ length: 60 }, (_, id) => `(${id}, 100)`);
    await client.query(`insert into account values ${rows.join()}`);
    await client.query('alter table account set tiflash replica 1');
    await untilAvailable(client);
    let isOver = false;
    const writer = await server.connect({ database: 'd' });
    const writing = (async () => {
      for (let at = 0; !isOver; at++) {
        await writer.query('begin');
        await writer.query('update account set balance = balance - 1 where id = ?', [at % 60]);
        await writer.query('update account set balance = balance + 1 where id = ?', [(at * 7 + 1) % 60]);
        await writer.query('commit');
      }
    })();
    await client.query("set tidb_isolation_read_engines = 'tiflash'");
    for (let round = 0; round < 20; round++) {
      const sql = 'select sum(a.balance) as s, count(*) as n from account a join account b on a.id = b.id';
      assert.deepEqual(await rowsOf(client, sql), [{ s: '6000', n: 60 }]);
    }
    await client.query('set tidb_isolation_read_engines = default');
    isOver = true;
    await writing;
  });

  it('columnar nodes stop a query on KILL QUERY, and serve the next one', async () => {
    const victim = await server.connect({ database: 'd' });
    await victim.query("set tidb_isolation_read_engines = 'tiflash'");
    const [[{ id }]] = (await victim.query('select connection_id() as id')) as unknown as [[{ id: number }]];
    const long = victim.query(
      'select count(*) as n from item a, item b, item c, item d, item e where a.price + b.price + c.price + d.price > e.price',
    );
    await pause(realEnv.timers, 1000);
    await client.query(`kill query ${id}`);
    await assert.rejects(long, { errno: 1317 });
    await answerOf(client, 'select count(*) as n from item');
  });

  it('with a columnar node down, queries use the row store, or fail with 1815 if only the columnar engine is allowed', async () => {
    const sql = 'select /*+ read_from_storage(tiflash[item]) */ count(*) as n, sum(price) as s from item';
    const expected = await answerOf(client, sql);
    const node = server.links.nodes.get(LOST)!;
    server.links.nodes.delete(LOST);
    // The server has not noticed yet, or it has.
    assert.deepEqual(await rowsOf(client, sql), expected);
    await untilMissing();
    assert.deepEqual(await rowsOf(client, sql), expected);
    await client.query("set tidb_isolation_read_engines = 'tiflash'");
    await assert.rejects(client.query(sql), { errno: 1815 });
    await client.query('set tidb_isolation_read_engines = default');
    server.links.nodes.set(LOST, node);
    await untilAvailable(client);
    assert.deepEqual(await answerOf(client, sql), expected);
  });

  it('the old shards serve queries until a fourth node has loaded, and are then deleted', async () => {
    await server.join('node-4:1');
    // While the new node is unreachable, only the old shards are complete.
    const added = server.links.nodes.get('node-4:1')!;
    server.links.nodes.delete('node-4:1');
    while (!shardCounts(LOST).includes(4)) await answerOf(client, QUERIES[9]!);
    await client.query('update item set price = price + 1');
    for (const sql of QUERIES.slice(0, 12)) await answerOf(client, sql);
    server.links.nodes.set('node-4:1', added);
    while ([...server.links.nodes.keys()].flatMap(shardCounts).includes(3)) await answerOf(client, QUERIES[11]!);
    for (const sql of QUERIES.slice(0, 12)) await answerOf(client, sql);
    while ((await readdir(`${server.store.directory}/${LOST}/2-of-3`)).length > 0) await pause(realEnv.timers, 20);
    assert.deepEqual(server.failures, []);
  });

  it('tables with two replicas stay available while a node is removed', async () => {
    await client.query('alter database d set tiflash replica 2');
    await untilAllReplicas(client, 'AVAILABLE_REPLICAS = 2');
    await server.kill(LOST);
    await server.store.cluster.ask({ kind: 'remove-columnar-node', address: LOST });
    while ([...server.links.nodes.keys()].flatMap(shardCounts).includes(4)) await answerOf(client, QUERIES[11]!);
    await untilAllReplicas(client, 'AVAILABLE_REPLICAS = 2 and PROGRESS = 1');
    for (const sql of QUERIES.slice(0, 12)) await answerOf(client, sql);
  });
});
