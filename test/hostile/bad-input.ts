/** Robustness cases at the limits of the protocol: huge inputs, very many connections, and misbehaving clients. */

import { once } from 'node:events';
import { type Connection, createConnection, type RowDataPacket } from 'mysql2/promise';
import { answers, EXHAUSTED, type Hostile, together, underlying } from './statements.ts';
import { ROWS } from './tables.ts';

const STORM_CONNECTIONS = 2000;
const VANISHING_CLIENTS = 50;
const DIFFERENT_TEXTS = 400;
const MOST_MARKERS = 65_535;
const PACKET_BYTES = 64 << 20;
const TOO_MANY_MARKERS = 1390;
const TOO_LARGE_TO_PLAN = 3170;
const TOO_DEEP = 1436;
const PATTERN_TIMED_OUT = 3699;

const LONG_TEXT = "REPEAT('a,b ', 4e6)";
/** Calls whose intermediate results would exceed the heap. */
const GREEDY_CALLS = [
  `SOUNDEX(${LONG_TEXT})`,
  `${LONG_TEXT} LIKE ${LONG_TEXT}`,
  `'a' REGEXP ${LONG_TEXT}`,
  `DATE_FORMAT(NOW(), ${LONG_TEXT})`,
  `GTID_SUBSET(${LONG_TEXT}, '')`,
  `ST_GeomFromText(${LONG_TEXT})`,
  "EXTRACTVALUE(REPEAT('<a/>', 4e6), '/a')",
];

function repeated(text: string, times: number, separator: string): string {
  return new Array<string>(times).fill(text).join(separator);
}

/** A statement with `count` placeholders, bound to 0, 2, 4 …, and its expected result. */
function withMarkers(name: string, sql: string, count: number, expected: number, errors: number[] = []): Hostile {
  return {
    name,
    errors,
    run: async ({ connection }) => {
      await connection.query('CREATE TEMPORARY TABLE three (a INT, b INT, c INT)');
      const values = Array.from({ length: count }, (_, i) => 2 * i);
      const [result] = await connection.execute(sql, values);
      const found = 'affectedRows' in result ? result.affectedRows : (result as RowDataPacket[])[0]?.['n'];
      return Number(found) === expected ? undefined : `answered ${found}`;
    },
  };
}

/** Their plans together are larger than the heap. The first comes once more, when nothing is left of it. */
function manyTexts(
  name: string,
  ask: (connection: Connection, sql: string) => Promise<readonly [unknown, unknown]>,
): Hostile {
  return {
    name,
    run: async ({ connection }) => {
      for (let text = 0; text <= DIFFERENT_TEXTS; text++) {
        const length = 1000 + (text % DIFFERENT_TEXTS);
        const [rows] = await ask(
          connection,
          `SELECT LENGTH(CONCAT(${repeated('id', length, ',')})) AS n FROM t WHERE id = 1`,
        );
        if (Number((rows as RowDataPacket[])[0]?.['n']) !== length) return `wrong for ${length}`;
      }
      return undefined;
    },
  };
}

async function connectionsOf(connection: Connection): Promise<number> {
  const [rows] = await connection.query<RowDataPacket[]>('SHOW PROCESSLIST');
  return rows.length;
}

export const badInput: readonly Hostile[] = [
  {
    name: '2,000 connections at once',
    run: async ({ connection, server }) => {
      await connection.query(`SET GLOBAL max_connections = ${STORM_CONNECTIONS + 100}`);
      const connect = (): Promise<Connection> => createConnection({ uri: server.url });
      const all = await Promise.all(Array.from({ length: STORM_CONNECTIONS }, connect));
      const ids = await Promise.all(all.map((one) => one.query<RowDataPacket[]>('SELECT CONNECTION_ID() AS id')));
      await Promise.all(all.map((one) => one.end()));
      const { size } = new Set(ids.map(([rows]) => rows[0]?.['id']));
      return size === STORM_CONNECTIONS ? undefined : `${size} connections`;
    },
  },
  {
    name: 'clients that vanish with locks and results',
    run: async ({ connection, server }) => {
      const before = await connectionsOf(connection);
      for (let id = 0; id < VANISHING_CLIENTS; id++) {
        const client = await createConnection({ uri: `${server.url}/hostile` });
        await client.query('BEGIN');
        await client.query(`UPDATE t SET k = -1 WHERE id = ${id}`);
        await once(underlying(client).query('SELECT * FROM t'), 'result');
        (underlying(client) as unknown as { readonly stream: { destroy(): void } }).stream.destroy();
        client.destroy();
      }
      const sql = `SELECT COUNT(*) AS n FROM t WHERE id < ${VANISHING_CLIENTS} AND k >= 0 FOR UPDATE`;
      const [[locked]] = await connection.query<RowDataPacket[]>(sql);
      while ((await connectionsOf(connection)) > before);
      return Number(locked?.['n']) === VANISHING_CLIENTS ? undefined : 'what they changed is there';
    },
  },
  withMarkers(
    '65,535 markers in a list',
    `SELECT COUNT(*) AS n FROM t WHERE id IN (${repeated('?', MOST_MARKERS, ',')})`,
    MOST_MARKERS,
    ROWS / 2,
  ),
  withMarkers(
    '65,535 markers in an OR',
    `SELECT COUNT(*) AS n FROM t WHERE ${repeated('id = ?', MOST_MARKERS, ' OR ')}`,
    MOST_MARKERS,
    ROWS / 2,
    [TOO_LARGE_TO_PLAN],
  ),
  withMarkers(
    '65,535 markers in rows',
    `INSERT INTO three VALUES ${repeated('(?,?,?)', MOST_MARKERS / 3, ',')}`,
    MOST_MARKERS,
    MOST_MARKERS / 3,
  ),
  withMarkers('one marker more', `SELECT 1 IN (${repeated('?', MOST_MARKERS + 1, ',')})`, MOST_MARKERS + 1, -1, [
    TOO_MANY_MARKERS,
  ]),
  answers('a statement of 64 MiB', `SELECT LENGTH('${'a'.repeat(PACKET_BYTES - 30)}') AS n`, PACKET_BYTES - 30, [
    1153,
    ...EXHAUSTED,
  ]),
  answers(
    'a list of a million',
    `SELECT COUNT(*) FROM t WHERE id IN (${Array.from({ length: 1e6 }, (_, i) => 2 * i)})`,
    ROWS / 2,
    [TOO_LARGE_TO_PLAN],
  ),
  {
    name: 'long conditions of 12 clients at once',
    errors: EXHAUSTED,
    run: ({ server }) =>
      together(server, 12, `SELECT id FROM t WHERE id < 200 AND (${repeated('k < -1', 25_000, ' OR ')})`, 0),
  },
  answers('2,000 subqueries', `SELECT COALESCE(${repeated('(SELECT id)', 2000, ',')}) FROM t LIMIT 1`, 0, [TOO_DEEP]),
  answers(
    'JSON of two million objects',
    "SELECT JSON_LENGTH(CONCAT('[', REPEAT('{},', 2e6), '0]'))",
    2_000_001,
    EXHAUSTED,
  ),
  answers('eight million replacements', `SELECT LENGTH(REGEXP_REPLACE(${LONG_TEXT}, '[, ]', ''))`, 8e6),
  answers(
    'weights of a long text',
    "SELECT LENGTH(WEIGHT_STRING(REPEAT('a,b ', 2e6) COLLATE utf8mb4_general_ci))",
    16e6,
    EXHAUSTED,
  ),
  answers(
    'weights above max_allowed_packet',
    `SELECT (WEIGHT_STRING(${LONG_TEXT} COLLATE utf8mb4_general_ci) IS NULL) = (@@max_allowed_packet < 32e6)`,
    1,
    EXHAUSTED,
  ),
  answers(
    'a long text as a group',
    "SELECT COUNT(DISTINCT REPEAT(CONCAT('é中', id), 2e6)) FROM t WHERE id < 2",
    2,
    EXHAUSTED,
  ),
  answers('a long text in latin1', `SELECT LENGTH(CONVERT(CAST(${LONG_TEXT} AS BINARY) USING latin1))`, 16e6),
  answers('a long pattern for a short text', `SELECT 'a' LIKE ${LONG_TEXT}`, 0),
  answers('a long number', "SELECT CAST(REPEAT('9', 15e6) AS DECIMAL(3))", 999),
  answers('base64 among blanks', "SELECT LENGTH(FROM_BASE64(REPEAT('YW Jj', 3e6)))", 9e6),
  ...GREEDY_CALLS.map((call) => answers(call.replaceAll(LONG_TEXT, 'long'), `SELECT ${call}`, '', EXHAUSTED)),
  manyTexts('a prepared statement for each length', (connection, sql) => connection.execute(sql)),
  manyTexts('a kept plan for each length', async (connection, sql) => {
    await connection.query(sql);
    return connection.query(sql);
  }),
  answers('CAST beyond max_allowed_packet', "SELECT CAST('a' AS BINARY(429496729))", null),
  answers('a pattern that backtracks', "SELECT CONCAT(REPEAT('a', 40), '!') REGEXP '^(a+)+$'", '', [PATTERN_TIMED_OUT]),
  answers('a replacement that does', "SELECT REGEXP_REPLACE(REPEAT('a', 40), '(a*)*b', '')", '', [PATTERN_TIMED_OUT]),
];
