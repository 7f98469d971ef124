/**
 * One-phase commit of a large transaction. It writes the versions of all keys with one Raft entry and no locks, but
 * unlike an ordinary one-phase commit it never blocks the event loop for long:
 *
 * 1. With the latches of all keys held, it checks and encodes one batch of keys per event-loop iteration. The records
 *    get a provisional commit_ts, so readers do not have to wait yet.
 * 2. In one synchronous step, it chooses the commit_ts, writes it into the records, guards the keys and proposes the
 *    entry.
 * 3. Once the entry is durable, the store applies it batch by batch (`../raftstore/gradual-writes.ts`). Until the last
 *    batch is visible, the guard blocks every read that could see the transaction.
 *
 * If anything is in the way, such as a conflict or a range lock, nothing is written and the commit is declined. The
 * client then uses two-phase commit, which waits or reports the error.
 */

import { type Key, NO_TS, type Ts, yieldNow } from '../../base/index.ts';
import type { RecordCountDelta } from '../mvcc/changes.ts';
import { type PrewriteRequest, prewrite } from '../mvcc/commands/prewrite.ts';
import { DATA_FAMILY, STATUS_FAMILY } from '../mvcc/keys.ts';
import type { Lock } from '../mvcc/lock.ts';
import { tsHigh, tsLow, writeUint32 } from '../mvcc/timestamp.ts';
import { COMMIT_TS_OFFSET, isLockStatusAt, NEWEST_STATUS_OFFSET, STATUS_COMMIT_TS_OFFSET } from '../mvcc/version.ts';
import { encodeWrite, forEachPut } from '../raftstore/command-codec.ts';
import type { LatchTicket } from './latches.ts';
import type { LeaderContext } from './leader-context.ts';
import type { LargeCommitBatch, LargeCommitRequest } from './region-service.ts';
import { sizeOfMutations } from './write-quota.ts';

/**
 * The limit on the Raft entry, in addition to the transaction's longest value. The entry is in memory three times while
 * it is written to the log, and other commits wait for that write.
 */
const MAX_LARGE_COMMIT_BYTES = 24 << 20;

const DATA_FAMILY_BYTE = DATA_FAMILY.charCodeAt(0);
const STATUS_FAMILY_BYTE = STATUS_FAMILY.charCodeAt(0);

/** A batch as a part of the Raft entry. */
interface EncodedBatch {
  readonly keys: readonly Key[];
  readonly bytes: Buffer;
  /** The offsets in `bytes` that hold the commit_ts. */
  readonly offsets: Int32Array;
}

interface EncodedCommit {
  readonly batches: readonly EncodedBatch[];
  readonly growths: readonly RecordCountDelta[];
  /** The request of the last batch. */
  readonly request: PrewriteRequest;
  /** The guard with the greatest provisional commit_ts. */
  readonly guard: Lock;
}

export class LargeCommits {
  readonly #context: LeaderContext;

  constructor(context: LeaderContext) {
    this.#context = context;
  }

  /** See `RegionFastPaths.commitLarge`. */
  async commit(request: LargeCommitRequest): Promise<Ts | undefined> {
    const { kv, concurrency, writes } = this.#context;
    const maxBytes = Math.min(kv.maxGradualBytes?.() ?? 0, MAX_LARGE_COMMIT_BYTES + request.longestValue);
    if (request.contentBytes >= maxBytes || !this.#isMaxTsSynced()) return undefined;
    const keys = ([] as Key[]).concat(...request.batches.map((batch) => batch.keys));
    if (keys.length === 0) return undefined;
    return concurrency.oneLargeCommitAtATime(() =>
      writes.runWithLatches(keys, (ticket) => this.#commitLatched(request, maxBytes, ticket)),
    );
  }

  /** Throws RegionError unless the region serves, and returns whether it may choose a commit_ts. */
  #isMaxTsSynced(): boolean {
    this.#context.read();
    return this.#context.lifecycle.isMaxTsSynced;
  }

  async #commitLatched(request: LargeCommitRequest, maxBytes: number, ticket: LatchTicket): Promise<Ts | undefined> {
    const { oracle, writes } = this.#context;
    let encoded: EncodedCommit | undefined;
    let guard: Lock | undefined;
    try {
      encoded = await this.#encode(request, maxBytes, ticket);
      const freshTs = await oracle.getTs();
      guard = encoded && this.#lockWithFinalCommitTs(encoded, freshTs, ticket.keys);
    } finally {
      if (guard === undefined) writes.release(ticket);
    }
    if (encoded === undefined || guard === undefined) return undefined;
    await this.#write(encoded, guard, ticket);
    return guard.minCommitTs;
  }

  async #encode(whole: LargeCommitRequest, maxBytes: number, ticket: LatchTicket): Promise<EncodedCommit | undefined> {
    const { concurrency, oracle, writes, timers } = this.#context;
    const provisionalTs = await oracle.getTs();
    const batches: EncodedBatch[] = [];
    const growths: RecordCountDelta[] = [];
    let last: Pick<EncodedCommit, 'request' | 'guard'> | undefined;
    let entryBytes = 0;
    let contentBytes = 0;
    for (const batch of whole.batches) {
      const request = batch.request(last?.guard.minCommitTs ?? provisionalTs);
      const result = await writes.runBatch(ticket, batch.keys, (reader) =>
        prewrite(reader, concurrency.maxTs, request),
      );
      if (result.kind !== 'one-pc' || result.guard === undefined || !result.changes.isNewest) return undefined;
      const { changes, guard } = result;
      entryBytes += changes.sizeBytes;
      contentBytes += sizeOfMutations(request);
      // The remaining batches are assumed to grow as much, so that little work is wasted on too large a transaction.
      if (entryBytes * Math.max(1, whole.contentBytes / Math.max(1, contentBytes)) > maxBytes) return undefined;
      batches.push(encodeBatch(batch, encodeWrite(ticket.epochVersion, changes.operations)));
      growths.push(...changes.growths);
      last = { request, guard };
      await yieldNow(timers);
    }
    return last && { batches, growths, ...last };
  }

  /** Returns the guard with the final commit_ts, or undefined if the transaction cannot commit now. */
  #lockWithFinalCommitTs({ request, guard }: EncodedCommit, freshTs: Ts, keys: readonly Key[]): Lock | undefined {
    const { concurrency, rangeTable } = this.#context;
    if (!this.#isMaxTsSynced() || rangeTable.firstBlockedWrite(keys, request.startTs) !== undefined) return undefined;
    let commitTs = (concurrency.maxTs.current + 1n) as Ts;
    for (const least of [freshTs, guard.minCommitTs]) if (least > commitTs) commitTs = least;
    if (request.maxCommitTs !== NO_TS && commitTs > request.maxCommitTs) return undefined;
    return { ...guard, minCommitTs: commitTs };
  }

  /** Must be called in the step in which the commit_ts was chosen. */
  #write({ batches, growths, request }: EncodedCommit, guard: Lock, ticket: LatchTicket): Promise<void> {
    const { locks, writes, prewrites } = this.#context;
    const { keys } = ticket;
    const commitTs = guard.minCommitTs;
    for (const batch of batches) setCommitTs(batch, commitTs);
    locks.addOnePhaseLock(keys, guard);
    const unguard = (): void => locks.removeOnePhaseLock(keys, request.startTs);
    const keysOfParts = batches.map((batch) => batch.keys);
    const onPartApplied = (index: number): void => {
      if (index === 0) locks.addOnePhaseLock(keys, { ...guard, isPartlyApplied: true });
      locks.releasePessimistic(keysOfParts[index]!, request.startTs);
    };
    const summary = { newestTs: commitTs, growths: growths.map((growth) => ({ ...growth, commitTs })) };
    return writes.writeGradually({ parts: batches.map(({ bytes }) => bytes), onPartApplied }, summary, ticket, {
      undo: unguard,
      onApplied: () => {
        unguard();
        prewrites.committedInOnePhase(request, commitTs);
      },
    });
  }
}

/**
 * Finds the commit_ts in the records of a one-phase commit. A `d` record that follows the status record of a lock-only
 * commit keeps its version, and has the commit_ts as its newest status. The `h` records are older versions.
 */
function encodeBatch({ keys }: LargeCommitBatch, bytes: Buffer): EncodedBatch {
  const offsets: number[] = [];
  let followsLockStatus = false;
  forEachPut(bytes, (keyAt, valueAt) => {
    const family = bytes[keyAt];
    if (family === DATA_FAMILY_BYTE)
      offsets.push(valueAt + (followsLockStatus ? NEWEST_STATUS_OFFSET : COMMIT_TS_OFFSET));
    else if (family === STATUS_FAMILY_BYTE) offsets.push(valueAt + STATUS_COMMIT_TS_OFFSET);
    followsLockStatus = family === STATUS_FAMILY_BYTE && isLockStatusAt(bytes, valueAt);
  });
  return { keys, bytes, offsets: Int32Array.from(offsets) };
}

function setCommitTs({ bytes, offsets }: EncodedBatch, commitTs: Ts): void {
  const [high, low] = [tsHigh(commitTs), tsLow(commitTs)];
  for (let i = 0; i < offsets.length; i++) {
    writeUint32(bytes, offsets[i]!, high);
    writeUint32(bytes, offsets[i]! + 4, low);
  }
}
