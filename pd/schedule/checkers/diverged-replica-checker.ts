/**
 * Removes a replica whose data differs from the majority of its region. The rule checker then adds a new one. The
 * replica is removed first, so that it can be rebuilt on the same store if there is no other.
 */

import { isPeerHealthy, isVoterInNewConfig, type RegionInfo } from '../../cluster/region-info.ts';
import type { ClusterView } from '../cluster-view.ts';
import { planMembership } from '../membership-plan.ts';
import type { OperatorPlan } from '../operator.ts';
import { isStoreUnavailable } from '../quorum.ts';
import { isDiverged } from '../store-troubles.ts';

/** Returns undefined unless the sound voters are a majority, both with and without the diverged replica. */
export function checkDivergedReplicas(view: ClusterView, info: RegionInfo): OperatorPlan | undefined {
  const { peers, regionId } = info.region;
  const diverged = peers.find((peer) => isDiverged(view, peer));
  if (diverged === undefined) return undefined;
  const staying = peers.filter((peer) => peer !== diverged);
  const voters = staying.filter(isVoterInNewConfig);
  const sound = voters.filter(
    (peer) => isPeerHealthy(info, peer) && !isStoreUnavailable(view, peer.storeId) && !isDiverged(view, peer),
  );
  if (2 * sound.length <= peers.filter(isVoterInNewConfig).length) return undefined;
  const learners = staying.filter(({ role }) => role === 'learner');
  const leaderStore = info.leader?.peerId === diverged.peerId ? sound[0]?.storeId : undefined;
  const steps = planMembership(info, { voters, learners, leaderStore });
  return steps && { regionId, kind: 'replica', description: 'remove-diverged-replica', steps };
}
