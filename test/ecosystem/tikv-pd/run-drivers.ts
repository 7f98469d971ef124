/**
 * `npm run test:ecosystem -- tikv-pd`: tests PD's own Go client against three PD members while the leader is killed.
 */

import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { startCluster } from '../../support/cluster-process.ts';

const sources = join(import.meta.dirname, '..', '..', '..', '..', 'test', 'ecosystem', 'tikv-pd');
const TIMEOUT_MS = 10 * 60 * 1000;

/** Returns the exit code. */
export async function runDrivers(words: readonly string[]): Promise<number> {
  if (spawnSync('go', ['version']).error !== undefined) {
    console.error("go is not installed: PD's client cannot be run");
    return 2;
  }
  const cluster = await startCluster({ stores: 1, gateways: 0, drivers: 3 });
  try {
    const drivers = cluster.drivers.map(({ host, port, pid }) => `${host}:${port}=${pid}`);
    const { status } = spawnSync('go', ['test', '-count=1', '-v', ...words, './...'], {
      cwd: sources,
      env: { ...process.env, PD_DRIVERS: drivers.join(',') },
      stdio: ['ignore', 'inherit', 'inherit'],
      timeout: TIMEOUT_MS,
    });
    return status ?? 1;
  } finally {
    await cluster.stop();
  }
}
