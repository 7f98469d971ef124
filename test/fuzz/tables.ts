/** Generates random tables with columns of all types, indexes, defaults, generated columns and rows. */

import type { Choices } from './choices.ts';
import { drawBoundary, drawName } from './conditions.ts';
import { CONSTANTS, type ScopeColumn, type ValueKind } from './expressions.ts';

export interface Column {
  readonly name: string;
  readonly kind: ValueKind;
  readonly type: string;
  readonly isGenerated: boolean;
  /** A few boundary values of the type. Rows and conditions both draw from them, so that they meet. */
  readonly boundaries: readonly string[];
}

export interface Table {
  readonly name: string;
  readonly columns: readonly Column[];
  /** Returns the `id` of a row to insert. */
  readonly nextId: () => number;
}

export interface ColumnOptions {
  /** One column in so many has a type that few use. */
  readonly oddness: number;
  /** Temporal values lie near the transitions of this time zone. */
  readonly zone: string;
}

const TYPES: readonly (readonly [ValueKind, string])[] = [
  ['number', 'INT'],
  ['number', 'INT UNSIGNED'],
  ['number', 'BIGINT'],
  ['number', 'BIGINT UNSIGNED'],
  ['number', 'SMALLINT'],
  ['number', 'TINYINT'],
  ['number', 'TINYINT(1)'],
  ['number', 'MEDIUMINT UNSIGNED'],
  ['number', 'DECIMAL(10,2)'],
  ['number', 'DECIMAL(30,10)'],
  ['number', 'DOUBLE'],
  ['number', 'FLOAT'],
  ['number', 'YEAR'],
  ['text', 'VARCHAR(20)'],
  ['text', 'CHAR(5)'],
  ['text', 'TEXT'],
  ['text', "ENUM('a','b','Zebra')"],
  ['text', "SET('x','y','z')"],
  ['moment', 'DATE'],
  ['moment', 'DATETIME'],
  ['moment', 'DATETIME(3)'],
  ['moment', 'TIMESTAMP'],
  ['time', 'TIME'],
  ['time', 'TIME(6)'],
  ['json', 'JSON'],
];

/** Types that are rarely mixed with the others in one expression. */
const ODD_TYPES: readonly (readonly [ValueKind, string])[] = [
  ['number', 'BIT(8)'],
  ['text', 'VARCHAR(10) COLLATE utf8mb4_bin'],
  ['text', 'VARCHAR(12) COLLATE utf8mb4_general_ci'],
  ['text', 'VARCHAR(10) CHARACTER SET latin1'],
  ['text', 'VARBINARY(10)'],
  ['text', 'BINARY(4)'],
  ['text', 'BLOB'],
];

const GENERATED: readonly (readonly [ValueKind, string, string])[] = [
  ['number', 'INT', 'id * 2'],
  ['text', 'VARCHAR(30)', "CONCAT('n', id)"],
  ['number', 'BIGINT', 'id + 1'],
];

const NO_KEY = /TEXT|BLOB|JSON/;

function definitionOf(column: Column, choices: Choices): string {
  if (column.isGenerated) return `${column.name} ${column.type}`;
  // IGNORE would make zero dates of their NULLs, which every function treats in its own way.
  const nullable = column.kind !== 'moment' && choices.once(4) ? ' NOT NULL' : ' NULL';
  const needsDefault = nullable === ' NULL' && !/TEXT|BLOB|JSON/.test(column.type) && choices.once(4);
  return `${column.name} ${column.type}${nullable}${needsDefault ? ' DEFAULT NULL' : ''}`;
}

const BOUNDARIES_PER_COLUMN = 8;

export function columnOfType(
  name: string,
  [kind, type]: readonly [ValueKind, string],
  choices: Choices,
  zone: string,
): Column {
  const boundaries = choices.some(BOUNDARIES_PER_COLUMN, () => drawBoundary(choices, type, zone) ?? []).flat();
  return { name, kind, type, isGenerated: false, boundaries };
}

export function randomColumn(name: string, choices: Choices, { oddness, zone }: ColumnOptions): Column {
  return columnOfType(name, choices.of(choices.once(oddness) ? ODD_TYPES : TYPES), choices, zone);
}

export function randomTable(
  name: string,
  choices: Choices,
  options: ColumnOptions,
): Table & { readonly definition: string } {
  const columns: Column[] = [{ name: 'id', kind: 'number', type: 'INT', isGenerated: false, boundaries: [] }];
  for (let i = 1; i <= choices.between(3, 9); i++)
    columns.push(randomColumn(drawName(choices, `c${i}`), choices, options));
  if (choices.once(3)) {
    const [kind, type, value] = choices.of(GENERATED);
    const store = choices.of(['VIRTUAL', 'STORED']);
    columns.push({ name: 'g', kind, type: `${type} AS (${value}) ${store}`, isGenerated: true, boundaries: [] });
  }
  const lines = columns.map((column, i) => (i === 0 ? 'id INT PRIMARY KEY' : definitionOf(column, choices)));
  const indexed = columns.filter(({ name: column, type }) => column !== 'id' && !NO_KEY.test(type));
  for (let i = 0; i < choices.below(3) && indexed.length > 0; i++) {
    const parts = [...new Set(choices.some(choices.between(1, 2), () => choices.of(indexed).name))];
    lines.push(`KEY k${i} (${parts.map((part) => (choices.once(5) ? `${part} DESC` : part)).join(', ')})`);
  }
  return {
    name,
    columns,
    nextId: () => choices.between(1, 60),
    definition: `CREATE TABLE ${name} (${lines.join(', ')})`,
  };
}

/** A literal that mostly fits. */
export function valueFor({ kind, type, boundaries }: Column, choices: Choices): string {
  if (choices.once(8)) return 'NULL';
  if (boundaries.length > 0 && choices.once(type.startsWith('TIMESTAMP') ? 2 : 5)) return choices.of(boundaries);
  if (type.startsWith('ENUM')) return choices.of(["'a'", "'b'", "'Zebra'", '1', "'q'"]);
  if (type.startsWith('SET')) return choices.of(["''", "'x'", "'y,z'", '5', "'x,z'"]);
  if (type === 'YEAR') return choices.of(['2020', '1999', '70', "'21'"]);
  if (type === 'BIT(8)') return choices.of(['0', '1', "b'1010'", '255']);
  if (type.startsWith('TINYINT') || type.startsWith('SMALLINT')) return String(choices.between(-5, 120));
  if (kind === 'number' && !choices.once(4)) return choices.of([String(choices.between(0, 20)), '0.5', '12.34', '100']);
  return choices.of(CONSTANTS[kind]);
}

export function scopeColumns({ columns }: Table, alias: string): ScopeColumn[] {
  return columns.map(({ name, kind, type, boundaries }) => ({ sql: `${alias}.${name}`, kind, type, boundaries }));
}
