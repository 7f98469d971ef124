/**
 * The progress tracker: the current Raft configuration, with each member's replication progress and vote. The
 * configuration and the progress map are replaced together and never edited in place (see confchange/).
 */
import type { ConfState } from '../message.ts';
import {
  type JointConfig,
  jointCommittedIndex,
  jointVoteResult,
  type VoteResult,
  type VoterSet,
  votersWithout,
} from '../quorum/quorum.ts';
import type { Progress } from './progress.ts';

/**
 * Invariants: learners and voters are disjoint; learnersNext ⊆ outgoing voters: they become learners when the joint
 * configuration is left.
 */
export interface TrackerConfig {
  readonly voters: JointConfig;
  readonly learners: ReadonlySet<number>;
  readonly learnersNext: ReadonlySet<number>;
  /** Leave the joint configuration as soon as it is applied. */
  readonly autoLeave: boolean;
}

export type ProgressMap = ReadonlyMap<number, Progress>;

export const EMPTY_TRACKER_CONFIG: TrackerConfig = {
  voters: { incoming: new Set(), outgoing: new Set() },
  learners: new Set(),
  learnersNext: new Set(),
  autoLeave: false,
};

function sortedIds(ids: Iterable<number>): readonly number[] {
  return [...ids].sort((a, b) => a - b);
}

export function confStateOf(config: TrackerConfig): ConfState {
  return {
    voters: sortedIds(config.voters.incoming),
    votersOutgoing: sortedIds(config.voters.outgoing),
    learners: sortedIds(config.learners),
    learnersNext: sortedIds(config.learnersNext),
    autoLeave: config.autoLeave,
  };
}

export class ProgressTracker {
  #config: TrackerConfig = EMPTY_TRACKER_CONFIG;
  #progress: ProgressMap = new Map();
  #memberIds: readonly number[] = [];
  /** The voters that count for a quorum: all except those that unsafe recovery has abandoned. */
  #effectiveVoters: JointConfig = EMPTY_TRACKER_CONFIG.voters;
  #excludedVoters: { readonly gone: VoterSet; readonly last: number } | undefined;
  readonly #votes = new Map<number, boolean>();
  readonly #ackedIndexOf = (id: number): number | undefined => this.#progress.get(id)?.match;

  get config(): TrackerConfig {
    return this.#config;
  }

  get progress(): ProgressMap {
    return this.#progress;
  }

  /** All members, ascending. */
  get ids(): readonly number[] {
    return this.#memberIds;
  }

  /** Switches to a configuration. `progress` must contain exactly its members. */
  switchTo(config: TrackerConfig, progress: ProgressMap): void {
    this.#config = config;
    this.#progress = progress;
    this.#memberIds = sortedIds(progress.keys());
    this.#updateEffectiveVoters();
  }

  /** Excludes the permanently lost voters in `gone` from quorums. If no voter remains, `last` decides alone. */
  excludeVoters(gone: VoterSet, last: number): void {
    this.#excludedVoters = gone.size === 0 ? undefined : { gone, last };
    this.#updateEffectiveVoters();
  }

  #updateEffectiveVoters(): void {
    const { voters } = this.#config;
    this.#effectiveVoters = this.#excludedVoters
      ? votersWithout(voters, this.#excludedVoters.gone, this.#excludedVoters.last)
      : voters;
  }

  /** The voters that count for a quorum. */
  get effectiveVoters(): JointConfig {
    return this.#effectiveVoters;
  }

  get(id: number): Progress | undefined {
    return this.#progress.get(id);
  }

  /**
   * Returns whether `id` is a quorum by itself. A leader that was removed from a group of two is not, because the other
   * node may lead.
   */
  isOnlyVoter(id: number): boolean {
    const { incoming, outgoing } = this.#config.voters;
    return incoming.size === 1 && outgoing.size === 0 && incoming.has(id);
  }

  get isJoint(): boolean {
    return this.#config.voters.outgoing.size > 0;
  }

  /** Returns the largest index that a quorum has acknowledged. */
  committedIndex(): number {
    return jointCommittedIndex(this.#effectiveVoters, this.#ackedIndexOf);
  }

  /** Returns whether a quorum has responded since `recentActive` was last cleared. */
  quorumActive(): boolean {
    const active = new Map<number, boolean>();
    for (const [id, { recentActive }] of this.#progress) active.set(id, recentActive);
    return this.hasQuorum(active);
  }

  resetVotes(): void {
    this.#votes.clear();
  }

  /** Records a vote. Only the first response of each voter counts. */
  recordVote(id: number, granted: boolean): void {
    if (!this.#votes.has(id)) this.#votes.set(id, granted);
  }

  get votes(): ReadonlyMap<number, boolean> {
    return this.#votes;
  }

  electionResult(): VoteResult {
    return jointVoteResult(this.#effectiveVoters, this.#votes);
  }

  /** Returns whether the members in `acks` include a quorum. */
  hasQuorum(acks: ReadonlyMap<number, boolean>): boolean {
    return jointVoteResult(this.#effectiveVoters, acks) === 'VoteWon';
  }
}
