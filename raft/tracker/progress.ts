/**
 * The leader's view of one follower's log, and its replication state.
 *
 * - StateProbe: the follower's last index is a guess. One MsgApp is sent at a time, paced by heartbeats.
 * - StateReplicate: the guess was confirmed. Entries are streamed within the window of `inflights`.
 * - StateSnapshot: the entries that the follower needs are compacted. No entries are sent until the snapshot has
 *   arrived or failed.
 *
 * Invariants: match < next, and sentCommit is the largest commit index that the follower can know of.
 */
import { Inflights } from './inflights.ts';

export type ProgressState = 'StateProbe' | 'StateReplicate' | 'StateSnapshot';

export interface ProgressLimits {
  readonly maxInflightMsgs: number;
  readonly maxInflightBytes: number;
}

export class Progress {
  /** The follower's log matches the leader's up to this index. */
  match = 0;
  /** The next entry to send. */
  next: number;
  /** The largest commit index sent, which need not be sent again. */
  sentCommit = 0;
  state: ProgressState = 'StateProbe';
  /** In StateSnapshot, the index of the snapshot in flight. */
  pendingSnapshot = 0;
  /** True if the follower has responded since the last quorum check. */
  recentActive = false;
  /** True while sending is paused until the follower responds. */
  msgAppFlowPaused = false;
  isLearner: boolean;
  readonly inflights: Inflights;

  constructor(next: number, isLearner: boolean, inflights: Inflights) {
    this.next = next;
    this.isLearner = isLearner;
    this.inflights = inflights;
  }

  static create(next: number, isLearner: boolean, limits: ProgressLimits): Progress {
    return new Progress(next, isLearner, new Inflights(limits.maxInflightMsgs, limits.maxInflightBytes));
  }

  /** Returns a copy that shares the in-flight window. A changed configuration is adopted or discarded as a whole. */
  clone(): Progress {
    const copy = new Progress(this.next, this.isLearner, this.inflights);
    copy.match = this.match;
    copy.sentCommit = this.sentCommit;
    copy.state = this.state;
    copy.pendingSnapshot = this.pendingSnapshot;
    copy.recentActive = this.recentActive;
    copy.msgAppFlowPaused = this.msgAppFlowPaused;
    return copy;
  }

  get paused(): boolean {
    return this.state === 'StateSnapshot' || this.msgAppFlowPaused;
  }

  becomeProbe(): void {
    const snapshot = this.state === 'StateSnapshot' ? this.pendingSnapshot : 0;
    this.#resetState('StateProbe');
    this.next = Math.max(this.match, snapshot) + 1;
    this.sentCommit = Math.min(this.sentCommit, this.next - 1);
  }

  becomeReplicate(): void {
    this.#resetState('StateReplicate');
    this.next = this.match + 1;
  }

  becomeSnapshot(snapshotIndex: number): void {
    this.#resetState('StateSnapshot');
    this.pendingSnapshot = snapshotIndex;
    this.next = snapshotIndex + 1;
    this.sentCommit = snapshotIndex;
  }

  /** Records that a MsgApp was sent with `count` entries from `next` on and `bytes` of payload. */
  sentEntries(count: number, bytes: number): void {
    if (this.state === 'StateReplicate') {
      if (count > 0) {
        this.next += count;
        this.inflights.add(this.next - 1, bytes);
      }
      this.msgAppFlowPaused = this.inflights.full;
    } else if (count > 0) {
      this.msgAppFlowPaused = true;
    }
  }

  /** Returns whether sending the commit index `commit` could let the follower commit more. */
  canBumpCommit(commit: number): boolean {
    return commit > this.sentCommit && this.sentCommit < this.next - 1;
  }

  /** Records that the follower acknowledged `index`. Returns false if the acknowledgement is stale. */
  maybeUpdate(index: number): boolean {
    if (index <= this.match) return false;
    this.match = index;
    this.next = Math.max(this.next, index + 1);
    this.msgAppFlowPaused = false;
    return true;
  }

  /**
   * Moves `next` back after the follower rejected the append after `rejected`, with `matchHint` as the index at which
   * the logs may match. Returns false if the rejection is stale (reordered or duplicated).
   */
  maybeDecreaseTo(rejected: number, matchHint: number): boolean {
    if (this.state === 'StateReplicate') {
      if (rejected <= this.match) return false;
      this.next = this.match + 1;
    } else {
      if (this.next - 1 !== rejected) return false;
      // The follower has lost entries that it acknowledged. Retry only after the next heartbeat, to avoid a busy loop.
      if (rejected > 0 && rejected === this.match) return false;
      this.next = Math.max(Math.min(rejected, matchHint + 1), this.match + 1);
      this.msgAppFlowPaused = false;
    }
    this.sentCommit = Math.min(this.sentCommit, this.next - 1);
    return true;
  }

  #resetState(state: ProgressState): void {
    this.msgAppFlowPaused = false;
    this.pendingSnapshot = 0;
    this.state = state;
    this.inflights.reset();
  }
}
