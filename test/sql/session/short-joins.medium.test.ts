/** Tests that joins and aggregates that need few rows read few, and return the same results as a full scan. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RowDataPacket } from 'mysql2/promise';
import { startSqlServer } from './sql-server.ts';

const ROWS = 3000;

/** `@` follows each table and marks the position for a hint. */
const QUERIES = [
  'SELECT * FROM post p @ JOIN author a @ ON a.id = p.author ORDER BY p.id DESC LIMIT 5',
  'SELECT * FROM author a @ JOIN post p @ ON a.id = p.author WHERE a.kind <> 1 ORDER BY p.day, p.id LIMIT 3, 5',
  'SELECT p.id, a.kind FROM post p @ LEFT JOIN author a @ ON a.id = p.author AND a.kind = 1 ORDER BY p.id LIMIT 9',
  'SELECT p.id, b.kind FROM post p @ JOIN author a @ ON a.id = p.author JOIN author b @ ON b.id = a.kind ORDER BY p.id LIMIT 5',
  'SELECT * FROM author a @ WHERE EXISTS (SELECT 1 FROM post p @ WHERE p.author = a.id AND p.id % 2) ORDER BY a.id LIMIT 5',
  'SELECT * FROM author a @ WHERE NOT EXISTS (SELECT 1 FROM post p @ WHERE p.author = a.id) ORDER BY a.id DESC LIMIT 5',
  'SELECT * FROM author a @ WHERE a.id IN (SELECT author FROM post @ WHERE day BETWEEN 3 AND 6) ORDER BY a.kind, a.id',
  'SELECT * FROM author a @ JOIN post p @ ON p.author = a.id OR p.day = a.id WHERE a.id < 4 ORDER BY a.id + 0, p.id',
  'SELECT * FROM author a @ LEFT JOIN post p @ ON p.author = a.id OR p.day = a.id WHERE a.id IN (3, 2999) ORDER BY a.id + 0, p.id',
  'SELECT * FROM author a @ WHERE id BETWEEN 998 AND 1002 AND NOT EXISTS (SELECT 1 FROM post p @ WHERE p.author = a.id OR p.day = a.id) ORDER BY id',
  'SELECT * FROM (SELECT id, day, RANK() OVER (PARTITION BY day ORDER BY id) n FROM post @) r WHERE day IN (3, 4) AND n < 4 AND id > 9 ORDER BY id',
  'WITH post AS (SELECT * FROM post @ WHERE day > 0) SELECT a.id, b.day FROM post a JOIN post b ON b.author = a.id WHERE a.id < 4 ORDER BY a.id + 0, b.id',
  'SELECT id, id IN (SELECT day FROM post @) a, id IN (SELECT id FROM note @) b FROM author @ WHERE id BETWEEN 498 AND 501 ORDER BY id',
  'SELECT id FROM author @ WHERE id BETWEEN 498 AND 501 AND id NOT IN (SELECT day FROM post @) ORDER BY id',
  'SELECT COUNT(*) FROM author @ WHERE id BETWEEN 498 AND 501 AND id NOT IN (SELECT id FROM note @) UNION ALL SELECT 9',
  'SELECT id, kind < ANY (SELECT day FROM post @) a, id > ALL (SELECT day FROM post @) b FROM author @ WHERE id BETWEEN 490 AND 510 ORDER BY id',
  'SELECT id, (SELECT day FROM post p @ WHERE p.author = a.id ORDER BY id LIMIT 1) d, (SELECT COUNT(*) FROM post p @ WHERE p.day = a.id) n FROM author a @ ORDER BY a.id LIMIT 498, 4',
  'SELECT id, (SELECT COUNT(*) FROM post p @ WHERE p.author = a.id) n FROM author a LIMIT 4',
  'SELECT MIN(author), MAX(author), MAX(id), MIN(day) FROM post @ UNION ALL SELECT MIN(id), MAX(id), 0, 0 FROM post @ WHERE author = -1',
];

test('joins, subqueries, windows and aggregates that need few rows read only part of the table', async (t) => {
  const server = await startSqlServer();
  t.after(() => server.close());
  const connection = await server.connect({ multipleStatements: true });
  const rows = async (sql: string) => (await connection.query<RowDataPacket[]>(sql))[0];
  const ids = Array.from({ length: ROWS }, (_, id) => id);
  await connection.query(
    `CREATE DATABASE d; USE d; CREATE TABLE author (id INT PRIMARY KEY, kind INT);
     CREATE TABLE post (id INT PRIMARY KEY, author INT, day INT, KEY (author), KEY (day));
     INSERT INTO author VALUES ?; INSERT INTO post VALUES ?;
     CREATE TABLE note (id INT, KEY (id)) SELECT NULLIF(id, 499) id FROM post; ANALYZE TABLE author, post, note`,
    [ids.map((id) => [id, id % 3]), ids.map((id) => [id, id % 7 === 0 ? null : id % 1000, id % 500])],
  );
  const [hashed] = await rows('EXPLAIN FORMAT=TREE SELECT (id, kind) IN (SELECT day, author FROM post) FROM author');
  assert.match(String(hashed?.['EXPLAIN']), /Hash lookup of IN/);
  for (const query of QUERIES) {
    const sql = query.replaceAll('@', '');
    const expected = await rows(query.replaceAll('@', 'USE INDEX ()').replace(/ORDER BY /, '$&RAND() * 0, '));
    assert.ok(expected.length > 1, sql);
    assert.deepEqual(await rows(sql), expected, sql);
    const tree = String((await rows(`EXPLAIN ANALYZE ${sql}`))[0]?.['EXPLAIN']);
    const counts = [...tree.matchAll(/actual [^)]*rows=(\d+)/g)].map(([, count]) => Number(count));
    assert.ok(counts.length > 1 && Math.max(...counts) < ROWS / 4, tree);
  }
});
