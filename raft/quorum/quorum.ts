/**
 * Quorum arithmetic for simple and joint majorities (Ongaro's dissertation, section 4.3). An empty majority agrees to
 * everything, so a non-joint configuration is just one with an empty outgoing half.
 */
export type VoterSet = ReadonlySet<number>;

/** Two majorities: decisions need both. `outgoing` is empty unless the configuration is joint. */
export interface JointConfig {
  readonly incoming: VoterSet;
  readonly outgoing: VoterSet;
}

export type VoteResult = 'VotePending' | 'VoteLost' | 'VoteWon';

/** The commit index of an empty majority, which imposes no limit. */
const EMPTY_QUORUM_COMMIT_INDEX = Number.POSITIVE_INFINITY;

/** Returns the highest index that a voter is known to have, or undefined if it is unknown. */
export type AckedIndex = (id: number) => number | undefined;

/** Returns the largest index that a majority of `voters` has acknowledged. */
export function majorityCommittedIndex(voters: VoterSet, acked: AckedIndex): number {
  if (voters.size === 0) return EMPTY_QUORUM_COMMIT_INDEX;
  if (voters.size === 1) {
    for (const id of voters) return acked(id) ?? 0;
  }
  const indexes: number[] = [];
  for (const id of voters) indexes.push(acked(id) ?? 0);
  indexes.sort((a, b) => a - b);
  return indexes[indexes.length - (Math.floor(indexes.length / 2) + 1)]!;
}

export function jointCommittedIndex(config: JointConfig, acked: AckedIndex): number {
  const incoming = majorityCommittedIndex(config.incoming, acked);
  if (config.outgoing.size === 0) return incoming;
  return Math.min(incoming, majorityCommittedIndex(config.outgoing, acked));
}

/** Returns whether the votes (true for yes) have won or lost the election, or it is still pending. */
export function majorityVoteResult(voters: VoterSet, votes: ReadonlyMap<number, boolean>): VoteResult {
  if (voters.size === 0) return 'VoteWon';
  let granted = 0;
  let missing = 0;
  for (const id of voters) {
    const vote = votes.get(id);
    if (vote === undefined) missing += 1;
    else if (vote) granted += 1;
  }
  const needed = Math.floor(voters.size / 2) + 1;
  if (granted >= needed) return 'VoteWon';
  return granted + missing >= needed ? 'VotePending' : 'VoteLost';
}

export function jointVoteResult(config: JointConfig, votes: ReadonlyMap<number, boolean>): VoteResult {
  const incoming = majorityVoteResult(config.incoming, votes);
  const outgoing = majorityVoteResult(config.outgoing, votes);
  if (incoming === outgoing) return incoming;
  return incoming === 'VoteLost' || outgoing === 'VoteLost' ? 'VoteLost' : 'VotePending';
}

/** Returns the voters of both halves in ascending order. */
export function jointVoterIds(config: JointConfig): readonly number[] {
  return [...new Set([...config.incoming, ...config.outgoing])].sort((a, b) => a - b);
}

export function isVoter(config: JointConfig, id: number): boolean {
  return config.incoming.has(id) || config.outgoing.has(id);
}

/**
 * Returns the effective voters after unsafe recovery has abandoned those in `gone`. A half that becomes empty imposes
 * no condition. If no voter remains, `last` decides alone.
 */
export function votersWithout({ incoming, outgoing }: JointConfig, gone: VoterSet, last: number): JointConfig {
  const left = (voters: VoterSet): VoterSet => new Set([...voters].filter((id) => !gone.has(id)));
  const deciding = { incoming: left(incoming), outgoing: left(outgoing) };
  const isEmpty = deciding.incoming.size + deciding.outgoing.size === 0;
  return isEmpty ? { incoming: new Set([last]), outgoing: deciding.outgoing } : deciding;
}
