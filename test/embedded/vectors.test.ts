import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { createConnection } from 'mysql2/promise';
import { Shoal, Snapshot } from '../../embedded/index.ts';

test('the library takes typed arrays and text as vectors, and returns typed arrays', async () => {
  await using db = await Shoal.create();
  await db.run('CREATE TABLE t (e VECTOR(2))');
  await db.query('INSERT INTO t VALUES (?), (?)', [Float32Array.of(9, 0.1, 2).subarray(1), '[3, 4]']);
  const { rows, fields } = await db.query('SELECT e FROM t ORDER BY VEC_L2_DISTANCE(e, ?)', [Float32Array.of(3, 3)]);
  assert.deepEqual(rows, [{ e: Float32Array.of(3, 4) }, { e: Float32Array.of(0.1, 2) }]);
  assert.equal(fields[0]?.type, 'vector');
});

test('a VECTOR column created by Shoal 0.12.0 keeps its raw bytes until it is converted to the current vector type', async () => {
  const file = join(import.meta.dirname, '..', '..', '..', 'test', 'embedded', 'vectors-0.12.0.snapshot');
  await using db = await Shoal.create({ from: await Snapshot.load(file) });
  const values = async (): Promise<unknown[]> => (await db.query('SELECT e FROM t ORDER BY id')).rows.map(({ e }) => e);
  const packed = Buffer.from(Float32Array.of(1, 2, 3).buffer);
  await db.query('REPLACE INTO t VALUES (1, ?)', [packed]);
  await assert.rejects(db.run('ALTER TABLE t MODIFY e VECTOR(3)'), /5 bytes .* at row 3/);
  assert.deepEqual(await values(), [packed, Buffer.from('[4, 5, 6]'), Buffer.from('hello')]);
  await db.run('DELETE FROM t WHERE id = 3');
  await db.run('ALTER TABLE t MODIFY e VECTOR(3)');
  assert.deepEqual(await values(), [Float32Array.of(1, 2, 3), Float32Array.of(4, 5, 6)]);
});

test('an INSERT that mixes TO_VECTOR() values and binary vector parameters rejects a parameter with NaN', async () => {
  await using db = await Shoal.create();
  await db.run('CREATE TABLE t (e VECTOR(1))');
  await assert.rejects(db.query("INSERT INTO t VALUES (TO_VECTOR('[1]')), (?)", [Float32Array.of(Number.NaN)]), /NaN/);
});

test('EXPLAIN ANALYZE shows actual row counts when a vector search sorts a small table instead of using the index', async () => {
  await using db = await Shoal.create();
  await db.run("CREATE TABLE t (e VECTOR(1), VECTOR INDEX (e)); INSERT INTO t VALUES ('[1]'), ('[2]')");
  const { rows } = await db.query("EXPLAIN ANALYZE SELECT e FROM t ORDER BY VEC_L2_DISTANCE(e, '[1]') LIMIT 5");
  assert.match(String(rows[0]?.['EXPLAIN']), /Sort.*actual time=\S+ rows=2 /);
});

test('after adding a NOT NULL vector column, existing rows still have a zero vector when the schema is reloaded', async () => {
  await using db = await Shoal.create();
  await db.run('CREATE TABLE t (id INT); INSERT INTO t VALUES (1); ALTER TABLE t ADD e VECTOR(2) NOT NULL');
  await using copy = await Shoal.create({ from: await db.snapshot() });
  assert.deepEqual((await copy.query('SELECT e FROM t')).rows, [{ e: Float32Array.of(0, 0) }]);
});

test('a VECTOR column in an empty table from Shoal 0.13.0 returns text even if its first value is inserted as bytes', async () => {
  const file = join(import.meta.dirname, '..', '..', '..', 'test', 'embedded', 'vectors-0.13.0.snapshot');
  await using db = await Shoal.create({ from: await Snapshot.load(file) });
  await db.run('ALTER TABLE d.t MODIFY e VECTOR(1) NOT NULL, ADD f VECTOR(1)');
  const packed = Buffer.from(Float32Array.of(1).buffer);
  await db.query('INSERT INTO d.t VALUES (?, ?)', [packed, packed]);
  const client = await createConnection({ host: '127.0.0.1', port: (await db.listen(0)).port, user: 'root' });
  const [rows] = await client.query('SELECT e, f FROM d.t').finally(() => client.destroy());
  assert.deepEqual(rows, [{ e: '[1]', f: packed }]);
});
