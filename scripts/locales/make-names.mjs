/**
 * `node scripts/locales/make-names.mjs mysql://root@host:port` reads locale data from a running MySQL server. It writes
 * the month and day names to engine/expression/temporal/data/time-names.ts, and the number formats to
 * engine/expression/text/data/number-marks.ts.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createConnection } from 'mysql2/promise';

const folder = join(import.meta.dirname, '..', '..', 'engine', 'expression');
const path = join(folder, 'temporal', 'data', 'time-names.ts');
const MONTHS = Array.from({ length: 12 }, (_, month) => `2001-${month + 1}-01`);
/** Monday comes first. */
const DAYS = Array.from({ length: 7 }, (_, day) => `2001-01-0${day + 1}`);
const PARTS = [
  ['%M', MONTHS],
  ['%b', MONTHS],
  ['%W', DAYS],
  ['%a', DAYS],
];

const connection = await createConnection({ uri: process.argv[2], rowsAsArray: true, charset: 'utf8mb4' });
const locales = new Map();
const numbers = new Map();
for (let number = 0; ; number++) {
  try {
    await connection.query(`SET lc_time_names = ${number}`);
  } catch {
    break;
  }
  const dates = PARTS.flatMap(([format, days]) => days.map((day) => `DATE_FORMAT('${day}', '${format}')`));
  const [[row]] = await connection.query(`SELECT @@lc_time_names, ${dates.join(', ')}`);
  const [locale, ...names] = row;
  const text = names.join('|');
  locales.set(text, [...(locales.get(text) ?? []), locale]);
  const [[[sample]]] = await connection.query(`SELECT FORMAT(111111111.1, 1, '${locale}')`);
  numbers.set(sample, [...(numbers.get(sample) ?? []), locale]);
}
await connection.end();
const lines = [...locales].map(([names, of]) => `  [\n    '${of.join(' ')}',\n    ${JSON.stringify(names)},\n  ],\n`);
writeFileSync(
  path,
  `/** Written by scripts/locales/make-names.mjs; not edited by hand. */

/** Locales and their names: twelve months, the same short, seven days from Monday on, the same short. */
export const timeNames: readonly (readonly [locales: string, names: string])[] = [
${lines.join('')}];
`,
);
writeFileSync(
  join(folder, 'text', 'data', 'number-marks.ts'),
  `/** Written by scripts/locales/make-names.mjs; not edited by hand. */

/** Locales and how they write 111111111.1. */
export const numberSamples: readonly (readonly [locales: string, sample: string])[] = [
${[...numbers].map(([sample, of]) => `  ['${of.join(' ')}', ${JSON.stringify(sample)}],\n`).join('')}];
`,
);
