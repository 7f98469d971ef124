import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../../../base/index.ts';
import { parseVector, vectorText } from '../../../engine/index.ts';
import { rowsOf, startSqlServer } from '../session/sql-server.ts';

test('the text of a vector preserves every finite float', () => {
  const floats = new Float32Array(new SeededRandom(1).bytes(40_000).slice().buffer).filter(Number.isFinite).with(0, -0);
  const packed = new Uint8Array(floats.buffer);
  assert.deepEqual(parseVector(vectorText(packed)), packed);
});

test('both protocols return text, or packed floats if shoal_vector_format is BINARY', async (t) => {
  const server = await startSqlServer();
  t.after(() => server.close());
  const client = await server.connect();
  // The bytes of the first vector are valid UTF-8, and those of the second are not.
  const packed = [
    [2, 0],
    [1, -0.1],
  ].map((elements) => Buffer.from(new Float32Array(elements).buffer));
  await client.query('CREATE DATABASE d');
  await client.query('CREATE TABLE d.t (id INT PRIMARY KEY, e VECTOR(2))');
  await client.execute('INSERT INTO d.t VALUES (0, ?), (1, ?)', packed);
  for (const [format, values] of Object.entries({ TEXT: ['[2,0]', '[1,-0.1]'], BINARY: packed })) {
    await client.query(`SET shoal_vector_format = ${format}`);
    for (const [id, e] of values.entries()) {
      assert.deepEqual(await rowsOf(client, `SELECT e FROM d.t WHERE id = ${id}`), [{ e }]);
      assert.deepEqual((await client.execute('SELECT e FROM d.t WHERE e = ?', [packed[id]!]))[0], [{ e }]);
    }
  }
});
