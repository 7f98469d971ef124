/**
 * Captures everything that a dump must preserve, for comparing a database with its copy: definitions, rows and the
 * results of views.
 */

import { createHash } from 'node:crypto';
import type { Connection } from 'mysql2/promise';

/** The objects of a database, keyed by kind and name. The name is the last word of the key. */
export type Portrait = ReadonlyMap<string, string>;

type Row = Readonly<Record<string, string | null>>;

async function rowsOf(connection: Connection, sql: string, encoding?: 'latin1'): Promise<readonly Row[]> {
  const [rows] = await connection.query({ sql, typeCast: (field) => field.string(encoding) });
  return rows as Row[];
}

function sumOf(
  rows: readonly Row[],
  isWanted: (column: string) => boolean,
  textOf: (value: string | null) => string = String,
): string {
  const lines = rows.map((row) =>
    Object.entries(row).flatMap(([column, value]) => (isWanted(column) ? `${column}=${textOf(value)}` : [])),
  );
  const sorted = lines.map((line) => line.join('\t')).sort();
  return `${rows.length} rows, ${createHash('sha256').update(sorted.join('\n')).digest('hex')}`;
}

/** GROUP_CONCAT without an order may list its values in any. */
function sortedList(value: string | null): string {
  return String(value).split(', ').sort().join(', ');
}

/** The database's own name is left out, as a copy has another. `isTime`: columns with the time of the last change. */
export async function portraitOf(
  connection: Connection,
  database: string,
  isTime: (column: string) => boolean,
): Promise<Portrait> {
  await connection.query(`USE \`${database}\``);
  const found = new Map<string, string>();
  const define = async (kind: string, name: string | null | undefined, place = ''): Promise<void> => {
    const [row = {}] = await rowsOf(connection, `SHOW CREATE ${kind} \`${name}\``);
    const { Created: _, ...definition } = row;
    const text = Object.entries(definition).map(([title, value]) => `${title}: ${value}`);
    found.set(`${kind} ${place}${name}`, text.join('\n').replaceAll(`\`${database}\`.`, ''));
  };
  for (const row of await rowsOf(connection, 'SHOW FULL TABLES')) {
    const [name, type] = Object.values(row);
    const rows = await rowsOf(connection, `SELECT * FROM \`${name}\``, 'latin1');
    await define(type === 'VIEW' ? 'VIEW' : 'TABLE', name);
    if (type === 'VIEW') {
      found.set(
        `answer of ${name}`,
        sumOf(rows, () => true, sortedList),
      );
    } else {
      found.set(
        `rows of ${name}`,
        sumOf(rows, (column) => !isTime(column)),
      );
      found.set(`times of ${name}`, sumOf(rows, isTime));
    }
  }
  const triggers = await rowsOf(connection, 'SHOW TRIGGERS');
  // The position is included, because triggers run in order.
  for (const [i, { Trigger }] of triggers.entries()) await define('TRIGGER', Trigger, `${i} `);
  for (const kind of ['PROCEDURE', 'FUNCTION']) {
    const routines = await rowsOf(connection, `SHOW ${kind} STATUS WHERE Db = '${database}'`);
    for (const { Name } of routines) await define(kind, Name);
  }
  for (const { Name } of await rowsOf(connection, 'SHOW EVENTS')) await define('EVENT', Name);
  return found;
}

/** Server-specific fields of results without rows, which are not compared. */
const STATES: ReadonlySet<string> = new Set(['serverStatus', 'stateChanges', 'warningStatus']);

/** Returns the results, keyed by SQL text. */
export async function answersOf(connection: Connection, statements: readonly string[]): Promise<Portrait> {
  const found = new Map<string, string>();
  for (const sql of statements) {
    const [results] = await connection.query({ sql, rowsAsArray: true, typeCast: (field) => field.string() });
    found.set(
      sql,
      JSON.stringify(results, (key, value) => (STATES.has(key) ? undefined : value)),
    );
  }
  return found;
}

const SHOWN_CHARACTERS = 160;

/** Throws if an object is missing on one side or differs. */
export function compare(expected: Portrait, found: Portrait): void {
  for (const name of new Set([...expected.keys(), ...found.keys()])) {
    const [left = 'nothing', right = 'nothing'] = [expected.get(name), found.get(name)];
    if (left === right) continue;
    const same = [...left].findIndex((character, i) => character !== right[i]);
    const start = Math.max(0, (same < 0 ? left.length : same) - SHOWN_CHARACTERS / 4);
    const [wanted, got] = [left, right].map((text) => JSON.stringify(text.slice(start, start + SHOWN_CHARACTERS)));
    throw new Error(`${name}: expected ${wanted}, found ${got}`);
  }
}
