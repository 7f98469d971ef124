/**
 * The Raft proposals of one replica. A proposal waits for space in the Raft log, is passed to Raft, and is matched with
 * its entry when that is applied.
 *
 * Invariants:
 * - Every proposal gets exactly one response, either from the applier or from this class.
 * - Proposals enter the log in the order in which they were made.
 * - A proposal is validated when it is made and again when it is passed to Raft, because the region or its leader may
 *   have changed in between.
 * - After a PrepareMerge, only the matching RollbackMerge may be proposed.
 */

import type { KeyRange } from '../../../base/index.ts';
import type { Region } from '../../../pd/index.ts';
import type { Entry, RawNode } from '../../../raft/index.ts';
import type { WriteOperation } from '../../kv/kv-engine.ts';
import type { AdminCommand, ChangePeersCommand, PrepareMergeCommand } from '../admin-codec.ts';
import { encodeAdmin, encodeDestroyRange, encodeWrite, type RegionCommand } from '../command-codec.ts';
import { ProposalLoadCounter } from '../flow-control.ts';
import { MAX_UNCOMMITTED_BYTES } from '../limits.ts';
import type { RegionLog } from '../log/region-log.ts';
import { confChangeOf, hasQuorum, regionAfterConfChange } from '../membership.ts';
import { mergeMinIndexOf } from '../merging.ts';
import type { RegionError, RegionErrorKind } from '../region-kv.ts';
import type { LeaderLease } from './leader-lease.ts';
import type { PeerHost } from './peer-host.ts';
import type { PeerView } from './peer-view.ts';
import { type Proposal, ProposalQueue } from './proposal-queue.ts';

export class Proposals<R extends PeerView> {
  readonly #replica: R;
  readonly #host: PeerHost<R>;
  readonly #node: RawNode;
  readonly #log: RegionLog;
  readonly #lease: LeaderLease;
  /** The total of the proposals in flight. */
  readonly #inFlight: ProposalLoadCounter;
  /** Not in the log yet. */
  readonly #waitingProposals: ProposalQueue;
  /** In the log, not applied yet. */
  readonly #submittedProposals: ProposalQueue;
  #mergeMinIndex: number | undefined;
  /** The resulting regions of the change whose effect is running. */
  #resultingRegions: readonly Region[] = [];

  constructor(replica: R, host: PeerHost<R>, node: RawNode, log: RegionLog, lease: LeaderLease) {
    this.#replica = replica;
    this.#host = host;
    this.#node = node;
    this.#log = log;
    this.#lease = lease;
    this.#inFlight = new ProposalLoadCounter(host.flow.underWay);
    this.#waitingProposals = new ProposalQueue(this.#inFlight);
    this.#submittedProposals = new ProposalQueue(this.#inFlight);
  }

  /** Whether any proposals are not in the log yet. */
  get areWaiting(): boolean {
    return this.#waitingProposals.length > 0;
  }

  get waitingCount(): number {
    return this.#waitingProposals.length;
  }

  /** The size of the next waiting proposal. */
  get nextProposalBytes(): number {
    return this.#waitingProposals.first?.data.length ?? 0;
  }

  get hasPending(): boolean {
    return this.#waitingProposals.length > 0 || this.#submittedProposals.length > 0;
  }

  /** The `minIndex` of a PrepareMerge that is in the log of this leader and not applied. */
  get stoppingFrom(): number | undefined {
    return this.#mergeMinIndex;
  }

  /** See `RegionKv.propose`. */
  write(operations: readonly WriteOperation[], onApplied: (() => void) | undefined): Promise<void> {
    const epochVersion = this.#replica.epoch.version;
    const data = encodeWrite(epochVersion, operations);
    return this.#enqueue(data, { kind: 'write', epochVersion, operations }, onApplied);
  }

  destroyRange(range: KeyRange): Promise<void> {
    const epochVersion = this.#replica.epoch.version;
    const data = encodeDestroyRange(epochVersion, range);
    return this.#enqueue(data, { kind: 'destroy-range', epochVersion, range }, undefined);
  }

  /** Resolves with the resulting regions once the change is applied. Rejects with RegionError. */
  async change(command: AdminCommand): Promise<readonly Region[]> {
    let outcome: readonly Region[] = [];
    await this.#enqueue(encodeAdmin(command), command, () => {
      outcome = this.#resultingRegions;
    });
    return outcome;
  }

  #enqueue(data: Uint8Array, command: RegionCommand, onApplied: (() => void) | undefined): Promise<void> {
    const replica = this.#replica;
    const refusal = this.#host.admission.refusal(replica.region, data.length, this.#inFlight, command);
    if (refusal !== undefined)
      return Promise.reject(replica.errors.regionError(refusal.kind, refusal.message, refusal.details));
    if (replica.isRemoved)
      return Promise.reject(replica.errors.regionError('region-not-found', 'the replica was removed'));
    replica.recordActivity();
    if (!this.#node.isLeader) return Promise.reject(replica.errors.notLeader());
    if (replica.isDiverged) return Promise.reject(replica.errors.diverged());
    if (replica.isMerging && command.kind !== 'rollback-merge')
      return Promise.reject(replica.errors.proposalInMergingMode());
    return new Promise((resolve, reject) => {
      this.#waitingProposals.push({ data, command, index: 0, term: 0, onApplied, resolve, reject });
      this.#host.wake(replica);
    });
  }

  /** Passes waiting proposals to Raft for as long as `admits` accepts the next. */
  submitWaiting(admits: (entryBytes: number) => boolean): void {
    for (let next = this.#waitingProposals.first; next !== undefined; next = this.#waitingProposals.first) {
      if (this.#node.isLeader && !admits(next.data.length)) break;
      this.#waitingProposals.shift();
      const refusal = this.#proposeToRaft(next);
      if (refusal !== undefined) {
        next.reject(refusal);
        continue;
      }
      next.index = this.#node.lastIndex;
      next.term = this.#node.term;
      if (next.command.kind !== 'write') this.#lease.regionChangeProposed(next.index);
      this.#submittedProposals.push(next);
    }
  }

  /** Passes a proposal to Raft, or returns the error that prevents it. */
  #proposeToRaft(proposal: Proposal): RegionError | undefined {
    const { data, command } = proposal;
    const replica = this.#replica;
    if (!this.#node.isLeader) return replica.errors.notLeader();
    if (replica.isMerging && command.kind !== 'rollback-merge') return replica.errors.proposalInMergingMode();
    if (replica.applier.isBlocked)
      return replica.errors.regionError('server-is-busy', 'the raft log is still being replayed');
    if (command.kind === 'prepare-merge') return this.#proposePrepareMerge(proposal, command);
    if (command.kind !== 'write' && command.epochVersion !== replica.epoch.version)
      return replica.errors.epochNotMatch();
    if (command.kind === 'change-peers') {
      const refusal = this.#validateMembershipChange(command);
      if (refusal !== undefined) return refusal;
      const outcome = this.#node.proposeConfChange(confChangeOf(command.changes, data));
      return outcome === 'ok' ? undefined : replica.errors.notLeader();
    }
    return this.#node.propose(data) === 'ok' ? undefined : this.#proposalDroppedError();
  }

  /** The error for a proposal that Raft dropped, because of a leader transfer or too many uncommitted entries. */
  #proposalDroppedError(): RegionError {
    if (this.#node.leadTransferee !== 0) return this.#replica.errors.notLeader();
    return this.#replica.errors.regionError(
      'server-is-busy',
      `a quorum lags more than ${MAX_UNCOMMITTED_BYTES} bytes behind`,
    );
  }

  /** Fills in `minIndex`, because only now is it known which entries some member may lack. */
  #proposePrepareMerge(proposal: Proposal, command: PrepareMergeCommand): RegionError | undefined {
    const replica = this.#replica;
    const { version, confVer } = replica.epoch;
    if (command.epochVersion !== version || command.confVer !== confVer) return replica.errors.epochNotMatch();
    const minIndex = this.#node.hasPendingConfChange ? undefined : mergeMinIndexOf(this.#node.status(), this.#log);
    if (minIndex === undefined)
      return replica.errors.regionError('server-is-busy', 'a member lags too far behind for a merge');
    const complete = { ...command, minIndex };
    proposal.command = complete;
    if (this.#node.propose(encodeAdmin(complete)) !== 'ok') return replica.errors.notLeader();
    this.#mergeMinIndex = minIndex;
    this.#lease.revoke();
    return undefined;
  }

  #validateMembershipChange({ confVer, changes }: ChangePeersCommand): RegionError | undefined {
    const replica = this.#replica;
    if (confVer !== replica.epoch.confVer) return replica.errors.epochNotMatch();
    if (this.#node.hasPendingConfChange) {
      return replica.errors.regionError('server-is-busy', 'another change of members is under way');
    }
    if (replica.published.isSoleVoter || replica.forceLeader.isActive) return undefined;
    const { progress } = this.#node.status();
    const matchOf = (id: number): number =>
      id === replica.peerId ? this.#node.lastIndex : (progress.get(id)?.match ?? 0);
    return hasQuorum(regionAfterConfChange(replica.region, changes), matchOf, this.#log.firstIndex - 1)
      ? undefined
      : replica.errors.regionError(
          'invalid-change',
          'a majority of the new voters would lack the Raft log: add them as learners first',
        );
  }

  /** Removes and returns the local proposal that an applied entry belongs to, if any. */
  take(entry: Entry): Proposal | undefined {
    const { first } = this.#submittedProposals;
    return first !== undefined && first.index === entry.index && first.term === entry.term
      ? this.#submittedProposals.shift()
      : undefined;
  }

  /** Resolves the proposal of a change with the resulting regions. */
  resolveAdminProposal(proposal: Proposal | undefined, outcome: readonly Region[]): void {
    this.#resultingRegions = outcome;
    proposal?.onApplied?.();
    proposal?.resolve();
  }

  /** Called when a PrepareMerge entry has been applied or rejected. */
  mergeDecided(): void {
    this.#mergeMinIndex = undefined;
  }

  /** Rejects the waiting proposals, or the oldest `count` of them. */
  refuseWaiting(kind: RegionErrorKind, message: string, count?: number): void {
    for (const proposal of this.#waitingProposals.takeAll(count))
      proposal.reject(this.#replica.errors.regionError(kind, message));
  }

  /** Rejects all pending proposals. Those already in the log may or may not be applied. */
  rejectAll(kind: 'stale-command' | 'store-failed', message: string): void {
    for (const proposal of [...this.#submittedProposals.takeAll(), ...this.#waitingProposals.takeAll()]) {
      proposal.reject(this.#replica.errors.regionError(kind, message));
    }
  }

  /** Abandons all proposals, whose outcome the next leader decides. */
  steppedDown(): void {
    this.rejectAll('stale-command', 'leadership was lost while the proposal was under way');
    this.#mergeMinIndex = undefined;
  }
}
