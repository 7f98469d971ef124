/** Judges the hashes that the replicas of a region have computed at one log index. */

import type { PeerId } from '../../../base/index.ts';
import type { PeerDescriptor } from '../../../pd/index.ts';

export const CHECK_RESULTS = [
  /** All replicas have the same data. */
  'consistent',
  /** Some replicas differ from a majority of the voters. */
  'diverged',
  /** The replicas differ, and no majority agrees. */
  'undecided',
  /** Some replicas sent no hash, and the others agree. */
  'incomplete',
] as const;

export type CheckResult = (typeof CHECK_RESULTS)[number];

export interface Verdict {
  readonly result: CheckResult;
  /** The replicas that differ from the majority, or all that sent a hash if there is no majority. */
  readonly differing: readonly PeerDescriptor[];
  /** The replicas that sent no hash. */
  readonly missing: readonly PeerDescriptor[];
}

/** Learners are compared too, but do not count towards the majority. */
export function verdictOf(peers: readonly PeerDescriptor[], hashes: ReadonlyMap<PeerId, string | undefined>): Verdict {
  const hashOf = ({ peerId }: PeerDescriptor): string | undefined => hashes.get(peerId);
  const missing = peers.filter((peer) => hashOf(peer) === undefined);
  const compared = peers.filter((peer) => hashOf(peer) !== undefined);
  const distinct = new Set(compared.map(hashOf));
  if (distinct.size <= 1) return { result: missing.length === 0 ? 'consistent' : 'incomplete', differing: [], missing };
  const voters = peers.filter(({ role }) => role !== 'learner');
  const agreed = [...distinct].find(
    (hash) => 2 * voters.filter((peer) => hashOf(peer) === hash).length > voters.length,
  );
  if (agreed === undefined) return { result: 'undecided', differing: compared, missing };
  return { result: 'diverged', differing: compared.filter((peer) => hashOf(peer) !== agreed), missing };
}
