/**
 * Applies the rows and DDL that a CDC consumer reads from the binlog to a real MySQL database, one transaction at a
 * time. It is strict: a missing or duplicate row is an error.
 */

import mysql, { type Connection, type ResultSetHeader, type RowDataPacket } from 'mysql2/promise';
import { FOLLOWED, type IsLeftOut } from './consumer.ts';

const MAX_STATEMENTS = 500;
const MAX_CHARACTERS = 1024 * 1024;
const SQL_MODE = 'STRICT_TRANS_TABLES,NO_AUTO_VALUE_ON_ZERO,ALLOW_INVALID_DATES';
const DEFINITION = /^(CREATE|ALTER|DROP|RENAME|TRUNCATE)\s+(?!USER|ROLE)/i;
const UNKNOWN_DATABASE = 1049;
const OF_A_DATABASE = /^\w+\s+(DATABASE|SCHEMA)\b/i;

/** Text that the column's type takes, a number where text would mean something else (the place in an ENUM), or bytes. */
export type Value = null | string | number | { readonly hex: string };
export type Row = Readonly<Record<string, Value>>;

/** One line of a program's output. */
export type Change =
  | { readonly database: string; readonly table: string; readonly before?: Row; readonly after?: Row }
  | { readonly database: string; readonly statement: string }
  /** The end of a transaction, with the position at which to resume. */
  | { readonly commit: string };

interface Table {
  /** Columns that tell its rows apart: the primary key, or everything that can be compared. */
  readonly identity: readonly string[];
  readonly generated: ReadonlySet<string>;
}

interface Insert {
  readonly head: string;
  readonly rows: string[];
}

function literal(value: Value | undefined): string {
  if (value === null || value === undefined) return 'NULL';
  if (typeof value === 'number') return String(value);
  if (typeof value === 'string') return mysql.escape(value);
  return value.hex === '' ? "''" : `X'${value.hex}'`;
}

export class ChangeApplier {
  readonly #connection: Connection;
  readonly #prefix: string;
  readonly #isLeftOut: IsLeftOut;
  readonly #tables = new Map<string, Table>();
  #statements: { readonly sql: string; readonly rows: number }[] = [];
  #insert: Insert | undefined;
  #characters = 0;
  #position: string;

  private constructor(connection: Connection, prefix: string, position: string, isLeftOut: IsLeftOut) {
    this.#connection = connection;
    this.#isLeftOut = isLeftOut;
    this.#prefix = prefix;
    this.#position = position;
  }

  static async open(port: number, prefix: string, position: string, isLeftOut: IsLeftOut): Promise<ChangeApplier> {
    const connection = await mysql.createConnection({
      host: '127.0.0.1',
      port,
      user: 'root',
      charset: 'utf8mb4',
      multipleStatements: true,
    });
    // the log has what foreign keys did as rows of its own
    await connection.query(
      `SET time_zone = '+00:00', sql_mode = '${SQL_MODE}', foreign_key_checks = 0, autocommit = 0`,
    );
    return new ChangeApplier(connection, prefix, position, isLeftOut);
  }

  /** The position after the last transaction that was applied. */
  get position(): string {
    return this.#position;
  }

  async apply(change: Change): Promise<void> {
    if ('commit' in change) {
      await this.#flush();
      await this.#connection.query('COMMIT');
      this.#position = change.commit;
    } else if ('statement' in change) {
      await this.#flush();
      await this.#define(this.#renamed(change.database), change.statement);
    } else {
      await this.#change(change.database, change.table, change);
      if (this.#statements.length >= MAX_STATEMENTS || this.#characters >= MAX_CHARACTERS) await this.#flush();
    }
  }

  /** Drops the connection. */
  close(): void {
    this.#connection.destroy();
  }

  #renamed(text: string): string {
    return text.replaceAll(FOLLOWED, this.#prefix);
  }

  async #define(database: string, text: string): Promise<void> {
    const statement = text
      .replace(/^(\s*(\/\*.*?\*\/|(#|-- ).*?\n))*\s*/s, '')
      // MySQL logs CREATE TABLE … SELECT so, its rows follow
      .replace(/\sSTART TRANSACTION$/i, '');
    if (!DEFINITION.test(statement)) return;
    this.#tables.clear();
    try {
      if (database !== '' && !OF_A_DATABASE.test(statement)) await this.#connection.query(`USE \`${database}\``);
      await this.#connection.query(this.#renamed(statement));
    } catch (error) {
      // a snapshot begins by dropping what may be there
      const isMissing =
        (error as { errno?: number }).errno === UNKNOWN_DATABASE && /^DROP TABLE IF EXISTS/i.test(statement);
      if (!isMissing) throw new Error(`${String(error)}: ${statement.slice(0, 300)}`);
    }
  }

  async #change(database: string, name: string, { before, after }: { before?: Row; after?: Row }): Promise<void> {
    const place = `\`${this.#renamed(database)}\`.\`${name}\``;
    const table = await this.#tableOf(this.#renamed(database), name);
    const set = Object.entries(after ?? {}).filter(
      ([column]) => !table.generated.has(column) && !this.#isLeftOut(`${database}.${name}`, column),
    );
    if (before === undefined) {
      const head = `INSERT INTO ${place} (${set.map(([column]) => `\`${column}\``).join(', ')}) VALUES `;
      this.#add(head, `(${set.map(([, value]) => literal(value)).join(', ')})`);
      return;
    }
    const where = table.identity
      .filter((column) => column in before)
      .map((column) => `\`${column}\` <=> ${literal(before[column])}`)
      .join(' AND ');
    const sets = set.map(([column, value]) => `\`${column}\` = ${literal(value)}`).join(', ');
    const what = after === undefined ? `DELETE FROM ${place}` : `UPDATE ${place} SET ${sets}`;
    this.#endInsert();
    this.#push(`${what} WHERE ${where} LIMIT 1`, 1);
  }

  /** Rows for the same columns share a statement. */
  #add(head: string, row: string): void {
    if (this.#insert?.head !== head) this.#endInsert();
    this.#insert ??= { head, rows: [] };
    this.#insert.rows.push(row);
    this.#characters += row.length;
    if (this.#insert.rows.length >= MAX_STATEMENTS) this.#endInsert();
  }

  #endInsert(): void {
    if (this.#insert === undefined) return;
    this.#push(this.#insert.head + this.#insert.rows.join(', '), this.#insert.rows.length);
    this.#insert = undefined;
  }

  #push(sql: string, rows: number): void {
    this.#statements.push({ sql, rows });
    this.#characters += sql.length;
  }

  async #flush(): Promise<void> {
    this.#endInsert();
    const statements = this.#statements;
    this.#statements = [];
    this.#characters = 0;
    if (statements.length === 0) return;
    const [answer] = await this.#connection.query<ResultSetHeader | ResultSetHeader[]>(
      statements.map(({ sql }) => sql).join(';\n'),
    );
    for (const [i, { affectedRows }] of [answer].flat().entries()) {
      const { sql, rows } = statements[i] ?? { sql: '', rows: 0 };
      if (affectedRows !== rows) throw new Error(`found ${affectedRows} rows of ${rows}: ${sql.slice(0, 300)}`);
    }
  }

  async #tableOf(database: string, name: string): Promise<Table> {
    const key = `${database}.${name}`;
    const known = this.#tables.get(key);
    if (known !== undefined) return known;
    const [columns] = await this.#connection.query<RowDataPacket[]>(
      `SELECT column_name AS name, column_key AS part, data_type AS type, extra AS extra
         FROM information_schema.columns WHERE table_schema = ? AND table_name = ?`,
      [database, name],
    );
    if (columns.length === 0) throw new Error(`a row for ${key}, which was never made`);
    const generated = columns.filter(({ extra }) => /(VIRTUAL|STORED) GENERATED/.test(extra));
    const keys = columns.filter(({ part }) => part === 'PRI');
    const comparable = columns.filter(
      (column) => !/float|double|json/.test(column['type']) && !generated.includes(column),
    );
    const table: Table = {
      identity: (keys.length > 0 ? keys : comparable).map((column) => String(column['name'])),
      generated: new Set(generated.map((column) => String(column['name']))),
    };
    this.#tables.set(key, table);
    return table;
  }
}
