/**
 * Decides from the comparisons with the other nodes whether a node may serve its copy of a log. Only confirmed copies
 * (`files/confirmation.ts`) have a vote, because any number of nodes can rebuild the same wrong files.
 */

/** The result of the comparison with one other node. */
export interface PeerComparison {
  readonly address: string;
  /** By file, the position up to which both copies are equal. */
  readonly equalUpTo: ReadonlyMap<number, number>;
  /** By file, a position before which the copies differ. */
  readonly differsBefore: ReadonlyMap<number, number>;
  /** That node has lost a vote, and does not serve. */
  readonly isOutvoted: boolean;
  readonly isConfirmed: boolean;
  /** Where that node's log ended at the first comparison. Releases before 0.20.0 do not say. */
  readonly firstEnd: { readonly file: number; readonly position: number } | undefined;
}

/** The reason why a node does not serve a log. */
export interface Verdict {
  /** `outvoted` if the file is damaged or more votes are against it than for it, and `tied` if they are equally many. */
  readonly kind: 'outvoted' | 'tied';
  readonly file: number;
  readonly position: number;
  /** The addresses of the nodes that differ. */
  readonly opponents: readonly string[];
}

export interface Evidence {
  /** The nodes that have been compared. Those without a file, because they have purged it or lag, have no vote on it. */
  readonly peers: readonly PeerComparison[];
  /** The addresses of all other nodes, also of those that are down. */
  readonly expected: readonly string[];
  readonly isConfirmed: boolean;
  hasFile(file: number): boolean;
  isDamaged(file: number): boolean;
}

/** Returns undefined if the node may serve. An earlier verdict stands until the evidence refutes it. */
export function judge(evidence: Evidence, earlier: Verdict | undefined): Verdict | undefined {
  const disputed = new Set(evidence.peers.flatMap(({ differsBefore }) => [...differsBefore.keys()]));
  const verdicts = [...disputed].sort((left, right) => left - right).flatMap((file) => judgeFile(evidence, file) ?? []);
  if (earlier !== undefined && !isRefuted(evidence, earlier, verdicts)) verdicts.push(earlier);
  return verdicts.find(({ kind }) => kind === 'outvoted') ?? verdicts[0];
}

/** Returns whether this copy has everything that a confirmed node, or else every node, had when they first met. */
export function mayConfirm({ peers, expected }: Pick<Evidence, 'peers' | 'expected'>): boolean {
  if (peers.some(({ differsBefore, isOutvoted }) => differsBefore.size > 0 && !isOutvoted)) return false;
  const equal = peers.filter(isEqual);
  return (
    equal.some(({ isConfirmed, isOutvoted }) => isConfirmed && !isOutvoted) ||
    expected.every((one) => equal.some(({ address }) => address === one))
  );
}

function isEqual({ equalUpTo, differsBefore, firstEnd = { file: 0, position: 0 } }: PeerComparison): boolean {
  const reaches = ([file, position]: readonly [number, number]): boolean =>
    (file - firstEnd.file || position - firstEnd.position) >= 0;
  return differsBefore.size === 0 && [...equalUpTo].some(reaches);
}

function votesOf(peers: readonly PeerComparison[]): number {
  return peers.filter(({ isConfirmed }) => isConfirmed).length;
}

function judgeFile({ peers, isConfirmed, isDamaged }: Evidence, file: number): Verdict | undefined {
  const opponents = peers.filter(({ differsBefore }) => differsBefore.has(file));
  const position = Math.max(...opponents.map(({ differsBefore }) => differsBefore.get(file) ?? 0));
  const dispute = { file, position, opponents: opponents.map(({ address }) => address) };
  const votes = Number(isConfirmed) + allyVotes(peers, dispute);
  if (votes < votesOf(opponents) || isDamaged(file)) return { kind: 'outvoted', ...dispute };
  // A node whose ally is down need not stop for one that the two have outvoted.
  const isTied = votes === votesOf(opponents) && opponents.some(({ isOutvoted }) => !isOutvoted);
  return isTied ? { kind: 'tied', ...dispute } : undefined;
}

function allyVotes(peers: readonly PeerComparison[], { file, position }: Pick<Verdict, 'file' | 'position'>): number {
  return votesOf(peers.filter(({ equalUpTo }) => (equalUpTo.get(file) ?? 0) >= position));
}

function isRefuted({ peers, expected, hasFile }: Evidence, verdict: Verdict, fresh: readonly Verdict[]): boolean {
  const { kind, file, opponents } = verdict;
  if (!hasFile(file)) return true;
  const allies = allyVotes(peers, verdict);
  const silent = opponents.filter((one) => expected.includes(one) && !peers.some(({ address }) => address === one));
  const votesAgainst = votesOf(peers.filter(({ differsBefore }) => differsBefore.has(file)));
  if (allies > 0 && allies >= silent.length + votesAgainst) return true;
  // Releases before 0.20.0 gave every copy a vote.
  if (silent.length + votesAgainst === 0 && fresh.some((one) => one.file === file)) return true;
  // A tie that still exists is found again. A copy that was outvoted stays suspect when the others purge theirs.
  return kind === 'tied' && silent.length === 0;
}
