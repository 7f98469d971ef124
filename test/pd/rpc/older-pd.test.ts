/** Tests that Shoal's GC calls fall back to the older safe point API when the server is PD 8.5. */

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { realEnv, type Ts } from '../../../base/index.ts';
import { GrpcServer } from '../../../base/rpc/index.ts';
import { GrpcPdClient } from '../../../pd/rpc/index.ts';
import { addOlderDriver, setPair } from './older-pd.ts';

const SAVED = '/tidb/store/gcworker/saved_safe_point';
const ts = (value: number): Ts => BigInt(value) as Ts;

async function connect(context: TestContext) {
  const server = new GrpcServer();
  const driver = addOlderDriver(server);
  const { port } = await server.listen({ host: '127.0.0.1', port: 0 });
  const { clock, timers } = realEnv;
  const client = await GrpcPdClient.connect({ endpoints: [`127.0.0.1:${port}`], clock, timers });
  context.after(async () => {
    await client.close();
    await server.close();
  });
  return { client, driver };
}

test('on an older PD, the transaction safe point is published for TiKV clients and cannot pass a GC barrier', async (context) => {
  const { client, driver } = await connect(context);
  assert.deepEqual(await client.getGcState(), { gcSafePoint: 0n, txnSafePoint: 0n });
  await client.setGcBarrier('backup', ts(300), 60);
  assert.deepEqual(await client.gcBarriers(), []);
  assert.equal(await client.advanceTxnSafePoint(ts(500)), 300n);
  assert.deepEqual(await client.gcBarriers(), ['backup']);
  assert.equal(driver.pairs.get(SAVED)?.value, '300');
  assert.equal(await client.advanceGcSafePoint(ts(500)), 300n);
  assert.deepEqual(await client.getGcState(), { gcSafePoint: 300n, txnSafePoint: 300n });
  await assert.rejects(client.setGcBarrier('late', ts(200), 60), { name: 'PdError', kind: 'invalid-value' });
});

test('on an older PD, the txn safe point does not move back when it is advanced concurrently', async (context) => {
  const { client, driver } = await connect(context);
  driver.beforeWrite = () => {
    driver.beforeWrite = () => undefined;
    setPair(driver, SAVED, '900');
  };
  assert.equal(await client.advanceTxnSafePoint(ts(500)), 900n);
  assert.equal(driver.pairs.get(SAVED)?.value, '900');
});

test('on an older PD, a Shoal-specific admin request fails as unsupported', async (context) => {
  const { client } = await connect(context);
  await assert.rejects(client.ask({ kind: 'stores' }), { name: 'PdError', kind: 'unsupported' });
});
