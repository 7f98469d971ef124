/** Judges the two answers to a statement. Every round of the differential fuzzer goes through `judge`. */

import { type Answer, type Answers, type Difference, differences, isInternalError, rowText } from './answers.ts';
import { EXCUSES } from './excuses.ts';
import { falsifications } from './falsifications.ts';

export interface Verdict {
  readonly difference: Difference;
  /** The kind of known difference that it is, if any. */
  readonly excuse: string | undefined;
}

/** Returns the kind of a further known difference that predicts Shoal's whole answer, if there is one. */
export type Explain = (ours: Answer) => Promise<string | undefined>;

export interface Comparison extends Answers {
  /** Anything but a SELECT is a write. Its answers have the rows of its table, even if it has failed. */
  readonly sql: string;
  readonly isOrdered: boolean;
  readonly explain?: Explain | undefined;
}

/** SHOW WARNINGS lists at most so many. */
const MAX_ERROR_COUNT = 1024;

/** Returns undefined if the servers agree. An excuse that also accepts a falsified answer does not count. */
export async function judge(comparison: Comparison): Promise<Verdict | undefined> {
  const verdict = await verdictOn(comparison);
  if (verdict?.excuse === undefined) return verdict;
  const { ours, theirs, isOrdered } = comparison;
  for (const { name, answer } of falsifications(ours, theirs, isOrdered)) {
    const excuse = (await verdictOn({ ...comparison, ours: answer }))?.excuse;
    if (excuse === undefined) continue;
    const difference = { ...verdict.difference, ours: `${verdict.difference.ours} (${excuse} also accepts ${name})` };
    return { difference, excuse: undefined };
  }
  return verdict;
}

async function verdictOn(comparison: Comparison): Promise<Verdict | undefined> {
  const { sql, ours, theirs, isOrdered, explain } = comparison;
  const fault = inexcusableDifference(comparison);
  if (fault !== undefined) return { difference: fault, excuse: undefined };
  const verdicts = differences(ours, theirs, isOrdered).map((difference) => ({
    difference,
    excuse: EXCUSES.find(({ holds }) => holds(difference, sql))?.kind,
  }));
  const open = verdicts.find(({ excuse }) => excuse === undefined);
  return open === undefined ? verdicts[0] : { ...open, excuse: await explain?.(ours) };
}

/**
 * No excuse is asked about an internal error, a write that MySQL refuses and Shoal accepts, stored rows that differ in any
 * digit, or a number of warnings that is not that of Shoal's own list.
 */
function inexcusableDifference({ sql, ours, theirs }: Comparison): Difference | undefined {
  const messages = ours.error ?? ours.warnings.join(' / ');
  if (isInternalError(messages)) return { aspect: 'error', ours: messages, theirs: theirs.error ?? 'no error' };
  if (sql.startsWith('SELECT ')) return undefined;
  if ((ours.error === undefined) !== (theirs.error === undefined))
    return { aspect: 'error', ours: ours.error ?? 'no error', theirs: theirs.error ?? 'no error' };
  for (let i = 0; i < Math.max(ours.rows.length, theirs.rows.length); i++) {
    const [own, other] = [ours.rows[i], theirs.rows[i]];
    if (JSON.stringify(own) === JSON.stringify(other)) continue;
    return { aspect: 'rows', ours: own ? rowText(own) : 'no row', theirs: other ? rowText(other) : 'no row' };
  }
  const { outcome = '', warnings, repeatedWarnings = 0 } = ours;
  const listed = warnings.length + repeatedWarnings;
  const counted = Math.min(Number(/Warnings: (\d+)$/.exec(outcome)?.[1] ?? listed), MAX_ERROR_COUNT);
  const isMiscounted = counted !== listed && outcome !== theirs.outcome;
  return isMiscounted ? { aspect: 'outcome', ours: outcome, theirs: theirs.outcome ?? '' } : undefined;
}
