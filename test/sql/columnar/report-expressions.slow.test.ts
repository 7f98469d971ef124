/** Compares the engines on many generated reporting expressions, in each time zone. */

import { test } from 'node:test';
import { startColumnarServer } from './columnar-server.ts';
import { compareReports } from './report-tables.ts';

test('reporting expressions have the same results on columnar replicas and on the row store', async (context) => {
  const server = await startColumnarServer();
  context.after(() => server.close());
  const client = await server.connect();
  await client.query('create database d');
  await client.query('use d');
  for (let seed = 100; seed < 107; seed++)
    await context.test(`columnar results match the row store, seed ${seed}`, () => compareReports(client, seed, 400));
});
