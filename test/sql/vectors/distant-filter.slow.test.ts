/** The recall of a vector index when the filter rejects all rows near the query. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../../../base/index.ts';
import { Shoal } from '../../../embedded/index.ts';
import { normalVector, untilIndexed } from '../../support/vectors.ts';

const ROWS = 30_000;
const DIMENSION = 128;
const TOPICS = 400;
const QUERIES = 50;

function dot(a: Float32Array, b: Float32Array): number {
  let sum = 0;
  for (let i = 0; i < DIMENSION; i++) sum += a[i]! * b[i]!;
  return sum;
}

test("the recall is at least 0.95 under a filter that excludes the query's topic", async (t) => {
  const random = new SeededRandom(1);
  const centers = Array.from({ length: TOPICS }, () => normalVector(random, DIMENSION));
  const newRow = (id: number): [id: number, topic: number, vector: Float32Array] => {
    // The sizes of the topics follow Zipf's law.
    const topic = Math.floor((TOPICS + 1) ** random.float()) - 1;
    return [id, topic, normalVector(random, DIMENSION).map((noise, i) => centers[topic]![i]! + 0.35 * noise)];
  };
  await using db = await Shoal.create();
  await db.run(`CREATE TABLE t (id INT PRIMARY KEY, topic INT, e VECTOR(${DIMENSION}) NOT NULL,
    VECTOR INDEX ((VEC_COSINE_DISTANCE(e))))`);
  const rows: ReturnType<typeof newRow>[] = [];
  for (const step of [1, 2]) {
    const written = Array.from({ length: ROWS / step }, (_, i) => newRow(i * step));
    for (const row of written) rows[row[0]] = row;
    while (written.length > 0) await db.query('REPLACE INTO t VALUES ?', [written.splice(0, 1000)]);
    await untilIndexed(async (sql) => (await db.query(sql)).rows, 100);
  }
  let found = 0;
  for (let i = 0; i < QUERIES; i++) {
    const [, topic, query] = newRow(0);
    const kept = (topic + 1 + random.below(9)) % 10;
    const nearest = rows
      .filter((row) => row[1] % 10 === kept)
      .map(([id, , vector]) => ({ id, similarity: dot(vector, query) / Math.sqrt(dot(vector, vector)) }))
      .sort((a, b) => b.similarity - a.similarity)
      .slice(0, 10);
    const result =
      await db.sql`SELECT id FROM t WHERE topic % 10 = ${kept} ORDER BY VEC_COSINE_DISTANCE(e, ${query}) LIMIT 10`;
    found += nearest.filter(({ id }) => result.rows.some((row) => row['id'] === id)).length;
  }
  const recall = found / (10 * QUERIES);
  t.diagnostic(`recall@10 is ${recall}`);
  assert.ok(recall >= 0.95);
});
