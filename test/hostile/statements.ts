/** The memory-intensive statements, each with MySQL's result or error. */

import type { Connection as CallbackConnection } from 'mysql2';
import { type Connection, createConnection, type RowDataPacket } from 'mysql2/promise';
import type { ServerProcess } from '../support/server-process.ts';
import { ROWS, WIDE_ROWS } from './tables.ts';

export interface HostileContext {
  readonly connection: Connection;
  readonly server: ServerProcess;
}

export interface Hostile {
  readonly name: string;
  /** Returns a description of the failure, or undefined if the result was correct. */
  run(context: HostileContext): Promise<string | undefined>;
  /** Error numbers that are right, too. */
  readonly errors?: readonly number[];
}

/** Out of memory or of disk space for temporary files, as far as MySQL says so with the same settings. */
export const EXHAUSTED = [1037, 1038, 1041, 1114];

type Value = string | number | null;

async function settings(connection: Connection, ...statements: readonly string[]): Promise<void> {
  for (const statement of statements) await connection.query(statement);
}

/** The only value of the only row. */
export function answers(
  name: string,
  sql: string,
  expected: Value,
  errors: readonly number[] = [],
  ...before: string[]
): Hostile {
  return {
    name,
    errors,
    run: async ({ connection }) => {
      await settings(connection, ...before);
      const [rows] = await connection.query<RowDataPacket[]>(sql);
      const value: unknown = Object.values(rows[0] ?? {})[0];
      return String(value) === String(expected) ? undefined : `answered ${String(value).slice(0, 40)}`;
    },
  };
}

/** The connection with callbacks below the one with promises: it can stream rows. */
export function underlying(connection: Connection): CallbackConnection {
  return (connection as unknown as { readonly connection: CallbackConnection }).connection;
}

/** Reads the rows one by one and forgets them. */
async function countRows(connection: Connection, sql: string): Promise<number> {
  let rows = 0;
  const stream = underlying(connection).query(sql).stream({ highWaterMark: 5 });
  for await (const _ of stream) rows++;
  return rows;
}

function streams(name: string, sql: string, expected: number, errors: readonly number[] = []): Hostile {
  return {
    name,
    errors,
    run: async ({ connection }) => {
      const rows = await countRows(connection, sql);
      return rows === expected ? undefined : `${rows} rows`;
    },
  };
}

export async function together(
  server: ServerProcess,
  count: number,
  sql: string,
  expected: number,
): Promise<string | undefined> {
  const connections = await Promise.all(
    Array.from({ length: count }, () => createConnection({ uri: `${server.url}/hostile` })),
  );
  try {
    const counts = await Promise.all(connections.map((connection) => countRows(connection, sql)));
    return counts.every((rows) => rows === expected) ? undefined : `rows: ${counts.join(' ')}`;
  } finally {
    for (const connection of connections) connection.destroy();
  }
}

export const hostileStatements: readonly Hostile[] = [
  streams('sort of all rows by text', 'SELECT c, pad FROM t ORDER BY c, pad', ROWS),
  streams('sort of all rows at random', 'SELECT * FROM t ORDER BY RAND()', ROWS),
  streams('a limit far behind', `SELECT * FROM t ORDER BY pad, id LIMIT ${ROWS - 100}, 50`, 50),
  answers('distinct rows', 'SELECT COUNT(*) FROM (SELECT DISTINCT c, pad FROM t) q', ROWS),
  answers('a group per row', 'SELECT COUNT(*) FROM (SELECT c, MAX(pad), COUNT(*) FROM t GROUP BY c) q', ROWS),
  answers('distinct values in an aggregate', 'SELECT COUNT(DISTINCT c, pad) FROM t', ROWS),
  answers('distinct values that are long', 'SELECT COUNT(DISTINCT REPEAT(c, 10)) FROM t', ROWS, EXHAUSTED),
  answers('GROUP_CONCAT, cut', 'SELECT LENGTH(GROUP_CONCAT(c ORDER BY pad)) FROM t', 1024),
  answers(
    'GROUP_CONCAT of everything',
    'SELECT LENGTH(GROUP_CONCAT(c)) FROM t',
    601 * ROWS - 1,
    EXHAUSTED,
    'SET group_concat_max_len = 1000000000',
  ),
  answers('JSON_ARRAYAGG', 'SELECT JSON_LENGTH(JSON_ARRAYAGG(c)) FROM t', ROWS, EXHAUSTED),
  answers('JSON_OBJECTAGG', 'SELECT JSON_LENGTH(JSON_OBJECTAGG(id, c)) FROM t', ROWS, EXHAUSTED),
  answers('REPEAT beyond max_allowed_packet', "SELECT LENGTH(REPEAT('x', 1000000000))", null),
  answers('REPEAT below it', "SELECT LENGTH(REPEAT('abc', 3000000))", 9_000_000),
  answers('CONCAT of long strings', "SELECT LENGTH(CONCAT(REPEAT('a', 5000000), REPEAT('b', 5000000)))", 10_000_000),
  answers(
    'functions over long strings',
    "SELECT LENGTH(REVERSE(UPPER(REPLACE(REPEAT('ab', 5000000), 'a', 'x'))))",
    10_000_000,
  ),
  answers('HEX of a long string', "SELECT LENGTH(HEX(REPEAT('ab', 2500000)))", 10_000_000),
  streams('long strings, one per row', 'SELECT REPEAT(c, 8000) FROM t LIMIT 60', 60),
  streams('long strings, sorted', 'SELECT REPEAT(c, 800) AS r FROM t WHERE id < 600 ORDER BY r DESC', 600),
  streams('large rows', 'SELECT * FROM wide', WIDE_ROWS),
  streams('large rows, sorted', 'SELECT * FROM wide ORDER BY MD5(data)', WIDE_ROWS),
  streams('large rows, joined', 'SELECT a.data, b.id FROM wide a JOIN wide b ON a.id <= b.id WHERE b.id < 12', 78),
  answers('a join of the table with itself', 'SELECT COUNT(*) FROM t a JOIN t b ON a.c = b.c AND a.pad = b.pad', ROWS),
  streams('a join, sorted', 'SELECT a.*, b.c AS d FROM t a JOIN t b ON a.id = b.id ORDER BY b.c, a.pad', ROWS),
  answers(
    'a cross join with ORDER BY',
    'SELECT a.id FROM t a, t b ORDER BY a.c, b.c LIMIT 1',
    '',
    [3024],
    'SET max_execution_time = 4000',
  ),
  answers(
    'a cross join, grouped',
    'SELECT COUNT(*) FROM (SELECT a.c, b.id FROM t a, t b GROUP BY a.c, b.id) q',
    '',
    [3024, ...EXHAUSTED],
    'SET max_execution_time = 8000',
  ),
  streams('UNION', 'SELECT c FROM t UNION SELECT pad FROM t UNION SELECT c FROM t', 2 * ROWS),
  answers(
    'a window over all rows',
    'SELECT MAX(r) FROM (SELECT ROW_NUMBER() OVER (ORDER BY c) AS r, pad FROM t) q',
    ROWS,
  ),
  answers('running sums', 'SELECT MAX(n) FROM (SELECT COUNT(*) OVER (ORDER BY pad, id) AS n, c FROM t) q', ROWS),
  answers(
    'a recursion that doubles',
    'WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n JOIN (SELECT 1 UNION ALL SELECT 2) d WHERE i < 20) SELECT COUNT(*) FROM n',
    2 ** 20 - 1,
  ),
  {
    name: 'a client that does not read',
    run: async ({ connection, server }) => {
      const { stream } = underlying(connection) as unknown as { readonly stream: { pause(): void } };
      const query = underlying(connection).query('SELECT a.*, b.c AS d FROM t a JOIN t b ON a.k = b.k');
      query.on('error', () => undefined);
      await new Promise((resolve) => {
        query.once('result', resolve);
      });
      stream.pause();
      return together(server, 1, 'SELECT c FROM t ORDER BY pad', ROWS);
    },
  },
  {
    name: 'sorts of 16 clients at once',
    errors: EXHAUSTED,
    run: ({ server }) => together(server, 16, 'SELECT c FROM t ORDER BY pad, c', ROWS),
  },
  {
    name: 'large rows for 16 clients at once',
    errors: EXHAUSTED,
    run: ({ server }) => together(server, 16, 'SELECT * FROM wide', WIDE_ROWS),
  },
  {
    name: 'long strings in user variables',
    errors: EXHAUSTED,
    run: async ({ connection }) => {
      for (let i = 0; i < 40; i++) await connection.query(`SET @v${i} = REVERSE(REPEAT('abcdefg', 1000000))`);
      return undefined;
    },
  },
  answers(
    'a temporary table of all rows',
    'SELECT COUNT(*) FROM x',
    ROWS,
    EXHAUSTED,
    'CREATE TEMPORARY TABLE x AS SELECT * FROM t',
  ),
  {
    name: 'a cursor over all rows',
    errors: EXHAUSTED,
    run: async ({ connection }) => {
      const statement = await connection.prepare('SELECT * FROM t ORDER BY c');
      const [rows] = await statement.execute([]);
      return (rows as readonly unknown[]).length === ROWS ? undefined : 'rows are missing';
    },
  },
  answers(
    'an UPDATE of 200,000 rows',
    'SELECT SUM(k) FROM many',
    200_000,
    [],
    'CREATE TABLE many (id INT PRIMARY KEY, k INT NOT NULL, c CHAR(120) NOT NULL, KEY (k))',
    'INSERT INTO many SELECT 5 * a.id + b.id, 0, LEFT(a.c, 120) FROM t a JOIN t b ON b.id < 5',
    'UPDATE many SET k = k + 1',
  ),
  streams('locked rows', 'SELECT * FROM t WHERE id < 20000 FOR UPDATE', 20_000),
];
