/** Moves the regions of all local nodes of a server without a cluster to the first one. */

import {
  ConfigError,
  type Logger,
  MINUTE_MS,
  ResourceStack,
  realEnv,
  withResource,
  withTimeout,
} from '../../base/index.ts';
import type { StoreResponse } from '../../pd/index.ts';
import type { GrpcPdClient } from '../../pd/rpc/index.ts';
import type { ProcessDescription } from '../assembly/description.ts';
import type { Services } from '../assembly/services.ts';
import { openInProcess } from './open-roles.ts';

/** The start gives up if PD changes nothing for this long. PD may first wait a minute for the heartbeat of every region. */
export const STALL_MS = 2 * MINUTE_MS;
const PROGRESS_INTERVAL_MS = 5000;
/** A server that serves no clients needs no limit on the moves of a minute. */
const SETTINGS = { 'max-replicas': '1', 'store-limit': '1000000' };

type Say = (message: string) => void;

async function allowSingleStore(pd: GrpcPdClient): Promise<void> {
  const groups = await pd.ask({ kind: 'rules', prefix: '' });
  await pd.ask({ kind: 'change-rules', dropped: groups.map(({ group_id: groupId }) => ({ groupId })) });
  for (const [name, value] of Object.entries(SETTINGS)) await pd.ask({ kind: 'set', name, value });
}

async function stallError(pd: GrpcPdClient, store: StoreResponse | undefined): Promise<ConfigError> {
  if (store === undefined) return new ConfigError('the folders of the emptied local nodes cannot be erased');
  const reasons = await pd.ask({ kind: 'why-store', storeId: store.storeId });
  const text = reasons.map(({ about, text }) => `\n  ${about}: ${text}`).join('');
  return new ConfigError(`PD does not move the regions off store ${store.storeId}:${text}`);
}

async function untilErased(pd: GrpcPdClient, { storeIds, erased }: Services['formerStores'], say: Say): Promise<void> {
  const { clock, timers } = realEnv;
  const isErased = erased.then(() => true);
  let [lastCount, activeAtMs] = [-1, clock.monotonicMs()];
  while ((await withTimeout(timers, PROGRESS_INTERVAL_MS, isErased)) !== true) {
    const stores = await pd.ask({ kind: 'stores' });
    const left = stores.filter(({ storeId, state }) => storeIds.includes(storeId) && state !== 'tombstone');
    const count = left.reduce((sum, { regionCount }) => sum + regionCount, 0);
    if (count !== lastCount || (await pd.ask({ kind: 'operators' })).length > 0) activeAtMs = clock.monotonicMs();
    if (clock.monotonicMs() - activeAtMs > STALL_MS) throw await stallError(pd, left[0]);
    if (count !== lastCount && count > 0) say(`regions left to move: ${count}`);
    lastCount = count;
  }
}

/** Rejects with ConfigError, StoreError, PdError, DiskError or a listen error. */
export function drainNodes(first: ProcessDescription, log: Logger, say: Say): Promise<void> {
  return withResource(new ResourceStack(), async (opened) => {
    const assembly = await openInProcess({ ...first, roles: [...first.roles, 'former-stores'] }, log, opened);
    const { pd } = assembly.need('store');
    await allowSingleStore(pd);
    await untilErased(pd, assembly.need('formerStores'), say);
  });
}
