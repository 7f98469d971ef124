/** Reads the names for completion on demand and caches them. It uses a second connection, so the session is unaffected. */

import { LruCache, recoverWith } from '../../../base/index.ts';
import { quoteIdentifier } from '../../../parser/index.ts';
import { quoteHexString } from '../../../parser/quoting.ts';
import type { ServerSession } from '../server-session.ts';

const MAX_CACHED_LISTS = 200;
const MAX_NAMES = 20_000;
/** Other sessions change the schema too. */
const MAX_AGE_MS = 30_000;
/** An unresponsive server must not block the keyboard. */
const LOOKUP_TIMEOUT_MS = 3000;

interface CachedList {
  readonly names: Promise<readonly string[]>;
  readonly readMs: number;
}

/** What completion needs to know about the server. The methods never reject. */
export class SchemaNames {
  readonly #session: ServerSession;
  readonly #lists = new LruCache<string, CachedList>(MAX_CACHED_LISTS);

  constructor(session: ServerSession) {
    this.#session = session;
  }

  get database(): string | undefined {
    return this.#session.database;
  }

  clear(): void {
    this.#lists.clear();
  }

  databases(): Promise<readonly string[]> {
    return this.#list('SHOW DATABASES');
  }

  tables(database: string): Promise<readonly string[]> {
    return this.#list(`SHOW TABLES FROM ${quoteIdentifier(database)}`);
  }

  procedures(database: string): Promise<readonly string[]> {
    const condition = `ROUTINE_SCHEMA = ${quoteHexString(database)} AND ROUTINE_TYPE = 'PROCEDURE'`;
    return this.#list(`SELECT ROUTINE_NAME FROM information_schema.ROUTINES WHERE ${condition}`);
  }

  /** Without a table, returns the columns of all tables. */
  columns(database: string, table?: string): Promise<readonly string[]> {
    if (table !== undefined)
      return this.#list(`SHOW COLUMNS FROM ${quoteIdentifier(database)}.${quoteIdentifier(table)}`);
    const condition = `TABLE_SCHEMA = ${quoteHexString(database)}`;
    return this.#list(
      `SELECT DISTINCT COLUMN_NAME FROM information_schema.COLUMNS WHERE ${condition} LIMIT ${MAX_NAMES}`,
    );
  }

  variables(): Promise<readonly string[]> {
    return this.#list('SHOW VARIABLES');
  }

  /** Returns the first column of the result, or nothing if the statement fails or takes too long. */
  #list(sql: string): Promise<readonly string[]> {
    let list = this.#lists.get(sql);
    if (list === undefined || performance.now() - list.readMs > MAX_AGE_MS) {
      const read = this.#session.withSecondConnection((rows) => rows(sql));
      const names = read
        .then((rows) => rows.slice(0, MAX_NAMES).map(([name = '']) => name))
        .catch(recoverWith(() => []));
      this.#lists.set(sql, (list = { names, readMs: performance.now() }));
    }
    return Promise.race([list.names, new Promise<[]>((resolve) => setTimeout(resolve, LOOKUP_TIMEOUT_MS, []).unref())]);
  }
}
