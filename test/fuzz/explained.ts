/**
 * Decides whether a difference between Shoal and MySQL 8.0 is a known one. Every excuse predicts Shoal's side of it, and
 * has a row in `test/fuzz/differences.md`. An internal error is never excused.
 */

import { type Answer, type Difference, differences, isInternalError, type Row } from './answers.ts';
import { declaredType, type Evidence, type Prediction } from './evidence.ts';
import { ALTERATION_EXCUSES, ALTERATION_RULES } from './excuses/alterations.ts';
import { CONVERSION_EXCUSES } from './excuses/conversions.ts';
import type { Case, Excuse } from './excuses/excuse.ts';
import { isRefusalAsWarning, MESSAGE_RULES, type MessageRule, type Side } from './excuses/messages.ts';
import { OPERAND_EXCUSES } from './excuses/operands.ts';
import { DATA_ERRORS, PLAN_EXCUSES, withoutFirstError } from './excuses/plans.ts';
import { TEMPORAL_EXCUSES } from './excuses/temporal.ts';
import { TYPE_EXCUSES } from './excuses/types.ts';
import { VALUE_EXCUSES } from './excuses/values.ts';
import { messagesIn, messagesOf, numberOf, raises, topicOf, withoutLevel } from './excuses/wording.ts';

const RULES: readonly MessageRule[] = [...MESSAGE_RULES, ...ALTERATION_RULES];

/** These excuse an error by the answers to a lenient form of the write. */
const FIRST_OF_TWO_ERRORS = 'first-of-two-errors';
const REPEATED_WARNINGS = 'repeated-warnings';

/** SHOW WARNINGS lists at most so many. */
const MAX_ERROR_COUNT = 1024;

export const EXCUSES: readonly Excuse[] = [
  ...RULES.map(({ kind }) => ({ kind })),
  { kind: FIRST_OF_TWO_ERRORS, holds: isEitherError },
  { kind: REPEATED_WARNINGS, holds: isRepeatedWarning },
  { kind: 'invisible-change', holds: countsVisibleChanges },
  ...VALUE_EXCUSES,
  ...TYPE_EXCUSES,
  ...TEMPORAL_EXCUSES,
  ...OPERAND_EXCUSES,
  ...CONVERSION_EXCUSES,
  ...PLAN_EXCUSES,
  ...ALTERATION_EXCUSES,
  // Each form runs only once, so the excuses that predict more with the same form come first.
  { kind: FIRST_OF_TWO_ERRORS, statements: withoutFirstError, predictsOnly: 'error' },
];

/** Returns the kind of a known difference. `tables` holds the definitions of the tables that the statement names. */
export function explanation(
  sql: string,
  difference: Difference,
  tables: string,
  evidence: Evidence = { subexpressions: [] },
): string | undefined {
  if (isInternalError(difference.ours)) return undefined;
  const found: Case = { ...difference, ...evidence, sql, tables };
  if (hasChangedRowsDespiteError(found) || miscountsWarnings(found)) return undefined;
  return found.predictions?.find((prediction) => isPredicted(found, prediction))?.kind ?? computedKind(found);
}

function hasChangedRowsDespiteError({ answers, rowsBefore }: Case): boolean {
  return (
    answers?.ours.error !== undefined &&
    rowsBefore !== undefined &&
    JSON.stringify(answers.ours.rows) !== JSON.stringify(rowsBefore)
  );
}

/** However many warnings MySQL has, Shoal has to count those that it shows. */
function miscountsWarnings({ answers }: Case): boolean {
  const counted = /Warnings: (\d+)$/.exec(answers?.ours.outcome ?? '')?.[1];
  if (answers === undefined || counted === undefined) return false;
  const { warnings, repeatedWarnings = 0 } = answers.ours;
  return Math.min(Number(counted), MAX_ERROR_COUNT) !== warnings.length + repeatedWarnings;
}

/** Returns the kind of an excuse that needs no explicit form. */
function computedKind(found: Case): string | undefined {
  const isAboutMessages = found.aspect === 'error' || found.aspect === 'warnings';
  return (isAboutMessages ? kindOfMessages(found) : undefined) ?? EXCUSES.find(({ holds }) => holds?.(found))?.kind;
}

function ruleFor(message: string, side: Side, found: Case): number {
  return RULES.findIndex(({ covers }) => covers(message, side, found));
}

/** Rules have to cover every message. The difference counts as the last of the rules that it needs. */
function kindOfMessages(found: Case): string | undefined {
  const rules = (['ours', 'theirs'] as const).flatMap((side) =>
    messagesIn(found[side]).map((message) => ruleFor(message, side, found)),
  );
  if (rules.includes(-1)) return undefined;
  // A missing error leaves a result that nothing has been compared with.
  return found.ours === 'no error' && !matchesLenientWrite(found) ? undefined : RULES[Math.max(...rules)]?.kind;
}

/** Returns true if Shoal never meets the problem, and does what MySQL does when that problem is only a warning. */
function matchesLenientWrite(found: Case): boolean {
  const { lenient, answers } = found;
  if (lenient === undefined || answers === undefined || lenient.theirs.error !== undefined) return false;
  const isQuiet = lenient.ours.error === undefined && lenient.ours.warnings.every((line) => line.startsWith('Note '));
  return isQuiet && matches(found, answers.ours, lenient.theirs);
}

/** Returns true if the answers differ only in ways that need no explicit form. */
function matches(found: Case, own: Answer, expected: Answer): boolean {
  const refusal = found.answers?.theirs.error;
  const refusals =
    refusal === undefined ? [] : [refusal, ...found.subexpressions.flatMap(({ theirs }) => theirs.error ?? [])];
  const warnings = own.warnings.filter((line) => !isRefusalAsWarning(line, refusals));
  const ours = { ...own, warnings, outcome: withoutWarningCount(own.outcome) };
  const { lenient: _, ...evidence } = found;
  // An explicit form has other column names.
  const theirs = { ...expected, columns: ours.columns, outcome: withoutWarningCount(expected.outcome) };
  const isOrdered = found.isOrdered ?? true;
  return differences(ours, theirs, isOrdered).every(
    (difference) => computedKind({ ...evidence, ...difference, answers: { ours, theirs } }) !== undefined,
  );
}

function withoutWarningCount(outcome = ''): string {
  return outcome.replace(/Warnings: \d+/, '');
}

function isPredicted(found: Case, { kind, answer }: Prediction): boolean {
  const { aspect, ours, rows, answers } = found;
  const only = EXCUSES.find((one) => one.kind === kind && one.predictsOnly !== undefined)?.predictsOnly;
  if (only !== undefined && (aspect !== only || ours === 'no error')) return false;
  if (aspect === 'error') {
    if (ours !== 'no error') return answer.error !== undefined && matches(found, { ...answer, error: ours }, answer);
    return answers !== undefined && answer.error === undefined && matches(found, answers.ours, answer);
  }
  if (answer.error !== undefined) return false;
  switch (aspect) {
    case 'rows':
      return (
        rows !== undefined && matches({ ...found, isOrdered: rows.isOrdered }, { ...answer, rows: rows.ours }, answer)
      );
    case 'outcome':
      return (
        withoutWarningCount(ours) === withoutWarningCount(answer.outcome) &&
        withoutWarningCount(ours) !== withoutWarningCount(found.theirs)
      );
    case 'columns': {
      const nameOf = (column: string): string => column.replace(/: [^:]*$/, '');
      const familyOf = (column = ''): string => column.slice(nameOf(column).length);
      const expected = answer.columns[answers?.theirs.columns.indexOf(found.theirs) ?? -1];
      return nameOf(ours) === nameOf(found.theirs) && familyOf(ours) === familyOf(expected);
    }
    case 'warnings':
      return areWarningsPredicted(found, answer);
  }
}

/** Shoal has only warnings that MySQL has for one of the two statements, and all that it has for both. */
function areWarningsPredicted(found: Case, expected: Answer): boolean {
  const { answers } = found;
  if (answers === undefined) return false;
  const { ours, theirs } = answers;
  const warnings = expected.warnings.filter(
    (line) => theirs.warnings.includes(line) || raises(ours, withoutLevel(line)),
  );
  const confirmed = ours.warnings.filter((line) => theirs.warnings.includes(line));
  return matches(found, ours, { ...ours, warnings: [...new Set([...warnings, ...confirmed])].sort() });
}

/** A value that is an error in strict mode may be a warning with another number otherwise. */
function isReportedIn(answer: Answer, error: string): boolean {
  const placeOf = (message: string): string | undefined => / for column '.+' at row \d+$/.exec(message)?.[0];
  const isLenientForm = (message: string): boolean =>
    [1292, 1406].includes(numberOf(error)) &&
    /^126[45] /.test(message) &&
    placeOf(message) === placeOf(error) &&
    placeOf(error) !== undefined;
  return messagesOf(answer).some((message) => topicOf(message) === topicOf(error) || isLenientForm(message));
}

/** Returns true if a write has two faults, and each server also finds the one at which the other stopped. */
function isEitherError(found: Case): boolean {
  const { aspect, ours, theirs, lenient } = found;
  if (aspect !== 'error' || ours === 'no error' || theirs === 'no error') return false;
  // MySQL reaches Shoal's error once its own is only a warning.
  if (lenient?.theirs.error === ours) return true;
  const isTrue =
    found.subexpressions.some((one) => raises(one.theirs, ours)) ||
    ruleFor(ours, 'ours', found) >= 0 ||
    (lenient !== undefined && isReportedIn(lenient.theirs, ours));
  const isSameKind = numberOf(ours) === numberOf(theirs) && DATA_ERRORS.has(numberOf(ours)) && !/ at row /.test(ours);
  const isKnown =
    ruleFor(theirs, 'theirs', found) >= 0 || (lenient !== undefined && isReportedIn(lenient.ours, theirs));
  // MySQL may refuse one argument before it evaluates the next, in which Shoal has met its error.
  const isCommon = found.subexpressions.some(
    (one) =>
      raises(one.ours, theirs) ||
      (DATA_ERRORS.has(numberOf(theirs)) &&
        raises(one.theirs, theirs) &&
        one.operands.some((operand) => raises(operand.theirs, ours))),
  );
  // The explicit form of a subexpression is listed after it, under the same text.
  const isGoneInForm = found.subexpressions.some(
    (one) =>
      raises(one.theirs, theirs) &&
      !raises(found.subexpressions.findLast(({ sql }) => sql === one.sql)!.theirs, theirs),
  );
  return isTrue && (isSameKind || isKnown || isGoneInForm || isCommon || /^12(67|70|71) /.test(theirs));
}

/**
 * MySQL also counts a row in which only the notation of a value changes, or the stored form of a JSON document. The
 * rows themselves are judged separately.
 */
function countsVisibleChanges({ aspect, sql, tables, ours, theirs, answers, rowsBefore }: Case): boolean {
  if (aspect !== 'outcome' || answers === undefined || rowsBefore === undefined) return false;
  const assigned = sql.replace(/ WHERE .*/s, '').matchAll(/(?:SET|,) ([\p{L}\w]+) = /gu);
  const setsJson = [...assigned].some(([, column = '']) => declaredType(tables, column) === 'JSON');
  const isNotation = JSON.stringify(answers.ours.rows) !== JSON.stringify(answers.theirs.rows);
  return (setsJson || isNotation) && countsChangedRows(ours, theirs, rowsBefore, answers.ours.rows);
}

/** Returns true if Shoal's outcome of an UPDATE is MySQL's, with the number of the rows that differ as changed. */
export function countsChangedRows(
  ours: string,
  theirs: string,
  before: readonly Row[],
  after: readonly Row[],
): boolean {
  const changed = after.filter((row, i) => JSON.stringify(row) !== JSON.stringify(before[i])).length;
  return theirs.includes('Changed:') && ours === theirs.replace(/^\d+(.*Changed:) \d+/, `${changed}$1 ${changed}`);
}

/** The servers raise the same warnings, but not equally often. */
function isRepeatedWarning({ aspect, ours, theirs }: Case): boolean {
  return (
    aspect === 'outcome' &&
    withoutWarningCount(ours) === withoutWarningCount(theirs) &&
    [ours, theirs].every((outcome) => /Warnings: [1-9]/.test(outcome))
  );
}
