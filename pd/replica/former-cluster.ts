/** Reads from the directory of a PD member which processes an earlier release may still run in its cluster. */

import { BASELINE_FEATURE_VERSION } from '../../base/index.ts';
import type { MemberMove } from './member-moves.ts';
import type { StoredMember } from './open-member.ts';
import { replayJournalState } from './rebuild.ts';
import { decodePdState, membersInMap } from './shared-state.ts';

export interface FormerCluster {
  /** The addresses of the PD members, the stores and the columnar nodes. */
  readonly addresses: readonly string[];
  readonly gcBarriers: readonly string[];
}

/** Returns undefined if the directory has reached the baseline version. A cluster of TiKV stores has no version. */
export function formerCluster(
  { lone, record, rounds }: StoredMember,
  moves: readonly MemberMove[],
): FormerCluster | undefined {
  if ((record?.featureVersion ?? 0) >= BASELINE_FEATURE_VERSION) return undefined;
  const map = replayJournalState(rounds);
  const state = lone ?? decodePdState(map);
  if ((state?.featureVersion ?? 0) >= BASELINE_FEATURE_VERSION) return undefined;
  const stores = [...(state?.stores.values() ?? [])].filter((store) => store.state !== 'tombstone');
  if (stores.some(({ tikvBuild }) => tikvBuild !== undefined)) return undefined;
  // The original of a copied cluster may still run at the addresses that the copy has left.
  if (moves.length > 0) return { addresses: moves.map(({ address }) => address), gcBarriers: [] };
  return {
    addresses: [...[...membersInMap(map), ...stores].map(({ address }) => address), ...(state?.columnarNodes ?? [])],
    gcBarriers: state?.gc.barriers.map(({ barrierId }) => barrierId) ?? [],
  };
}
