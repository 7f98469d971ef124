/** Tests that a Parquet import keeps or reports every value, reads its file once, and can be cancelled. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Shoal } from '../../embedded/index.ts';
import { UTC } from '../../engine/index.ts';
import { ParquetSource } from '../../sql/execution/files/parquet/index.ts';
import { FILES, imported } from './support.ts';

let db: Shoal;

before(async () => {
  db = await Shoal.create();
});

after(() => db.close());

const file = (name: string): Buffer => readFileSync(join(FILES, `${name}.parquet`));

test('a Parquet import reports every value that conversion changes, also in a dry run', async () => {
  const { rows, notes } = await imported(db, file('changed'));
  assert.deepEqual(rows[0], [null, '1970-01-01 00:00:01.000000', '["98765432109876543210.98", 0.25]', 'x'.repeat(700)]);
  const expected = /'ratio': NaN became NULL.*'at': nanoseconds were cut.*'sums': numbers .* became strings/;
  assert.match(notes.join(), expected);
  assert.match((await db.import(file('changed'), { table: 't', dryRun: true })).notes.join(), expected);
});

test('the index of a pandas data frame is imported, or reported as omitted if the table has no column for it', async () => {
  assert.equal((await imported(db, file('date-index'))).rows.join(' '), '7,2024-02-28 8,2024-02-29');
  assert.equal((await imported(db, file('range-index'))).rows.join(' '), '7,2020 8,2025');
  await db.run('CREATE TABLE t (v INT)');
  const { notes } = await imported(db, file('date-index'), { append: true });
  assert.match(notes.join(), /'__index_level_0__': it was left out/);
});

test('a large row group is read page by page, and no page twice', async () => {
  const bytes = file('one-group');
  const offsets: number[] = [];
  const read = async (offset: number, length: number): Promise<Uint8Array> => {
    offsets.push(offset);
    return bytes.subarray(offset, offset + length);
  };
  const source = await ParquetSource.open('', { sizeBytes: bytes.length, read, close: async () => {} });
  await source.setTargetTypes([undefined, undefined], UTC);
  let row = 0;
  let readsAtFirstRow = 0;
  await source.eachRow(({ fields }) => {
    readsAtFirstRow ||= offsets.length;
    assert.deepEqual(fields, [row % 5 === 0 ? null : `w${row % 7}`, `[${Array(row % 4).fill(row % 3)}]`]);
    row++;
    return undefined;
  });
  assert.equal(row, 30_000);
  assert.equal(new Set(offsets).size, offsets.length);
  assert.ok(readsAtFirstRow < offsets.length / 2);
});

test('cancelling an import after its whole file was sent to the server still leaves no rows', async () => {
  await db.run(`CREATE TABLE t (v INT, year INT);
    CREATE TRIGGER waits BEFORE INSERT ON t FOR EACH ROW DO GET_LOCK('loading', 0), GET_LOCK('held', 20);
    DO GET_LOCK('held', 0)`);
  const cancellation = new AbortController();
  const running = db.import(file('range-index'), { table: 't', append: true, signal: cancellation.signal });
  while ((await db.query("SELECT SLEEP(0.01) FROM DUAL WHERE IS_FREE_LOCK('loading')")).rows.length > 0);
  cancellation.abort();
  await assert.rejects(running, { name: 'AbortError' });
  assert.deepEqual((await db.query('TABLE t')).rows, []);
});
