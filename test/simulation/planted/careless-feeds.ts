/**
 * Planted bugs in the change feed, which deliver something other than what was committed. The corruption depends only
 * on the transaction, so both binlog nodes write the same wrong log.
 */

import { physicalMsOf, type Ts } from '../../../base/index.ts';
import type { ChangeFeed, CommittedChange } from '../../../tikv-lite/index.ts';

type Tampering = (change: CommittedChange) => readonly CommittedChange[];

const RARELY = 16;
const LATE_MS = 400n;
const LOGICAL_BITS = 18n;

function isStruck({ startTs }: CommittedChange): boolean {
  return physicalMsOf(startTs) % RARELY === 0;
}

/** Rows of tables only. */
function isStruckRow(change: CommittedChange): boolean {
  return change.order !== undefined && change.key.startsWith('t') && isStruck(change);
}

function later(change: CommittedChange, ms: bigint): CommittedChange {
  return { ...change, commitTs: (change.commitTs + (ms << LOGICAL_BITS)) as Ts };
}

export const leavesOut: Tampering = (change) => (isStruckRow(change) ? [] : [change]);

export const tellsTwice: Tampering = (change) => (isStruckRow(change) ? [change, change] : [change]);

/** A transaction has changed places with those that followed it. */
export const swapsCommits: Tampering = (change) => [isStruck(change) ? later(change, LATE_MS) : change];

/** Shifts the commit timestamp too little to change the order. */
export const datesWrongly: Tampering = (change) => [isStruck(change) ? later(change, 1n) : change];

export function tampered(feed: ChangeFeed, tamper: Tampering): ChangeFeed {
  return {
    subscribe: (request) => {
      const { listener } = request;
      return feed.subscribe({
        ...request,
        listener: {
          changes: (changes) => listener.changes(changes.flatMap(tamper)),
          resolved: (ts) => listener.resolved(ts),
        },
      });
    },
  };
}
