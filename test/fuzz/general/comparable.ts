/** Keeps the tables and schema changes of the general rounds within what `differences.md` does not list. */

import { type Answer, decoded, type Row } from '../answers.ts';
import type { Choices } from '../choices.ts';
import { drawCollation, isNearRepeatedHour } from '../conditions.ts';
import { type ColumnOptions, randomTable, type Table } from '../tables.ts';

/** MySQL misreads utf16 in many functions and conversions. */
export function drawDatabaseCollation(choices: Choices): string {
  const collation = drawCollation(choices);
  return collation.startsWith('utf16') ? drawDatabaseCollation(choices) : collation;
}

/** Whether MySQL tells the two instants of a repeated hour apart depends on its plan. */
export function drawTable(
  name: string,
  choices: Choices,
  options: ColumnOptions,
): Table & { readonly definition: string } {
  const table = randomTable(name, choices, options);
  // MySQL reports a number that is far too large for a BIT twice.
  if (table.definition.includes(' BIT(')) return drawTable(name, choices, options);
  const columns = table.columns.map((column) => ({
    ...column,
    boundaries: column.boundaries.filter((literal) => !isNearRepeatedHour(literal)),
  }));
  // MySQL refuses the NULL of a JSON function with another error than any other NULL.
  return { ...table, columns, definition: table.definition.replaceAll('JSON NOT NULL', 'JSON NULL') };
}

/** A write of a zero date or year is compared, but not kept, because each of MySQL's functions treats those in its own way. */
export function hasZeroDate(rows: readonly Row[]): boolean {
  return rows.some((row) => row.some((value) => value !== null && /^(0000($|-)|\d{4}-(00|\d\d-00))/.test(value)));
}

/** Between other types, MySQL's ALTER TABLE converts differently than its INSERT does. */
const CONVERTIBLE_TYPES: readonly (readonly [from: RegExp, to: RegExp])[] = [
  [/^\w*INT/, /^(\w*INT|DECIMAL|DOUBLE|FLOAT|\w*CHAR|TEXT)/],
  [/^DECIMAL/, /^(DECIMAL|DOUBLE|\w*CHAR|TEXT)/],
  [/^(DOUBLE|FLOAT)/, /^(DOUBLE|FLOAT)/],
  [/^(\w*CHAR|TEXT)/, /^(\w*CHAR|TEXT|\w*BINARY|BLOB)/],
  [/^(DATE|TIMESTAMP)/, /^(DATE|TIMESTAMP|VARCHAR|TEXT)/],
  [/^TIME\b/, /^(TIME\b|VARCHAR|TEXT)/],
  [/^JSON/, /^(JSON|TEXT)/],
];

/** `table` has the output of SHOW CREATE TABLE as its first row. */
export function isComparableAlteration(sql: string, table: Answer): boolean {
  const [shown, ...rows] = table.rows;
  const definition = decoded(shown?.[0] ?? '');
  const typeOf = (column = ''): string =>
    new RegExp(`^  \`${column}\` (.*)`, 'm').exec(definition)?.[1]?.toUpperCase() ?? '';
  // Of two failing changes, either server may report either.
  if (/, (MODIFY|CHANGE|ADD|DROP|ALTER) /.test(sql)) return false;
  const [, modified, changed, to = ''] = / (?:MODIFY (\S+)|CHANGE (\S+) \S+) (.*)/.exec(sql) ?? [];
  const from = typeOf(modified ?? changed);
  if (from.includes('GENERATED')) return false;
  if (to !== '') return CONVERTIBLE_TYPES.some(([source, target]) => source.test(from) && target.test(to));
  if (/^(DECIMAL|TEXT|BLOB)/.test(typeOf(/(\S+) SET DEFAULT '/.exec(sql)?.[1]))) return false;
  if ([...sql.matchAll(/([^ (]+)\(2\)/g)].some(([, column]) => !/^\w*(CHAR|TEXT|BINARY|BLOB)/.test(typeOf(column))))
    return false;
  // Only MySQL warns if dropping a column makes two indexes equal.
  const keys = definition.split('\n').filter((line) => / KEY `/.test(line));
  const dropped = / DROP COLUMN (\S+)/.exec(sql)?.[1];
  if (keys.length > 1 && keys.some((key) => key.includes(`\`${dropped}\``))) return false;
  if (sql.includes(' UNIQUE ') && sql.includes('(2)')) return false;
  const unique = / UNIQUE KEY \w+ \(([^ ,()]+)/.exec(sql)?.[1];
  return unique === undefined || countRepeatedValues(rows, columnNamesOf(table).indexOf(unique)) < 2;
}

export function columnNamesOf({ columns }: Answer): readonly string[] {
  return columns.map((column) => column.replace(/:.*/, ''));
}

/** Of several duplicates, either server may name either. Strings count as equal if some collation may say so. */
function countRepeatedValues(rows: readonly Row[], column: number): number {
  const values = rows.flatMap((row) => row[column] ?? []);
  const folded = values.map((value) =>
    decoded(value)
      .normalize('NFD')
      .replace(/\p{M}|\s/gu, '')
      .toUpperCase(),
  );
  return new Set(folded.filter((value, i) => folded.indexOf(value) !== i)).size;
}
