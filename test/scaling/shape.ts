/** A shape is a generator of statements whose size is a parameter. This file has the type, and helpers to write shapes. */

export type Request = string | { readonly prepared: string; readonly values: readonly number[] };

export interface Script {
  /** These statements are not measured. */
  readonly setup?: readonly string[];
  readonly run: Request | readonly Request[];
}

/** `id` is different in every run, for the names of objects outside the run's database. */
export type Generate = (size: number, id: string) => Script | Script['run'];

export interface Shape {
  readonly name: string;
  /** The larger of the two sizes. The other is a tenth of it. */
  readonly size: number;
  readonly generate: Generate;
  /** The error that the larger size must get. */
  readonly errno?: number;
  /** The exponent of the cost, where the job itself is more than linear. */
  readonly degree?: number;
  /** The statement would run for minutes, so it only has to be interruptible. */
  readonly isEndless?: boolean;
}

export function linear(name: string, size: number, generate: Generate): Shape {
  return { name, size, generate };
}

export function quadratic(name: string, size: number, generate: Generate): Shape {
  return { name, size, generate, degree: 2 };
}

export function refused(name: string, size: number, errno: number, generate: Generate): Shape {
  return { name: `too many: ${name}`, size, generate, errno };
}

export function endless(name: string, size: number, generate: Generate): Shape {
  return { name: `endless: ${name}`, size, generate, isEndless: true };
}

/** Returns `count` copies of the pattern, with the copy's number for `#`, and the next number for `§`. */
export function each(count: number, pattern: string): string[] {
  return Array.from({ length: count }, (_, at) => pattern.replaceAll('#', String(at)).replaceAll('§', String(at + 1)));
}

export function list(count: number, pattern: string, separator = ', '): string {
  return each(count, pattern).join(separator);
}

export function nested(depth: number, opening: string, inner: string, closing: string): string {
  return `${list(depth, opening, '')}${inner}${each(depth, closing).reverse().join('')}`;
}

export function after(setup: string | readonly string[], run: Script['run']): Script {
  return { setup: [setup].flat(), run };
}

/** Every run has these tables: `t` has 100 rows, `o` has one, and `e` is empty. */
export const TABLES = [
  'CREATE TABLE t (id INT PRIMARY KEY, a INT, b INT, s VARCHAR(40), KEY (a), KEY (b, a))',
  `INSERT INTO t VALUES ${list(100, "(#, #, # % 7, 's#')")}`,
  'CREATE TABLE o (id INT PRIMARY KEY, a INT, KEY (a))',
  'INSERT INTO o VALUES (1, 1)',
  'CREATE TABLE e (id INT PRIMARY KEY, a INT)',
];

/** Creates the table `w`, with the columns `c0`, `c1`, … and one row. */
export function wide(columns: number): string[] {
  return [`CREATE TABLE w (${list(columns, 'c# TINYINT')})`, `INSERT INTO w VALUES (${list(columns, '1')})`];
}

/** Creates the table `r`, with an index on `a`. */
export function rows(count: number): string[] {
  return ['CREATE TABLE r (id INT PRIMARY KEY, a INT, KEY (a))', `INSERT INTO r VALUES ${list(count, '(#, #)')}`];
}

/** Creates the table `p`, with one row in each of the partitions `p0`, `p1`, … */
export function partitioned(count: number): string[] {
  const partitions = list(count, 'PARTITION p# VALUES LESS THAN (§)');
  return [
    `CREATE TABLE p (id INT PRIMARY KEY, a INT, KEY (a)) PARTITION BY RANGE (id) (${partitions})`,
    `INSERT INTO p VALUES ${list(count, '(#, #)')}`,
  ];
}
