/**
 * ResolveLock without keys: commits or rolls back all locks that a decided transaction has in a region. This is the second
 * phase of every large transaction, whether its own client asks for it or someone who has met its locks.
 *
 * The leader owns the work. It runs one cleanup per transaction, which further requests join, and which goes on when its
 * requests have ended. The cleanup is only in memory: in a new region or after an election, the next request starts it again.
 */

import {
  type Key,
  type KeyRange,
  NO_TS,
  reportIfBug,
  suppressUnhandled,
  type Ts,
  withTimeout,
} from '../../base/index.ts';
import { rangeAfterPage } from '../kv/key-tree.ts';
import type { Changes } from '../mvcc/changes.ts';
import { resolveLock, resolveLockPage, type TransactionOutcome } from '../mvcc/commands/resolve-lock.ts';
import type { LockedChange } from '../mvcc/lock.ts';
import { LockPages } from '../mvcc/lock-pages.ts';
import type { MvccReader } from '../mvcc/reader.ts';
import { RegionError } from '../raftstore/region-kv.ts';
import type { LeaderContext } from './leader-context.ts';
import { CHUNK_KEYS, MAX_PROPOSAL_BYTES } from './leader-writes.ts';
import { epochNotMatch } from './region-checks.ts';
import type { OkOrFailed } from './region-service.ts';

/** After this time a request fails with 'server-is-busy', well before its client would take the store for dead. */
const MAX_REQUEST_WAIT_MS = 2000;
const RETRY_AFTER_MS = 20;
/** The pause after a cleanup has failed, for example because of a split or a full disk. */
const RESTART_AFTER_MS = 500;
/** The pages that a cleanup has in flight together. After them, the store's next cleanup has its turn. */
const PAGES_PER_TURN = 8;
const OK: OkOrFailed = { kind: 'ok' };

export class LockCleanups {
  readonly #context: LeaderContext;
  readonly #running = new Map<Ts, Promise<OkOrFailed>>();
  readonly #restarting = new Set<Ts>();

  constructor(context: LeaderContext) {
    this.#context = context;
  }

  async resolve(outcome: TransactionOutcome): Promise<OkOrFailed> {
    const { kv, locks, read, timers } = this.#context;
    const { startTs, commitTs } = outcome;
    if (commitTs !== NO_TS && commitTs <= startTs)
      return { kind: 'failed', error: { kind: 'invalid-txn-tso', startTs, commitTs } };
    // Only the current leader is certain to have all of the transaction's locks.
    read();
    locks.stored.decide(startTs, commitTs);
    const { version } = kv.epoch;
    const done = await withTimeout(timers, MAX_REQUEST_WAIT_MS, this.#start(outcome));
    if (kv.epoch.version !== version) throw epochNotMatch(kv);
    if (done !== undefined) return done;
    throw new RegionError('server-is-busy', kv.regionId, `the cleanup of transaction ${startTs}`, {
      backOffMs: RETRY_AFTER_MS,
    });
  }

  #start(outcome: TransactionOutcome): Promise<OkOrFailed> {
    const { lifecycle, locks, timers } = this.#context;
    const { startTs } = outcome;
    const running = this.#running.get(startTs);
    if (running !== undefined) return running;
    const cleanup = this.#cleanUp(outcome).finally(() => this.#running.delete(startTs));
    this.#running.set(startTs, cleanup);
    const isNeeded = (): boolean => lifecycle.finalError() === undefined && locks.stored.has(startTs);
    cleanup.catch((error: unknown) => {
      reportIfBug(error);
      if (!isNeeded() || this.#restarting.has(startTs)) return;
      this.#restarting.add(startTs);
      timers.after(RESTART_AFTER_MS, () => {
        this.#restarting.delete(startTs);
        if (isNeeded()) void this.#start(outcome);
      });
    });
    return cleanup;
  }

  async #cleanUp(outcome: TransactionOutcome): Promise<OkOrFailed> {
    const { concurrency, kv, locks, read } = this.#context;
    const { startTs } = outcome;
    const { version } = kv.epoch;
    let done = await this.#resolveLockTable(outcome);
    // A second pass is needed only if a delayed prewrite adds locks meanwhile.
    while (done.kind === 'ok') {
      read();
      if (kv.epoch.version !== version) throw epochNotMatch(kv);
      const pass = locks.stored.beginRemoval(startTs, kv.regionRange);
      if (pass === undefined) break;
      const pages = new LockPages(startTs, pass.range);
      while (pages.rest !== undefined && done.kind === 'ok') {
        done = await concurrency.oneLockCleanupAtATime(() => this.#resolveNextPages(pages, outcome));
        if (done.kind === 'ok') pass.removedBelow(pages.rest?.start);
      }
    }
    return done;
  }

  /** Resolves the locks that are in memory, as those of a small transaction are. */
  async #resolveLockTable(outcome: TransactionOutcome): Promise<OkOrFailed> {
    const { locks, read } = this.#context;
    for (let rest: KeyRange | undefined = this.#context.range; rest !== undefined;) {
      read();
      const page = locks.scan(rest, CHUNK_KEYS, (startTs) => startTs === outcome.startTs, true);
      const done = await this.#resolveKeys(
        page.map(({ key }) => key),
        outcome,
      );
      if (done.kind === 'failed') return done;
      rest = rangeAfterPage(rest, page, CHUNK_KEYS);
    }
    return OK;
  }

  async #resolveNextPages(pages: LockPages, outcome: TransactionOutcome): Promise<OkOrFailed> {
    const { kv, lifecycle, locks, read, timers } = this.#context;
    const written: Promise<OkOrFailed>[] = [];
    try {
      while (written.length < PAGES_PER_TURN && pages.rest !== undefined) {
        await kv.waitForBulkCapacity?.();
        await timers.scheduler.yieldToPriorityWork();
        // The lease may have lapsed while this cleanup waited for its turn.
        await kv.confirmLeadership?.();
        const closed = lifecycle.finalError();
        if (closed !== undefined) throw closed;
        const { changeCount } = locks.stored;
        const page = await pages.next(read());
        const resolved = this.#resolvePage(page, changeCount, outcome);
        void suppressUnhandled(resolved);
        written.push(resolved);
      }
    } finally {
      // The next cleanup must not read locks that this one is still removing.
      await Promise.allSettled(written);
    }
    return (await Promise.all(written)).find(({ kind }) => kind === 'failed') ?? OK;
  }

  /** The page was read without latches, so its locks are read again if another command has changed any stored lock since. */
  async #resolvePage(
    page: readonly LockedChange[],
    changeCount: number,
    outcome: TransactionOutcome,
  ): Promise<OkOrFailed> {
    if (page.length === 0) return OK;
    const { locks, writes } = this.#context;
    const keys = page.map(({ key }) => key);
    const command = (reader: MvccReader): { readonly changes: Changes | undefined } => {
      const changes = locks.stored.changeCount === changeCount ? resolveLockPage(reader, page, outcome) : undefined;
      return { changes: changes !== undefined && changes.sizeBytes <= MAX_PROPOSAL_BYTES ? changes : undefined };
    };
    const isWritten = await writes.runAndWrite(keys, command, ({ changes }) => changes !== undefined);
    return isWritten ? OK : this.#resolveKeys(keys, outcome);
  }

  async #resolveKeys(all: readonly Key[], outcome: TransactionOutcome): Promise<OkOrFailed> {
    if (all.length === 0) return OK;
    return this.#context.writes.inChunks(all, (reader, keys) => resolveLock(reader, { ...outcome, keys }));
  }
}
