/** Falsifies Shoal's answer to a statement, in ways that no excuse may accept. */

import { type Answer, type Difference, differences, type Row } from './answers.ts';

export interface Falsification {
  readonly name: string;
  readonly answer: Answer;
}

const WRONG_ERRORS = [
  "1292 Truncated incorrect DOUBLE value: 'invented'",
  "1292 Incorrect datetime value: '424242x'",
  "1264 Out of range value for column 'id' at row 424242",
  "1062 Duplicate entry '424242' for key 'r1.PRIMARY'",
  "1054 Unknown column 'invented' in 'field list'",
];

function withValue(rows: readonly Row[], rowAt: number, columnAt: number, value: string | null): readonly Row[] {
  return rows.map((row, i) => (i === rowAt ? row.map((old, at) => (at === columnAt ? value : old)) : row));
}

function falsifiedResults(ours: Answer, theirs: Answer): readonly Falsification[] {
  const { rows, outcome, warnings } = ours;
  const last = rows.length - 1;
  return [
    ...(rows[last] ?? []).flatMap((_, column) => [
      { name: 'the value 424242', answer: { ...ours, rows: withValue(rows, last, column, '424242') } },
      // A NULL is no falsification where MySQL returns it.
      ...(theirs.rows[last]?.[column] === null
        ? []
        : [{ name: 'NULL', answer: { ...ours, rows: withValue(rows, last, column, null) } }]),
    ]),
    { name: 'a lost row', answer: { ...ours, rows: rows.slice(0, -1) } },
    {
      name: 'an extra row',
      answer: { ...ours, rows: [...rows, rows[last] ?? (theirs.rows[0] ?? ours.columns).map(() => '424242')] },
    },
    ...(outcome === undefined
      ? []
      : [{ name: 'a wrong count', answer: { ...ours, outcome: outcome.replace(/\d+/, '424242') } }]),
    ...WRONG_ERRORS.map((error) => ({
      name: 'an invented warning',
      answer: { ...ours, warnings: [...warnings, `Warning ${error}`].sort() },
    })),
  ];
}

/** Returns the falsified answers, except those that happen to be one server's answer. */
export function falsifications(ours: Answer, theirs: Answer, isOrdered: boolean): readonly Falsification[] {
  const { error, ...withoutError } = ours;
  const all: readonly Falsification[] = [
    ...WRONG_ERRORS.map((wrong) => ({ name: 'a wrong error', answer: { ...ours, warnings: [], error: wrong } })),
    ...(error === undefined ? falsifiedResults(ours, theirs) : [{ name: 'a missing error', answer: withoutError }]),
  ];
  const aspectsAgainst = (answer: Answer, other: Answer): readonly Difference['aspect'][] =>
    differences(answer, other, isOrdered).map(({ aspect }) => aspect);
  return all.filter(({ answer }) => {
    const falsified = aspectsAgainst(answer, ours);
    const wrong = aspectsAgainst(answer, theirs);
    return (
      falsified.length > 0 &&
      wrong.length > 0 &&
      (answer.error !== theirs.error || falsified[0] === 'error' || falsified.some((aspect) => wrong.includes(aspect)))
    );
  });
}
