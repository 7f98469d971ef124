/**
 * The write path of a region's leader: proposes the changes of a command to the Raft log and handles the outcome.
 *
 * A command holds the latches of its keys from its first read until its writes are applied. Its changes to the lock
 * table take effect in the same synchronous step in which its writes become visible. Prewrite locks are the exception:
 * they enter the lock table before the proposal.
 *
 * If the outcome of a proposal is unknown, the lock table may no longer match the stored data. The `RegionLifecycle`
 * is then notified, and decides which requests it can still serve.
 */

import { chain, isPromise, type Key, type ValueOrPromise, yieldNow } from '../../base/index.ts';
import type { KvReader, WriteOperation } from '../kv/kv-engine.ts';
import type { Changes } from '../mvcc/changes.ts';
import type { CommandResult } from '../mvcc/commands/commit.ts';
import type { PessimisticLockResult } from '../mvcc/commands/pessimistic-lock.ts';
import { fetchNewest } from '../mvcc/read.ts';
import { BULK_COMMAND_KEYS, type MvccReader, type NewestRecords, runCommand } from '../mvcc/reader.ts';
import { RegionError } from '../raftstore/region-kv.ts';
import { type CommitTarget, mayDefer } from './deferred-commits.ts';
import { GcSchedule } from './garbage-due.ts';
import type { LatchTicket } from './latches.ts';
import type { LeaderContext } from './leader-context.ts';
import { RecordCounts } from './record-counts.ts';
import { checkKeys, epochNotMatch } from './region-checks.ts';
import type { Failed, OkOrFailed } from './region-service.ts';
import { TableWriteTimes } from './table-write-times.ts';

/** One log entry holds less than 8 MiB. A larger command is split or falls back to two phases. */
export const MAX_PROPOSAL_BYTES = 6 * 1024 * 1024;
/** Keys per log entry of a commit; versions that move to the history may be long. */
export const CHUNK_KEYS = 256;

/** The number of records read ahead between two yields, which takes a millisecond or two. */
const RECORDS_PER_YIELD = 256;

/** A write of few keys and at most this many bytes counts as urgent work for the scheduler. */
const MAX_URGENT_WRITE_BYTES = 16 << 10;

const OK: OkOrFailed = { kind: 'ok' };
const OVERSIZE = { kind: 'oversize' } as const;

/** If the outcome has changes, they are written before the command responds. */
type CommandOutcome = { readonly changes: Changes | undefined } | Failed | PessimisticLockResult | typeof OVERSIZE;

/** A command that handles its keys independently, so that it can run on any part of them. */
type KeysCommand = (reader: MvccReader, keys: readonly Key[]) => CommandResult;

/** Callbacks for the outcome of a command's proposal. */
export interface WriteHooks {
  /** Called when the changes become visible, before the lock table is updated. */
  readonly onApplied: () => void;
  /** Called if the proposal failed or its outcome is unknown. */
  readonly undo: (isUndetermined: boolean) => void;
}

interface WriteOptions {
  /** No client waits for the write (`deferred-commits.ts`). */
  readonly isDeferrable?: boolean | undefined;
}

export class LeaderWrites implements CommitTarget {
  readonly newest = new TableWriteTimes();
  readonly garbage = new GcSchedule();
  readonly counts = new RecordCounts();
  readonly #context: LeaderContext;
  /** The number of proposals in flight. */
  #inFlight = 0;

  constructor(context: LeaderContext) {
    this.#context = context;
  }

  /** Whether any proposal is in flight. */
  get areInFlight(): boolean {
    return this.#inFlight > 0;
  }

  /** Runs `work` with the latches of `keys`. `work` must release the ticket, unless it throws. */
  runWithLatches<R>(keys: readonly Key[], work: (ticket: LatchTicket) => ValueOrPromise<R>): ValueOrPromise<R> {
    const room = keys.length > BULK_COMMAND_KEYS ? this.#context.kv.waitForBulkCapacity?.() : undefined;
    return room === undefined ? this.#withLatches(keys, work) : room.then(() => this.#withLatches(keys, work));
  }

  #withLatches<R>(keys: readonly Key[], work: (ticket: LatchTicket) => ValueOrPromise<R>): ValueOrPromise<R> {
    const { kv, latches } = this.#context;
    checkKeys(kv, keys);
    return this.#runHoldingLatches(latches.acquire(keys), work);
  }

  #runHoldingLatches<R>(ticket: LatchTicket, work: (ticket: LatchTicket) => ValueOrPromise<R>): ValueOrPromise<R> {
    ticket.epochVersion = this.#context.kv.epoch.version;
    const guarded = (): ValueOrPromise<R> => {
      try {
        return work(ticket);
      } catch (error) {
        this.release(ticket);
        throw error;
      }
    };
    return ticket.isHeld ? guarded() : ticket.waitUntilHeld().then(guarded);
  }

  /**
   * Runs a command, possibly several times with waits in between, and checks the region epoch each time. Releases the
   * ticket if it rejects.
   */
  run<R>(ticket: LatchTicket, command: (reader: MvccReader) => R): ValueOrPromise<R> {
    const result = this.runKeepingLatches(ticket, command);
    if (!isPromise(result)) return result;
    return result.catch((error: unknown) => {
      this.release(ticket);
      throw error;
    });
  }

  /**
   * Like `run`, for a long command that cannot yield. Most of its time goes into reading the newest records of its
   * keys, so these are read beforehand in slices. The latches keep them from changing meanwhile.
   */
  async runReadingAhead<R>(
    ticket: LatchTicket,
    keysToRead: (reader: MvccReader) => readonly Key[],
    command: (reader: MvccReader) => R,
  ): Promise<R> {
    try {
      const newest = await this.#readInSlices(ticket, await this.runKeepingLatches(ticket, keysToRead));
      return await this.runKeepingLatches(ticket, command, newest);
    } catch (error) {
      this.release(ticket);
      throw error;
    }
  }

  async #readInSlices(ticket: LatchTicket, keys: readonly Key[]): Promise<NewestRecords> {
    const { read, timers } = this.#context;
    const found = new Map<Key, Uint8Array | undefined>();
    for (let at = 0; at < keys.length; at += RECORDS_PER_YIELD) {
      if (at > 0) await yieldNow(timers);
      this.#checkEpoch(ticket);
      const records = await fetchNewest(read(), keys.slice(at, at + RECORDS_PER_YIELD));
      for (let i = 0; i < records.length; i++) found.set(keys[at + i]!, records[i]);
    }
    return found;
  }

  /** Like `run`, but never releases the ticket. */
  runKeepingLatches<R>(
    ticket: LatchTicket,
    command: (reader: MvccReader) => R,
    newest?: NewestRecords,
  ): ValueOrPromise<R> {
    const { locks, read } = this.#context;
    const readNow = (): KvReader => {
      this.#checkEpoch(ticket);
      return read();
    };
    return runCommand(readNow, locks, command, ticket.keys, newest);
  }

  /** Runs a command and writes its changes, if it has any, before it responds. */
  runAndWrite<R extends CommandOutcome, A>(
    keys: readonly Key[],
    command: (reader: MvccReader) => R,
    answer: (result: R) => A,
    options?: WriteOptions,
  ): ValueOrPromise<A> {
    return this.runWithLatches(keys, (ticket) =>
      chain(this.run(ticket, command), (result) => {
        const changes = 'changes' in result ? result.changes : undefined;
        if (changes === undefined) {
          this.release(ticket);
          return answer(result);
        }
        return chain(this.write(changes, ticket, undefined, options), () => answer(result));
      }),
    );
  }

  /**
   * Runs a command with the range from `first` to `last` latched. Returns false if it has no changes or the range is
   * busy.
   */
  async runWithRangeLatch(
    first: Key,
    last: Key,
    command: (reader: MvccReader) => Changes | undefined,
  ): Promise<boolean> {
    const { kv, latches } = this.#context;
    await kv.waitForBulkCapacity?.();
    checkKeys(kv, [first, last]);
    const ticket = latches.acquireBetween(first, last);
    if (ticket === undefined) return false;
    return this.#runHoldingLatches(ticket, () =>
      chain(this.run(ticket, command), (changes) => {
        if (changes !== undefined) return chain(this.write(changes, ticket), () => true);
        this.release(ticket);
        return false;
      }),
    );
  }

  /** Runs a command that handles its keys independently, with as many keys per log entry as fit. */
  inChunks(keys: readonly Key[], command: KeysCommand, options?: WriteOptions): ValueOrPromise<OkOrFailed> {
    if (keys.length > CHUNK_KEYS) return this.#writeInChunks(keys, CHUNK_KEYS, command);
    const done = this.runAndWrite(
      keys,
      (reader) => refuseOversize(keys, command(reader, keys)),
      toDoneOrOversize,
      options,
    );
    return chain(done, (reply) =>
      reply.kind === 'oversize' ? this.#writeInChunks(keys, Math.ceil(keys.length / 4), command) : reply,
    );
  }

  async #writeInChunks(keys: readonly Key[], size: number, command: KeysCommand): Promise<OkOrFailed> {
    for (let at = 0; at < keys.length; at += size) {
      const done = await this.inChunks(keys.slice(at, at + size), command);
      if (done.kind === 'failed') return done;
    }
    return OK;
  }

  /** Proposes changes. Once they are applied, it updates the lock table, releases the latches and wakes waiters. */
  write(changes: Changes, ticket: LatchTicket, hooks?: WriteHooks, options?: WriteOptions): ValueOrPromise<void> {
    if (ticket.epochVersion !== this.#context.kv.epoch.version) return this.#rejectStaleEpoch(ticket, hooks);
    const onApplied = (): void => {
      hooks?.onApplied();
      this.applyLocks(changes);
      this.#onWriteApplied(changes);
    };
    if (changes.operations.length === 0) {
      onApplied();
      this.release(ticket);
      return undefined;
    }
    this.#onWriteProposed(changes, ticket);
    const { concurrency, waits } = this.#context;
    const deferred = concurrency.deferredCommits;
    if (options?.isDeferrable === true && deferred !== undefined && waits.waiterCount === 0 && mayDefer(changes))
      return this.#awaitProposal(deferred.add(this, ticket.epochVersion, changes, onApplied), ticket, hooks);
    deferred?.flush();
    const ended =
      ticket.keys.length <= BULK_COMMAND_KEYS && changes.sizeBytes <= MAX_URGENT_WRITE_BYTES
        ? this.#context.timers.scheduler.beginUrgentWork()
        : undefined;
    return this.#awaitProposal(this.#proposeAll(changes, ticket, onApplied), ticket, hooks, ended);
  }

  async proposeDeferred(version: number, operations: readonly WriteOperation[], onApplied: () => void): Promise<void> {
    const { kv, read } = this.#context;
    read();
    if (version !== kv.epoch.version) throw epochNotMatch(kv);
    await kv.propose(operations, onApplied);
  }

  /** Fails a write whose keys may have moved to another region. */
  #rejectStaleEpoch(ticket: LatchTicket, hooks: WriteHooks | undefined): Promise<never> {
    hooks?.undo(false);
    this.release(ticket);
    return Promise.reject(epochNotMatch(this.#context.kv));
  }

  #onWriteProposed({ newestTs }: Changes, ticket: LatchTicket): void {
    this.#inFlight++;
    this.newest.note(ticket.keys, newestTs);
  }

  #onWriteApplied({ newestTs, growths }: Changes): void {
    this.garbage.recordWrite(newestTs);
    this.counts.applied(growths);
  }

  #awaitProposal(proposed: Promise<void>, ticket: LatchTicket, hooks?: WriteHooks, ended?: () => void): Promise<void> {
    return proposed.then(
      () => {
        ended?.();
        this.#onWriteFinished();
        this.release(ticket);
      },
      (error: unknown) => {
        ended?.();
        hooks?.undo(isUndetermined(error));
        this.#onUndetermined(error);
        this.#onWriteFinished();
        this.release(ticket);
        throw error;
      },
    );
  }

  /** Applies only the lock table changes. */
  applyLocks(changes: Changes): void {
    const { locks } = this.#context;
    if (changes.storedLocks !== undefined) for (const group of changes.storedLocks) locks.applyStored(group);
    if (changes.lockBatch !== undefined) locks.applyBatch(changes.lockBatch);
    let haveStoredGone = false;
    for (const change of changes.locks) {
      locks.apply(change);
      if (locks.stored.size > 0 && change.lock === undefined && locks.stored.removed(change.key)) haveStoredGone = true;
    }
    if (haveStoredGone) this.shrinkStoredLockSpans();
  }

  /** Shrinks the lock ranges of large transactions after their locks were removed or the region shrank. */
  shrinkStoredLockSpans(): void {
    const { kv, locks, read } = this.#context;
    if (locks.stored.size > 0) void locks.stored.shrinkSpans(read, () => kv.regionRange);
  }

  /** Releases the latches and wakes the requests that wait for the keys. */
  release(ticket: LatchTicket): void {
    const { latches, waits } = this.#context;
    latches.release(ticket);
    if (waits.waiterCount > 0) for (const key of ticket.keys) waits.wake(key);
  }

  /** One entry, or two when the old and the new version of a long value are too much for one. */
  #proposeAll(changes: Changes, ticket: LatchTicket, onApplied: () => void): Promise<void> {
    const copies = changes.sizeBytes > MAX_PROPOSAL_BYTES ? changes.takeHistoryCopies() : [];
    if (copies.length === 0) return this.#propose(changes.operations, onApplied);
    return this.#propose(copies).then(() => {
      this.#checkEpoch(ticket);
      return this.#propose(changes.operations, onApplied);
    });
  }

  #propose(operations: readonly WriteOperation[], onApplied?: () => void): Promise<void> {
    try {
      return this.#context.kv.propose(operations, onApplied);
    } catch (error) {
      return Promise.reject(error);
    }
  }

  #checkEpoch(ticket: LatchTicket): void {
    const { kv } = this.#context;
    if (ticket.epochVersion !== kv.epoch.version) throw epochNotMatch(kv);
  }

  #onUndetermined(error: unknown): void {
    if (error instanceof RegionError && error.kind === 'store-failed') this.#context.lifecycle.storeFailed(error);
    else if (isUndetermined(error)) this.#context.lifecycle.reload();
  }

  #onWriteFinished(): void {
    this.#inFlight--;
    if (this.#inFlight === 0) this.#context.lifecycle.loadIfNeeded();
  }
}

/** Converts a command result to a plain success or failure response. */
export function toOkOrFailed(result: CommandResult): OkOrFailed {
  return result.kind === 'ok' ? OK : result;
}

function isUndetermined(error: unknown): boolean {
  return error instanceof RegionError && (error.kind === 'stale-command' || error.kind === 'store-failed');
}

function refuseOversize(keys: readonly Key[], result: CommandResult): CommandResult | typeof OVERSIZE {
  const isOversize = keys.length > 1 && result.kind === 'ok' && result.changes.sizeBytes > MAX_PROPOSAL_BYTES;
  return isOversize ? OVERSIZE : result;
}

function toDoneOrOversize(result: CommandResult | typeof OVERSIZE): OkOrFailed | typeof OVERSIZE {
  return result.kind === 'oversize' ? result : toOkOrFailed(result);
}
