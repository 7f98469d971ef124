/** Compares the replicated databases of two servers: tables, columns and indexes by name, and every row. */

import type { Connection, RowDataPacket } from 'mysql2/promise';
import { type Copy, FOLLOWED, type IsLeftOut } from './consumer.ts';

const MAX_SHOWN = 3;
const MAX_SHOWN_CHARACTERS = 200;

interface Table {
  readonly columns: readonly string[];
  readonly definition: string;
  readonly rows: readonly string[];
}

/** Tables by `database.table`, the database named as on the source. */
export type Contents = ReadonlyMap<string, Table>;

async function rowsOf(connection: Connection, sql: string, values: readonly string[] = []): Promise<string[][]> {
  const [rows] = await connection.query<RowDataPacket[]>({
    sql,
    values: [...values],
    rowsAsArray: true,
    typeCast: (field) => field.buffer()?.toString('latin1') ?? null,
  });
  return rows as unknown as string[][];
}

/** Reads it all; columns that `isLeftOut` are NULL. */
export async function contentsOf({ connection, prefix }: Copy, isLeftOut: IsLeftOut): Promise<Contents> {
  const tables = await rowsOf(
    connection,
    `SELECT table_schema, table_name, table_type FROM information_schema.tables WHERE table_schema LIKE ?`,
    [`${prefix}%`],
  );
  const contents = new Map<string, Table>();
  for (const [database = '', name = '', type = ''] of tables) {
    const title = `${FOLLOWED}${database.slice(prefix.length)}.${name}`;
    if (isLeftOut(title, '*')) continue;
    const place = [database, name];
    const columns = await rowsOf(
      connection,
      `SELECT column_name, column_type, is_nullable FROM information_schema.columns
         WHERE table_schema = ? AND table_name = ? ORDER BY ordinal_position`,
      place,
    );
    const indexes = await rowsOf(
      connection,
      `SELECT index_name, non_unique, column_name FROM information_schema.statistics
         WHERE table_schema = ? AND table_name = ? ORDER BY index_name, seq_in_index`,
      place,
    );
    const names = columns.map(([column = '']) => column);
    const list = names.map((column) => (isLeftOut(title, column) ? 'NULL' : `\`${column}\``));
    const rows = await rowsOf(connection, `SELECT ${list.join(', ')} FROM \`${database}\`.\`${name}\``);
    const definition = [type, ...columns.map(String), ...indexes.map(String)].join('\n');
    contents.set(title, { columns: names, definition, rows: rows.map((row) => JSON.stringify(row)).sort() });
  }
  return contents;
}

function without(rows: readonly string[], others: readonly string[]): string[] {
  const left = new Map<string, number>();
  for (const row of others) left.set(row, (left.get(row) ?? 0) + 1);
  return rows.filter((row) => {
    const count = left.get(row) ?? 0;
    left.set(row, count - 1);
    return count <= 0;
  });
}

function shown(side: string, rows: readonly string[]): string {
  const lines = rows.slice(0, MAX_SHOWN).map((row) => `\n    ${side} ${row.slice(0, MAX_SHOWN_CHARACTERS)}`);
  return `${lines.join('')}${rows.length > MAX_SHOWN ? `\n    ${side} ${rows.length - MAX_SHOWN} more` : ''}`;
}

/** One text for each table that is not the same. */
export function differences(source: Contents, copy: Contents, options: { readonly definitions: boolean }): string[] {
  const found: string[] = [];
  for (const name of new Set([...source.keys(), ...copy.keys()])) {
    const [expected, actual] = [source.get(name), copy.get(name)];
    if (expected === undefined || actual === undefined) {
      found.push(`${name} is only ${expected === undefined ? 'in the copy' : 'on the source'}`);
      continue;
    }
    const isAlike = options.definitions
      ? expected.definition === actual.definition
      : String(expected.columns) === String(actual.columns);
    if (!isAlike) {
      const [one, other] = [expected.definition.split('\n'), actual.definition.split('\n')];
      found.push(
        `${name} is defined otherwise${shown('source', without(one, other))}${shown('copy', without(other, one))}`,
      );
    }
    const lacks = without(expected.rows, actual.rows);
    const extra = without(actual.rows, expected.rows);
    if (lacks.length + extra.length > 0) {
      found.push(`${name} has other rows${shown('source', lacks)}${shown('copy', extra)}`);
    }
  }
  return found;
}
