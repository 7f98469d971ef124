/** Tests the commit planner as a table, and the transitions of the commit state machine. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assertTransition, type CommitPhase } from '../../../tikv-lite/client/commit/commit-phases.ts';
import { type CommitFacts, maxSmallKeys, planCommit } from '../../../tikv-lite/client/commit/commit-plan.ts';
import { shoalTraits } from '../../../tikv-lite/client/traits/shoal-traits.ts';
import { tikvTraits } from '../../../tikv-lite/client/traits/tikv-traits.ts';

const MIB = 1 << 20;
/** A single server, a cluster and TiKV. */
const STORES = [
  shoalTraits({ kind: 'in-process', hasShortcuts: true }),
  shoalTraits({ kind: 'cluster' }),
  tikvTraits(undefined),
];
const ONE_ROW: CommitFacts = {
  isPrepared: false,
  writesNewKeys: false,
  isLarge: false,
  keyCount: 1,
  keyBytes: 19,
  sizeBytes: 200,
  longestValueBytes: 100,
  hasOnlyPuts: true,
  isInOneRegion: true,
  sharesKeys: false,
  checksForeignKeys: false,
  rangeValidation: 'none',
  combinesRangeRequests: false,
};
const SPREAD = { isInOneRegion: false };
const NEW_KEYS = { writesNewKeys: true };
const IN_PREWRITE = { rangeValidation: 'in-prewrite', combinesRangeRequests: true } as const;
const SEPARATE = { rangeValidation: 'separate', combinesRangeRequests: true } as const;
const NOT_COMBINED = { combinesRangeRequests: false };

const ONE_PHASE = 'one-phase, else async';
const ONE_OR_TWO = 'one-phase, else two-phase';
const ASYNC = 'async, else two-phase';
const TWO_PHASE = 'two-phase';
const INGESTION = 'ingestion, else ordinary-plan';

/** The differences from one row, and the plan on all stores or on each of them. */
const PLANS: readonly (readonly [Partial<CommitFacts>, string | readonly string[]])[] = [
  [{}, ONE_PHASE],
  [{ keyCount: 256, keyBytes: 4096, sizeBytes: 4 * MIB }, ONE_PHASE],
  [{ keyCount: 257 }, ONE_OR_TWO],
  [{ keyBytes: 4097 }, ONE_OR_TWO],
  [{ sizeBytes: 4 * MIB + 1 }, ASYNC],
  [{ longestValueBytes: 6 * MIB }, ONE_PHASE],
  [{ longestValueBytes: 6 * MIB + 1 }, ASYNC],
  [{ ...SPREAD, keyCount: 256, keyBytes: 4096 }, ASYNC],
  [{ ...SPREAD, keyCount: 257 }, TWO_PHASE],
  [{ ...SPREAD, keyBytes: 4097 }, TWO_PHASE],
  [{ isLarge: true }, 'large-two-phase'],
  [{ isLarge: true, sharesKeys: true, checksForeignKeys: true }, 'large-two-phase'],
  [{ sharesKeys: true }, [ONE_OR_TWO, TWO_PHASE, TWO_PHASE]],
  [{ ...SPREAD, sharesKeys: true }, TWO_PHASE],
  [{ checksForeignKeys: true }, TWO_PHASE],
  [{ ...SPREAD, checksForeignKeys: true }, TWO_PHASE],
  [IN_PREWRITE, ONE_PHASE],
  [{ ...IN_PREWRITE, ...NOT_COMBINED }, ONE_OR_TWO],
  [{ ...IN_PREWRITE, ...SPREAD }, ASYNC],
  [{ ...IN_PREWRITE, ...SPREAD, ...NOT_COMBINED }, TWO_PHASE],
  [{ ...SEPARATE, keyCount: 256 }, 'reserved-one-phase, else two-phase'],
  [{ ...SEPARATE, keyCount: 257 }, TWO_PHASE],
  [{ ...SEPARATE, sizeBytes: 4 * MIB + 1 }, TWO_PHASE],
  [{ ...SEPARATE, ...NOT_COMBINED }, TWO_PHASE],
  [{ ...SEPARATE, ...SPREAD }, TWO_PHASE],
  [NEW_KEYS, [INGESTION, INGESTION, ONE_PHASE]],
  [{ ...NEW_KEYS, ...SPREAD }, [INGESTION, INGESTION, ASYNC]],
  [{ ...NEW_KEYS, hasOnlyPuts: false }, ONE_PHASE],
  [{ ...NEW_KEYS, longestValueBytes: 6 * MIB + 1 }, ASYNC],
  [{ ...NEW_KEYS, isLarge: true }, 'new-key-batches'],
  [{ isPrepared: true }, 'prepare'],
  [{ ...NEW_KEYS, isPrepared: true, isLarge: true }, 'prepare'],
];

test('the planner chooses the protocol and its fallback from the facts and the capabilities', () => {
  for (const [facts, expected] of PLANS) {
    const plans = STORES.map((stores) => Object.values(planCommit({ ...ONE_ROW, ...facts }, stores)).join(', else '));
    const wanted = typeof expected === 'string' ? STORES.map(() => expected) : expected;
    assert.deepEqual({ facts, plans }, { facts, plans: wanted });
  }
});

test('only unlocked inserts in a single process are small beyond 4,096 keys', () => {
  const limits = (hasUnlockedInserts: boolean, isPrepared: boolean, wasOvertaken = false): number[] =>
    STORES.map((stores) => maxSmallKeys({ hasUnlockedInserts, isPrepared, wasOvertaken }, stores));
  assert.deepEqual(limits(true, false), [49_152, 4096, 4096]);
  assert.deepEqual(limits(false, false), [4096, 4096, 4096]);
  assert.deepEqual(limits(true, true), [4096, 4096, 4096]);
  assert.deepEqual(limits(true, false, true), [4096, 4096, 4096]);
});

test('a commit neither changes its outcome nor skips a phase', () => {
  const forbidden: readonly (readonly [CommitPhase, CommitPhase])[] = [
    ['committed', 'failing'],
    ['aborted', 'committed'],
    ['prepared', 'committing-primary'],
    ['planning', 'committed'],
    ['reserving', 'committed'],
    ['prewriting', 'one-phase'],
    ['committing-primary', 'aborted'],
  ];
  for (const [from, to] of forbidden) assert.throws(() => assertTransition(from, to, false), /cannot go from/);
});

test('a failing commit is aborted exactly if it cannot have committed', () => {
  assertTransition('failing', 'aborted', false);
  assert.throws(() => assertTransition('failing', 'aborted', true), /certainly failed/);
  for (const outcome of ['committed', 'undetermined'] as const) {
    assertTransition('failing', outcome, true);
    assert.throws(() => assertTransition('failing', outcome, false), /is aborted unless/);
  }
});
