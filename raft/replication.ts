/**
 * Raft log replication on the leader: sends appends, snapshots and heartbeats to the followers and handles their
 * responses. This is a component of `Raft`, which owns the state. Each follower's state is in its `Progress`.
 *
 * With batchAppends, new entries and commit indexes are sent with the next `Ready`. Entries that a follower lacks after
 * a rejection or a heartbeat are sent immediately.
 */
import { assert } from '../base/index.ts';
import type { FullConfig } from './config.ts';
import { type Message, NO_ENTRIES, payloadsSize } from './message.ts';
import type { Raft } from './raft.ts';
import type { Progress } from './tracker/progress.ts';

export class Replication {
  readonly #node: Readonly<Raft>;
  readonly #config: FullConfig;
  /** With batchAppends, true if followers may need entries or a commit index. */
  #needsAppendBroadcast = false;
  /** With lazyCommits, true if the commit index must be sent even without entries. */
  #needsCommitBroadcast = false;

  constructor(node: Readonly<Raft>, config: FullConfig) {
    this.#node = node;
    this.#config = config;
  }

  /** Sends newly appended entries, or schedules them with batchAppends. */
  replicate(): void {
    if (this.#config.batchAppends) this.#needsAppendBroadcast = true;
    else this.broadcastAppend();
  }

  get hasAppendsToSend(): boolean {
    const { id: own, state, tracker, log } = this.#node;
    if (!this.#needsAppendBroadcast || state !== 'StateLeader') return false;
    if (this.#sendsCommitOnlyAppend() && this.hasUnsentCommit) return true;
    for (const [id, progress] of tracker.progress) {
      if (id !== own && !progress.paused && progress.next <= log.lastIndex) return true;
    }
    return false;
  }

  /** True if sending the commit index would let a follower commit more. */
  get hasUnsentCommit(): boolean {
    const { id: own, state, tracker, log } = this.#node;
    if (state !== 'StateLeader') return false;
    for (const [id, progress] of tracker.progress) {
      if (id !== own && !progress.paused && progress.canBumpCommit(log.committed)) return true;
    }
    return false;
  }

  /** Schedules sending the commit index with the next `Ready`. */
  announceCommit(): void {
    this.#needsAppendBroadcast = true;
    this.#needsCommitBroadcast = true;
  }

  #sendsCommitOnlyAppend(): boolean {
    return this.#needsCommitBroadcast || !this.#config.lazyCommits;
  }

  /** Sends each follower what it lacks, as far as its window allows. */
  sendDueAppends(): void {
    if (!this.hasAppendsToSend) return;
    const { id: own, tracker, log } = this.#node;
    for (const id of tracker.ids) {
      const progress = tracker.get(id);
      if (id === own || progress === undefined) continue;
      this.sendAppend(id, this.#sendsCommitOnlyAppend() && progress.canBumpCommit(log.committed));
      while (this.sendAppend(id, false));
    }
    this.#needsAppendBroadcast = false;
    this.#needsCommitBroadcast = false;
  }

  broadcastAppend(evenIfEmpty = true): void {
    const { id: own, tracker } = this.#node;
    for (const id of tracker.ids) {
      if (id !== own) this.sendAppend(id, evenIfEmpty);
    }
  }

  /** Sends the next append or snapshot to `id`, unless flow control forbids it. Returns whether it sent anything. */
  sendAppend(id: number, evenIfEmpty: boolean): boolean {
    const { log, outbox, tracker, term } = this.#node;
    const progress = tracker.get(id);
    if (progress === undefined || progress.paused) return false;
    const previousIndex = progress.next - 1;
    const previousTerm = log.term(previousIndex);
    if (typeof previousTerm === 'string') return this.#sendSnapshot(id, progress);
    // A full window still allows empty appends, whose responses reveal which earlier ones were lost.
    const mayCarry = progress.state !== 'StateReplicate' || !progress.inflights.full;
    const entries = mayCarry ? log.entriesFrom(progress.next, this.#config.maxSizePerMsg) : NO_ENTRIES;
    if (typeof entries === 'string') return this.#sendSnapshot(id, progress);
    if (entries.length === 0 && !evenIfEmpty) return false;
    const commit = log.committed;
    const draft = outbox.createMessage('MsgApp', id, term);
    draft.index = previousIndex;
    draft.logTerm = previousTerm;
    draft.entries = entries;
    draft.commit = commit;
    outbox.post(draft);
    progress.sentEntries(entries.length, payloadsSize(entries));
    progress.sentCommit = commit;
    return true;
  }

  #sendSnapshot(id: number, progress: Progress): boolean {
    const { log, outbox, term } = this.#node;
    const snapshot = progress.recentActive ? log.snapshot() : 'peerInactive';
    if (typeof snapshot === 'string') {
      this.#config.trace?.({ kind: 'snapshot-postponed', peer: id });
      return false;
    }
    assert(snapshot.index > 0, 'a snapshot for a follower must cover an entry');
    this.#config.trace?.({ kind: 'snapshot-sent', peer: id, index: snapshot.index, term: snapshot.term });
    progress.becomeSnapshot(snapshot.index);
    this.#config.trace?.({ kind: 'snapshot-awaited', peer: id });
    const draft = outbox.createMessage('MsgSnap', id, term);
    draft.snapshot = snapshot;
    outbox.post(draft);
    return true;
  }

  /** Broadcasts a heartbeat with the context of a pending read, by default the newest. */
  broadcastHeartbeat(context = this.#node.reads.lastContext): void {
    const { id: own, tracker } = this.#node;
    for (const id of tracker.ids) {
      const progress = tracker.get(id);
      if (id !== own && progress !== undefined) this.#sendHeartbeat(id, progress, context);
    }
  }

  /** A follower may only commit what is known to match, so the commit index sent is bounded by `match`. */
  #sendHeartbeat(id: number, progress: Progress, context: Uint8Array | undefined): void {
    const { log, outbox, term } = this.#node;
    const commit = Math.min(progress.match, log.committed);
    const draft = outbox.createMessage('MsgHeartbeat', id, term);
    draft.commit = commit;
    draft.context = context;
    outbox.post(draft);
    progress.sentCommit = commit;
  }

  /** Handles a MsgAppResp from a follower or from the leader itself. Returns whether a follower made progress. */
  handleAppendResponse(message: Message, progress: Progress): boolean {
    const { id: own, log } = this.#node;
    const { from } = message;
    progress.recentActive = true;
    if (message.reject) {
      this.#handleAppendRejection(message, progress);
      return false;
    }
    const probeConfirmed = progress.state === 'StateProbe' && progress.match === message.index;
    if (!progress.maybeUpdate(message.index) && !probeConfirmed) return false;
    if (progress.state === 'StateProbe') {
      progress.becomeReplicate();
    } else if (progress.state === 'StateReplicate') {
      progress.inflights.freeUpTo(message.index);
    } else if (progress.match + 1 >= log.firstIndex) {
      // Whichever snapshot the follower restored, replication can continue from the log.
      this.#config.trace?.({ kind: 'snapshot-acknowledged', peer: from });
      progress.becomeProbe();
      progress.becomeReplicate();
    }
    const hasCommitted = this.#node.maybeCommit();
    if (this.#config.batchAppends) this.#needsAppendBroadcast = true;
    else if (hasCommitted) this.broadcastAppend();
    else if (from !== own && progress.canBumpCommit(log.committed)) this.sendAppend(from, true);
    if (from === own) return false;
    // The window has moved: fill it.
    while (!this.#config.batchAppends && this.sendAppend(from, false));
    return true;
  }

  #handleAppendRejection(message: Message, progress: Progress): void {
    this.#config.trace?.({ kind: 'rejection-received', message });
    const { from, index, logTerm, rejectHint } = message;
    // The follower has no entry of a term above logTerm up to the hint; skip our own entries that it cannot have.
    const hint = logTerm > 0 ? this.#node.log.findConflictByTerm(rejectHint, logTerm).index : rejectHint;
    if (!progress.maybeDecreaseTo(index, hint)) return;
    this.#config.trace?.({ kind: 'probing-earlier', peer: from });
    if (progress.state === 'StateReplicate') progress.becomeProbe();
    this.sendAppend(from, true);
  }

  /** Handles a MsgHeartbeatResp. */
  handleHeartbeatResponse({ from }: Message, progress: Progress): void {
    progress.recentActive = true;
    progress.msgAppFlowPaused = false;
    // Send to a probed follower even if it seems up to date, so that its response returns it to StateReplicate.
    if (progress.match < this.#node.log.lastIndex || progress.state === 'StateProbe') this.sendAppend(from, true);
  }

  /** Switches from streaming to probing after a message to `id` could not be delivered. */
  handleUnreachable(id: number, progress: Progress): void {
    if (progress.state === 'StateReplicate') progress.becomeProbe();
    this.#config.trace?.({ kind: 'unreachable', peer: id });
  }

  /** Handles the outcome of a snapshot sent to `id`. A failed one may be retried after the next heartbeat. */
  handleSnapshotStatus(id: number, progress: Progress, outcome: 'finished' | 'failed'): void {
    if (progress.state !== 'StateSnapshot') return;
    if (outcome === 'failed') progress.pendingSnapshot = 0;
    progress.becomeProbe();
    this.#config.trace?.({ kind: `snapshot-${outcome}`, peer: id });
    progress.msgAppFlowPaused = true;
  }
}
