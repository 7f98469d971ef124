/**
 * ReadIndex, which allows consistent reads on any replica. The replica asks the leader for its commit index, and reads
 * once it has applied that index (Ongaro's dissertation, section 6.4). The request is Raft's MsgReadIndex, whose
 * context holds a request number, the sender and the read timestamp.
 *
 * On the leader, the transaction layer first ensures that no entry after the index can commit at or below the read
 * timestamp. The leader then responds at once if it holds a lease, and otherwise after a quorum has confirmed its
 * leadership.
 *
 * A request may be lost, so it is repeated until its reads time out. A late or duplicate response is harmless, because
 * waiting for a higher index than necessary is still correct.
 */

import { keyFromBytes, MAX_TS, NO_TS, reportIfBug, type Ts } from '../../../base/index.ts';
import { type Message, newMessage, type RawNode } from '../../../raft/index.ts';
import type { KvReader } from '../../kv/kv-engine.ts';
import {
  MAX_PENDING_READ_INDEXES,
  MAX_READ_INDEX_ROUNDS,
  MAX_WAITING_READS,
  READ_RETRY_MS,
  READ_TIMEOUT_MS,
} from '../limits.ts';
import type { RegionError, RegionErrorKind } from '../region-kv.ts';
import type { PeerHost } from './peer-host.ts';
import type { PeerView } from './peer-view.ts';

/** The first byte of the context of a read index request. */
export const READ_INDEX_CONTEXT_TAG = 1;
const CONTEXT_BYTES = 25;
/** Each incarnation of a replica numbers its requests from a random multiple of this. */
const IDS_PER_INCARNATION = 2 ** 22;
const MAX_INCARNATIONS = 2 ** 30;

interface WaitingRead {
  readonly readTs: Ts;
  readonly version: number;
  readonly untilMs: number;
  readonly resolve: () => void;
  readonly reject: (error: RegionError) => void;
  /** The index that has to be applied; 0 while it is unknown. */
  index: number;
}

/** A request in flight, shared by all reads that arrived before it. */
interface ReadIndexRound {
  readonly context: Uint8Array;
  readonly readTs: Ts;
  readonly reads: readonly WaitingRead[];
  askedAtMs: number;
}

/** Returns the read timestamp in a request context, or NO_TS. */
function readTsOf(context: Uint8Array | undefined): Ts {
  if (context === undefined || context.length !== CONTEXT_BYTES) return NO_TS;
  return Buffer.from(context.buffer, context.byteOffset, context.byteLength).readBigUInt64BE(17) as Ts;
}

export class ReadIndex<R extends PeerView> {
  readonly #replica: R;
  readonly #node: RawNode;
  readonly #host: PeerHost<R>;
  #nextRequestNumber: number | undefined;
  /** Reads whose index has not been requested yet. */
  #queued: WaitingRead[] = [];
  readonly #rounds = new Map<string, ReadIndexRound>();
  /** Reads that wait for their index to be applied. */
  #awaitingApply: WaitingRead[] = [];
  /** The number of requests that wait for the observers. */
  #awaitingObservers = 0;
  #waitingReadCount = 0;

  constructor(replica: R, node: RawNode, host: PeerHost<R>) {
    this.#replica = replica;
    this.#node = node;
    this.#host = host;
  }

  get isWaiting(): boolean {
    return this.#waitingReadCount > 0;
  }

  /** Returns a reader of the applied state. Throws RegionError. */
  readApplied(): KvReader {
    const refusal = this.#readRejection(this.#replica.epoch.version);
    if (refusal !== undefined) throw refusal;
    if (this.#replica.isInstalling)
      throw this.#replica.errors.regionError('read-index-not-ready', 'the replica is applying a snapshot');
    return this.#host.engine;
  }

  /** Resolves when this replica has applied all that was committed when it was called. Rejects with RegionError. */
  read(readTs: Ts = NO_TS): Promise<KvReader> {
    const refusal = this.#readRejection(this.#replica.epoch.version);
    if (refusal !== undefined) return Promise.reject(refusal);
    this.#replica.recordActivity();
    // A read of the latest version places no bound on later commits.
    return this.#waitForReadIndex(readTs === MAX_TS ? NO_TS : readTs).then(() => this.#host.engine);
  }

  /** Like `read`, for a known index. Returns undefined if this replica does not know it to be committed. */
  untilApplied(index: number): Promise<void> | undefined {
    if (this.#node.committed < index || this.#waitingReadCount >= MAX_WAITING_READS) return undefined;
    if (this.#replica.appliedIndex >= index) return Promise.resolve();
    const { version } = this.#replica.epoch;
    return new Promise((resolve, reject) => {
      const untilMs = this.#host.monotonicMs() + READ_TIMEOUT_MS;
      this.#waitingReadCount++;
      this.#awaitingApply.push({ readTs: NO_TS, version, untilMs, resolve, reject, index });
    });
  }

  /** Returns the error, if any, for a read that began at this region version. */
  #readRejection(version: number): RegionError | undefined {
    const replica = this.#replica;
    const refusal = this.#host.admission.readRefusal();
    if (refusal !== undefined) return replica.errors.regionError(refusal.kind, refusal.message);
    if (replica.isRemoved) return replica.errors.regionError('region-not-found', 'the replica was removed');
    if (replica.isDiverged) return replica.errors.diverged();
    if (!replica.isInitialised)
      return replica.errors.regionError('region-not-initialized', 'the replica has no data yet');
    if (replica.isMerging) return replica.errors.proposalInMergingMode();
    return version === replica.epoch.version ? undefined : replica.errors.epochNotMatch();
  }

  #waitForReadIndex(readTs: Ts): Promise<void> {
    const { version } = this.#replica.epoch;
    if (this.#waitingReadCount >= MAX_WAITING_READS)
      return Promise.reject(
        this.#replica.errors.regionError('server-is-busy', `${this.#waitingReadCount} reads wait for the commit index`),
      );
    return new Promise((resolve, reject) => {
      const untilMs = this.#host.monotonicMs() + READ_TIMEOUT_MS;
      this.#waitingReadCount++;
      this.#queued.push({ readTs, version, untilMs, resolve, reject, index: 0 });
      this.#requestIndexForQueuedReads();
    });
  }

  #requestIndexForQueuedReads(): void {
    if (this.#queued.length === 0 || this.#rounds.size >= MAX_READ_INDEX_ROUNDS) return;
    const reads = this.#queued;
    this.#queued = [];
    let readTs: Ts = NO_TS;
    for (const read of reads) if (read.readTs > readTs) readTs = read.readTs;
    const context = this.#newContext(readTs);
    const round: ReadIndexRound = { context, readTs, reads, askedAtMs: 0 };
    this.#rounds.set(keyFromBytes(context), round);
    this.#requestReadIndex(round);
  }

  #newContext(readTs: Ts): Uint8Array {
    const first = this.#nextRequestNumber ?? this.#host.randomBelow(MAX_INCARNATIONS) * IDS_PER_INCARNATION;
    this.#nextRequestNumber = first + 1;
    const context = Buffer.alloc(CONTEXT_BYTES);
    context[0] = READ_INDEX_CONTEXT_TAG;
    context.writeDoubleBE(this.#node.id, 1);
    context.writeDoubleBE(first, 9);
    context.writeBigUInt64BE(readTs, 17);
    return context;
  }

  #requestReadIndex(round: ReadIndexRound): void {
    const { context, readTs } = round;
    round.askedAtMs = this.#host.monotonicMs();
    if (!this.#node.isLeader) {
      this.#node.readIndex(context);
      this.#host.wake(this.#replica);
    } else if (this.#replica.isServing) {
      this.#afterObserversReady(readTs, () => {
        if (this.#replica.hasLease) this.onQuorumAck(context, this.#node.committed);
        else this.#node.readIndex(context);
        this.#host.wake(this.#replica);
      });
    }
  }

  /** Handles a read index request from another replica. */
  handleRequest(question: Message): void {
    const context = question.entries[0]?.data;
    if (!this.#node.isLeader || !this.#replica.isServing || this.#awaitingObservers >= MAX_PENDING_READ_INDEXES) return;
    this.#afterObserversReady(readTsOf(context), () => {
      if (this.#replica.hasLease) this.#sendReadIndexResponse(question);
      else this.#node.step(question);
      this.#host.wake(this.#replica);
    });
  }

  #sendReadIndexResponse({ from, entries }: Message): void {
    const { id, term, committed } = this.#node;
    const response = newMessage('MsgReadIndexResp', from, { from: id, term, index: committed, entries });
    this.#host.loop.send(this.#replica, [response]);
    if (!this.#node.hasUnsentCommit) return;
    this.#node.announceCommit();
    this.#host.wake(this.#replica);
  }

  /** Calls `answer` when the observers are done, if this replica is still the leader. Otherwise the sender retries. */
  #afterObserversReady(readTs: Ts, answer: () => void): void {
    const { term } = this.#node;
    const { observers } = this.#host;
    const preparing = observers.flatMap((observer) => observer.beforeReplicaRead?.(this.#replica, readTs) ?? []);
    if (preparing.length === 0) {
      answer();
      return;
    }
    this.#awaitingObservers++;
    Promise.all(preparing)
      .then(() => {
        if (this.#node.isLeader && this.#node.term === term && this.#replica.isServing) answer();
      }, reportIfBug)
      .finally(() => {
        this.#awaitingObservers--;
      });
  }

  /** Handles the read index for one of this replica's requests. */
  onQuorumAck(context: Uint8Array, index: number): void {
    const key = keyFromBytes(context);
    const round = this.#rounds.get(key);
    if (round === undefined) return;
    this.#rounds.delete(key);
    for (const read of round.reads) {
      read.index = index;
      this.#awaitingApply.push(read);
    }
    this.applied();
    this.#requestIndexForQueuedReads();
  }

  /** Completes the reads whose index is now applied. */
  applied(): void {
    if (this.#awaitingApply.length === 0 || this.#replica.isInstalling) return;
    const { appliedIndex } = this.#replica;
    const due = this.#awaitingApply.filter(({ index }) => index <= appliedIndex);
    if (due.length === 0) return;
    this.#awaitingApply = this.#awaitingApply.filter(({ index }) => index > appliedIndex);
    for (const read of due) {
      const refusal = this.#readRejection(read.version);
      this.#waitingReadCount--;
      if (refusal === undefined) read.resolve();
      else read.reject(refusal);
    }
  }

  /** Called when this replica starts to serve as leader, so that it resolves its own pending requests. */
  onLeaderServing(): void {
    for (const round of [...this.#rounds.values()]) this.#requestReadIndex(round);
  }

  tick(): void {
    if (this.#waitingReadCount === 0) return;
    const nowMs = this.#host.monotonicMs();
    const isOver = ({ untilMs }: WaitingRead): boolean => untilMs <= nowMs;
    for (const [key, round] of [...this.#rounds]) {
      if (round.reads.every(isOver)) {
        this.#rounds.delete(key);
        this.#expire(round.reads);
      } else if (nowMs - round.askedAtMs >= READ_RETRY_MS) this.#requestReadIndex(round);
    }
    this.#expire(this.#awaitingApply.filter(isOver));
    this.#awaitingApply = this.#awaitingApply.filter((read) => !isOver(read));
    this.#expire(this.#queued.filter(isOver));
    this.#queued = this.#queued.filter((read) => !isOver(read));
    this.#requestIndexForQueuedReads();
  }

  #expire(reads: readonly WaitingRead[]): void {
    this.#reject(reads, 'read-index-not-ready', 'the commit index of the leader was not reached in time');
  }

  #reject(reads: readonly WaitingRead[], kind: RegionErrorKind, message: string): void {
    this.#waitingReadCount -= reads.length;
    for (const { reject } of reads) reject(this.#replica.errors.regionError(kind, message));
  }

  /** Rejects all waiting reads. */
  rejectAll(kind: RegionErrorKind, message: string): void {
    const inRounds = [...this.#rounds.values()].flatMap((round) => round.reads);
    this.#rounds.clear();
    this.#reject([...this.#queued.splice(0), ...this.#awaitingApply.splice(0), ...inRounds], kind, message);
  }
}
