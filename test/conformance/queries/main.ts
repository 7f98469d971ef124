/**
 * `node dist/test/conformance/queries/main.js --url mysql://root@127.0.0.1:3306 --peer mysql://root@127.0.0.1:4000 [--seconds N] [--seed N] [--show N]`
 *
 * Random queries on a real MySQL server and on Shoal: rows, column names, types and error numbers. Each difference is printed
 * with the seed that repeats it; the database `random_queries` is made on both sides and dropped at the end.
 */

import { parseArgs } from 'node:util';
import mysql, { type Connection, createConnection, type FieldPacket } from 'mysql2/promise';
import { QueryWriter, type Random, SCHEMA } from './generate.ts';

const { values: flags } = parseArgs({
  options: {
    url: { type: 'string', default: 'mysql://root@127.0.0.1:3306' },
    peer: { type: 'string', default: 'mysql://root@127.0.0.1:4000' },
    seconds: { type: 'string', default: '10' },
    seed: { type: 'string', default: '1' },
    count: { type: 'string', default: '0' },
    show: { type: 'string', default: '10' },
  },
});

const DATABASE = 'random_queries';
const { Types } = mysql;
const TEXTS: ReadonlySet<number | undefined> = new Set([
  Types.VARCHAR,
  Types.VAR_STRING,
  Types.STRING,
  Types.BLOB,
  Types.LONG_BLOB,
  Types.MEDIUM_BLOB,
]);
const INTEGERS: ReadonlySet<number | undefined> = new Set([
  Types.TINY,
  Types.SHORT,
  Types.INT24,
  Types.LONG,
  Types.LONGLONG,
]);

function randomOf(seed: number): Random {
  let state = Math.imul(seed, 2_654_435_761) & 0x7fffffff;
  return (limit) => {
    state = (Math.imul(state, 1_103_515_245) + 12_345) & 0x7fffffff;
    return Math.floor(state / 65_536) % limit;
  };
}

async function open(uri: string): Promise<Connection> {
  const connection = await createConnection({
    uri,
    charset: 'utf8mb4_0900_ai_ci',
    supportBigNumbers: true,
    bigNumberStrings: true,
  });
  for (const sql of [
    `DROP DATABASE IF EXISTS ${DATABASE}`,
    `CREATE DATABASE ${DATABASE}`,
    `USE ${DATABASE}`,
    ...SCHEMA,
  ]) {
    await connection.query(sql);
  }
  return connection;
}

function kindOf({ name, columnType }: FieldPacket): string {
  return `${name}:${TEXTS.has(columnType) || columnType === Types.NULL ? 'text' : INTEGERS.has(columnType) ? 'integer' : columnType}`;
}

async function ask(connection: Connection, sql: string): Promise<string> {
  try {
    const typeCast = (field: { string(): string | null }): string | null => field.string();
    const [rows, fields] = await connection.query({ sql, rowsAsArray: true, typeCast });
    const lines = (rows as unknown as unknown[][]).map((row) => JSON.stringify(row));
    const isOrdered = sql.startsWith('SELECT * FROM (') && sql.includes(' LIMIT ');
    return `${fields.map(kindOf).join(' ')}\n    ${(isOrdered ? lines : lines.toSorted()).join(' ')}`;
  } catch (error) {
    const { errno, message } = error as { readonly errno?: number; readonly message: string };
    if (errno === undefined) throw new Error(`${message}\n  ${sql}`);
    return `error ${errno} ${message}`;
  }
}

/** Messages may name things differently; numbers may not differ. */
function essence(answer: string): string {
  return /^error \d+/.exec(answer)?.[0] ?? answer;
}

/**
 * Recognizes errors caused by a server's execution strategy: windows inside ANY, and HAVING after IN was rewritten as a
 * condition.
 */
function isOwnLimit(answer: string): boolean {
  return answer.startsWith('error 1235') || /^error 1055 .* of HAVING clause/.test(answer);
}

const [server, peer] = [await open(flags.url), await open(flags.peer)];
const first = Number(flags.seed);
const end = Date.now() + Number(flags.seconds) * 1_000;
let seed = first;
let different = 0;
let refused = 0;
for (; Number(flags.count) === 0 ? Date.now() < end : seed < first + Number(flags.count); seed++) {
  const sql = new QueryWriter(randomOf(seed)).statement();
  const expected = await ask(server, sql);
  const actual = await ask(peer, sql);
  if (expected.startsWith('error')) refused++;
  if (essence(expected) === essence(actual) || isOwnLimit(expected)) continue;
  if (++different <= Number(flags.show)) console.log(`seed ${seed}: ${sql}\n  server ${expected}\n  peer   ${actual}`);
}
console.log(`${seed - first} queries, ${refused} of them refused, ${different} different`);
for (const connection of [server, peer]) {
  await connection.query(`DROP DATABASE ${DATABASE}`);
  await connection.end();
}
