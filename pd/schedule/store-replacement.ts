/**
 * Decides whether a new, empty store may replace an old store that has the same address. This is allowed only if the
 * old store is unreachable and every region has a quorum without it. The old store then becomes a tombstone, and its
 * replicas are rebuilt.
 */

import type { StoreId } from '../../base/index.ts';
import { isFutureVoter } from '../cluster/region-info.ts';
import { PdError } from '../protocol/messages.ts';
import type { StoreDescriptor } from '../protocol/meta.ts';
import { type ClusterView, isServing } from './cluster-view.ts';
import { durationText } from './settings.ts';

/** Allows for a heartbeat of the former store that was in flight when the new store first registered. */
const UNDERWAY_MS = 1000;
const SHOWN_REGIONS = 3;

/**
 * Throws PdError 'unavailable' while it is too early to know whether the former store is lost, and 'invalid-value' if
 * it is alive or needed for a quorum. `askedMs` is how long the new store has been trying to register.
 */
export function checkReplacement(view: ClusterView, former: StoreDescriptor, askedMs: number): void {
  const { storeId, address } = former;
  const known = view.stores.get(storeId);
  const silentMs = known?.silentMs ?? Number.POSITIVE_INFINITY;
  const isSilent = silentMs >= view.config.storeDisconnectedMs || known?.isCutOff === true;
  if (!isSilent && silentMs + UNDERWAY_MS < askedMs) {
    throw new PdError(
      'invalid-value',
      `store ${storeId} is running at ${address}; give the new store a different address`,
    );
  }
  if (!isSilent) {
    const waitText = durationText(view.config.storeDisconnectedMs);
    throw new PdError(
      'unavailable',
      `store ${storeId} was recently running at ${address}; the new store can replace it after ${waitText} without a heartbeat`,
    );
  }
  const needed = regionsThatNeed(view, storeId);
  if (needed.length === 0) return;
  const shown = needed.slice(0, SHOWN_REGIONS).join(', ');
  throw new PdError(
    'invalid-value',
    `store ${storeId}, which had the address ${address}, cannot be replaced: it is needed for the quorum of ` +
      `${needed.length === 1 ? 'region' : `${needed.length} regions, such as`} ${shown}. Start it with its former data directory`,
  );
}

/** Returns the regions that would have no quorum without the store. */
function regionsThatNeed(view: ClusterView, storeId: StoreId): readonly number[] {
  const needed: number[] = [];
  for (const { region } of view.regions.peersOn(storeId)) {
    const voters = region.peers.filter(isFutureVoter);
    const there = voters.filter((peer) => {
      const store = peer.storeId === storeId ? undefined : view.stores.get(peer.storeId);
      return store !== undefined && (isServing(view, store) || store.store.state === 'offline');
    });
    if (voters.some((peer) => peer.storeId === storeId) && 2 * there.length <= voters.length)
      needed.push(region.regionId);
  }
  return needed;
}
