/** Derives the displayed state of a store, as TiKV's PD names it, from its administrative state and its heartbeats. */

import type { StoreDescriptor } from '../protocol/meta.ts';
import type { ScheduleConfig } from './config.ts';

/**
 * A 'disconnected' store has missed heartbeats and receives nothing new. A 'down' store has been unreachable for so
 * long that its replicas are rebuilt elsewhere. An 'offline' store is being drained. A 'tombstone' store is permanently
 * removed.
 */
export type StoreCondition = 'up' | 'disconnected' | 'down' | 'offline' | 'tombstone';

export const STORE_CONDITIONS: readonly StoreCondition[] = ['up', 'disconnected', 'down', 'offline', 'tombstone'];

export interface HeardStore {
  readonly store: Pick<StoreDescriptor, 'state'>;
  /** The milliseconds since the store's last heartbeat. */
  readonly silentMs: number;
  /** True if the store's connection broke and it did not reconnect promptly. */
  readonly isCutOff?: boolean | undefined;
}

export function conditionOf(
  { store, silentMs, isCutOff }: HeardStore,
  config: Pick<ScheduleConfig, 'maxStoreDownMs' | 'storeDisconnectedMs'>,
): StoreCondition {
  if (store.state !== 'up') return store.state;
  if (silentMs >= config.maxStoreDownMs) return 'down';
  return isCutOff === true || silentMs >= config.storeDisconnectedMs ? 'disconnected' : 'up';
}
