/** The state machine of a commit: its phases, and the transitions between them. `CommitState` holds the current phase. */

import { assert } from '../../../base/index.ts';

export type CommitPhase =
  /** The regions are being located for the plan. */
  | 'planning'
  /** The commit_ts is being reserved, and the ranges are being validated up to it. */
  | 'reserving'
  /** The prewrite of a one-phase commit is under way. */
  | 'one-phase'
  /** The prewrites of an async, two-phase or prepared commit are under way. */
  | 'prewriting'
  /** All keys are prewritten. The commit_ts is being chosen and validated, and the primary key is being committed. */
  | 'committing-primary'
  /** The commit has met an error, but an earlier request may have committed it all the same. */
  | 'failing'
  // The remaining phases are final. Locks may still be committed or removed in the background.
  | 'committed'
  /** The prewrites only checked that keys do not exist, and left nothing to commit. */
  | 'only-checked'
  | 'prepared'
  /** The keys are new, and are ingested or committed in parts that have their own states. */
  | 'not-atomic'
  /** The transaction has not committed, and no request that is still under way can commit it. */
  | 'aborted'
  | 'undetermined';

const NEXT_PHASES: Readonly<Record<CommitPhase, readonly CommitPhase[]>> = {
  planning: ['one-phase', 'reserving', 'prewriting', 'not-atomic', 'failing'],
  reserving: ['planning', 'prewriting', 'failing'],
  'one-phase': ['committed', 'planning', 'prewriting', 'failing'],
  prewriting: ['committed', 'committing-primary', 'only-checked', 'prepared', 'failing'],
  'committing-primary': ['committed', 'failing'],
  failing: ['aborted', 'committed', 'undetermined'],
  committed: [],
  'only-checked': [],
  prepared: [],
  'not-atomic': [],
  aborted: [],
  undetermined: [],
};

/** `mayHaveCommitted` says that a request which decides the outcome may have been executed, or may still be. */
export function assertTransition(from: CommitPhase, to: CommitPhase, mayHaveCommitted: boolean): void {
  if (!NEXT_PHASES[from].includes(to)) assert(false, `a commit cannot go from '${from}' to '${to}'`);
  if (to === 'aborted') assert(!mayHaveCommitted, 'a commit is reported as failed only if it certainly failed');
  else if (from === 'failing') assert(mayHaveCommitted, 'a failed commit is aborted unless it may have committed');
}
