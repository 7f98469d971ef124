/** The GC barrier of a binlog node. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NO_TS, type Ts } from '../../base/index.ts';
import type { BinlogNode } from '../../binlog/index.ts';
import { startGcBarrierRenewal } from '../../cli/roles/binlog-members.ts';
import { localPdClient, PlacementDriver } from '../../pd/index.ts';
import { SimulatedWorld } from '../simulation/env/index.ts';

test('a starting binlog node holds back garbage collection only once it knows which changes it needs', async () => {
  const world = new SimulatedWorld(1);
  const env = world.machine('pd');
  const driver = await world.settle(PlacementDriver.open({ env, directory: '/pd' }));
  const pd = localPdClient(driver);
  await world.settle(pd.advanceTxnSafePoint(100n as Ts));
  const warnings: unknown[] = [];
  const logger = { warn: (fields: unknown) => warnings.push(fields) };
  const node = { hasLostHistory: false, neededAfter: NO_TS };
  const holds = startGcBarrierRenewal({ pd, timers: env.timers, logger } as never, 'node', node as BinlogNode);
  await world.run(1000);
  node.neededAfter = 200n as Ts;
  await world.run(10_000);
  holds.close();
  assert.deepEqual(warnings, []);
  assert.equal(await world.settle(pd.advanceTxnSafePoint(300n as Ts)), 200n);
  await world.settle(driver.close());
});
