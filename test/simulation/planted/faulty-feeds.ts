/** Planted bugs in the CDC feed, which omit a version or deliver one twice. */

import type { FeedEvent } from '../../../tikv-lite/feed/region-feed.ts';
import type { StoreComponents } from '../cluster/store-process.ts';

const EVERY = 20;

type Changes = Extract<FeedEvent, { kind: 'changes' }>['changes'];

function altered(alter: (changes: Changes) => Changes): StoreComponents['told'] {
  let seen = 0;
  return (events) =>
    events.map((event) =>
      event.kind === 'changes' && ++seen % EVERY === 0 ? { ...event, changes: alter(event.changes) } : event,
    );
}

export function feedWithGaps(): StoreComponents['told'] {
  return altered((changes) => changes.slice(1));
}

export function feedThatRepeats(): StoreComponents['told'] {
  return altered((changes) => [...changes, ...changes.slice(0, 1)]);
}
