/**
 * The known differences between Shoal's and MySQL's answers to parameters, literals and user variables. Each one predicts
 * Shoal's answer: from MySQL's, or as the answer that Shoal gives to the same value from another source.
 */

import type { Case, Clause, Source } from './runner.ts';
import { type Answer, isSame } from './session.ts';

/** Returns the answer to the tested value, by default from the tested source and in the tested clause. */
type Lookup = (source?: Source, clause?: Clause) => Answer | undefined;

export interface Trial extends Case {
  readonly ours: Lookup;
  readonly theirs: Lookup;
}

interface KnownDifference {
  readonly name: string;
  readonly holds: (trial: Trial) => boolean;
}

const isError = (answer: Answer | undefined): boolean => typeof answer === 'number';

function withoutTrailingZeros(answer: Answer | undefined): Answer | undefined {
  if (answer === undefined || typeof answer === 'number') return answer;
  return answer.map((value) => value?.replace(/(?<=\d)\.0+(?!\d)|(?<=\.\d*[1-9])0+(?!\d)/g, '') ?? null);
}

/** Two errors are alike, as are numbers and times that differ in the zeros at the end of their fractions. */
function isAlike(one: Answer | undefined, other: Answer | undefined): boolean {
  return (isError(one) && isError(other)) || isSame(withoutTrailingZeros(one), withoutTrailingZeros(other));
}

/** The checksum in a WHERE clause tells alike results apart, so the results themselves are compared. */
function inResult({ clause, form }: Trial): Clause {
  return clause === 'where' && form.role !== 'condition' ? 'select' : clause;
}

function referencesOf({ source }: Trial): readonly Source[] {
  return (['column', 'literal', 'string literal', 'user variable'] as const).filter((each) => each !== source);
}

/** Returns whether Shoal answers as it does to the same value from another source. */
function isAsOtherSource(trial: Trial): boolean {
  const clause = inResult(trial);
  return referencesOf(trial).some((source) => isAlike(trial.ours(undefined, clause), trial.ours(source, clause)));
}

function isString({ binding }: Trial): boolean {
  return binding?.name === 'VAR_STRING' || binding?.name === 'JSON';
}

/** Returns whether the result is NULL, or its write is refused. */
function isRejected({ ours }: Trial): boolean {
  const answer = ours(undefined, 'select') ?? ours();
  return isError(ours(undefined, 'write')) || (Array.isArray(answer) && answer.every((value) => value === null));
}

type Pattern = readonly [form: RegExp, value?: RegExp];

/** A difference of certain forms and values, for which Shoal's answer must fulfil `prediction`. */
function limitedTo(
  source: Source,
  name: string,
  patterns: readonly Pattern[],
  prediction: (trial: Trial) => boolean = isAsOtherSource,
): KnownDifference {
  const matches = ({ form, value }: Trial, [forms, values]: Pattern): boolean =>
    forms.test(form.text) && (values?.test(value.text ?? 'NULL') ?? true);
  return {
    name,
    holds: (trial) => trial.source === source && patterns.some((each) => matches(trial, each)) && prediction(trial),
  };
}

const ANY = /./;
const unpredicted = (): boolean => true;
const ZERO_PARTS = /^0000|-00$|^10:00:00$/;
const DATE_FUNCTION = /DAY|DATE|WEEK|TO_SECONDS|TIMESTAMP|CONVERT_TZ|INTERVAL/;

/** `README.md` gives the reason for each. */
export const KNOWN_DIFFERENCES: readonly KnownDifference[] = [
  {
    name: 'spelling',
    holds: (trial) => {
      const [ours, theirs] = [trial.ours(undefined, inResult(trial)), trial.theirs(undefined, inResult(trial))];
      return isAlike(ours, theirs) && !isSame(ours, theirs);
    },
  },
  {
    name: 'function',
    holds: (trial) => {
      const clause = inResult(trial);
      const differsAlike = (source: Source): boolean =>
        !isSame(trial.ours(source, clause), trial.theirs(source, clause)) &&
        [trial.ours, trial.theirs].every((answer) => isAlike(answer(undefined, clause), answer(source, clause)));
      return trial.form.role !== 'assignment' && referencesOf(trial).some(differsAlike);
    },
  },
  {
    name: 'invalid-value',
    holds: ({ ours, theirs }) => isError(theirs(undefined, 'write')) && isError(ours(undefined, 'write')),
  },
  {
    name: 'stricter-write',
    holds: ({ source, clause, ours, theirs }) =>
      clause === 'write' &&
      isError(ours()) &&
      (source === 'variable' || source === 'NEW'
        ? ours() === 1292 &&
          isSame(ours('column'), theirs()) &&
          isSame(ours('variable', 'select'), ours('column', 'select'))
        : isAlike(ours(undefined, 'select'), theirs(undefined, 'select'))),
  },
  {
    name: 'typed-parameter',
    holds: (trial) => trial.binding !== undefined && !isString(trial) && isAsOtherSource(trial),
  },
  {
    name: 'copied-column',
    holds: (trial) =>
      /^(number|serial|season|flags) :=/.test(trial.form.text) &&
      /^(date|time|text)/.test(trial.value.type.kind) &&
      (isAsOtherSource(trial) || isError(trial.ours())),
  },
  { name: 'not-in-mysql', holds: (trial) => trial.theirs() === 1305 && isAsOtherSource(trial) },
  limitedTo('string literal', 'function', [[/^doc :=/, /^123456789012\./]], unpredicted),
  limitedTo(
    'parameter',
    'string-as-bytes',
    [[/^(~ §|§ (<<|>>)|BIT_COUNT|BIT_OR)/], [/^CONCAT\(IF/, /[éß]/]],
    (trial) => isAsOtherSource(trial) || trial.value.text === '2.5',
  ),
  limitedTo('parameter', 'narrow-type', [
    [/season|flags|AS YEAR/],
    [/^(day|began|stamp|opens) \+|^§ - (day|began|stamp|opens)/],
    [ANY, /^(|18446744073709551615)$/],
  ]),
  limitedTo('parameter', 'first-branch', [[/, label, §\)|^COALESCE\(IF/]]),
  limitedTo('parameter', 'first-branch', [[/^COALESCE\(IF\(0, opens/, /^(?!\d{4}-)/]], isRejected),
  limitedTo(
    'parameter',
    'other-kind',
    [
      [/^(began|stamp) \+|^§ - (began|stamp)|^COALESCE\(IF|^LEAD/, /^10:00:00$|-00$/],
      [/^(COALESCE|IF).*opens|^7 \/ §/, /^\d{4}-.* |^-100:/],
      [/^(CONCAT\(COALESCE|COALESCE|IF|GREATEST).*(day|opens)/, /^(0|18446744073709551615)$/],
      [/^opens <=>/, /^20240105$/],
      [/^serial :=/, /^-0.1$/],
      [/(season|flags|day) \+|^§ - (season|day)/, /^-?\d{19,20}$/],
      [/^(COALESCE|IF).*(season|flags|doc)/, /^10$|^123456789012\./],
      [/^REGEXP_LIKE\('abc2', 'b'|^BIT_OR/, /^NULL$/],
    ],
    unpredicted,
  ),
  limitedTo('parameter', 'iso-time', [[/TIME|^opens \+|- opens/, /^2024-01-05T/]], unpredicted),
  limitedTo(
    'parameter',
    'zero-parts',
    [[DATE_FUNCTION, ZERO_PARTS]],
    (trial) => isAsOtherSource(trial) || isRejected(trial),
  ),
  limitedTo(
    'parameter',
    'month-end',
    [[/day|began|stamp/, /^2024-02-31$/]],
    ({ form, ours, theirs }) =>
      form.text.startsWith('(') ||
      (form.role === 'condition' && isSame(ours(undefined, 'where'), theirs(undefined, 'where'))),
  ),
  limitedTo('parameter', 'string-as-time', [[/TIME|HOUR|MINUTE|SECOND|opens NOT IN/]]),
  limitedTo('parameter', 'string-as-time', [[/^opens NOT IN/]], isRejected),
  limitedTo('parameter', 'string-as-document', [
    [/JSON|doc|^ST_|^(MULTI)?(LINESTRING|POLYGON)|^GEOM|^REGEXP_(LIKE|INSTR)|^INET6_NTOA/],
  ]),
  limitedTo('user variable', 'user-variable-type', [
    [ANY, /^(NULL|1\.5)$/],
    [/JSON|doc|^ST_|^UPDATEXML|^opens NOT IN/],
  ]),
  limitedTo(
    'user variable',
    'user-variable-type',
    [[/^(CHARSET|COLLATION)\(/], [/JSON/, /^(ABC|10|abcd)$/], [/^(COALESCE|IF).*(season|flags)/, /^NULL$/]],
    unpredicted,
  ),
];
