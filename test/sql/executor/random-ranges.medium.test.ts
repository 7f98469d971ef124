/** Tests index range derivation with random conditions. An index may skip only rows that the condition rejects. */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { SeededRandom } from '../../../base/index.ts';
import { SqlHarness } from '../support/sql-harness.ts';

const ROWS = 150;
const STATEMENTS = Number(process.env['STATEMENTS'] ?? 100);

let sql: SqlHarness;
const seed = Number(process.env['SEED'] ?? 1);
const random = new SeededRandom(seed);

function pick<T>(items: readonly T[]): T {
  return items[Math.floor(random.float() * items.length)] as T;
}

const texts = ['a', 'A', 'ab', 'abc', 'Abd', 'b', 'b ', 'ba', 'c', 'ß', 'ss', 'é', 'e', ''];
const small = ['-3', '-1', '0', '1', '2', '3', '4', '5', '7'];

const columns = {
  id: ['-5', '0', '3', '10', '20', '50', '77', '120', '299', '400'],
  a: small,
  b: small,
  d: ['1.5', '2.25', '2', '-1', '0.001', '3'],
  s: texts.map((text) => `'${text}'`),
  g: texts.map((text) => `'${text}'`),
  u: ['0', '1', '9223372036854775807', '9223372036854775808', '18446744073709551615', '5'],
  t: ["'2020-01-01'", "'2020-01-02 03:04:05'", "'2021-05-05'", "'2022-01-01'"],
} as const;
type Column = keyof typeof columns;
const names = Object.keys(columns) as Column[];

function comparison(): string {
  const column = pick(names);
  const value = (): string => (random.float() < 0.05 ? 'NULL' : pick(columns[column]));
  switch (Math.floor(random.float() * 9)) {
    case 0:
      return `${column} BETWEEN ${value()} AND ${value()}`;
    case 1:
      return `${column} IN (${value()}, ${value()}, ${value()})`;
    case 2:
      return `${column} IS ${pick(['', 'NOT '])}NULL`;
    case 3:
      return `${column} NOT IN (${value()}, ${value()})`;
    case 4:
      return column === 's' || column === 'g'
        ? `${column} LIKE '${pick(['a%', 'A_', 'ab%', '%b', 's%', 'b %', 'e%', 'abc', '\\\\%a', 'ß%'])}'`
        : `${column} <=> ${value()}`;
    case 5:
      return `(a, b) ${pick(['=', '<', '>=', '>', '<>'])} (${pick(small)}, ${pick(small)})`;
    default:
      return `${column} ${pick(['=', '=', '=', '<>', '<', '<=', '>', '>='])} ${value()}`;
  }
}

function condition(depth: number): string {
  if (depth === 0 || random.float() < 0.25) return comparison();
  const inner = Array.from({ length: 2 + Math.floor(random.float() * 2) }, () => condition(depth - 1));
  const joined = `(${inner.join(pick([' AND ', ' OR ']))})`;
  return random.float() < 0.15 ? `NOT ${joined}` : joined;
}

before(async () => {
  sql = await SqlHarness.open();
  await sql.query('CREATE DATABASE db');
  await sql.query('USE db');
  const definition = `id INT, a INT, b INT, d DECIMAL(6,2), s VARCHAR(10) COLLATE utf8mb4_0900_ai_ci,
    g VARCHAR(10) COLLATE utf8mb4_general_ci, u BIGINT UNSIGNED, t DATETIME`;
  await sql.query(`CREATE TABLE keyed (${definition}, PRIMARY KEY (id), KEY (a, b), KEY (b, a DESC, s), KEY (d, a),
    KEY (s(2), a), KEY (s), KEY (g, b), KEY (u), KEY (t), KEY (a DESC, t))`);
  await sql.query(`CREATE TABLE wide (${definition}, PRIMARY KEY (a, s, id), KEY (u DESC))`);
  await sql.query(`CREATE TABLE big (${definition}, PRIMARY KEY (u))`);
  const rows = Array.from({ length: ROWS }, (_, id) => {
    const value = (name: Column): string => (random.float() < 0.1 ? 'NULL' : pick(columns[name]));
    const others = (['a', 'b', 'd', 's', 'g', 'u', 't'] as const).map(value);
    return [String(id), ...others];
  });
  const insert = (table: string, list: readonly (readonly string[])[]): Promise<unknown> =>
    sql.query(`INSERT INTO ${table} VALUES ${list.map((row) => `(${row.join(', ')})`).join(', ')}`);
  await insert('keyed', rows);
  await insert(
    'wide',
    rows.filter((row) => row[1] !== 'NULL' && row[4] !== 'NULL'),
  );
  await sql.query('INSERT IGNORE INTO big SELECT * FROM keyed WHERE u IS NOT NULL');
});

after(() => sql.close());

test(`index ranges return the same rows as a full scan for random conditions (SEED=${seed})`, async () => {
  for (let i = 0; i < STATEMENTS; i++) {
    const where = condition(1 + (i % 3));
    for (const table of ['keyed', 'wide', 'big']) {
      const ids = async (text: string): Promise<string> => {
        const { rows } = await sql.query(`SELECT id FROM ${table} WHERE ${text}`);
        return rows
          .map(([id]) => Number(id))
          .sort((left, right) => left - right)
          .join();
      };
      // No key is of use for a condition inside IS TRUE.
      assert.equal(await ids(where), await ids(`(${where}) IS TRUE`), `${table}: ${where}`);
    }
  }
});
