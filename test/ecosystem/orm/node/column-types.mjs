/** A table with every column type, and the comparison of its rows, for the programs that use SQL over HTTP. */

import assert from 'node:assert/strict';
import { inspect, isDeepStrictEqual } from 'node:util';

const ALL_BYTES = Buffer.from(Array.from({ length: 256 }, (_, byte) => byte));
const NO_BYTES = Buffer.alloc(0);
const TEXT = 'Grüße, 世界 😀 \' " \\ ? :name \0\n\r\t\x1a';

/** Returns a point in MySQL's storage format: the SRID 0, and then little-endian WKB. */
function point(x, y) {
  const bytes = Buffer.alloc(25);
  bytes.set([1, 1], 4);
  bytes.writeDoubleLE(x, 9);
  bytes.writeDoubleLE(y, 17);
  return bytes;
}

/** Each column's type and two values, in the form in which the HTTP driver returns them. */
export const COLUMNS = {
  flag: ['boolean', 0, 1],
  i8: ['tinyint', -128, 127],
  u8: ['tinyint unsigned', 0, 255],
  i16: ['smallint', -32768, 32767],
  u16: ['smallint unsigned', 0, 65535],
  i24: ['mediumint', -8388608, 8388607],
  u24: ['mediumint unsigned', 0, 16777215],
  i32: ['int', -2147483648, 2147483647],
  u32: ['int unsigned', 0, 4294967295],
  i64: ['bigint', '-9223372036854775808', '9223372036854775807'],
  u64: ['bigint unsigned', '0', '18446744073709551615'],
  f32: ['float', -1.25, 3.4e38],
  f64: ['double', -2.2250738585072014e-308, Number.MAX_VALUE],
  exact: ['decimal(65,30)', `-0.${'0'.repeat(29)}1`, `${'9'.repeat(35)}.${'9'.repeat(30)}`],
  bits: ['bit(64)', Buffer.alloc(8), Buffer.alloc(8, 255)],
  era: ['year', 1901, 2155],
  day: ['date', '1000-01-01', '9999-12-31'],
  clock: ['time(3)', '00:00:00.001', '23:59:59.999'],
  span: ['time(6)', '-838:59:58.999999', '838:59:59.000000'],
  moment: ['datetime(6)', '1000-01-01 00:00:00.000001', '9999-12-31 23:59:59.999999'],
  stamp: ['timestamp(3)', '1970-01-02 00:00:00.001', '2038-01-18 03:14:07.999'],
  letters: ['char(3)', '', 'é世😀'],
  words: ['varchar(100)', '', TEXT],
  latin: ['varchar(10) charset latin1', '', 'Grüße €'],
  cased: ['varchar(100) collate utf8mb4_bin', '', TEXT],
  text8: ['tinytext', '', TEXT],
  text16: ['text', '', TEXT.repeat(10)],
  text24: ['mediumtext', '', TEXT.repeat(2000)],
  text32: ['longtext', '', TEXT],
  padded: ['binary(4)', Buffer.alloc(4), Buffer.from([0xfb, 0, 0x27, 0xff])],
  bytes: ['varbinary(256)', NO_BYTES, ALL_BYTES],
  blob8: ['tinyblob', NO_BYTES, ALL_BYTES.subarray(1)],
  blob16: ['blob', NO_BYTES, ALL_BYTES],
  blob24: ['mediumblob', NO_BYTES, Buffer.alloc(70_000, ALL_BYTES)],
  blob32: ['longblob', NO_BYTES, ALL_BYTES],
  choice: ["enum('plain','süß')", 'plain', 'süß'],
  choices: ["set('a','ß')", '', 'a,ß'],
  doc: ['json', [], { '😀': [TEXT, null, true, -1.5, { deep: 2 ** 53 - 1 }] }],
  place: ['point', point(0, 0), point(-1.5, 2)],
  shape: ['geometry', point(0, 0), point(3, 4)],
  embedding: ['vector(2)', '[0,0]', '[-1.5,2]'],
};

/** Returns an object with the result of `valueFor(name, column)` for each column. */
export function mapColumns(valueFor) {
  return Object.fromEntries(Object.entries(COLUMNS).map(([name, column]) => [name, valueFor(name, column)]));
}

/** Returns a row of low values, one of high values and one of NULLs. `conversions` has functions by column name. */
export function sampleRows(conversions = {}) {
  const row = (at) => mapColumns((name, column) => (name in conversions ? conversions[name](column[at]) : column[at]));
  return [row(1), row(2), mapColumns(() => null)].map((values, id) => ({ id, ...values }));
}

export const utcDate = (text) => new Date(`${text.replace(' ', 'T')}Z`);

/** mysql2 parses geometries, whereas the HTTP driver returns their bytes. */
const parsePoint = (bytes) => ({ x: bytes.readDoubleLE(9), y: bytes.readDoubleLE(17) });
export const PARSED_GEOMETRIES = { place: parsePoint, shape: parsePoint };

/** These options make mysql2 return BIGINT values as the HTTP driver does. */
export const BIGINT_AS_STRING = { supportBigNumbers: true, bigNumberStrings: true };

/** Compares rows strictly, except that a Buffer equals a Uint8Array. A failure names each column that differs. */
export function assertRows(actual, expected, label) {
  const plain = (value) => (Buffer.isBuffer(value) ? new Uint8Array(value) : value);
  const show = (value) => inspect(value, { maxArrayLength: 8, maxStringLength: 80, breakLength: Infinity });
  assert.equal(actual.length, expected.length, label);
  const differences = expected.flatMap((row, at) =>
    Object.keys({ ...row, ...actual[at] })
      .filter((name) => !isDeepStrictEqual(plain(actual[at][name]), plain(row[name])))
      .map((name) => `${name} of row ${at} is ${show(actual[at][name])} instead of ${show(row[name])}`),
  );
  assert.ok(differences.length === 0, [label, ...differences].join('\n'));
}
