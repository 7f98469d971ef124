import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../../base/index.ts';
import { type ParseOptions, parse } from '../../parser/parse.ts';
import type { LiteralInsertRows } from '../../parser/plain-rows.ts';
import { mode } from './support.ts';

const PLAIN = [
  ...[
    '0',
    '007',
    '-12',
    '999999999999999',
    '9007199254740993',
    '18446744073709551615',
    '18446744073709551616',
    '1.50',
    '-0.5',
    '3.',
    '1e5',
    '-2.5E-10',
    '1.e+3',
  ],
  ...["''", "'a''b'", "'é\\n'", "'\xff\xfe'", "'),('", "'a\\\\'", "_binary 'x'", "_binary'\xff'"],
  ...['NULL', 'null', 'TRUE', 'false', '0x1F', '0xabc', "x'00ff'", "X''"],
  ...['Null', 'DEFAULT', 'default', '"a""b"', "DATE '2020-01-02'", "time'1:2'", "TIMESTAMP 'é'", 'CURRENT_TIMESTAMP'],
  ...['NOW()', 'uuid()', 'uuid_to_bin(UUID(), 1)', "UNHEX( '0a' )", "concat('a', -1, null)", "from_base64('')"],
  ...["json_object('a', JSON_ARRAY(1, true))", "ST_GeomFromText('POINT(1 2)', 4326)", 'from_unixtime(1.5)'],
  ...["str_to_date('1', '%d')", 'json_array()', 'concat()', 'unhex(1, 2)'],
];
const OTHER = [
  ...[
    '1e999',
    '1e',
    '1a',
    '1 2',
    '.5',
    '- 1',
    '--1',
    '-x',
    '-0x1',
    '+1',
    '1+1',
    '0x',
    '0xg',
    '0b1',
    '1.2.3',
    'nullif(1,2)',
  ],
  ...[
    "'a' 'b'",
    "'a\\'b'",
    "'a",
    "x'1'",
    "x'zz'",
    "_binaryx 'a'",
    "_latin1'a'",
    '_binary 0x1',
    "N'a'",
    "'a' COLLATE utf8mb4_bin",
  ],
  ...['now(3)', "now('a')", 'now ()', 'now( )', 'now', 'uuid', 'uuid(', 'concat(default)', 'concat(1,)', 'default(a)'],
  ...['current_timestamp(3)', 'date', "date 'a' 'b'", 'date(1)', 'nullé', 'null$', 'uuid().a', 'unhex(a)', 'true.a'],
  ...['?', '@a', '(1)', '/* c */ 1', '1 -- c\n', '', ';', ')', '1,2'],
];
const ENDS = ['', ';', ' AS n ON DUPLICATE KEY UPDATE a = VALUES(a)', ',', ' (1)', ', (', ' x y'];
const BEGINNINGS = [
  'INSERT INTO t VALUES',
  'replace t (value, b) value ',
  'INSERT INTO value VALUES\n',
  'INSERT t SELECT value',
];

/** Checks that each value returned without an AST node equals the value in its node. */
function checkValues(plain: LiteralInsertRows): void {
  for (let at = 0; at < plain.count; at++) {
    const values = plain.values(at);
    const expected = plain.row(at).map((node, i) => {
      const mayBeBare = node.kind === 'integer' || (node.kind === 'string' && node.bytes === undefined);
      return mayBeBare && typeof values[i] !== 'object' ? node.value : node;
    });
    assert.deepEqual(values, expected);
  }
}

/** Returns the AST with all rows, or the error, and the number of rows that the fast path skipped. */
function outcome(text: Buffer, options: ParseOptions): { readonly found: unknown; readonly passed: number } {
  try {
    const statement = parse(text, options);
    if (statement.kind !== 'insert' || statement.source.kind !== 'rows') return { found: statement, passed: 0 };
    const { plain, rows } = statement.source;
    const first = Array.from({ length: plain?.count ?? 0 }, (_, at) => plain?.row(at));
    if (plain !== undefined) checkValues(plain);
    return { found: { ...statement, source: [...first, ...rows] }, passed: first.length };
  } catch (error) {
    return { found: String(error), passed: 0 };
  }
}

test('the fast path for literal rows gives the same AST or error as the full grammar', () => {
  const random = new SeededRandom(1);
  const pick = (texts: readonly string[]): string => texts[random.below(texts.length)]!;
  const blank = (): string => pick(['', '', ' ', '\r\n\t']);
  let passed = 0;
  for (let round = 0; round < 3000; round++) {
    const value = (): string => blank() + pick(random.below(30) === 0 ? OTHER : PLAIN) + blank();
    const rows = Array.from({ length: 6 + random.below(12) }, () => `${blank()}(${value()},${value()})${blank()}`);
    const sql = pick(BEGINNINGS) + rows.join(',') + pick(round % 2 === 0 ? ENDS : ['']);
    const text = Buffer.from(sql, round % 3 === 0 ? 'latin1' : 'utf8');
    const options = {
      sqlMode: mode({ noBackslashEscapes: round % 5 === 0, ansiQuotes: round % 7 === 0 }),
      acceptsParameters: false,
    };
    const quick = outcome(text, { ...options, passesPlainRows: true });
    assert.deepEqual(quick.found, outcome(text, options).found, sql);
    passed += quick.passed;
  }
  assert.ok(passed > 5000, `${passed} rows were passed over`);
});

test('every kind of literal in the INSERT statements of a dump is parsed by the fast path for VALUES rows', () => {
  const sql = `INSERT INTO t VALUES ${PLAIN.map((value) => `(${value})`).join(',')}`;
  assert.equal(outcome(Buffer.from(sql), { acceptsParameters: false, passesPlainRows: true }).passed, PLAIN.length);
});
