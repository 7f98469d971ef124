/**
 * Holds back the commit records of secondary keys, for which no client waits. Those of one region share a Raft entry, and
 * all are proposed together with the store's next write, so they need no message and no log sync of their own. They are
 * also proposed as soon as any request has to wait, and after a short time on an idle store.
 *
 * A deferred commit keeps the latches and the locks of its keys. If it is lost, the locks are resolved as usual.
 */

import type { TimerHandle, Timers } from '../../base/index.ts';
import type { WriteOperation } from '../kv/kv-engine.ts';
import type { Changes } from '../mvcc/changes.ts';

const MAX_DELAY_MS = 30;
/** With this much waiting, everything is proposed. A larger commit is not deferred at all. */
const MAX_BYTES = 64 << 10;

/** The region of a deferred commit. */
export interface CommitTarget {
  /** Like `RegionKv.propose`, but rejects unless this is still the same leader of the same range. */
  proposeDeferred(epochVersion: number, operations: readonly WriteOperation[], onApplied: () => void): Promise<void>;
}

interface DeferredCommit {
  readonly operations: readonly WriteOperation[];
  readonly onApplied: () => void;
  readonly settle: (proposed: Promise<void>) => void;
}

/**
 * The change feed interprets an operation by its neighbors. Commits can therefore be joined only if each ends with the
 * removal of a lock, as the records of each key do.
 */
export function mayDefer({ sizeBytes, operations }: Changes): boolean {
  return sizeBytes < MAX_BYTES && operations.at(-1)?.kind === 'delete';
}

export class DeferredCommits {
  readonly #timers: Timers;
  #entries = new Map<CommitTarget, { readonly epochVersion: number; readonly commits: DeferredCommit[] }>();
  #bytes = 0;
  #timer: TimerHandle | undefined;

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  /** Settles like the proposal that the changes become a part of. */
  add(target: CommitTarget, epochVersion: number, changes: Changes, onApplied: () => void): Promise<void> {
    if ((this.#entries.get(target)?.epochVersion ?? epochVersion) !== epochVersion) this.flush();
    const entry = this.#entries.get(target) ?? { epochVersion, commits: [] };
    this.#entries.set(target, entry);
    this.#bytes += changes.sizeBytes;
    this.#timer ??= this.#timers.after(MAX_DELAY_MS, () => this.flush());
    return new Promise((settle) => {
      entry.commits.push({ operations: changes.operations, onApplied, settle });
      if (this.#bytes >= MAX_BYTES) this.flush();
    });
  }

  flush(): void {
    if (this.#timer === undefined) return;
    const entries = this.#entries;
    this.#timer.cancel();
    this.#timer = undefined;
    this.#entries = new Map();
    this.#bytes = 0;
    for (const [target, { epochVersion, commits }] of entries) {
      const operations = commits.flatMap((commit) => commit.operations);
      const proposed = target.proposeDeferred(epochVersion, operations, () => {
        for (const { onApplied } of commits) onApplied();
      });
      for (const { settle } of commits) settle(proposed);
    }
  }
}
