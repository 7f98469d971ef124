/**
 * Applies committed Raft entries to a replica, in log order and at most once between restarts. Applying an entry can
 * write to the storage engine, change the region, and respond to a local proposal.
 *
 * Work that must wait until the writes are visible is queued as an "effect". A region change applies to the following
 * entries immediately, but other components see it only when its effect runs.
 */

import { assert, defined } from '../../../base/index.ts';
import type { Region } from '../../../pd/index.ts';
import { asConfChangeV2, decodeConfChange, type Entry, type EntryId, type RawNode } from '../../../raft/index.ts';
import type { WriteOperation } from '../../kv/kv-engine.ts';
import type { AdminCommand, CommitMergeCommand, ComputeHashCommand, SplitCommand } from '../admin-codec.ts';
import type { RegionCheckpoint } from '../checkpoint.ts';
import { decodeCommand, isCommitMerge } from '../command-codec.ts';
import type { RegionLog } from '../log/region-log.ts';
import { regionAfterConfChange } from '../membership.ts';
import { type MergeState, regionAfterMerge, regionAfterPrepare, regionAfterRollback } from '../merging.ts';
import { applyStateWrite, INITIAL_INDEX, INITIAL_TERM } from '../region.ts';
import { regionsAfterSplit, splitRejectionReason } from '../region-split.ts';
import type { ApplyBatch } from './apply-batch.ts';
import type { LeaderLease } from './leader-lease.ts';
import type { PeerHost, PeerInitialState } from './peer-host.ts';
import type { PeerStatistics } from './peer-statistics.ts';
import type { PeerView } from './peer-view.ts';
import type { Proposal } from './proposal-queue.ts';
import type { Proposals } from './proposals.ts';

export interface ApplyingReplica extends Omit<PeerView, 'applier'> {
  readonly statistics: Pick<PeerStatistics, 'flow' | 'noteWritten'>;
  /** The target of a merge calls these on the source. */
  readonly applier: {
    catchUp(command: CommitMergeCommand, batch: ApplyBatch): boolean;
    markMerged(commit: number): void;
  };
}

export interface ApplierDependencies {
  readonly node: RawNode;
  readonly log: RegionLog;
  readonly lease: LeaderLease;
  readonly proposals: Pick<Proposals<PeerView>, 'take' | 'mergeDecided' | 'resolveAdminProposal'>;
  /** Called when everything up to `last` is applied. */
  applied(last: Entry, batch: ApplyBatch): void;
}

export class Applier<R extends ApplyingReplica> {
  readonly #peer: R;
  readonly #host: PeerHost<R>;
  readonly #dependencies: ApplierDependencies;
  /** The last applied entry. */
  index: number;
  term: number;
  /** The region as of the last applied entry. It is published when the batch's effects run. */
  region: Region;
  /** From PrepareMerge on, until the target has taken the region over or the merge is taken back. */
  mergeState: MergeState | undefined;
  /** Committed entries that wait for the source replica of a merge. */
  #backlog: readonly Entry[] = [];
  #isMerged = false;
  /** The end of the log at startup. While entries up to it are replayed, the engine may already have later writes. */
  readonly #replayedIndex: number;

  constructor(peer: R, host: PeerHost<R>, { region, applied, merge }: PeerInitialState, parts: ApplierDependencies) {
    this.#peer = peer;
    this.#host = host;
    this.#dependencies = parts;
    this.#replayedIndex = parts.log.lastIndex;
    this.region = region;
    this.index = applied.index;
    this.term = applied.term;
    this.mergeState = merge;
  }

  get last(): EntryId {
    return { index: this.index, term: this.term };
  }

  /** A snapshot takes the place of everything up to its index. */
  jump({ region, index, term, merge }: RegionCheckpoint): void {
    assert(index > this.index, 'a snapshot is ahead of what is applied');
    this.#backlog = [];
    this.mergeState = merge;
    this.index = index;
    this.term = term;
    this.region = region;
  }

  /** Catches a merge source up to its PrepareMerge. Returns false while its own log waits for another replica. */
  catchUp({ commit, entries }: CommitMergeCommand, batch: ApplyBatch): boolean {
    const { queuedIndex } = this;
    if (queuedIndex < commit) {
      const minIndex = commit - entries.length;
      const own = queuedIndex < minIndex ? this.#dependencies.log.slice(queuedIndex + 1, minIndex + 1) : [];
      this.apply([...own, ...entries], batch);
    }
    return this.index >= commit;
  }

  /** Marks the region as merged, after which it applies nothing. */
  markMerged(commit: number): void {
    assert(this.mergeState?.commit === commit, 'a region that is taken over was stopped');
    this.#isMerged = true;
  }

  /** Whether committed entries wait for the source replica of a merge. This happens only during log replay. */
  get isBlocked(): boolean {
    return this.#backlog.length > 0;
  }

  /** The last entry that was handed to it to be applied. */
  get queuedIndex(): number {
    return this.#backlog.at(-1)?.index ?? this.index;
  }

  /** Applies committed entries, skipping those that are already applied or queued. */
  apply(entries: readonly Entry[], batch: ApplyBatch): void {
    if (this.#isMerged || (entries.length === 0 && !this.isBlocked)) return;
    const { queuedIndex } = this;
    const fresh = entries[0]?.index === queuedIndex + 1 ? entries : entries.filter(({ index }) => index > queuedIndex);
    assert(fresh.length === 0 || fresh[0]?.index === queuedIndex + 1, 'entries are applied without a gap');
    const due = this.isBlocked ? [...this.#backlog, ...fresh] : fresh;
    let done = 0;
    for (; done < due.length; done++) {
      const entry = due[done] as Entry;
      if (isCommitMerge(entry) && !this.#canApplyCommitMerge(entry, batch)) break;
      this.#applyEntry(entry, batch);
    }
    this.#backlog = due.slice(done);
    if (this.isBlocked) this.#host.loop.block(this.#peer);
    const last = due[done - 1];
    if (last === undefined) return;
    this.index = last.index;
    this.term = last.term;
    batch.operations.push(applyStateWrite(this.#peer.regionId, last));
    this.#dependencies.applied(last, batch);
  }

  /** Whether the source of a merge is here and has applied all it can, or the merge is refused anyway. */
  #canApplyCommitMerge(entry: Entry, batch: ApplyBatch): boolean {
    const command = decodeCommand(entry.data);
    assert(command.kind === 'commit-merge', 'an entry that commits a merge');
    const { version, confVer } = this.region.epoch;
    if (command.epochVersion !== version || command.confVer !== confVer) return true;
    return this.#host.peers.get(command.source.regionId)?.applier.catchUp(command, batch) === true;
  }

  #applyEntry(entry: Entry, batch: ApplyBatch): void {
    const proposal = this.#dependencies.proposals.take(entry);
    if (entry.data.length === 0) {
      if (proposal === undefined) return;
      batch.effects.push(() =>
        proposal.reject(this.#peer.errors.regionError('invalid-change', 'raft rejected the change')),
      );
      return;
    }
    if (entry.type !== 'EntryNormal') {
      this.#applyConfChange(entry, proposal, batch);
      return;
    }
    const command = proposal?.command ?? decodeCommand(entry.data);
    if (command.kind === 'prepare-merge') this.#dependencies.proposals.mergeDecided();
    if (command.epochVersion !== this.region.epoch.version) {
      batch.effects.push(() => proposal?.reject(this.#peer.errors.epochNotMatch()));
      return;
    }
    switch (command.kind) {
      case 'write':
        this.#applyWrite(command.operations, entry.data, batch, () => {
          proposal?.onApplied?.();
          proposal?.resolve();
        });
        return;
      case 'destroy-range':
        batch.addBarrier(() =>
          this.#host.loop.destroyRange(command.range, (error) => {
            if (error === undefined) proposal?.resolve();
            else proposal?.reject(this.#peer.errors.regionError('store-failed', String(error)));
          }),
        );
        return;
      default:
        if (this.#isOutdatedMerge(command))
          batch.effects.push(() => proposal?.reject(this.#peer.errors.epochNotMatch()));
        else this.#applyAdmin(command, entry, proposal, batch);
    }
  }

  #isOutdatedMerge(command: AdminCommand): boolean {
    if (command.kind === 'rollback-merge') return this.mergeState?.commit !== command.commit;
    const isMerge = command.kind === 'prepare-merge' || command.kind === 'commit-merge';
    return isMerge && command.confVer !== this.region.epoch.confVer;
  }

  #applyAdmin(command: AdminCommand, entry: Entry, proposal: Proposal | undefined, batch: ApplyBatch): void {
    switch (command.kind) {
      case 'split':
        this.#applySplit(command, proposal, batch);
        return;
      case 'prepare-merge': {
        const { target, minIndex } = command;
        this.#applyPrepareMerge({ target, minIndex, commit: entry.index, commitTerm: entry.term }, proposal, batch);
        return;
      }
      case 'commit-merge':
        this.#applyCommitMerge(command, proposal, batch);
        return;
      case 'rollback-merge':
        this.#applyRollbackMerge(proposal, batch);
        return;
      case 'compute-hash':
        this.#applyComputeHash(command, entry, batch);
        batch.effects.push(() => proposal?.resolve());
        return;
      case 'mark-diverged':
        batch.effects.push(() => {
          if (command.peerIds.includes(this.#peer.peerId)) this.#host.diverged.mark(this.#peer);
          proposal?.resolve();
        });
        return;
      default:
        assert(false, `no ${command.kind} in an ordinary entry`);
    }
  }

  #applyComputeHash(command: ComputeHashCommand, entry: Entry, batch: ApplyBatch): void {
    const { region } = this;
    const isReplayed = entry.index <= this.#replayedIndex;
    batch.addBarrier(() => this.#host.consistency.computeHash(this.#peer, region, command, !isReplayed));
  }

  #applyPrepareMerge(state: MergeState, proposal: Proposal | undefined, batch: ApplyBatch): void {
    const region = regionAfterPrepare(this.region);
    this.region = region;
    this.mergeState = state;
    batch.effects.push(() => {
      this.#dependencies.lease.revoke();
      this.#host.changes.membersChanged(this.#peer, region);
      this.#dependencies.proposals.resolveAdminProposal(proposal, [region]);
      this.#host.changes.mergePrepared(this.#peer);
    });
  }

  #applyCommitMerge(command: CommitMergeCommand, proposal: Proposal | undefined, batch: ApplyBatch): void {
    const region = regionAfterMerge(this.region, command.source);
    const source = defined(this.#host.peers.get(command.source.regionId), 'the source of a merge is here');
    source.applier.markMerged(command.commit);
    this.region = region;
    batch.effects.push(() => {
      this.#host.changes.regionMerged(source, this.#peer, region);
      this.#dependencies.proposals.resolveAdminProposal(proposal, [region]);
    });
  }

  #applyRollbackMerge(proposal: Proposal | undefined, batch: ApplyBatch): void {
    const region = regionAfterRollback(this.region);
    this.region = region;
    this.mergeState = undefined;
    batch.effects.push(() => {
      this.#host.changes.membersChanged(this.#peer, region);
      this.#dependencies.proposals.resolveAdminProposal(proposal, [region]);
    });
  }

  #applyWrite(operations: readonly WriteOperation[], data: Uint8Array, batch: ApplyBatch, onApplied: () => void): void {
    for (const operation of operations) batch.operations.push(operation);
    this.#peer.statistics.noteWritten(operations, this.#peer.isServing);
    batch.effects.push(() => {
      for (const observer of this.#host.observers) observer.applied?.(this.#peer.regionId, operations, data);
      onApplied();
    });
  }

  #applySplit({ splits }: SplitCommand, proposal: Proposal | undefined, batch: ApplyBatch): void {
    const problem = splitRejectionReason(this.region, splits);
    if (problem !== undefined) {
      batch.effects.push(() => proposal?.reject(this.#peer.errors.regionError('invalid-change', problem)));
      return;
    }
    const parts = regionsAfterSplit(this.region, splits);
    this.region = parts.at(-1) ?? this.region;
    for (const { regionId } of parts.slice(0, -1))
      batch.operations.push(applyStateWrite(regionId, { index: INITIAL_INDEX, term: INITIAL_TERM }));
    batch.effects.push(() => {
      this.#host.changes.regionSplit(this.#peer, parts);
      this.#dependencies.proposals.resolveAdminProposal(proposal, parts);
    });
  }

  #applyConfChange(entry: Entry, proposal: Proposal | undefined, batch: ApplyBatch): void {
    const change = decodeConfChange(entry);
    assert(change !== undefined, 'a conf change entry carries a conf change');
    const v2 = asConfChangeV2(change);
    const command = decodeCommand(v2.context);
    assert(command.kind === 'change-peers', 'the context of a conf change says what becomes of the region');
    if (command.confVer !== this.region.epoch.confVer) {
      batch.effects.push(() => proposal?.reject(this.#peer.errors.epochNotMatch()));
      return;
    }
    const region = regionAfterConfChange(this.region, command.changes);
    this.region = region;
    this.#dependencies.node.applyConfChange(v2);
    batch.effects.push(() => {
      this.#host.changes.membersChanged(this.#peer, region);
      this.#dependencies.proposals.resolveAdminProposal(proposal, [region]);
      if (!region.peers.some(({ peerId }) => peerId === this.#peer.peerId))
        this.#host.registry.remove(this.#peer, region);
    });
  }
}
