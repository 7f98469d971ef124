/**
 * Judges the answers of one form. A variable must give the answer of a column with its type, and a parameter must give
 * MySQL's. Where they do not, MySQL's own variable or a listed difference may explain it.
 */

import { KNOWN_DIFFERENCES, type Trial } from './differences.ts';
import { type Case, type Clause, describeCase, type Source } from './runner.ts';
import { type Answer, isSame } from './session.ts';

export type Answers = (of: Case) => Answer | undefined;

export function answersOf(cases: readonly Case[], answers: readonly Answer[]): Answers {
  const byCase = new Map(cases.map((each, i) => [describeCase(each), answers[i]]));
  return (of) => byCase.get(describeCase(of));
}

function variantOf(tested: Case, source: Source, clause: Clause = tested.clause): Case {
  return { ...tested, source, clause, binding: source === 'parameter' ? tested.binding : undefined };
}

/**
 * Returns whether the answer is right without asking MySQL. Columns and literals are the reference, which the differential
 * fuzzer compares with MySQL, except as assigned values. A statement with two faults may report either.
 */
export function agreesWithColumn(tested: Case, ours: Answers): boolean {
  if (tested.source === 'parameter' || tested.form.role === 'assignment') return false;
  const [own, column] = [ours(tested), ours(variantOf(tested, 'column'))];
  return (
    tested.source.endsWith('literal') || isSame(own, column) || (typeof own === 'number' && typeof column === 'number')
  );
}

/** Returns 'passed', 'failed', or the name of a known difference. */
export function judge(tested: Case, ours: Answers, theirs: Answers): string {
  if (agreesWithColumn(tested, ours) || isSame(ours(tested), theirs(tested))) return 'passed';
  const trial: Trial = {
    ...tested,
    ours: (source = tested.source, clause) => ours(variantOf(tested, source, clause)),
    theirs: (source = tested.source, clause) => theirs(variantOf(tested, source, clause)),
  };
  const isVariable = tested.source === 'variable' || tested.source === 'NEW';
  const isRefused =
    typeof ours(tested) === 'number' && (tested.clause === 'write' || typeof theirs(tested) === 'number');
  if (isVariable && !isRefused && tested.form.role !== 'assignment') return 'failed';
  return KNOWN_DIFFERENCES.find(({ holds }) => holds(trial))?.name ?? 'failed';
}
