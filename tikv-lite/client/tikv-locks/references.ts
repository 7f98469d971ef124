/**
 * Enforces foreign keys on TiKV without locking the parent row. A transaction records which parent keys must exist, and
 * which ranges of child keys it has emptied. Both are checked between its prewrite and its commit. `README.md` in this
 * folder tells why no orphan can commit.
 */

import { type Key, type KeyRange, MAX_TS, NO_TS, nextKey, type Ts } from '../../../base/index.ts';
import { endOf } from '../../kv/key-tree.ts';
import type { LockInfo } from '../../mvcc/lock.ts';
import { LockedRead, readTsOf, type ScanPage } from '../../mvcc/read.ts';
import type { BackOff } from '../back-off.ts';
import { type ClientContext, newBackOff } from '../client-context.ts';
import { keyFailure, regionFailure } from '../failures.ts';
import type { Membuffer } from '../membuffer.ts';
import { forEachRangePart } from '../range-batches.ts';
import { forEachRegion, inParallel } from '../region-groups.ts';
import { SnapshotReader } from '../snapshot.ts';
import { type Checkpoint, TransactionError, type TransactionForeignKeyChecks } from '../storage.ts';
import { probeRequest } from './lock-probe.ts';

/** Each parent costs a request at the commit. Further ones are locked, which takes one request for many. */
const MAX_PARENT_KEYS = 4096;
const PARALLEL_CHECKS = 16;
const PAIRS_PER_PAGE = 1024;
const LOCKS_PER_PAGE = 1024;
/** How long a child waits for a deletion of its parent that is being committed, and that usually fails because of it. */
const DELETION_WAIT_MS = 1000;

type ForeignKeyCondition = ({ readonly parent: Key } | { readonly children: KeyRange }) & {
  /** The first checkpoint that was taken after the condition was added. */
  before?: Checkpoint;
};

export interface ForeignKeyCheckDependencies {
  readonly context: ClientContext;
  readonly startTs: Ts;
  readonly buffer: Membuffer;
  readonly checkInterrupted: (() => void) | undefined;
  /** Returns the for_update_ts of the transaction's pessimistic lock on the key, if it has one. */
  lockedAt(key: Key): Ts | undefined;
}

export class ForeignKeyChecks implements TransactionForeignKeyChecks {
  readonly #dependencies: ForeignKeyCheckDependencies;
  /** In the order in which they were added. Each emptied range belongs to a write, so the buffer's limit bounds them. */
  readonly #conditions: ForeignKeyCondition[] = [];
  /** The parent keys, each with a timestamp at which it existed. */
  readonly #parents = new Map<Key, Ts>();

  constructor(parts: ForeignKeyCheckDependencies) {
    this.#dependencies = parts;
  }

  get acceptsParents(): boolean {
    return this.#parents.size < MAX_PARENT_KEYS;
  }

  hasParent(key: Key): boolean {
    return this.#parents.has(key) && !this.#isWritten(key);
  }

  requireParent(key: Key, readTs: Ts): void {
    if (this.#parents.has(key) || this.#isWritten(key)) return;
    this.#parents.set(key, readTs);
    this.#conditions.push({ parent: key });
  }

  requireNoChildren(range: KeyRange): void {
    this.#conditions.push({ children: range });
  }

  checkpointTaken(checkpoint: Checkpoint): void {
    const conditions = this.#conditions;
    for (let at = conditions.length - 1; at >= 0 && conditions[at]!.before === undefined; at--)
      conditions[at]!.before = checkpoint;
  }

  /** Drops the conditions of the writes that were undone. */
  rolledBackTo(checkpoint: Checkpoint): void {
    for (let last = this.#conditions.at(-1); last !== undefined; last = this.#conditions.at(-1)) {
      if (last.before !== undefined && last.before <= checkpoint) return;
      this.#conditions.pop();
      if ('parent' in last) this.#parents.delete(last.parent);
    }
  }

  #isWritten(key: Key): boolean {
    return this.#dependencies.buffer.get(key) !== undefined;
  }

  // The commit.

  get needsValidation(): boolean {
    return this.#conditions.length > this.#parents.size || this.#unprotectedParents().length > 0;
  }

  /** The prewrite itself protects a parent that the transaction writes, or that it had locked before it read it. */
  #unprotectedParents(): Key[] {
    const keys: Key[] = [];
    for (const [key, readTs] of this.#parents)
      if (!this.#isWritten(key) && (this.#dependencies.lockedAt(key) ?? MAX_TS) > readTs) keys.push(key);
    return keys;
  }

  /**
   * Checks the conditions once all keys are prewritten, and returns a timestamp at or above which the transaction may
   * commit. Throws TransactionError 'write-conflict' if one does not hold.
   */
  async validate(): Promise<Ts> {
    const { context, startTs } = this.#dependencies;
    const ranges = this.#conditions.flatMap((condition) => ('children' in condition ? [condition.children] : []));
    const changed: Key[] = [];
    try {
      const [earlyTs] = await Promise.all([
        context.oracle.getTs(),
        inParallel(this.#unprotectedParents(), PARALLEL_CHECKS, async (key) => {
          if (!(await this.#probeParent(key))) changed.push(key);
        }),
        inParallel(ranges, PARALLEL_CHECKS, (range) => this.#requireNoChildRowLocks(range)),
      ]);
      // A parent may have been deleted after `earlyTs`, but not after a timestamp that follows its probe.
      const ts = changed.length === 0 ? earlyTs : await context.oracle.getTs();
      const reader = new SnapshotReader(context, ts, this.#dependencies.checkInterrupted).bypassLocksOf(startTs);
      await Promise.all([
        inParallel(changed, PARALLEL_CHECKS, async (key) => {
          if ((await reader.get(key)) === undefined) throw parentRowRemovedError(key);
        }),
        // A prepared child may have committed after `ts` but before the search for its lock. Reading the latest versions
        // finds it without the round trip for another timestamp.
        ...[ts, MAX_TS].map((at) => inParallel(ranges, PARALLEL_CHECKS, (range) => this.#refuseChildren(range, at))),
      ]);
      return ts;
    } catch (error) {
      throw regionFailure(error);
    }
  }

  /** Makes sure that no deletion of the key is prewritten. Returns whether the key is unchanged since it was read. */
  async #probeParent(key: Key): Promise<boolean> {
    const { context, startTs, lockedAt } = this.#dependencies;
    if (lockedAt(key) !== undefined) return false;
    const request = probeRequest(key, startTs, this.#parents.get(key)!);
    const deadlineMs = context.clock.monotonicMs() + DELETION_WAIT_MS;
    const backOff = this.#newBackOff();
    let isUnchanged = false;
    await forEachRegion(context, [key], backOff, async (region) => {
      for (;;) {
        const reply = await region.pessimisticLock(request, 0);
        if (reply.kind !== 'failed') throw parentRowRemovedError(key);
        const { error } = reply;
        isUnchanged = error.kind === 'already-exist';
        if (isUnchanged || error.kind === 'write-conflict') return;
        if (error.kind !== 'key-is-locked') throw keyFailure(error);
        if (error.lock.kind !== 'delete') return;
        if (await this.#isResolved(error.lock)) await backOff.afterResolvedLock(error.lock);
        else if (context.clock.monotonicMs() < deadlineMs) await backOff.wait('lock', 'a lock');
        else throw parentRowRemovedError(key);
      }
    });
    return isUnchanged;
  }

  /** Makes sure that no other transaction has prewritten a key in the range. */
  #requireNoChildRowLocks(range: KeyRange): Promise<void> {
    const { context, startTs } = this.#dependencies;
    return forEachRangePart(context, range, this.#newBackOff(), async (region, part) => {
      for (let { start } = part; start < endOf(part);) {
        const locks = await region.scanLocks({ start, end: part.end }, LOCKS_PER_PAGE, MAX_TS);
        for (const lock of locks)
          if (lock.kind === 'put' && lock.startTs !== startTs && !(await this.#isResolved(lock)))
            throw childRowAddedError(lock.key);
        const last = locks[LOCKS_PER_PAGE - 1];
        start = last === undefined ? endOf(part) : nextKey(last.key);
      }
    });
  }

  #refuseChildren(range: KeyRange, ts: Ts): Promise<void> {
    const { context, startTs } = this.#dependencies;
    const backOff = this.#newBackOff();
    return forEachRangePart(context, range, backOff, async (region, part) => {
      for (let rest: KeyRange | undefined = part; rest !== undefined && rest.start < endOf(rest);) {
        const page: ScanPage | LockedRead = await region.scan(rest, readTsOf(ts), PAIRS_PER_PAGE, false, {
          ignored: new Set([startTs]),
        });
        if (page instanceof LockedRead) {
          // Waiting for a live transaction could deadlock unnoticed.
          if (!(await this.#isResolved(page.lock))) throw childRowAddedError(page.lock.key);
          await backOff.afterResolvedLock(page.lock);
          continue;
        }
        const child = page.pairs.find(({ key }) => !this.#isWritten(key));
        if (child !== undefined) throw childRowAddedError(child.key);
        rest = page.rest;
      }
    });
  }

  #newBackOff(): BackOff {
    return newBackOff(this.#dependencies.context, undefined, this.#dependencies.checkInterrupted);
  }

  async #isResolved(lock: LockInfo): Promise<boolean> {
    return (await this.#dependencies.context.resolver.resolve(lock, NO_TS)) === 'resolved';
  }
}

function parentRowRemovedError(key: Key): TransactionError {
  return new TransactionError('write-conflict', 'another transaction removed a row that this one references', key);
}

function childRowAddedError(key: Key): TransactionError {
  return new TransactionError('write-conflict', 'another transaction references a row that this one removes', key);
}
