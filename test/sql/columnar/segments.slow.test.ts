/** Tests a server whose replicas exceed their memory quota, and whose segments get damaged while it runs. */

import assert from 'node:assert/strict';
import { readdir, rm, truncate } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import type { Connection } from 'mysql2/promise';
import { rowsOf } from '../session/sql-server.ts';
import { answerOf, type ColumnarServer, startColumnarServer, untilAvailable } from './columnar-server.ts';

const TOTALS = 'select count(*) as n, sum(amount) as s, max(note) as m, sum(length(doc)) as d from line';
const HINTED = TOTALS.replace('select', 'select /*+ read_from_storage(tiflash[line]) */');

/** Creates a replica of about 12 MB. */
async function fill(server: ColumnarServer): Promise<Connection> {
  const client = await server.connect();
  await client.query('create database d');
  await client.query('use d');
  await client.query('create table n (i int primary key)');
  await client.query(`insert into n values ${Array.from({ length: 200 }, (_, i) => `(${i})`).join()}`);
  await client.query(
    'create table line (a varchar(9), b int, amount decimal(9,2), note varchar(300), doc json, primary key (a, b))',
  );
  await client.query(`insert into line
    select x.i, y.i, x.i * y.i / 7, repeat(md5(x.i * 200 + y.i), 7), json_array(y.i) from n x, n y`);
  await client.query('alter table line set tiflash replica 1');
  await untilAvailable(client);
  return client;
}

async function segmentsIn(directory: string): Promise<string[]> {
  const names = await readdir(directory, { recursive: true });
  return names.filter((name) => name.endsWith('.segment')).map((name) => join(directory, name));
}

test('a columnar replica larger than its memory quota applies changes, and recovers from corrupt files', async (t) => {
  const server = await startColumnarServer(undefined, { copiesMegabytes: 1 });
  t.after(() => server.close());
  const client = await fill(server);
  await client.query('update line set amount = amount + 1 where b % 3 = 0');
  await client.query("delete from line where b % 5 = 0 or a like '7%'");
  const expected = await answerOf(client, TOTALS);
  await answerOf(client, 'select note, count(*) as n from line where b < 3 group by note');
  assert.match(JSON.stringify(await rowsOf(client, `explain analyze ${HINTED}`)), /cached=\d+\/\d+ parts read=\d+/);
  const [size] = await rowsOf(
    client,
    'select MEMORY_BYTES as m, FILE_BYTES as f from information_schema.columnar_copies',
  );
  assert.ok(Number(size!['m']) < 2 ** 20 && Number(size!['f']) > 2 ** 20, JSON.stringify(size));
  assert.deepEqual(server.failures, []);

  for (const path of await segmentsIn(server.directory)) await truncate(path, 8).catch(() => undefined);
  assert.deepEqual(await rowsOf(client, HINTED), expected, 'the rows answer');
  while (server.failures.length < 1) await rowsOf(client, HINTED);
  assert.match(server.failures[0]!, /is damaged .*unexpected end of file/);
  await untilAvailable(client);
  assert.deepEqual(await answerOf(client, TOTALS), expected);

  for (const path of await segmentsIn(server.directory)) await rm(path, { force: true });
  await client.query("set tidb_isolation_read_engines = 'tiflash'");
  await assert.rejects(client.query(TOTALS), { errno: 1815 });
  await client.query('set tidb_isolation_read_engines = default');
  await client.query('delete from line where b = 1');
  while (server.failures.length < 2) await rowsOf(client, HINTED);
  await untilAvailable(client);
  await answerOf(client, TOTALS);
});

test('a server without a directory for columnar replicas keeps their data files in its temporary directory', async (t) => {
  const server = await startColumnarServer(undefined, { copiesMegabytes: 1, directory: undefined });
  t.after(() => server.close());
  await answerOf(await fill(server), TOTALS);
  assert.ok((await segmentsIn(join(tmpdir(), `shoal-columnar-${process.pid}`))).length > 0);
  assert.deepEqual(server.failures, []);
});
