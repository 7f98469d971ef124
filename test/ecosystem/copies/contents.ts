/** Reads the definitions and rows of one database, as the results of queries that every copy must answer alike. */

import mysql, { type Connection, type RowDataPacket } from 'mysql2/promise';
import type { Portrait } from '../dumps/portrait.ts';
import { catalogQueries } from '../replica/attached-replica.ts';

/**
 * The counter of a copy depends on the ids that the source has wasted. MySQL names a column's character set and
 * collation or not, depending on how the column was defined, so `contentQueries` reads them from information_schema.
 */
const INCIDENTAL = / AUTO_INCREMENT=\d+| (CHARACTER SET|COLLATE) \w+/g;

/** MySQL shows an emoji as `?` in a member, and in hexadecimal in a default. The rows have the real text. */
function withUniformEmoji(text: string): string {
  return text.replaceAll("'👍','👎'", "'?','?'").replace(/DEFAULT 0x(F09F9880|D83DDE00)/g, "DEFAULT '😀'");
}

async function rowsOf(connection: Connection, sql: string): Promise<RowDataPacket[]> {
  return (await connection.query<RowDataPacket[]>(sql))[0];
}

async function tablesOf(connection: Connection, database: string): Promise<readonly string[]> {
  const rows = await rowsOf(connection, `SHOW FULL TABLES FROM ${database} WHERE Table_type = 'BASE TABLE'`);
  return rows.map((row) => `${database}.${Object.values(row)[0]}`);
}

/** Returns an expression that shows a value exactly, as printable text. */
function exactValue({ Field: name, Type: type }: RowDataPacket): string {
  const column = mysql.escapeId(name);
  if (/^(float|double)/.test(type)) return `${column} + 0e0`;
  if (type.startsWith('timestamp')) return `UNIX_TIMESTAMP(${column})`;
  return /^bit|binary|blob|geometry|vector/.test(type) ? `HEX(${column})` : column;
}

/** The queries name invisible columns too. */
export async function contentQueries(source: Connection, database: string): Promise<readonly string[]> {
  const queries = [
    ...catalogQueries(database),
    `SELECT table_name, column_name, collation_name FROM information_schema.columns WHERE table_schema = '${database}'`,
  ];
  for (const table of await tablesOf(source, database)) {
    const values = (await rowsOf(source, `SHOW COLUMNS FROM ${table}`)).map(exactValue);
    queries.push(`SHOW CREATE TABLE ${table}`, `SELECT ${values.join(', ')} FROM ${table}`);
  }
  return queries;
}

export async function readContents(connection: Connection, queries: Iterable<string>): Promise<Portrait> {
  const contents = new Map<string, string>();
  for (const sql of queries) {
    const [rows] = await connection.query({ sql, rowsAsArray: true, typeCast: (field) => field.string('utf8') });
    const lines = (rows as (string | null)[][]).map((row) => row.map((value) => value ?? '\\N').join('|'));
    contents.set(sql, withUniformEmoji(lines.sort().join('\n').replace(INCIDENTAL, '')));
  }
  return contents;
}

/** Throws if an index of a Shoal server disagrees with its table. */
export async function checkIndexes(connection: Connection, database: string): Promise<void> {
  await connection.query(`ADMIN CHECK TABLE ${(await tablesOf(connection, database)).join(', ')}`);
}
