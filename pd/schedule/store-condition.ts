/** Derives the displayed state of a store, as TiKV's PD names it, from its administrative state and its heartbeats. */

import type { StoreHeartbeat } from '../protocol/messages.ts';
import type { StoreDescriptor } from '../protocol/meta.ts';
import { findStoreFault } from '../protocol/store-trouble.ts';
import type { ScheduleConfig } from './config.ts';

/**
 * A 'disconnected' store has missed heartbeats and receives nothing new. A 'down' store has failed, or has been
 * unreachable for so long that its replicas are rebuilt elsewhere. An 'offline' store is being drained. A 'tombstone'
 * store is permanently removed.
 */
export const STORE_CONDITIONS = ['up', 'disconnected', 'down', 'offline', 'tombstone'] as const;
export type StoreCondition = (typeof STORE_CONDITIONS)[number];

export interface StoreLiveness {
  readonly store: Pick<StoreDescriptor, 'state'>;
  readonly heartbeat?: StoreHeartbeat | undefined;
  /** The milliseconds since the store's last heartbeat. */
  readonly silentMs: number;
  /** True if the store's connection broke and it did not reconnect promptly. */
  readonly isCutOff?: boolean | undefined;
}

export function conditionOf(heard: StoreLiveness, config: ScheduleConfig): StoreCondition {
  if (heard.store.state !== 'up') return heard.store.state;
  if (heard.silentMs >= config.maxStoreDownMs || storeFailureReason(heard) !== undefined) return 'down';
  return isHeartbeatOverdue(heard, config) ? 'disconnected' : 'up';
}

/** Returns whether PD has lost contact with the store. */
export function isHeartbeatOverdue(heard: StoreLiveness, config: ScheduleConfig): boolean {
  return heard.isCutOff === true || heard.silentMs >= config.storeDisconnectedMs;
}

/** Returns the reason if the store's last heartbeat said that it has failed. */
export function storeFailureReason({ heartbeat }: Pick<StoreLiveness, 'heartbeat'>): string | undefined {
  return findStoreFault(heartbeat?.troubles, 'failed')?.reason;
}
