/** What a run of the differential fuzzer counts and reports. */

import type { Answer, Difference } from './answers.ts';
import type { Verdict } from './verdict.ts';

export interface Finding {
  readonly sql: string;
  readonly difference: Difference;
  /** The definitions of the tables that the statement names, and for ALTER TABLE also the rows. */
  readonly definitions: readonly string[];
  /** The statements that set the round's conditions. */
  readonly conditions: string;
  /** The same seed and round find it again. */
  readonly round: number;
  /** The kind of known difference that it is, if any. */
  readonly excuse: string | undefined;
}

/** Counts of statements. Each statement passes, fails, or is excused as one kind of difference. */
export interface Progress {
  statements: number;
  failed: number;
  readonly excused: Map<string, number>;
  /** MySQL returned an error. */
  refused: number;
}

export function countStatement(progress: Progress, theirs: Answer, verdict: Verdict | undefined): void {
  progress.statements++;
  if (theirs.error !== undefined) progress.refused++;
  if (verdict === undefined) return;
  if (verdict.excuse === undefined) progress.failed++;
  else progress.excused.set(verdict.excuse, (progress.excused.get(verdict.excuse) ?? 0) + 1);
}
