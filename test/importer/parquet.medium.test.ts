/** Tests that a Parquet import keeps or reports every value, reads its file once, and can be cancelled. */

import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { after, before, type TestContext, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { Shoal } from '../../embedded/index.ts';
import { UTC } from '../../engine/index.ts';
import { ParquetSource, streamParts } from '../../sql/execution/files/parquet/index.ts';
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
  const source = await ParquetSource.open('', streamParts({ sizeBytes: bytes.length, read, close: async () => {} }));
  offsets.length = 0;
  let row = 0;
  let readsAtFirstRow = 0;
  await source.rows({ targets: [undefined, undefined], zone: UTC, nullOutOfRange: false }).eachRow(({ fields }) => {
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
  await db.run('DROP TABLE t');
});

test('a duration is TIME if all of its values fit, and otherwise a number of the unit that a note names', async () => {
  const { types, rows, notes } = await imported(db, file('durations'));
  assert.deepEqual(types, ['TIME(6)', 'BIGINT']);
  assert.equal(rows.join(' '), '01:00:00.000000,777600000 -838:00:00.000000,5184000000');
  assert.match(notes.join(), /^Column "long" has its durations as numbers of milliseconds/);
  await assert.rejects(imported(db, file('durations'), { types: { long: 'TIME' } }), {
    message: /^row 2: column "long" cannot hold "1440:00:00.000000"/,
  });
});

test("DuckDB's intervals become TIME, milliseconds or ISO 8601", async () => {
  const { types, rows } = await imported(db, file('intervals'));
  assert.deepEqual(types, ['TIME(6)', 'BIGINT', 'VARCHAR(64)']);
  assert.deepEqual(rows, [
    ['01:30:00.000000', '5184000000', 'P1Y2M3DT4.5S'],
    ['48:00:00.250000', null, 'P0D'],
  ]);
  await assert.rejects(
    imported(db, file('intervals'), { types: { calendar: 'BIGINT' } }),
    /cannot hold "P1Y2M3DT4.5S"/,
  );
});

test('a period of any frequency becomes the start that pandas gives it', async () => {
  const { columns, rows, notes } = await imported(db, file('periods'));
  assert.equal(columns.length, 32);
  for (let at = 0; at < columns.length; at += 2) {
    const { name, type } = columns[at]!;
    assert.equal(type, /^[2A-Z]/.test(name) ? 'DATE' : 'DATETIME(6)', name);
    for (const row of rows)
      assert.equal(row[at], row[at + 1]?.slice(0, type === 'DATE' ? 10 : undefined) ?? null, name);
  }
  assert.match(notes.join(), /'M period': periods of the frequency M became their start/);
  const given = await imported(db, file('periods'), { types: { 'Y period': 'YEAR', 'M period': 'INT' } });
  assert.deepEqual([given.rows[0]?.[0], given.rows[0]?.[8]], ['2024', '649']);
});

test('the error for an infinite value names its column, its row and two options that work, also in a dry run', async () => {
  const message =
    /^row 2: column "ratio" cannot hold "Infinity"; .*\{ nullOutOfRange: true \}.*\{ types: \{"ratio":"LONGTEXT"\} \}/;
  for (const dryRun of [false, true]) {
    await assert.rejects(imported(db, file('infinite'), { dryRun }), { code: 'SHOAL_IMPORT', message });
    await assert.rejects(
      imported(db, file('infinite-dates'), { dryRun }),
      /row 1: column "moment" cannot hold "-infinity"/,
    );
  }
  const { rows, notes } = await imported(db, file('infinite'), { nullOutOfRange: true });
  assert.deepEqual(rows.flat(), ['0.5', null, null]);
  assert.match(notes.join(), /'ratio': values that the column cannot hold became NULL/);
  const asText = await imported(db, file('infinite'), { types: { ratio: 'LONGTEXT' } });
  assert.deepEqual(asText.rows.flat(), ['0.5', 'Infinity', '-Infinity']);
  const dates = await imported(db, file('infinite-dates'), { nullOutOfRange: true, types: { moment: 'LONGTEXT' } });
  assert.deepEqual(dates.rows.flat(), ['2024-02-29', '-infinity', null, null, '+012000-01-02 03:04:05.000000', null]);
});

test("DuckDB's variants become JSON, whether they are shredded or not", async () => {
  assert.deepEqual((await imported(db, file('variant'))).rows.flat(), [
    '{"a": 1, "b": ["x", null]}',
    '{"a": "ü", "c": {"d": [1.5]}}',
    '{"a": 2}',
    '"12345678901234567890.12"',
    '"2024-02-29"',
    'true',
    `"${'y'.repeat(70)}"`,
    '[-9007199254740993]',
    '"2024-01-02 03:04:05.000000"',
  ]);
});

test('a folder of partitions becomes one table, with a column for each key', async () => {
  const pandas = await imported(db, pathToFileURL(join(FILES, 'pandas-folder')));
  assert.equal(
    pandas.columns.map(({ name, type }) => `${name} ${type}`).join(),
    'id BIGINT,wait BIGINT,year BIGINT,city VARCHAR(255)',
  );
  assert.deepEqual(pandas.rows, [
    ['1', '3600', '2023', 'São Paulo'],
    ['2', '5184000', '2024', 'a/b=c'],
    ['3', null, '2024', null],
  ]);
  const duckdb = await imported(db, pathToFileURL(join(FILES, 'duckdb-folder')));
  assert.deepEqual(duckdb.types, ['INT', 'DATE', 'BOOLEAN', 'VARCHAR(255)']);
  assert.deepEqual(duckdb.rows, [
    ['1', '2024-02-29', '1', '01'],
    ['2', null, '0', 'NULL'],
  ]);
});

function folderOf(context: TestContext, files: Readonly<Record<string, Buffer | string>>): URL {
  const folder = mkdtempSync(join(tmpdir(), 'shoal-partitions-'));
  context.after(() => rmSync(folder, { recursive: true }));
  for (const [path, contents] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), contents);
  }
  return pathToFileURL(folder);
}

test("the files of a folder are matched by their columns' names, and markers are ignored", async (context) => {
  const files = { 'a.parquet': file('range-index'), 'k=1/b': file('durations'), _SUCCESS: '', '.a.parquet.crc': 'x' };
  const { columns, rows, notes } = await imported(db, folderOf(context, files));
  assert.equal(columns.map(({ name }) => name).join(), 'short,long,k,v,year');
  assert.deepEqual([rows.length, rows[0]?.slice(2), rows[2]], [4, ['1', null, null], [null, null, null, '7', '2020']]);
  assert.match(notes.join(), /'v': some files lack it/);
});

test('a folder that cannot be imported whole leaves no table, and the error names the file', async (context) => {
  const refuses = (files: Readonly<Record<string, Buffer | string>>, message: RegExp, options = {}): Promise<void> =>
    assert.rejects(imported(db, folderOf(context, { a: file('range-index'), ...files }), options), { message });
  await refuses({ 'notes.txt': 'some text, not Parquet' }, /'notes.txt' cannot be read as Parquet/);
  await refuses({ 'k=1/b': file('infinite') }, /^row 2 of k=1\/b: column "ratio" cannot hold/);
  await refuses({ b: file('durations') }, /^row 2 of b: Out of range value for column 'long'/, {
    types: { long: 'INT' },
  });
  await refuses({ b: file('variant') }, /"v" is BIGINT in one file and JSON in another/);
  await refuses({ '_delta_log/0.json': '{}' }, /Delta Lake/);
  await assert.rejects(imported(db, folderOf(context, {})), /the folder has no files/);
  assert.deepEqual((await db.query('SHOW TABLES')).rows, []);
});
