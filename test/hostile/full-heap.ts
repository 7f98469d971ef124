/** Cases that exhaust the heap cumulatively, although each allocation is within its own limit. */

import assert from 'node:assert/strict';
import { type Connection, createConnection, type RowDataPacket } from 'mysql2/promise';
import { answers, EXHAUSTED, type Hostile } from './statements.ts';

const CLIENTS = 12;

function listOf(count: number, item: (i: number) => string): string {
  return Array.from({ length: count }, (_, i) => item(i)).join(',');
}

/**
 * Runs concurrent clients in a separate database. Each must succeed or fail with an out-of-memory error, and at least
 * one must succeed.
 */
function crowd(name: string, work: (client: Connection, i: number) => Promise<unknown>): Hostile {
  return {
    name,
    run: async ({ connection, server }) => {
      await connection.query('CREATE DATABASE IF NOT EXISTS crowd');
      const connect = (): Promise<Connection> => createConnection({ uri: `${server.url}/crowd` });
      const clients = await Promise.all(Array.from({ length: CLIENTS }, connect));
      const errnoOf = (error: { readonly errno?: number }): number => error.errno ?? -1;
      const errors = await Promise.all(clients.map((client, i) => work(client, i).then(() => 0, errnoOf)));
      for (const client of clients) client.destroy();
      const [tables] = await connection.query<RowDataPacket[]>('SHOW TABLES FROM crowd');
      for (const table of tables) await connection.query(`DROP TABLE crowd.${table['Tables_in_crowd']}`);
      await connection.query('DROP DATABASE crowd');
      const isGood = errors.includes(0) && errors.every((errno) => errno === 0 || EXHAUSTED.includes(errno));
      return isGood ? undefined : `errors: ${errors.join(' ')}`;
    },
  };
}

/** One after the other in one session, and none may fail. */
function repeated(name: string, step: (connection: Connection, i: number) => Promise<unknown>): Hostile {
  return {
    name,
    run: async ({ connection }) => {
      for (let i = 0; i < 80; i++) await step(connection, i);
      return undefined;
    },
  };
}

function procedure(name: string, statements: number, last = ''): string {
  return `CREATE PROCEDURE ${name}() BEGIN DECLARE a INT; ${'SET a = a + 1;'.repeat(statements)} ${last} END`;
}

/** Expressions that produce a long value for each of a thousand short rows. */
const LONG = "REPEAT(CONCAT('é中', id), 3e4)";
const LONGER = "CONCAT(REPEAT('x', 5e5), id)";
const ROWS = 'FROM t WHERE id < 1000';
const OVER_LONG_VALUES: readonly (readonly [string, string, number])[] = [
  ['distinct', `SELECT COUNT(DISTINCT ${LONG}) ${ROWS}`, 1000],
  ['groups', `SELECT COUNT(*) FROM (SELECT ${LONG} AS g ${ROWS} GROUP BY g) q`, 1000],
  ['greatest', `SELECT CHAR_LENGTH(MAX(${LONG})) ${ROWS}`, 90_000],
  ['window', `SELECT COUNT(r) FROM (SELECT LAG(${LONG}) OVER (ORDER BY id) AS r ${ROWS}) q`, 999],
];

export const fullHeap: readonly Hostile[] = [
  {
    name: 'failed statements leave nothing behind',
    run: async ({ connection }) => {
      const document = "CONCAT('[', REPEAT('{},', 1e5), REPEAT(' é中', 2e6), ']')";
      for (let i = 0; i < 12; i++) {
        await assert.rejects(connection.query(`SELECT JSON_LENGTH(${document}) AS n${i}`), { errno: 3141 });
      }
      return undefined;
    },
  },
  answers('warnings about long values', `SELECT SUM(CAST(${LONGER} AS SIGNED)) ${ROWS}`, 0),
  answers(
    'sorted beginnings of long values',
    `SELECT COUNT(*) FROM (SELECT LEFT(${LONGER}, 20) AS s ${ROWS} ORDER BY s LIMIT 999) q`,
    999,
  ),
  repeated('variables with beginnings of long values', (connection, i) =>
    connection.query(`SET @v${i} = RTRIM(CONCAT(REPEAT('a', 20), SPACE(4e6)))`),
  ),
  repeated('prepared statements that remember long patterns', (connection, i) =>
    connection.execute(`SELECT COUNT(*) AS n${i} FROM t WHERE id < 3 AND c LIKE ?`, ['ab'.repeat(100_000) + i]),
  ),
  answers('a long replacement of many matches', "SELECT REGEXP_REPLACE(REPEAT('a', 2e4), 'a', REPEAT('中', 2e4))", '', [
    3684,
    ...EXHAUSTED,
  ]),
  ...OVER_LONG_VALUES.map(([name, sql, expected]) => answers(`long values: ${name}`, sql, expected, EXHAUSTED)),
  crowd('long literals of statements that sleep', (client) =>
    client.query(`SELECT SLEEP(1), LENGTH('é${'a'.repeat(15e6)}')`),
  ),
  answers(
    'large JSON arguments of one call',
    `SELECT JSON_LENGTH(JSON_MERGE_PRESERVE(${listOf(4, (i) => `CONCAT('[', REPEAT('{},', 3e5), ${i}, ']')`)}))`,
    1_200_004,
    EXHAUSTED,
  ),
  {
    name: 'long procedures, one after the other',
    run: async ({ connection }) => {
      for (let i = 0; i < CLIENTS; i++) {
        await connection.query(procedure(`long${i}`, 15_000));
        await connection.query(`CALL long${i}()`);
      }
      return undefined;
    },
  },
  crowd('long procedures at once', async (client, i) => {
    for (let part = 0; part < 15; part++) {
      await client.query(procedure(`p${i}_${part}`, 1000, part === 0 ? 'DO SLEEP(1);' : `CALL p${i}_${part - 1}();`));
    }
    await client.query(`CALL p${i}_14()`);
  }),
  // The heap cannot hold all the tables. Only the first client, which creates one, is sure to succeed.
  crowd('hundreds of tables of 500 columns', async (client, i) => {
    for (let table = 0; table < (i === 0 ? 1 : 44); table++) {
      await client.query(`CREATE TABLE w${i}_${table} (${listOf(500, (column) => `c${column} INT`)})`);
      await client.query(`INSERT INTO w${i}_${table} VALUES ()`);
      await client.query(`SELECT * FROM w${i}_${table}`);
    }
  }),
];
