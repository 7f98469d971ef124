/** Tests imports of files that are larger than the sample from which the column types are first derived. */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import iconv from 'iconv-lite';
import { Shoal } from '../../embedded/index.ts';
import { SAMPLE_CHARACTERS } from '../../importer/limits.ts';
import { imported } from './support.ts';

const PADDING = `a "long"\n${'text '.repeat(400)}`;
const QUOTED = `"${PADDING.replaceAll('"', '""')}"`;
const COUNT = Math.ceil((1.3 * SAMPLE_CHARACTERS) / PADDING.length);

let db: Shoal;

before(async () => {
  db = await Shoal.create();
});

after(() => db.close());

/** Every row takes two lines. */
function csv(usual: string, last: string): string {
  return `a,b,c,padding\r\n${`${usual},${QUOTED}\r\n`.repeat(COUNT)}${last},${QUOTED}\r\n`;
}

test('a value late in a large file widens the inferred type instead of being altered', async () => {
  const { types, rows, rowCount } = await imported(db, csv('1,2,2024-01-02', '1.25,007,2024-01-02 03:04:05'));
  assert.deepEqual(types, ['DECIMAL(18,2)', 'VARCHAR(255)', 'DATETIME', 'TEXT']);
  assert.deepEqual([rowCount, rows.length], [COUNT + 1, COUNT + 1]);
  assert.deepEqual(rows.at(-1), ['1.25', '007', '2024-01-02 03:04:05', PADDING]);
  assert.ok(rows.every((row) => row[3] === PADDING));
});

test('detection of the day and month order and of the encoding also uses values near the end of a large file', async () => {
  const { rows, encoding } = await imported(
    db,
    iconv.encode(csv('1,x,01/02/2024', '2,Käse,13/02/2024'), 'windows-1252'),
  );
  assert.deepEqual([encoding, rows[0]?.[2], rows.at(-1)?.[1]], ['windows-1252', '2024-02-01', 'Käse']);
});

test('a JSON key that first appears late in a large file becomes a column', async () => {
  const record = JSON.stringify({ text: PADDING });
  const { rows } = await imported(db, `[${`${record},`.repeat(COUNT)}{"late":1}]`);
  assert.deepEqual([rows.length, rows[0], rows.at(-1)], [COUNT + 1, [PADDING, null], [null, '1']]);
});

test('a multibyte encoding is read across the chunks of a large file', async () => {
  const name = 'これは日本語のテストです。東京の天気はいいですね';
  const file = iconv.encode(`id,name\n${`1,${name}\n`.repeat(6000)}`, 'shift_jis');
  const { rows } = await imported(db, file, { encoding: 'shift_jis' });
  assert.deepEqual([rows.length, new Set(rows.map(([, text]) => text))], [6000, new Set([name])]);
});

test('a file with 300 text columns is imported without exceeding the row size limit', async () => {
  const row = (text: string): string => `${Array.from({ length: 300 }, (_, at) => text + at).join()}\n`;
  assert.equal((await imported(db, row('name') + row('value'))).rows[0]?.[299], 'value299');
});

test('an import that fails or is cancelled near the end of the file leaves no new table and no new rows', async () => {
  const broken = Buffer.from(csv('1,2,3', '1,2,3,4'));
  await assert.rejects(db.import(broken, { table: 't' }), { line: 2 * COUNT + 2 });
  const cancellation = new AbortController();
  const onProgress = ({ share }: { readonly share: number }): void => void (share > 0.9 && cancellation.abort());
  const options = { table: 't', signal: cancellation.signal, onProgress };
  await assert.rejects(db.import(Buffer.from(csv('1,2,3', '1,2,3')), options), { name: 'AbortError' });
  assert.deepEqual((await db.query('SHOW TABLES')).rows, []);
  await db.run('CREATE TABLE t (a INT, b INT, c INT, padding TEXT); INSERT INTO t (a) VALUES (0)');
  await assert.rejects(db.import(broken, { table: 't', append: true }), { line: 2 * COUNT + 2 });
  assert.deepEqual((await db.query('SELECT a FROM t')).rows, [{ a: 0 }]);
});
