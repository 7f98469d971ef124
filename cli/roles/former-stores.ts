/**
 * The role 'former-stores': runs the further stores of a directory of local nodes, until PD has moved their regions away.
 * It then erases their folders. The process can be killed at any step.
 */

import { defined, messageOf, PeriodicTask, ResourceStack, withResolvers } from '../../base/index.ts';
import type { GrpcPdClient } from '../../pd/rpc/index.ts';
import { retryUntilPdResponds } from '../../tikv-lite/index.ts';
import type { Assembly, Role } from '../assembly/assembly.ts';
import type { ProcessDescription } from '../assembly/description.ts';
import type { OpenedRole } from '../assembly/process.ts';
import { eraseLocalNode, forgetFurtherNodes } from '../data-directory/layout.ts';
import { claimLeavingStores, type LeavingStore } from '../former-local-nodes/leaving-stores.ts';
import { openOwnStore } from '../node/open-store.ts';

const POLL_MS = 500;

/** Tells a store where the first one has found PD. */
function withEndpoints(store: ProcessDescription, endpoints: readonly string[]): ProcessDescription {
  const { peers } = store;
  return peers.kind === 'nodes' && peers.machine !== undefined
    ? { ...store, peers: { ...peers, machine: { ...peers.machine, endpoints } } }
    : store;
}

/** Returns whether all are tombstones. PD refuses a removal while the cluster has too few other stores. */
async function removeStores(pd: GrpcPdClient, leaving: readonly LeavingStore[]): Promise<boolean> {
  const known = await pd.ask({ kind: 'stores' });
  const states = leaving.map((store) => known.find(({ storeId }) => storeId === store.storeId)?.state);
  for (const [at, { storeId }] of leaving.entries())
    if (states[at] === 'up') await pd.ask({ kind: 'remove-store', storeId });
  return states.every((state) => state === 'tombstone');
}

async function openFormerStores(assembly: Assembly): Promise<OpenedRole> {
  const { process, description, opened } = assembly;
  const { env, log } = process;
  const { disk, timers } = env;
  const former = defined(description.formerStores, 'the process has former stores');
  const { data: directory } = description.directories;
  const { pd, node } = assembly.need('store');
  const { endpoints } = assembly.pdAccess;
  const leaving = await retryUntilPdResponds(assembly.need('server').links, () =>
    claimLeavingStores(disk, directory, { pd, storeId: node.storeId }, former),
  );
  const running = opened.add(new ResourceStack());
  for (const store of leaving)
    await openOwnStore(withEndpoints(store.description, endpoints), { log, endpoints }, running);
  const erased = withResolvers<void>();
  let lastFailure = '';
  const task = new PeriodicTask({
    timers,
    intervalMs: POLL_MS,
    round: async () => {
      if (!(await removeStores(pd, leaving))) return;
      await running.close();
      for (const { directories } of former.stores) await eraseLocalNode(disk, directories.data);
      await forgetFurtherNodes(disk, directory, former.nodes);
      log.warn('the data of the former local nodes has moved, and their folders are erased');
      task.close();
      erased.resolve();
    },
    failed: (error) => {
      if (messageOf(error) !== lastFailure)
        log.warn({ err: error }, 'failed to remove the stores of the former local nodes; will retry');
      lastFailure = messageOf(error);
    },
  });
  opened.add(task, async () => {
    task.close();
    await task.untilIdle();
  });
  task.startNow();
  assembly.provide('formerStores', { storeIds: leaving.map(({ storeId }) => storeId), erased: erased.promise });
  return {};
}

export const formerStoresRole: Role = { open: openFormerStores };
