/** Tests that an import without options restores exactly the rows of an export, or that the export fails. */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { Connection } from 'mysql2/promise';
import { logIn } from '../../cli/shell/log-in.ts';
import { exportedChunks } from '../../cli/transfer/export.ts';
import type { CsvOptions } from '../../cli/transfer/export-csv.ts';
import { Shoal } from '../../embedded/index.ts';
import { quoteIdentifier } from '../../parser/index.ts';
import { fc } from '../support/fast-check.ts';

const FORMATS = ['csv', 'json', 'jsonl', 'parquet'] as const;
type Format = (typeof FORMATS)[number];

let db: Shoal;
let login: Parameters<typeof logIn>[0];

before(async () => {
  db = await Shoal.create();
  // This zone repeats an hour in autumn.
  await db.run("SET GLOBAL time_zone = 'Europe/Berlin'; SET time_zone = '+00:00', sql_mode = 'NO_AUTO_VALUE_ON_ZERO'");
  await db.run("CREATE USER reader IDENTIFIED BY 'secret'; GRANT SELECT ON test.* TO reader");
  const { port } = await db.listen();
  login = { host: '127.0.0.1', port, user: 'reader', password: 'secret', sslMode: 'DISABLED' };
});

after(() => db.close());

async function exported(source: string, format: Format, options: Partial<CsvOptions> = {}): Promise<Buffer> {
  const driver: Connection = await logIn(login, 'test');
  const observer = { signal: new AbortController().signal, warn: assert.fail, onRows: () => {} };
  const chunks: Buffer[] = [];
  try {
    for await (const chunk of exportedChunks(driver, source, format, { header: true, ...options }, observer))
      chunks.push(Buffer.from(chunk));
  } finally {
    driver.destroy();
  }
  return Buffer.concat(chunks);
}

/** A type, and the SQL expressions of its values. */
type ColumnKind = readonly [type: string, values: fc.Arbitrary<string>];
interface Column {
  readonly name: string;
  readonly type: string;
}

const literal = (text: string): string => `_utf8mb4 x'${Buffer.from(text).toString('hex')}'`;
const oneOf = (...texts: readonly string[]): fc.Arbitrary<string> => fc.constantFrom(...texts).map(literal);
const integer = (min: bigint, max: bigint): fc.Arbitrary<string> => fc.bigInt({ min, max }).map(String);
const decimal = (digits: number, scale: number): fc.Arbitrary<string> =>
  fc
    .bigInt({ min: 1n - 10n ** BigInt(digits), max: 10n ** BigInt(digits) - 1n })
    .map((value) => `'${value}e-${scale}'`);

const AWKWARD_TEXTS = [
  ...['', ' ', '\\N', '\\', '\\.', 'NULL', 'null', 'N/A', '"', '""', ',', ';', '|', '\t', '\n', '\r', '\r\n', '\0'],
  ...[
    '\ufeff',
    '\ufffd',
    '😀',
    'é',
    'Total',
    '# a',
    'a',
    'a;b',
    'a, b',
    '=1',
    '-1',
    '007',
    '1,5',
    '1.234',
    '0x41',
    'true',
  ],
  ...['01/02/2024', '2024-01-02', '[1]', '{'],
];
const awkwardText = fc.constantFrom(...AWKWARD_TEXTS);
const text = fc
  .oneof(
    { arbitrary: awkwardText, weight: 4 },
    fc.array(awkwardText, { maxLength: 4 }).map((parts) => parts.join('')),
    fc.string({ unit: 'binary', maxLength: 8 }),
  )
  .map(literal);
const bytes = fc
  .oneof(fc.uint8Array({ maxLength: 8 }), awkwardText)
  .map((value) => `x'${Buffer.from(value).toString('hex')}'`);
const moment = (min: string, max: string): fc.Arbitrary<string> =>
  fc
    .date({ min: new Date(min), max: new Date(max), noInvalidDate: true })
    .map((date) => `'${date.toISOString().replace('T', ' ').replace('Z', '017')}'`);
const anyMoment = moment('0001-01-01', '9999-12-30');
const zeroDate = oneOf('0000-00-00', '2020-02-00', '2020-00-00', '0000-01-01');
const finite = { noNaN: true, noDefaultInfinity: true };

const KINDS: readonly ColumnKind[] = [
  ['BOOLEAN', integer(-128n, 127n)],
  ['INT', integer(-(2n ** 31n), 2n ** 31n - 1n)],
  ['INT(5) ZEROFILL', integer(0n, 2n ** 32n - 1n)],
  ['BIGINT', integer(-(2n ** 63n), 2n ** 63n - 1n)],
  ['BIGINT UNSIGNED', integer(0n, 2n ** 64n - 1n)],
  ['DECIMAL(6,3)', decimal(6, 3)],
  ['DECIMAL(6,3) ZEROFILL', decimal(6, 3)],
  ['DECIMAL(65,30)', decimal(65, 30)],
  ['FLOAT', fc.float(finite).map((value) => value.toExponential())],
  ['FLOAT(9,3)', decimal(8, 3)],
  ['DOUBLE', fc.oneof(fc.double(finite), fc.constant(1e21)).map((value) => value.toExponential())],
  ['DOUBLE', oneOf('-0', '0', '5e-324')],
  ['DOUBLE(20,4)', decimal(19, 4)],
  ['BIT(1)', integer(0n, 1n)],
  ['BIT(64)', integer(0n, 2n ** 64n - 1n)],
  ['YEAR', fc.oneof(fc.constant('0'), integer(1901n, 2155n))],
  ['DATE', anyMoment],
  ['DATE', zeroDate],
  ['DATETIME', anyMoment],
  ['DATETIME(6)', fc.oneof(anyMoment, zeroDate, oneOf('2020-02-00 01:02:03.5'))],
  ['TIMESTAMP(6) NULL', moment('1970-01-02', '2038-01-18')],
  ['TIMESTAMP NULL', oneOf('2024-10-27 00:30:00', '2024-10-27 01:30:00', '1970-01-01 00:00:01')],
  ['TIMESTAMP NULL', oneOf('0000-00-00')],
  ['TIME(6)', oneOf('-838:59:59', '838:59:59', '00:00:00', '-00:00:00.5', '24:00:00.000001')],
  ['CHAR(40)', text],
  ['VARCHAR(40)', text],
  ['TEXT', text],
  ['TEXT CHARACTER SET latin1', text],
  ['TEXT CHARACTER SET utf16', text],
  ['BINARY(12)', bytes],
  ['VARBINARY(12)', bytes],
  ['BLOB', bytes],
  ["ENUM('2', '1', '', 'NULL', 'a,b', '\\\\N')", integer(1n, 6n)],
  ["SET('2', '1', 'x y')", integer(0n, 7n)],
  ['JSON', fc.json({ maxDepth: 2 }).map(literal)],
  [
    'JSON',
    oneOf('null', '""', '"null"', '"\\\\N"', 'true', '1.0', '18446744073709551615', '[1e300, "\\n"]', '"2024-01-02"'),
  ],
  ['GEOMETRY', fc.constantFrom('POINT(0, 0)', 'POINT(1.5, -2)', "ST_GeomFromText('LINESTRING(1 2, 3 4)', 4326)")],
  ['VECTOR(2)', oneOf('[0.1, -3e38]', '[0, 1.2345678]')],
  ['VECTOR(2) VECTOR FORMAT BINARY', fc.constantFrom("x'0000803f00000040'", "x'0000000000000000'")],
];
const NAMES = ['a', 'b', 'naïve', '2024', 'null', 'x;y', 'two  spaces', '# of items', 'a,"b"', 'Total'];

function tables(kinds: fc.Arbitrary<readonly ColumnKind[]>): fc.Arbitrary<readonly [Column[], string[][]]> {
  return kinds.chain((chosen) =>
    fc.tuple(
      fc
        .shuffledSubarray(NAMES, { minLength: chosen.length, maxLength: chosen.length })
        .map((names) => names.map((name, at) => ({ name, type: chosen[at]![0] }))),
      fc.array(fc.tuple(...chosen.map(([, values]) => fc.option(values, { nil: 'NULL', freq: 4 }))), { maxLength: 8 }),
    ),
  );
}

/** Returns the rows in a form that shows every stored bit. */
async function contents(table: string, columns: readonly Column[]): Promise<readonly (readonly unknown[])[]> {
  const items = columns.map(({ name, type }, at) => {
    const column = quoteIdentifier(name);
    const exact = /^(FLOAT|DOUBLE)/.test(type) ? `${column} * 1e0` : column;
    return `HEX(CAST(${exact} AS BINARY)) AS c${at}`;
  });
  return (await db.query(`SELECT ${items.join()} FROM ${table}`)).rows.map(Object.values);
}

/** Returns the error that the export must fail with, if the format cannot hold one of the values. */
function expectedRefusal(
  format: Format,
  columns: readonly Column[],
  rows: readonly (readonly unknown[])[],
): RegExp | undefined {
  const has = (type: RegExp, value: RegExp): boolean =>
    rows.some((row) =>
      columns.some(
        (column, at) => type.test(column.type) && value.test(Buffer.from(String(row[at] ?? ''), 'hex').toString()),
      ),
    );
  if (format === 'parquet' && has(/^(DATE|TIMESTAMP)/, /^\d{4}(-\d\d)?-00/)) return /Parquet cannot hold the date/;
  return format.startsWith('json') && has(/^JSON/, /^null$/) ? /JSON's null/ : undefined;
}

async function checkRoundTrips([columns, rows]: readonly [
  readonly Column[],
  readonly (readonly string[])[],
]): Promise<void> {
  const definitions = columns.map(({ name, type }) => `${quoteIdentifier(name)} ${type}`);
  await db.run(
    `DROP TABLE IF EXISTS original, copy; CREATE TABLE original (${definitions.join()}); CREATE TABLE copy LIKE original`,
  );
  if (rows.length > 0) await db.run(`INSERT INTO original VALUES ${rows.map((row) => `(${row.join()})`).join()}`);
  const expected = await contents('original', columns);
  for (const format of FORMATS) {
    const file = exported('original', format, { allowFormulas: true });
    const refusal = expectedRefusal(format, columns, expected);
    if (refusal !== undefined) {
      await assert.rejects(file, refusal);
      continue;
    }
    await db.import(await file, { table: 'copy', append: true, format });
    assert.deepEqual(await contents('copy', columns), expected, `${format}: ${format === 'parquet' ? '' : await file}`);
    await db.run('DELETE FROM copy');
  }
}

for (const [at, kind] of KINDS.entries()) {
  test(`a table with one ${kind[0]} column (${at}) is restored from every format`, () =>
    fc.assert(fc.asyncProperty(tables(fc.constant([kind])), checkRoundTrips), { numRuns: 3 }));
}

test('a table with any columns is restored from every format', () => {
  const kinds = fc.array(fc.oneof(fc.constantFrom(...KINDS), fc.constant<ColumnKind>(['TEXT', text])), {
    minLength: 2,
    maxLength: 5,
  });
  return fc.assert(fc.asyncProperty(tables(kinds), checkRoundTrips), { numRuns: 40 });
});

test('rows that look like a title, units, totals or another dialect are restored', async () => {
  const column = (name: string, type = 'TEXT'): Column => ({ name, type });
  const long = literal('x;y\n'.repeat(12_000));
  await checkRoundTrips([[column('v')], [["'a;b'"], ["'c;d'"], ["'e;f'"], ['NULL']]]);
  await checkRoundTrips([
    [column('a'), column('x;y')],
    [
      ["''", 'NULL'],
      ['NULL', literal('""')],
    ],
  ]);
  await checkRoundTrips([[column('t', 'TIME')], [["'838:59:59'"], ['0'], ['1']]]);
  await checkRoundTrips([[column('n', 'INT')], [['NULL'], ['1'], ['2']]]);
  await checkRoundTrips([[column('v')], [["'kg'"], ["'1'"], ["'2'"]]]);
  await checkRoundTrips([
    [column('a'), column('n', 'INT')],
    [
      ['NULL', 'NULL'],
      ["''", 'NULL'],
      ["'Total'", '3'],
    ],
  ]);
  await checkRoundTrips([[column('a'), column('n', 'DECIMAL(5,3)')], [["'1,5'", '1.234']]]);
  await checkRoundTrips([[column('n', 'INT'), column('a')], [1, 2, 3].map((n) => [String(n), long])]);
  await checkRoundTrips([[column('j', 'JSON')], [[literal(`${'['.repeat(100)}${']'.repeat(100)}`)]]]);
});

test('a table with generated, invisible and AUTO_INCREMENT columns is restored', async () => {
  await db.run(`CREATE TABLE mixed (id INT AUTO_INCREMENT KEY, a INT INVISIBLE, b INT AS (a + 1), c BLOB AS (CHAR(a)) STORED);
    INSERT INTO mixed (id, a) VALUES (0, 65)`);
  for (const format of FORMATS) {
    const file = await exported('mixed', format);
    await db.run('DELETE FROM mixed');
    await db.import(file, { table: 'mixed', append: true, format });
    assert.deepEqual((await db.query('SELECT id, a, b FROM mixed')).rows, [{ id: 0, a: 65, b: 66 }]);
  }
});

test('a new table gets NULL, the empty string and \\N from every format', async () => {
  const values = ['a', null, '', '\\N', null];
  await db.run('CREATE TABLE words (v TEXT)');
  for (const value of values) await db.query('INSERT INTO words VALUES (?)', [value]);
  for (const format of FORMATS) {
    await db.import(await exported('words', format), { table: `words_${format}` });
    assert.deepEqual((await db.query(`TABLE words_${format}`)).rows.flatMap(Object.values), values);
  }
});

test('the result of a query keeps all digits of a FLOAT, and the instant of a repeated local time', async () => {
  await db.run(`CREATE TABLE exact (f FLOAT, at TIMESTAMP);
    INSERT INTO exact VALUES (1.2345678, '2024-10-27 00:30'), (2, '2024-10-27 01:30')`);
  assert.equal(
    String(await exported('SELECT * FROM exact ORDER BY f DESC', 'csv')),
    'f,at\n2,2024-10-27 01:30:00+00:00\n1.2345678,2024-10-27 02:30:00\n',
  );
});

test('a CSV export stops at a formula, but not at a negative number or a telephone number', async () => {
  const csv = async (value: string, options?: Partial<CsvOptions>): Promise<string> =>
    String(await exported(`SELECT 'a' AS v UNION ALL SELECT ${literal(value)}`, 'csv', options));
  for (const formula of [
    '=1',
    '@SUM(A1)',
    '+A1',
    "-2+3+cmd|' /C x'!A0",
    '-E1',
    '+x1',
    '\t=1',
    '\n =1',
    '＝1',
    '-1*B2',
  ]) {
    await assert.rejects(csv(formula), /row 2 of column "v" has .* --spreadsheet, .* --allow-formulas$/);
    assert.ok((await csv(formula, { allowFormulas: true })).includes(formula));
    assert.ok((await csv(formula, { spreadsheet: true })).includes(`'${formula}`));
  }
  for (const harmless of [
    '-5',
    '-1.5e-3',
    '-1,234.50',
    '-5 %',
    '-$5',
    '-',
    '+49 (0)30 123-456',
    '+1.555.0100 ext. 12',
    '-01:30:00',
    'a=b',
  ])
    assert.ok((await csv(harmless)).includes(harmless));
  assert.match(String(await exported("SELECT '=1' AS v", 'jsonl')), /"=1"/);
});

test('a CSV export stops at a value that equals its text for NULL', async () => {
  await assert.rejects(
    exported("SELECT 'NA' AS v", 'csv', { null: 'NA' }),
    /row 1 of column "v" has "NA", which --null/,
  );
  assert.equal(String(await exported("SELECT NULL AS a, '' AS b", 'csv', { null: '\\N' })), 'a,b\n\\N,""\n');
});
