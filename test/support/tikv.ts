/**
 * `TEST_TIKV_DIR` names a folder with `pd-server` and `tikv-server`. With it, every cluster and playground that a test
 * starts uses them instead of Shoal's PD and stores.
 */

import { createInterface } from 'node:readline';
import { fatalErrorOf, isTikvLogNoise, spawnTikvNode, untilTikvServes } from '../../cli/playground/tikv/launch.ts';
import type { TikvLayout, TikvNode } from '../../cli/playground/tikv/nodes.ts';
import { type RoleProcess, roleProcessOf } from './role-process.ts';

export const tikvFolder = process.env['TEST_TIKV_DIR'] || undefined;
export const isOnTikv = tikvFolder !== undefined;
/** A cluster on TiKV has at least this many stores, so that every region is replicated. */
export const TIKV_STORES = 3;

export type TikvTuning = Pick<TikvLayout, 'storeSettings' | 'pdSettings'>;

/** Regions split at about 1 MB, and small ones are merged again a few seconds later. */
export const SMALL_TIKV_REGIONS: TikvTuning = {
  storeSettings: {
    'coprocessor.region-split-size': '1MB',
    'coprocessor.region-max-size': '2MB',
    'coprocessor.region-split-keys': 3000,
    'coprocessor.region-max-keys': 4500,
    'raftstore.split-region-check-tick-interval': '1s',
    'raftstore.pd-heartbeat-tick-interval': '5s',
  },
  pdSettings: {
    'schedule.max-merge-region-size': 1,
    'schedule.max-merge-region-keys': 1000,
    'schedule.split-merge-interval': '10s',
  },
};

/** Resolves when the node serves. */
export async function startTikvNode(node: TikvNode): Promise<RoleProcess> {
  const child = spawnTikvNode(node);
  createInterface({ input: child.stderr! }).on('line', (line) => isTikvLogNoise(line) || console.error(line));
  if (await untilTikvServes(node, child)) return roleProcessOf(child, new Map([['status', { port: node.statusPort }]]));
  throw new Error(`${node.name} exited before it was ready: ${fatalErrorOf(node) ?? `see ${node.logFile}`}`);
}
