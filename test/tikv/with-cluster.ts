/** `with-cluster.js SCRIPT ARGUMENTS…`: starts a cluster without gateways, and runs the script with its `--pd` address. */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { startCluster } from '../support/cluster-process.ts';
import { TIKV_STORES } from '../support/tikv.ts';

const cluster = await startCluster({ stores: TIKV_STORES, gateways: 0 });
try {
  const args = [...process.argv.slice(2), '--pd', `${cluster.pd.host}:${cluster.pd.port}`];
  const [code] = (await once(spawn(process.execPath, args, { stdio: 'inherit' }), 'exit')) as [number | null];
  process.exitCode = code ?? 1;
} finally {
  await cluster.stop();
}
