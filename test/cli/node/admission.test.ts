/** Tests the PD leader's check of a joining node. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { realEnv } from '../../../base/index.ts';
import { callOnce, GrpcServer, nodepb } from '../../../base/rpc/index.ts';
import { addAdmissionService } from '../../../cli/node/admission.ts';
import type { PlacementDriver } from '../../../pd/index.ts';

test('a node cannot join with the address of another node, or if the cluster runs on TiKV', async (context) => {
  const stores: object[] = [{ state: 'up' }];
  const driver = { isBootstrapped: true, getAllStores: () => stores };
  const server = new GrpcServer();
  context.after(() => server.close());
  server.add(nodepb.NodeDefinition, { identify: () => ({ token: 'right', waitsFor: '' }) });
  addAdmissionService(server, { placementDriver: driver as unknown as PlacementDriver }, realEnv);
  const address = `127.0.0.1:${(await server.listen({ host: '127.0.0.1', port: 0 })).port}`;
  const admit = (token: string): Promise<unknown> =>
    callOnce({ ...realEnv, address }, nodepb.AdmissionDefinition, (pd) =>
      pd.admit({ address, token }, { timeoutMs: 10_000 }),
    );
  await admit('right');
  await assert.rejects(admit('wrong'), /another node responds there/);
  stores[0] = { state: 'up', tikvBuild: 'abc' };
  await assert.rejects(admit('right'), { code: 'unimplemented' });
});
