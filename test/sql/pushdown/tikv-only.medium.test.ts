/** Tests pushdown in TiKV's dialect, on a store in the TiKV-only mode. `npm run test:pushdown` does so on a real TiKV. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { realEnv } from '../../../base/index.ts';
import { localPdClient } from '../../../pd/index.ts';
import { openSql } from '../../../sql/index.ts';
import { clusterViewOf } from '../../../tikv-lite/index.ts';
import { openNetworkedCluster } from '../../tikv-lite/server/network.ts';
import { SqlHarness } from '../support/sql-harness.ts';
import { checkCases, checkRandomQueries } from './tikv/checks.ts';
import type { Client } from './tikv/session.ts';

test('queries have the same outcome with and without pushdown to TiKV', async (context) => {
  const { storage, driver } = await openNetworkedCluster(context, 1, { isTikvOnly: true });
  const cluster = clusterViewOf(localPdClient(driver));
  const settings = { version: '0.1.0', systemTimeZone: 'UTC', variables: { shoal_verify_plans: 1 } };
  const layer = await openSql({ env: realEnv, storage, cluster, ...settings });
  let connections = 0;
  const connect = async (): Promise<Client> => {
    const sql = SqlHarness.over(layer, ++connections);
    return {
      query: async (text) => (await sql.query(text)).rows,
      counts: async () => ({ ...storage.pushdownCounts }),
      close: async () => sql.session.close(),
    };
  };
  const report = (line: string): void => context.diagnostic(line);
  try {
    assert.deepEqual(await checkCases(connect, report), []);
    assert.deepEqual(await checkRandomQueries(connect, { seed: 1, queries: 100 }, report), []);
  } finally {
    await layer.close();
  }
});
