/** Tables that are large enough for ANALYZE TABLE to sample them, and queries whose plans depend on the statistics. */

import type { Choices } from '../choices.ts';
import { clause, type Piece, piece } from '../piece.ts';

/** ANALYZE TABLE reads all rows of a table with up to 30,000. */
const MIN_ROWS = 31_000;
const MAX_ROWS = 50_000;

const COLUMNS = ['id', 'c1', 'c2', 'c3'] as const;

export interface LargeTables {
  /** By table name. `r1` is large and `r2` is small. */
  readonly definitions: ReadonlyMap<string, string>;
  /** The statements that fill them. */
  readonly inserts: readonly string[];
}

export function largeTables(choices: Choices): LargeTables {
  const rows = choices.between(MIN_ROWS, MAX_ROWS);
  const definition = (name: string): string =>
    `CREATE TABLE ${name} (id INT PRIMARY KEY, c1 INT NOT NULL, c2 INT NOT NULL, c3 INT NULL, KEY k0 (${choices.of(['c1', 'c2, c1', 'c3'])}))`;
  // The keys are dense, evenly spaced, partly negative, or in two distant clusters.
  const id = choices.of(['n', 'n', 'n * 7', 'n - 20000', 'IF(n < 9000, n, n + 100000000)']);
  const numbers = 'SELECT 250 * (a.id - 1) + b.id AS n FROM r2 a, r2 b';
  const small = Array.from(
    { length: 250 },
    (_, i) => `(${i + 1}, ${choices.below(rows)}, ${i % 7}, ${choices.once(4) ? 'NULL' : i * 3})`,
  );
  return {
    definitions: new Map(['r1', 'r2'].map((name) => [name, definition(name)])),
    inserts: [
      `INSERT INTO r2 VALUES ${small.join(', ')}`,
      `INSERT INTO r1 SELECT ${id}, n * 7919 % ${rows}, n % ${choices.between(20, 400)}, IF(n % 50 = 0, n DIV 4, NULL) FROM (${numbers}) numbers WHERE n <= ${rows}`,
    ],
  };
}

function filter(choices: Choices, alias: string): Piece {
  const column = `${alias}.${choices.of(COLUMNS)}`;
  const value = choices.below(choices.of([20, 400, MIN_ROWS]));
  const test = choices.of([`= ${value}`, `< ${value}`, `BETWEEN ${value} AND ${value + 300}`, `IN (${value}, 5, 250)`]);
  return piece('condition', `${column} ${test}`);
}

/** Each join has a primary key on one side, so no result is much larger than the large table. */
export function largeQuery(choices: Choices): Piece {
  const table = (): string => choices.of(['r1', 'r2']);
  const column = (alias: string): string => `${alias}.${choices.of(COLUMNS)}`;
  const join = (alias: string): Piece =>
    clause(` ${choices.of(['JOIN', 'JOIN', 'LEFT JOIN'])} ${table()} ${alias} ON ${alias}.id = ${column('t1')}`);
  const subquery = clause(
    ` AND ${column('t1')} ${choices.of(['IN', 'NOT IN'])} (SELECT t4.${choices.of(['id', 'c1'])} FROM ${table()} t4 WHERE `,
    filter(choices, 't4'),
    ')',
  );
  const rows = piece(
    'other',
    ' FROM r1 t1',
    join('t2'),
    choices.once(3) ? join('t3') : '',
    ' WHERE ',
    filter(choices, choices.of(['t1', 't2'])),
    choices.once(3) ? subquery : '',
  );
  return choices.of([
    () => piece('other', `SELECT COUNT(*), SUM(${column('t2')}), AVG(${column('t1')} / 7)`, rows),
    () =>
      piece('other', 'SELECT t1.id, t2.c1', rows, ` ORDER BY ${column('t1')}, t1.id LIMIT ${choices.between(1, 20)}`),
    () => piece('other', `SELECT t1.c2, COUNT(${column('t2')})`, rows, ' GROUP BY t1.c2 ORDER BY t1.c2'),
  ])();
}
