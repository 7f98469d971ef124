/** Tests what a columnar process does when its heap is short. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createLogger, hasHeapHeadroom, realEnv } from '../../../base/index.ts';
import { type Kernel, KernelState, KernelWriter } from '../../../sql/columnar/compute/kernel.ts';
import { pack } from '../../../sql/offload/packing.ts';
import { QueryCache } from '../../../sql/offload/query-cache.ts';
import { MemoryAccount } from '../../../sql/statement/memory-account.ts';
import { rowsOf } from '../session/sql-server.ts';
import { startColumnarServer, untilAvailable } from './columnar-server.ts';

test('cached plans and kernels are dropped before a request for heap is refused', () => {
  const { host } = realEnv;
  const queries = new QueryCache(host);
  const packed = pack({ columns: [] });
  const compile = (): Kernel => new KernelWriter(new KernelState(new MemoryAccount(0))).finish(false);
  const [query, kernel] = [queries.get(packed), compile()];
  assert.deepEqual([queries.get(packed) === query, compile() === kernel], [true, true]);
  assert.equal(hasHeapHeadroom(host, host.heapLimitBytes), false);
  assert.deepEqual([queries.get(packed) === query, compile() === kernel], [false, false]);
});

test('a query that does not fit into the columnar process reads the row store, and the server logs it', async (t) => {
  const lines: string[] = [];
  const logger = createLogger({ level: 'warn', destination: { write: (line) => void lines.push(line) } });
  const server = await startColumnarServer(undefined, { heapMegabytes: 64 }, {}, logger);
  t.after(server.close);
  const client = await server.connect();
  await client.query('CREATE DATABASE d');
  await client.query('CREATE TABLE d.t (id INT PRIMARY KEY)');
  await client.query(`INSERT INTO d.t VALUES ${Array.from({ length: 9000 }, (_, i) => `(${1000 + i})`).join()}`);
  await client.query('ALTER TABLE d.t SET TIFLASH REPLICA 1');
  await untilAvailable(client);
  const query =
    'SELECT /*+ READ_FROM_STORAGE(TIFLASH[t]) */ JSON_LENGTH(JSON_ARRAYAGG(REPEAT(id, 1200))) AS n FROM d.t';
  assert.deepEqual(await rowsOf(client, query), [{ n: 9000 }]);
  assert.match(lines.join(), /ran out of memory; it reads the row store/);
  await client.query("SET tidb_isolation_read_engines = 'tiflash'");
  await assert.rejects(client.query(query), { errno: 1037 });
  assert.match(lines.join(), /ran out of memory; it fails/);
});
