/** Tests that one table, saved in the ways that people and programs save files, is always imported the same. */

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { gzipSync } from 'node:zlib';
import iconv from 'iconv-lite';
import { type ImportOptions, Shoal } from '../../embedded/index.ts';
import { CSV, FILES, imported, RECORDS } from './support.ts';

const TYPES = ['BIGINT', 'VARCHAR(255)', 'DECIMAL(18,2)', 'DATE', 'VARCHAR(255)'];
const ROWS = [
  ['1', 'Käse, alt', '1234.50', '2024-03-15', '01067'],
  ['2', 'tea', '0.75', '2023-02-01', '00150'],
];

let db: Shoal;

before(async () => {
  db = await Shoal.create();
});

after(() => db.close());

const VARIANTS: Readonly<Record<string, readonly [data: string | Uint8Array | URL, options?: ImportOptions]>> = {
  'a clean file': [CSV],
  'a byte-order mark, CRLF and no last line end': [`\ufeff${CSV.trimEnd().replaceAll('\n', '\r\n')}`],
  'CR line ends': [CSV.replaceAll('\n', '\r')],
  'mixed line ends and blank rows': [`${CSV.replace('\n', '\r\n  \n')},,,,\n\n`],
  'UTF-16 with a byte-order mark': [iconv.encode(CSV, 'utf-16be', { addBOM: true })],
  'UTF-16 without one': [iconv.encode(CSV, 'utf-16le'), { encoding: 'utf-16le' }],
  'Windows-1252': [iconv.encode(CSV, 'windows-1252')],
  'Mac OS Roman': [iconv.encode(CSV, 'macintosh'), { encoding: 'macintosh' }],
  gzip: [gzipSync(CSV)],
  'German Excel': [
    'sep=;\nid;name;price;day;zip\n1;Käse, alt;1.234,50;15.03.2024;01067\n2;tea;0,75;01.02.2023;00150\n',
  ],
  'tabs and US dates': [
    'id\tname\tprice\tday\tzip\n1\tKäse, alt\t1,234.50\t3/15/2024\t01067\n2\ttea\t.75\tFeb 1, 2023\t00150\n',
  ],
  'spaces after the separators': [CSV.replace(/,(?! )/g, ', ')],
  'trailing separators': [CSV.replaceAll('\n', ',\n')],
  'titles above the header': [`Stock report\nExported,2024-04-01\n\n${CSV}`],
  'comments above the header': [`# one, two, three, four, five, six\n# more\n${CSV}`],
  'units and totals': [`${CSV.replace('\n', '\n,,EUR,,\n')}Total,,1235.25,,\n`, { skipFirst: 1, skipLast: 1 }],
  'a JSON array': [`[\n${RECORDS.join(',\n')}\n]`],
  'JSON Lines': [`\ufeff${RECORDS.join('\r\n')}`],
  'wrapped JSON': [`{"count": 2, "items": [${RECORDS.join()}]}`],
  'a workbook': [pathToFileURL(join(FILES, 'items.xlsx'))],
};

for (const [name, [data, options]] of Object.entries(VARIANTS)) {
  test(`importing ${name} gives the expected columns, types and rows`, async () => {
    const { columns, types, rows } = await imported(db, data, options);
    assert.deepEqual(
      [columns.map((column) => column.name).join(), types, rows],
      ['id,name,price,day,zip', TYPES, ROWS],
    );
  });
}

test('imported times with UTC offsets still denote the same points in time', async () => {
  const times = ['2024-03-15T12:00:00-05:30', '2024-03-15T12:00:00+0200', '2024-03-15T12:00:00-00:00'];
  await db.import(Buffer.from(`at\n${times.join('\n')}\n`), { table: 'instants' });
  const { rows } = await db.query('SELECT CAST(UNIX_TIMESTAMP(at) AS SIGNED) AS seconds FROM instants');
  assert.deepEqual(
    rows,
    times.map((time) => ({ seconds: Date.parse(time) / 1000 })),
  );
});
