/**
 * Checks a CDC feed against the stores' records. Every version must be delivered exactly once, none may arrive at or
 * below an earlier resolved ts, and all up to the resolved ts must have arrived. When the cluster is idle, the last
 * delivered value of each key must equal the stored one.
 */

import type { Key, Ts } from '../../../base/index.ts';
import type { FeedListener } from '../../../tikv-lite/feed/change-feed.ts';
import type { CommittedChange } from '../../../tikv-lite/index.ts';
import { DATA_FAMILY, HISTORY_FAMILY, plainUserKey, userKeyOfVersionedKey } from '../../../tikv-lite/mvcc/keys.ts';
import { commitTsOf, isPut, isVersion, valueBytesOf } from '../../../tikv-lite/mvcc/version.ts';
import { check } from '../support/outcome.ts';
import type { Records } from './percolator.ts';

interface Told {
  readonly commitTs: Ts;
  readonly value: string | undefined;
  readonly oldValue: string | undefined;
}

function textOf(value: Uint8Array | undefined): string | undefined {
  return value && Buffer.from(value).toString('latin1');
}

export class FeedCheck implements FeedListener {
  readonly #fail: (error: unknown) => void;
  readonly #versions = new Map<Key, Map<Ts, Told>>();
  readonly #after: Ts;
  resolvedTs: Ts;
  count = 0;

  constructor(after: Ts, fail: (error: unknown) => void) {
    this.#after = after;
    this.resolvedTs = after;
    this.#fail = fail;
  }

  changes(changes: readonly CommittedChange[]): void {
    try {
      for (const change of changes) this.#take(change);
    } catch (error) {
      this.#fail(error);
    }
  }

  #take({ key, commitTs, value, oldValue }: CommittedChange): void {
    const name = (): string => `${key.slice(0, 40)} at ${commitTs}`;
    check(commitTs > this.resolvedTs, () => `the feed tells ${name()} behind ${this.resolvedTs}`);
    let versions = this.#versions.get(key);
    if (versions === undefined) this.#versions.set(key, (versions = new Map()));
    check(!versions.has(commitTs), () => `the feed tells ${name()} twice`);
    versions.set(commitTs, { commitTs, value: textOf(value), oldValue: textOf(oldValue) });
    this.count++;
  }

  resolved(ts: Ts): void {
    this.resolvedTs = ts;
  }

  /** Checks that every stored version up to the resolved ts was delivered. Replicas may be at any log position. */
  async requireTold(records: Records): Promise<void> {
    const upTo = this.resolvedTs;
    const newest = await records.pairs(DATA_FAMILY);
    for (const { key, value } of newest) if (isVersion(value)) this.#requireTold(plainUserKey(key), value, upTo);
    const older = await records.pairs(HISTORY_FAMILY);
    for (const { key, value } of older) this.#requireTold(userKeyOfVersionedKey(key), value, upTo);
  }

  #requireTold(key: Key, record: Uint8Array, upTo: Ts): void {
    const commitTs = commitTsOf(record);
    if (commitTs > upTo || commitTs <= this.#after) return;
    const told = this.#versions.get(key)?.get(commitTs);
    const value = isPut(record) ? textOf(valueBytesOf(record)) : undefined;
    check(
      told !== undefined && told.value === value,
      () => `up to ${upTo} everything was told, but ${key.slice(0, 40)} at ${commitTs} ${told ? 'otherwise' : 'not'}`,
    );
  }

  /** Checks that replaying the delivered changes gives the stored data. The cluster must be idle and fully resolved. */
  async requireContents(records: Records): Promise<void> {
    await this.requireTold(records);
    const present = new Map<Key, string>();
    for (const { key, value } of await records.pairs(DATA_FAMILY))
      if (isPut(value)) present.set(plainUserKey(key), textOf(valueBytesOf(value)) ?? '');
    for (const [key, versions] of this.#versions) {
      const inOrder = [...versions.values()].sort((a, b) => (a.commitTs < b.commitTs ? -1 : 1));
      for (const [i, { oldValue, commitTs }] of inOrder.entries())
        check(i === 0 || oldValue === inOrder[i - 1]?.value, () => `what ${key.slice(0, 40)} was before ${commitTs}`);
      const last = inOrder.at(-1)?.value;
      check(last === present.get(key), () => `${key.slice(0, 40)} is not what the feed told last`);
    }
  }
}
