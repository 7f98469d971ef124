/** The proposals that one peer makes during a region merge. The rules are in `../merging.ts`, and the effects in `applier.ts`. */

import { reportIfBug } from '../../../base/index.ts';
import type { Region } from '../../../pd/index.ts';
import type { Entry, RawNode } from '../../../raft/index.ts';
import type { AdminCommand } from '../admin-codec.ts';
import type { RegionLog } from '../log/region-log.ts';
import { entriesBetween, type MergeState, minMatchIndex, refuseMerge } from '../merging.ts';
import type { PeerHost } from './peer-host.ts';
import type { PeerView } from './peer-view.ts';

export interface MergeSource {
  readonly region: Region;
  readonly merging: Pick<PeerMerge, 'state' | 'missingEntries'>;
}

export class PeerMerge {
  readonly #replica: PeerView;
  readonly #host: PeerHost<PeerView>;
  readonly #node: RawNode;
  readonly #log: RegionLog;
  /** A CommitMerge or RollbackMerge is waiting for its result. */
  #isProposing = false;

  constructor(replica: PeerView, host: PeerHost<PeerView>, node: RawNode, log: RegionLog) {
    this.#replica = replica;
    this.#host = host;
    this.#node = node;
    this.#log = log;
  }

  /** It is set on the source from PrepareMerge until the merge is committed or rolled back. */
  get state(): MergeState | undefined {
    return this.#replica.applier.mergeState;
  }

  /** Proposes PrepareMerge on the leader of the source. */
  async prepare(target: Region): Promise<void> {
    await this.#replica.leadership.prepareHandover();
    const { region, errors, proposals } = this.#replica;
    const problem = refuseMerge(region, target, this.#host.peers.get(target.regionId));
    if (problem !== undefined) throw errors.regionError('invalid-change', problem);
    await proposals.change({ kind: 'prepare-merge', ...this.#epoch(), minIndex: 0, target });
  }

  /** Proposes CommitMerge on the leader of the target. Does nothing while an earlier attempt is pending. */
  commit({ region, merging }: MergeSource): void {
    const { state } = merging;
    if (state === undefined || this.#isProposing || !this.#replica.isServing) return;
    const entries = merging.missingEntries();
    if (entries === undefined) return;
    const { commit, commitTerm } = state;
    this.#propose({ kind: 'commit-merge', ...this.#epoch(), source: region, commit, commitTerm, entries });
  }

  /** Proposes RollbackMerge on the leader of the source. Does nothing while an earlier attempt is pending. */
  rollBack(): void {
    const { state } = this;
    if (state === undefined || this.#isProposing || !this.#node.isLeader) return;
    this.#propose({ kind: 'rollback-merge', ...this.#epoch(), commit: state.commit });
  }

  /**
   * Returns the entries up to PrepareMerge that some member of the source may lack, or undefined if this log no longer has them. A
   * leader returns fewer, because it knows which members have caught up.
   */
  missingEntries(): readonly Entry[] | undefined {
    if (this.state === undefined) return undefined;
    const { minIndex, commit } = this.state;
    const low = this.#node.isLeader ? Math.max(minIndex, minMatchIndex(this.#node.status())) : minIndex;
    return low >= commit ? [] : entriesBetween(this.#log, low, commit);
  }

  #epoch(): { readonly epochVersion: number; readonly confVer: number } {
    const { version, confVer } = this.#replica.region.epoch;
    return { epochVersion: version, confVer };
  }

  /** The store tries again at a later tick, so a failure needs no handling. */
  #propose(command: AdminCommand): void {
    this.#isProposing = true;
    this.#replica.proposals
      .change(command)
      .catch(reportIfBug)
      .finally(() => {
        this.#isProposing = false;
      });
  }
}
