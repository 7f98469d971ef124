/**
 * Turns the last local node into a single server. The store and the binlog have the same formats in both, so only PD's
 * state is rewritten. That write decides the change, and a start after a crash repeats the steps that follow it.
 */

import { type Logger, pause, ResourceStack, realEnv, reportIfBug, withResource } from '../../base/index.ts';
import { type PdClient, PdError } from '../../pd/index.ts';
import { convertMemberToStandalone, isStandaloneDirectory } from '../../pd/rpc/index.ts';
import { openStandaloneStore } from '../../tikv-lite/index.ts';
import { removeCredentials } from '../access/credentials.ts';
import type { ProcessDescription } from '../assembly/description.ts';
import { lockDirectory } from '../cluster-options.ts';
import { forgetLocalNodes, forgetNode } from '../data-directory/layout.ts';
import { contextOf } from '../node/open-store.ts';
import { storeOptionsOf } from '../schedule-options.ts';
import { STALL_MS } from './drain.ts';
import { openInProcess } from './open-roles.ts';

const POLL_MS = 100;

/** Runs the node a last time, because only a node continues the binlog after an unsafe recovery. */
function settleBinlog(store: ProcessDescription, log: Logger): Promise<void> {
  return withResource(new ResourceStack(), async (opened) => {
    const node = await openInProcess({ ...store, roles: [...store.roles, 'node-binlog'] }, log, opened);
    // A binlog that has stopped does the same on the single server, which reports it.
    await node.need('node').membership.untilBinlogIsCurrent().catch(reportIfBug);
  });
}

/** Commits within one region are cheaper. Regions that refuse to merge only stay as they are. */
async function mergeRegions(pd: PdClient): Promise<void> {
  const { clock, timers } = realEnv;
  let [lastCount, activeAtMs] = [-1, clock.monotonicMs()];
  for (; clock.monotonicMs() - activeAtMs < STALL_MS; await pause(timers, POLL_MS)) {
    const regions = await pd.ask({ kind: 'regions', limit: Number.MAX_SAFE_INTEGER });
    if (regions.length === 1 && regions[0]?.startKey === '' && regions[0].endKey === '') return;
    if (regions.length !== lastCount) [lastCount, activeAtMs] = [regions.length, clock.monotonicMs()];
    if ((await pd.ask({ kind: 'operators' })).length > 0) continue;
    for (const [at, { regionId }] of regions.entries()) {
      const target = at % 2 === 1 ? regions[at - 1] : undefined;
      if (target === undefined) continue;
      const operator = { kind: 'merge-region', regionId, targetRegionId: target.regionId } as const;
      await pd.ask({ kind: 'add-operator', operator }).catch((error: unknown) => {
        if (!(error instanceof PdError)) throw error;
      });
    }
  }
}

async function openAndMerge(store: ProcessDescription, log: Logger): Promise<void> {
  const process = contextOf(store, log);
  const { store: directory, pd: pdDirectory } = store.directories;
  const options = { directory, pdDirectory, address: store.config.node.addr, ...storeOptionsOf(process) };
  await withResource(await openStandaloneStore(process.env, options), ({ pd }) => mergeRegions(pd));
}

/** Rejects with ConfigError, StoreError, PdError, DiskError or a listen error. */
export async function convertToSingleServer(store: ProcessDescription, log: Logger): Promise<void> {
  const { disk } = realEnv;
  const { directories } = store;
  if (!(await isStandaloneDirectory(disk, directories.pd))) await settleBinlog(store, log);
  const lock = await lockDirectory(disk, directories.data);
  await withResource({ close: () => lock.release() }, async () => {
    await convertMemberToStandalone(disk, directories.pd);
    await removeCredentials(disk, directories.data);
    await forgetNode(disk, directories);
  });
  await openAndMerge(store, log);
  await forgetLocalNodes(disk, directories.data);
}
