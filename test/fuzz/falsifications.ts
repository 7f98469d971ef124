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

/** Besides values that are plainly wrong, these are the near misses that a real fault produces. */
const WRONG_VALUES: Readonly<Record<string, (value: string, type: string) => string | null>> = {
  'the value 424242': () => '424242',
  NULL: () => null,
  zero: () => '0',
  'another leading digit': (value) => value.replace(/[1-9]/, (digit) => String((Number(digit) % 9) + 1)),
  'an integer that is off by one': (value, type) =>
    type.includes('INT') && /^-?\d+$/.test(value) ? String(BigInt(value) + 1n) : value,
  'the opposite sign': (value) => (/^-?[\d:.]*[1-9]/.test(value) ? `-${value}`.replace('--', '') : value),
  'a lost first character': (value) => value.replace(/^[a-z]/i, ''),
};

/** A number is the same in any notation. */
function isSame(value: string | null, other: string | null | undefined): boolean {
  const plain = (text: typeof other): typeof other => text?.replace(/^-?0+(\.0+)?$/, '0').replace(/\.0+$/, '') ?? text;
  return plain(value) === plain(other);
}

function withValue(rows: readonly Row[], rowAt: number, columnAt: number, value: string | null): readonly Row[] {
  return rows.map((row, i) => (i === rowAt ? row.map((old, at) => (at === columnAt ? value : old)) : row));
}

/** Returns the positions of the first row, of the last, and of the first that MySQL does not return. */
function rowsToFalsify({ rows }: Answer, theirs: Answer): readonly number[] {
  const shared = new Set(theirs.rows.map((row) => JSON.stringify(row)));
  const positions = [0, rows.length - 1, rows.findIndex((row) => !shared.has(JSON.stringify(row)))];
  return [...new Set(positions)].filter((at) => rows[at] !== undefined);
}

function falsifiedValues(ours: Answer, theirs: Answer, isOrdered: boolean): readonly Falsification[] {
  return rowsToFalsify(ours, theirs).flatMap((rowAt) =>
    ours.rows[rowAt]!.flatMap((own, columnAt) => {
      const counterparts = isOrdered ? theirs.rows.slice(rowAt, rowAt + 1) : theirs.rows;
      return Object.entries(WRONG_VALUES).flatMap(([name, falsify]) => {
        const value = falsify(own ?? '1', ours.types[columnAt] ?? '');
        // A value that one of the servers has is no falsification.
        const isTrue = [own, ...counterparts.map((row) => row[columnAt])].some((other) => isSame(value, other));
        return isTrue ? [] : { name, answer: { ...ours, rows: withValue(ours.rows, rowAt, columnAt, value) } };
      });
    }),
  );
}

function falsifiedResults(ours: Answer, theirs: Answer, isOrdered: boolean): readonly Falsification[] {
  const { rows, columns, outcome = '', warnings } = ours;
  // If MySQL refuses the statement, it reports no names or types to compare with.
  const withColumns = (falsify: (column: string) => string): Partial<Answer> =>
    theirs.error === undefined ? { columns: columns.map(falsify) } : {};
  const withWarning = (line: string): Partial<Answer> => ({
    warnings: [...warnings, line].sort(),
    outcome: outcome.replace(/(?<=Warnings: )\d+/, (count) => String(Number(count) + 1)),
  });
  const changes: readonly (readonly [string, Partial<Answer>])[] = [
    ['a lost row', { rows: rows.slice(0, -1) }],
    ['a lost first row', { rows: rows.slice(1) }],
    ['an extra row', { rows: [...rows, rows.at(-1) ?? (theirs.rows[0] ?? columns).map(() => '424242')] }],
    ['the reverse order', { rows: rows.toReversed() }],
    ['a wrong type', withColumns((column) => column.replace(/: [^:]*$/, ': type 255'))],
    ['a wrong column name', withColumns((column) => `x${column}`)],
    ['a wrong count', { outcome: outcome.replace(/\d+/, '424242') }],
    ['a wrong number of matched rows', { outcome: outcome.replace(/(matched|Records): \d+/, '$1: 424242') }],
    ['a wrong number of warnings', { outcome: outcome.replace(/Warnings: /, '$&42') }],
    ...WRONG_ERRORS.map((error) => ['an invented warning', withWarning(`Warning ${error}`)] as const),
  ];
  return [
    ...falsifiedValues(ours, theirs, isOrdered),
    ...changes.map(([name, change]) => ({ name, answer: { ...ours, ...change } })),
  ];
}

function falsifiedErrors(ours: Answer): readonly Falsification[] {
  const { error, ...withoutError } = ours;
  const wrong = WRONG_ERRORS.map((one) => ({ name: 'a wrong error', answer: { ...ours, warnings: [], error: one } }));
  if (error === undefined) return wrong;
  return [
    ...wrong,
    { name: 'a missing error', answer: withoutError },
    { name: 'a wrong error number', answer: { ...ours, error: error.replace(/^\d+/, '4242') } },
  ];
}

/** Returns the falsified answers, except those that happen to be one server's answer. */
export function falsifications(ours: Answer, theirs: Answer, isOrdered: boolean): readonly Falsification[] {
  const all = [
    ...falsifiedErrors(ours),
    ...(ours.error === undefined ? falsifiedResults(ours, theirs, isOrdered) : []),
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
