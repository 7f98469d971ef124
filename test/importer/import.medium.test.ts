/** Tests the types that `db.import()` chooses, and the files that it refuses. */

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { gzipSync } from 'node:zlib';
import iconv from 'iconv-lite';
import { type ImportOptions, Shoal, SqlError } from '../../embedded/index.ts';
import { CSV, FILES, imported, RECORDS, workbook } from './support.ts';

let db: Shoal;

before(async () => {
  db = await Shoal.create();
});

after(() => db.close());

async function refuses(data: string | Uint8Array, message: RegExp, options: ImportOptions = {}): Promise<void> {
  await assert.rejects(imported(db, data, options), { message });
  assert.deepEqual((await db.query('SHOW TABLES')).rows, []);
}

test('each column gets a type that holds its values exactly', async () => {
  const cases = [
    ['BIGINT', ['9223372036854775807', '-1']],
    ['DECIMAL(38,0)', ['9223372036854775808', '1']],
    ['BIGINT', ['1.2e3', '9.007199254740993e+15'], ['1200', '9007199254740993']],
    ['DOUBLE', ['0.30000000000000004', '1e-300']],
    ['DECIMAL(38,20)', ['0.12345678901234567891', '1'], ['0.12345678901234567891', '1.00000000000000000000']],
    ['BIGINT', ['1', 'N/A'], ['1', null]],
    ['BOOLEAN', ['TRUE', 'false'], ['1', '0']],
    ['TIME', ['100:00:01', '09:30:00']],
    ['DATETIME', ['1950-01-02T03:04:05+02:00', '2 Jan 2024 12:30 AM'], ['1950-01-02 01:04:05', '2024-01-02 00:30:00']],
    [
      'DATETIME(6)',
      ['2024-01-02T03:04:05.5Z', '2024-01-02'],
      ['2024-01-02 03:04:05.500000', '2024-01-02 00:00:00.000000'],
    ],
    ...[
      ['+4930123', '7'],
      ['12E3', '1'],
      ['192.168.100.200', '10.100.100.100'],
      ['2024-02-30', '2024-01-01'],
      ['1.2.10', '1.3.11'],
      ['NA', 'a\\b\tc'],
    ].map((values) => ['VARCHAR(255)', values] as const),
    ['TEXT', ['x'.repeat(256), '😀']],
  ] as const;
  const lines = [cases.map((_, at) => `c${at}`), ...[0, 1].map((row) => cases.map(([, values]) => values[row]))];
  const { types, rows } = await imported(db, lines.map((line) => `${line.join()}\n`).join(''));
  const found = cases.map((_, at) => [types[at], rows.map((row) => row[at])]);
  assert.deepEqual(
    found,
    cases.map((each) => [each[0], each.at(-1)]),
  );
});

test('quoted CSV fields are imported unchanged, and duplicate, empty or multi-line column names are repaired', async () => {
  const { columns, rows } = await imported(db, 'a,A,,"x\ny"\n" a ","b\r\n""c""",1,\\N\n');
  assert.deepEqual(
    columns.map(({ name }) => name),
    ['a', 'A_2', 'column_3', 'x y'],
  );
  assert.deepEqual(rows, [[' a ', 'b\r\n"c"', '1', null]]);
});

test('a first row with years or dates is detected as a header, but one with ordinary numbers is not', async () => {
  for (const [line, header] of [
    ['name,2020,2021', true],
    ['name,2024-01-01,2024-02-01', true],
    ['x,7,9', false],
  ] as const)
    assert.equal((await db.import(Buffer.from(`${line}\ny,1,2\n`), { table: 't', dryRun: true })).header, header);
});

test('the error for an ambiguous file names the option that resolves it', async () => {
  const dates = 'a,day\nx,01/01/2024\ny,01/02/2024\n';
  await refuses(dates, /^line 3: "01\/02\/2024" in column "day" .* \{ dateOrder: 'dmy' \} or \{ dateOrder: 'mdy' \}/);
  assert.equal((await imported(db, dates, { dateOrder: 'dmy' })).rows[1]?.[1], '2024-02-01');
  await refuses('a;n\nx;1.234\n', /^line 2: .* \{ decimal: 'point' \} or \{ decimal: 'comma' \}/);
  const { rows, notes } = await imported(db, 'm;n\n0,5;1.234\n');
  assert.deepEqual(rows, [['0.5', '1234']]);
  assert.match(notes.join(), /\{ decimal: 'comma' \}, like another column/);
  await refuses(`${CSV}Total,,1235.25,,\n`, /^line 4: .*totals.*\{ skipLast: 1 \}/);
  await refuses(CSV.replace('\n', '\n,,EUR,,\n'), /^line 2: .*units.*\{ skipFirst: 1 \}/);
  await refuses('{"a": [{"x": 1}], "b": [{"x": 2}]}', /several arrays .* option records/);
});

test('a damaged file is refused with its line and the cause', async () => {
  await refuses('', /the file is empty/);
  await refuses('a,b\n"x\ny",1\n2,3,4\n5,6\n', /^line 4: the row has 3 fields, but the first row has 2/);
  await refuses(CSV.slice(0, -18), /^line 3: the row has 3 fields.*allowShortRows/);
  await refuses('a,b\n1,2\n3,"x\n', /^line 3: a quoted field is not closed/);
  await refuses(Buffer.concat([Buffer.from('a\näöü\n'), Buffer.of(0xff, 10)]), /^line 3: the text is not valid utf-8/);
  await refuses(gzipSync(CSV).subarray(0, 60), /gzip data is damaged/);
  await refuses(`[${RECORDS[0]},\n`, /ends before its array is closed/);
  await refuses('{"a":1}\n{"a":NaN}\n', /^line 2: the record is not valid JSON/);
  await refuses('{"a":1,"a":2}', /the key "a" twice/);
  await refuses(`{"a":${'['.repeat(5000)}`, /nested more than 100 levels/);
  await refuses(CSV, /unknown option 'seperator'/, { seperator: ';' } as ImportOptions);
});

test('a JSON import preserves long numbers, empty strings and nested values', async () => {
  const { types, rows } = await imported(
    db,
    '{"id":9007199254740993,"s":"","j":{"a":[1]},"long":[0.12345678901234567891]}\n{"id":1,"j":"x\\"","late":true}',
  );
  assert.deepEqual(types, ['BIGINT', 'VARCHAR(255)', 'JSON', 'VARCHAR(255)', 'BOOLEAN']);
  assert.deepEqual(rows, [
    ['9007199254740993', '', '{"a": [1]}', '[0.12345678901234567891]', null],
    ['1', null, '"x\\""', null, '1'],
  ]);
});

test('dates of a workbook are converted, and oversized or damaged workbooks are refused', async () => {
  const cells = '<row><c s="1"><v>45366.5</v></c><c s="2"><v>1.5</v></c><c><v>19.989999999999998</v></c></row>';
  assert.deepEqual((await imported(db, workbook(cells))).rows, [['2024-03-15 12:00:00', '36:00:00', '19.99']]);
  assert.equal((await imported(db, workbook(cells, { is1904: true }))).rows[0]?.[0], '2028-03-16 12:00:00');
  await refuses(workbook(cells, { statedSize: 3 * 2 ** 30 }), /expands to 3221225472 bytes, above the limit/);
  await refuses(workbook(cells, { statedSize: 10 }), /workbook is damaged: too many bytes/);
  await refuses(workbook('<a>'.repeat(200)), /nested more than 100 levels/);
  await refuses(
    workbook('<row r="7"><c r="A7"><f>1+1</f></c></row>'),
    /^line 7: the formula in cell A7 has no saved result/,
  );
});

test("Parquet's lists, maps and structs become JSON", async () => {
  const { rows } = await imported(db, pathToFileURL(join(FILES, 'nested.parquet')));
  const point = '{"x": 4611686018427387905, "day": "2024-01-02", "grid": [[1.5], [], null]}';
  assert.deepEqual(rows, [
    ['["a", "ü\\""]', '{"k": 1}', point, '[{"raw": "/w==", "price": 1.25}, null]'],
    [null, '{}', null, '[]'],
    ['[]', null, '{"x": null, "day": null, "grid": null}', null],
  ]);
});

test('values are checked against explicit column types, and a failed import leaves no table', async () => {
  await refuses(CSV, /^line 3: .*DECIMAL\(8,1\), which would round "0.75"/, { types: { price: 'DECIMAL(8,1)' } });
  await refuses(`Title\n\n${CSV}`, /^line 4: Data too long for column 'name'/, { types: { name: 'CHAR(4)' } });
  await assert.rejects(
    imported(db, 'id\n1\n1\n', { primaryKey: ['id'] }),
    (error) => error instanceof SqlError && error.code === 'ER_DUP_ENTRY',
  );
  assert.equal((await db.import(Buffer.from(CSV), { table: 't', dryRun: true })).rowCount, 2);
  assert.deepEqual((await db.query('SHOW TABLES')).rows, []);
});

test('importing into an existing table needs the append option, and matches columns by name', async () => {
  await db.run('CREATE TABLE t (n INT AUTO_INCREMENT PRIMARY KEY, zip INT, Price CHAR(9), day DATE)');
  await assert.rejects(imported(db, CSV), { message: /already exists; add the rows with \{ append: true \}/ });
  await assert.rejects(imported(db, CSV, { append: true }), { message: /the table has no column "id"/ });
  await assert.rejects(imported(db, 'day\n2024-01-02 03:04\n', { append: true }), { message: /would lose the time/ });
  const { rows } = await imported(db, 'day;price;zip\n15.03.2024;1,50;01067\n', { append: true });
  assert.deepEqual(rows, [['2024-03-15', '1,50', '1067']]);
});

test('a leading row with a field for every column is never skipped as a title line', async () => {
  const { rowCount, notes } = await imported(db, 'term,meaning\na,one\n\nb,two\nc,N/A\n');
  assert.equal(rowCount, 3);
  assert.match(notes.join(), /Blank rows, such as the one above line 4/);
  assert.equal((await imported(db, 'term\na\n\nb\n7\n')).rowCount, 3);
  assert.equal((await imported(db, ',a,b\nx,one,two\ny,three,4\n')).rowCount, 2);
});

test('a line with only a quoted empty field is imported as a row, and skipped blank rows are reported', async () => {
  assert.deepEqual((await imported(db, 'v\n""\nx\n""\n')).rows, [[''], ['x'], ['']]);
  assert.deepEqual((await imported(db, 'v\n1\n""\n')).rows, [['1'], [null]]);
  assert.match((await imported(db, 'a,b\n1,2\n,\n')).notes.join(), /Blank rows at the end, such as line 3/);
  assert.deepEqual((await imported(db, 'v\n1\n')).notes, []);
});

test('if columns mix decimal points and decimal commas, the import keeps the commas as text or fails', async () => {
  assert.deepEqual((await imported(db, 'kg,ids\n0.5,"7,20"\n')).rows, [['0.5', '7,20']]);
  await refuses('kg;version\n0,5;7.20\n', /decimal commas, and another column decimal points/);
});

test('a UTF-8 or UTF-16 file that contains the replacement character U+FFFD is imported unchanged', async () => {
  for (const encoding of ['utf-8', 'utf-16le', 'utf-16be'])
    assert.deepEqual((await imported(db, iconv.encode('n,v\n1,caf\ufffd\n', encoding, { addBOM: true }))).rows, [
      ['1', 'caf\ufffd'],
    ]);
});

test('the text cells of a workbook stay text unless a type is given', async () => {
  const cells = ['1,20', 'TRUE', '13.1.2024'].map((text) => `<c t="inlineStr"><is><t>${text}</t></is></c>`);
  const file = workbook(`<row>${cells.join('')}</row>`);
  assert.deepEqual((await imported(db, file)).rows, [['1,20', 'TRUE', '13.1.2024']]);
  const { rows } = await imported(db, file, { types: { column_1: 'DOUBLE' }, dateOrder: 'dmy' });
  assert.deepEqual(rows, [['1.2', 'TRUE', '2024-01-13']]);
});

test('xlsx cell formats preserve leading zeros, and formatted dates are still recognized', async () => {
  for (const [format, value, expected] of [
    ['hh:mm', 45366.25, '2024-03-15 06:00:00'],
    ['hh:mm', 0.25, '06:00:00'],
    ['000\\-00\\-0000', 12345678, '012-34-5678'],
    ['[&lt;=99999]00000;00000-0000', 501, '00501'],
    ['0#" "##" "##', 12345, '01 23 45'],
    ['00.00', 5, '5'],
  ] as const) {
    const file = workbook(`<row><c s="3"><v>${value}</v></c></row>`, { format });
    assert.deepEqual((await imported(db, file, { header: false })).rows, [[expected]]);
  }
});

test('importing into a floating-point column refuses numbers that would lose digits', async () => {
  await refuses('v\n33554432\n33554433\n', /^line 3: .*would round "33554433"/, { types: { v: 'FLOAT' } });
  await refuses('v\n9007199254740993\n', /would round/, { types: { v: 'DOUBLE' } });
  assert.equal((await imported(db, 'v\n0.1\n1.2345678\n0.10000000149011612\n', { types: { v: 'FLOAT' } })).rowCount, 3);
});

test('hexadecimal values are decoded for binary columns', async () => {
  await db.run('CREATE TABLE t (b BLOB, bits BIT(9), s TEXT)');
  await db.import(Buffer.from('b,bits,s\n0xFE00,0x0101,0x41\n0x,,\n'), { table: 't', append: true });
  const { rows } = await db.query('SELECT HEX(b), HEX(bits), s FROM t');
  await db.run('DROP TABLE t');
  assert.deepEqual(rows.map(Object.values), [
    ['FE00', '101', '0x41'],
    ['', null, null],
  ]);
});

test('appending a file without a header skips invisible table columns and keeps empty fields in position', async () => {
  for (const file of ['5,,6\n', workbook('<row><c r="A1"><v>5</v></c><c r="C1"><v>6</v></c></row>')]) {
    await db.run('CREATE TABLE t (hidden INT INVISIBLE, a INT, b INT, c INT)');
    const { columns, rows } = await imported(db, file, { append: true, header: false });
    assert.deepEqual([columns.map(({ name }) => name).join(), rows], ['a,b,c', [['5', null, '6']]]);
  }
});

test('version numbers and lists stay text, unless an option asks for numbers', async () => {
  for (const values of [
    ['3.1', '3.10'],
    ['3,10', '3,1'],
    ['2', '2,2', '0'],
  ]) {
    const file = `id,v\n${values.map((value, i) => `${i},"${value}"\n`).join('')}`;
    const { rows, notes } = await imported(db, file);
    assert.deepEqual(
      rows.map(([, value]) => value),
      values,
    );
    assert.match(notes.join(), /is text/);
    for (const options of [
      { decimal: file.includes('.') ? 'point' : 'comma' },
      { types: { v: 'DECIMAL(5,2)' } },
    ] as const)
      assert.match((await imported(db, file, options)).rows[1]?.[1] ?? '', /^(3\.10|2\.20?)$/);
  }
  assert.deepEqual((await imported(db, 'v\n1\n1.0\n1.00\n2.5\n3.50\n')).types, ['DECIMAL(18,2)']);
});

test('the parts of a workbook may be in any folder', async () => {
  for (const folder of ['', 'a/b/']) {
    const file = workbook('<row><c><v>7</v></c></row>', { folder });
    assert.deepEqual((await imported(db, file, { header: false })).rows, [['7']]);
  }
});

test('quotes keep an empty string and \\N from being NULL in a text column, unless the option null names them', async () => {
  const file = 'a,b,n\n"",,""\n\\N,"\\N","\\N"\n"x""","",7\n';
  assert.deepEqual((await imported(db, file)).rows, [
    ['', null, null],
    [null, '\\N', null],
    ['x"', '', '7'],
  ]);
  assert.deepEqual((await imported(db, 'a,b\n"","x"\n', { null: [''] })).rows, [[null, 'x']]);
  assert.match((await imported(db, '"a","b"\n"","1"\n')).notes.join(), /quotes every field.* line 2 .* option null/);
  await db.run('CREATE TABLE t (j JSON, y YEAR, b BLOB, d DATE, s TEXT)');
  const { rows } = await imported(db, '"j","y","b","d","s"\n"","","","",""\n"1","2024","0x41","2024-01-02","x"\n', {
    append: true,
  });
  assert.deepEqual(rows, [
    [null, null, null, null, ''],
    ['1', '2024', 'A', '2024-01-02', 'x'],
  ]);
});

test('a row of totals is still refused in a file that quotes all of its text, and when rows are added', async () => {
  await refuses('"item","n"\n"tea",1\n"Total",1\n', /row of totals/);
  await db.run('CREATE TABLE t (item TEXT, n INT)');
  await assert.rejects(imported(db, 'item,n\ntea,1\nTotal,1\n', { append: true }), /row of totals/);
  await db.run('DROP TABLE t');
});

test('text that is not UTF-8 is Windows-1252, whatever characters it has', async () => {
  const values = ['UK–based', 'N°5', 'Jones‡', '€€', 'Þórður', 'Ó Súilleabháin', 'Jõeäär', 'café'];
  const { rows, encoding } = await imported(db, iconv.encode(`name\n${values.join('\n')}`, 'windows-1252'));
  assert.deepEqual([encoding, rows.flat()], ['windows-1252', values]);
  assert.deepEqual((await imported(db, iconv.encode('name\ncafé', 'windows-1252'))).rows, [['café']]);
});

test('the note on a legacy encoding starts with the words that a wrong choice garbles', async () => {
  const alike = [...'áéíóöúüÁÉÍÓÖÚÜ'].map((letter) => `x${letter}x\n`).join('');
  const file = iconv.encode(`name\n${alike}Győr\n`, 'windows-1250');
  assert.match((await imported(db, file)).notes.join(), /read as windows-1252, which gives "Gyõr", .* option encoding/);
  const { rows, notes } = await imported(db, file, { encoding: 'windows-1250' });
  assert.deepEqual(rows.at(-1), ['Győr']);
  assert.match(notes.join(), /read as windows-1250, which gives "Győr"/);
});

test('UTF-16 without a byte-order mark is refused with the option that reads it', async () => {
  for (const encoding of ['utf-16le', 'utf-16be'])
    await refuses(iconv.encode(CSV, encoding), /\{ encoding: 'utf-16le' \}/);
});
