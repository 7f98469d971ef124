/** Replays the changes of a CDC feed and detects versions that are duplicated, late or have a wrong old value. */

import assert from 'node:assert/strict';
import { keyOf, MIN_KEY, NO_TS, type TemporaryFiles, type Ts } from '../../../base/index.ts';
import type { ChangeFeed, CommittedChange, FeedSubscription } from '../../../tikv-lite/index.ts';

export class Folding {
  readonly told: CommittedChange[] = [];
  readonly #names = new Set<string>();
  readonly subscription: FeedSubscription;
  resolvedTs = NO_TS;
  failure: Error | undefined;
  /** Produces the return value of `changes`. */
  answer: () => void | Promise<void> = () => {};

  constructor(feed: ChangeFeed, after = NO_TS, prefix = 'row', temporaryFiles?: TemporaryFiles) {
    this.subscription = feed.subscribe({
      ranges: [prefix === '' ? { start: MIN_KEY } : { start: keyOf(prefix), end: keyOf(`${prefix}~`) }],
      after,
      ...(temporaryFiles && { temporaryFiles }),
      listener: {
        changes: (changes) => {
          for (const change of changes) this.#take(change);
          return this.answer();
        },
        resolved: (ts) => {
          assert.ok(ts > this.resolvedTs, 'resolved timestamps ascend');
          this.resolvedTs = ts;
        },
      },
      failed: (error) => {
        this.failure = error;
      },
    });
  }

  #take(change: CommittedChange): void {
    const name = `${change.key}@${change.commitTs}`;
    assert.ok(!this.#names.has(name), `${name} came twice`);
    assert.ok(change.commitTs > this.resolvedTs, `${name} came after ${this.resolvedTs} was resolved`);
    this.#names.add(name);
    this.told.push(change);
  }

  /** The contents as of a resolved timestamp, over what there was before the feed began. */
  contents(ts: Ts = this.resolvedTs): Record<string, string> {
    const values = new Map<string, string | undefined>();
    const inOrder = this.told.filter(({ commitTs }) => commitTs <= ts);
    inOrder.sort((a, b) => (a.commitTs < b.commitTs ? -1 : a.commitTs > b.commitTs ? 1 : 0));
    for (const { key, value, oldValue } of inOrder) {
      const before = oldValue && Buffer.from(oldValue).toString();
      if (values.has(key)) assert.equal(before, values.get(key), `what ${key} was before`);
      values.set(key, value && Buffer.from(value).toString());
    }
    const present = [...values].filter((entry): entry is [string, string] => entry[1] !== undefined);
    return Object.fromEntries(present.sort(([a], [b]) => (a < b ? -1 : 1)));
  }
}
