/** A statement returns its unused AUTO_INCREMENT ids, and only its own. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keyOf } from '../../../base/index.ts';
import { Counters } from '../../../sql/coordination/ids/counters.ts';
import { StatementIds } from '../../../sql/coordination/ids/statement-ids.ts';
import { openCluster } from '../../tikv-lite/client/cluster.ts';

const SERIES = { increment: 1n, offset: 1n, max: 2n ** 31n };

test('a retried statement returns the first ids of a range, but not those that another one took between its rows', async () => {
  const { storage, world } = await openCluster();
  const counters = new Counters(storage, undefined, '');
  const counter = { key: keyOf('mcounter'), max: SERIES.max, isOrdered: false, isVisible: true };
  const begin = (): StatementIds => new StatementIds(counters, counter, 0, undefined);
  const allocate = (ids: StatementIds) => world.settle(Promise.resolve(ids.allocate(SERIES)));
  const returnAll = (ids: StatementIds) => {
    ids.returnUnusedId(1n, ids.mark());
    return ids.flush();
  };
  const [first, retried, other] = [begin(), begin(), begin()];
  await allocate(first);
  await returnAll(first);
  assert.deepEqual([await allocate(retried), await allocate(other), await allocate(retried)], [1n, 2n, 3n]);
  await returnAll(retried);
  assert.equal(await allocate(begin()), 3n);
});
