/**
 * `node dist/test/conformance/expressions/main.js --url mysql://root@127.0.0.1:3306 --peer mysql://root@127.0.0.1:4000 [--share N]`
 *
 * A differential test of comparisons on MySQL and Shoal. Every column type is compared with literals and columns of
 * every other type, using all operators and joins, with and without an index. `--share 10` runs only every tenth query.
 * The database `typed_comparisons` is created on both servers and dropped at the end. Exits with 1 if Shoal finds
 * different rows with an index than without.
 */

import { parseArgs } from 'node:util';
import { type Connection, createConnection, type RowDataPacket } from 'mysql2/promise';
import { COLUMNS, LITERALS, TABLES } from './types.ts';

const { values: flags } = parseArgs({
  options: {
    url: { type: 'string', default: 'mysql://root@127.0.0.1:3306' },
    peer: { type: 'string', default: 'mysql://root@127.0.0.1:4000' },
    share: { type: 'string', default: '1' },
  },
});

const DATABASE = 'typed_comparisons';
const CONDITIONS = ['c = l', 'c <=> l', 'c <> l', 'c < l', 'c >= l', 'l = c', 'NOT c > l'];
const LISTS = ['c IN (l, m)', 'c NOT IN (l, m)', 'c BETWEEN l AND m'];

async function open(uri: string): Promise<Connection> {
  const connection = await createConnection({ uri, charset: 'utf8mb4_0900_ai_ci' });
  const start = [`DROP DATABASE IF EXISTS ${DATABASE}`, `CREATE DATABASE ${DATABASE}`, `USE ${DATABASE}`];
  for (const sql of [...start, "SET time_zone = '+00:00', timestamp = 1709210096", ...TABLES])
    await connection.query(sql);
  return connection;
}

/** Returns the rows as one line, or the error number. */
async function ask(connection: Connection, sql: string): Promise<string> {
  try {
    const [rows] = await connection.query<RowDataPacket[]>(sql);
    const lines = rows.map((row) => Object.values(row).join('-'));
    return lines.sort().join(' ');
  } catch (error) {
    if (error instanceof Error && 'errno' in error) return `error ${String(error.errno)}`;
    throw error;
  }
}

/** Generates the queries on table `t`. */
function* questions(): Generator<string> {
  for (const { name } of COLUMNS) {
    for (const [i, literal] of LITERALS.entries()) {
      const other = LITERALS[(i + 7) % LITERALS.length] ?? 'NULL';
      for (const condition of [...CONDITIONS, ...LISTS]) {
        const parts: Readonly<Record<string, string>> = { c: name, l: literal, m: other };
        yield `SELECT id FROM t WHERE ${condition.replace(/\b[clm]\b/g, (part) => parts[part] ?? part)}`;
      }
    }
    for (const { name: partner } of COLUMNS) {
      for (const operator of ['=', '<=>', '<']) {
        yield `SELECT x.id, y.id AS partner FROM plain y JOIN t x ON x.${name} ${operator} y.${partner}`;
      }
      yield `SELECT id FROM t WHERE ${name} IN (SELECT ${partner} FROM plain)`;
    }
  }
}

const [oracle, shoal] = [await open(flags.url), await open(flags.peer)];
const count = { asked: 0, unlikeMySql: 0, unlikeItself: 0 };
let at = 0;
for (const question of questions()) {
  if (at++ % Number(flags.share) !== 0) continue;
  count.asked++;
  const onTable = (table: string): string => question.replace(/\bt\b/, table);
  const keyed = await ask(shoal, onTable('keyed'));
  const plain = await ask(shoal, onTable('plain'));
  const expected = [await ask(oracle, onTable('keyed')), await ask(oracle, onTable('plain'))];
  if (keyed !== plain) {
    count.unlikeItself++;
    console.log(`${question}\n  with a key:    ${keyed}\n  without a key: ${plain}`);
  } else if (!expected.includes(keyed)) {
    count.unlikeMySql++;
    console.log(`${question}\n  MySQL: ${expected[0]}\n  Shoal: ${keyed}`);
  }
}
for (const connection of [oracle, shoal]) {
  await connection.query(`DROP DATABASE ${DATABASE}`);
  await connection.end();
}
console.log(
  `${count.asked} questions, ${count.unlikeMySql} answered unlike MySQL, ${count.unlikeItself} unlike itself`,
);
process.exitCode = count.unlikeItself > 0 ? 1 : 0;
