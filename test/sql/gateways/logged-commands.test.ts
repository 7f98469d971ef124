import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CapturingWriter } from '../../../sql/index.ts';
import { openTwoGateways } from './two-gateways.ts';

test('FLUSH PRIVILEGES sends no OK packet before the error if it cannot be written to the binlog', async () => {
  const gateways = await openTwoGateways({ variables: { log_bin: 1 } });
  const session = gateways.a.session();
  await session.query('FLUSH PRIVILEGES');
  const writer = new CapturingWriter();
  gateways.a.storage.broken = 'transactions';
  await assert.rejects(gateways.world.settle(session.start('FLUSH PRIVILEGES', writer)));
  gateways.a.storage.broken = 'nothing';
  assert.equal(writer.okResult, undefined);
  await gateways.close();
});
