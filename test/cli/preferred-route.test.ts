import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Metrics } from '../../base/index.ts';
import { startStatusServer } from '../../cli/status/status-server.ts';

test('the load balancer check /preferred returns 200 only while the server is healthy and marked as preferred', async (t) => {
  const state = { isPreferred: false, isHealthy: true };
  const server = await startStatusServer(
    { host: '127.0.0.1', port: 0 },
    {
      role: 'SQL server',
      metrics: new Metrics(),
      status: () => ({}),
      health: () => (state.isHealthy ? Promise.resolve() : Promise.reject(new Error('the server is stopping'))),
      isPreferred: () => state.isPreferred,
    },
  );
  t.after(() => server.close());
  const codeOf = async (route: string) => (await fetch(`http://127.0.0.1:${server.address.port}/${route}`)).status;
  assert.deepEqual([await codeOf('preferred'), await codeOf('health')], [503, 200]);
  state.isPreferred = true;
  assert.equal(await codeOf('preferred'), 200);
  state.isHealthy = false;
  assert.equal(await codeOf('preferred'), 503);
});
