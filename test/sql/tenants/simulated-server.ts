/** A single server in a simulated world. */

import { openSql, type SqlLayer } from '../../../sql/index.ts';
import type { SqlOptions } from '../../../sql/open-sql.ts';
import type { SimulatedWorld } from '../../simulation/env/index.ts';
import { openCluster } from '../../tikv-lite/client/cluster.ts';
import { SqlHarness } from '../support/sql-harness.ts';

export interface SimulatedServer {
  readonly world: SimulatedWorld;
  readonly layer: SqlLayer;
  /** Runs the statements in the database `d`, and returns the rows of the last one as text. */
  run(...statements: readonly string[]): Promise<string>;
  close(): Promise<void>;
}

export async function openSimulatedServer(options: Partial<SqlOptions> = {}): Promise<SimulatedServer> {
  const { world, storage } = await openCluster();
  const env = world.machine('server');
  const layer = await world.settle(
    openSql({ env, storage, version: '0.1.0', systemTimeZone: 'UTC', variables: {}, ...options }),
  );
  const session = SqlHarness.over(layer, 1_000_000);
  const run = async (...statements: readonly string[]): Promise<string> => {
    let text = '';
    for (const sql of statements) text = (await world.settle(session.query(sql))).rows.join(' ');
    return text;
  };
  await run('CREATE DATABASE d', 'USE d');
  return { world, layer, run, close: () => world.settle(layer.close()) };
}
