/** The health of a TiKV cluster. Its PD reports no problems, and `shoal ctl` cannot repair them. */

import { MIN_KEY } from '../../base/index.ts';
import { type Problem, quorumProblem, type Region } from '../../pd/index.ts';
import type { ClusterView } from '../../tikv-lite/index.ts';

const REMEDIES: Readonly<Partial<Record<Problem['condition'], string>>> = {
  'pd-unavailable':
    "Start a majority of the PD members, and check the network. If their data is lost, rebuild PD with TiKV's `pd-recover`.",
  'pd-wrong-cluster':
    "Start PD on its own data directory. If that is lost, rebuild PD with TiKV's `pd-recover`. A new cluster only needs its first store.",
  'quorum-lost':
    'Bring the missing stores back, which loses no data. If they are permanently lost, run `pd-ctl unsafe remove-failed-stores`.',
};

export function withTikvRemedy(found: Problem): Problem {
  return { ...found, remedy: REMEDIES[found.condition] ?? found.remedy };
}

/** Finds the regions that have lost a majority of their voters with these stores. Rejects with PdError. */
export async function lostQuorums(cluster: ClusterView, down: ReadonlySet<number>): Promise<readonly Problem[]> {
  const isLost = ({ peers }: Region): boolean => {
    const voters = peers.filter(({ role }) => role !== 'learner');
    return 2 * voters.filter(({ storeId }) => down.has(storeId)).length >= voters.length;
  };
  const lost = (await cluster.regions({ start: MIN_KEY })).map(({ region }) => region).filter(isLost);
  return lost.length === 0 ? [] : [quorumProblem(lost, (storeId) => down.has(storeId))];
}
