import assert from 'node:assert/strict';
import test from 'node:test';
import { Normalizer } from '../../parser/normalize.ts';
import { parse } from '../../parser/parse.ts';
import { mode, mysqlStatements } from './support.ts';

const PLAIN = mode({});

function skeleton(sql: string, changes = {}): string | undefined {
  const key = new Normalizer().normalize(Buffer.from(sql), mode(changes));
  return key === undefined
    ? undefined
    : Buffer.from(key.copyNormalizedBytes()).toString('latin1').replaceAll('\x01', '_');
}

function values(sql: string): unknown[] {
  const key = new Normalizer().normalize(Buffer.from(sql), PLAIN);
  assert.ok(key !== undefined, sql);
  return Array.from({ length: key.literals.count }, (_, slot) => key.literals.value(slot));
}

test('normalization replaces literals with placeholders', () => {
  assert.equal(skeleton('SELECT a FROM t WHERE id=12345'), 'SELECT a FROM t WHERE id=_');
  assert.equal(
    skeleton("UPDATE t SET a = 'x', b=-1.5 WHERE c IN (1,2) AND d > 1e5"),
    'UPDATE t SET a = _, b=-_ WHERE c IN (__) AND d > _',
  );
  assert.equal(skeleton('DELETE FROM t WHERE a = 9223372036854775808'), 'DELETE FROM t WHERE a = _');
  assert.equal(
    skeleton("INSERT INTO t (a) VALUES (1, NULL), ('x', DEFAULT)"),
    'INSERT INTO t (a) VALUES (_, _), (_, DEFAULT)',
  );
  assert.equal(skeleton('SELECT a FROM t LIMIT 5'), 'SELECT a FROM t LIMIT _');
  assert.deepEqual(values("SELECT a FROM t WHERE b = 'it''s\\n' AND c = 9007199254740993 AND d = 1.50 AND e = .5e1"), [
    "it's\n",
    9007199254740993n,
    '1.50',
    5,
  ]);
});

test('normalization keeps the literals that cannot be parameters', () => {
  for (const sql of [
    'SELECT a FROM t GROUP BY 1 ORDER BY 2',
    "SELECT a FROM t WHERE b = DATE '2020-01-01'",
    "SELECT a FROM t WHERE b->'$.x' = c",
    'SELECT a1, t.1b, `x1` FROM t1 WHERE a1 = b2',
    "SELECT a FROM t WHERE a LIKE b ESCAPE '|'",
    'SELECT NULL, (TRUE) FROM t WHERE a IS NULL AND b = ? ORDER BY FIELD(a, 1, (SELECT 2 FROM u WHERE c = 3))',
    'SELECT a FROM t WHERE a = 0x41 AND b = @v1 AND c = @@x1',
  ]) {
    assert.equal(skeleton(sql), sql);
  }
});

test('an IN list of one kind of literal is padded to a power of two, except in a select list', () => {
  assert.equal(skeleton('DELETE FROM t WHERE a IN ( 1,2, 3 )'), 'DELETE FROM t WHERE a IN (____)');
  assert.equal(
    skeleton("DELETE FROM t WHERE a NOT IN('a', 'b', 'c', 'd', 'e')"),
    'DELETE FROM t WHERE a NOT IN(________)',
  );
  for (const [list, expected] of [
    ['1', '_'],
    ["1, 2, 'c'", '_, _, _'],
    ['1, 2, 3 + 4', '_, _, _ + _'],
    ['1, 2, 3a', '_, _, 3a'],
  ])
    assert.equal(skeleton(`DELETE FROM t WHERE a IN (${list})`), `DELETE FROM t WHERE a IN (${expected})`);
  assert.equal(
    skeleton('SELECT (SELECT a FROM t WHERE a IN (1,2, 3))'),
    'SELECT (SELECT a FROM t WHERE a IN (_,_, _))',
  );
});

test('comments do not change the normalized statement', () => {
  assert.equal(
    skeleton('SELECT a FROM t /* traceparent=1 */WHERE b = 1 -- x'),
    skeleton('SELECT a FROM t WHERE b = 1 '),
  );
});

test('statements that the normalizer does not support get no plan cache key', () => {
  for (const sql of [
    'CREATE TABLE t (a INT)',
    'SET a = 1',
    '-- SELECT',
    '/* a */ # b\nSET a = 1',
    'SELECT 1 /*! + 1 */',
    "SELECT a FROM t WHERE b = _latin1'x'",
    "SELECT a FROM t WHERE b = N'x'",
    "SELECT a FROM t WHERE b = 'a' 'b'",
    "SELECT a FROM t WHERE b = 'open",
    'SELECT a FROM t WHERE (b = 1',
    "SELECT a FROM t INTO OUTFILE 'x'",
    "SELECT @'x'",
    'SELECT a FROM t as /* b */ OF TIMESTAMP NOW()',
    'SELECT a FROM t WHERE b = \x01',
    `SELECT a FROM t WHERE b = '${'x'.repeat(70_000)}'`,
  ]) {
    assert.equal(skeleton(sql), undefined, sql.slice(0, 100));
  }
});

test('a plan cache key includes optimizer hints, and omits leading comments', () => {
  assert.equal(
    skeleton('-- a\n# b\nSELECT /*+ A(1) */ a FROM t WHERE b = 1'),
    'SELECT /*+ A(1) */ a FROM t WHERE b = _',
  );
});

test('the normalizer follows ANSI_QUOTES and NO_BACKSLASH_ESCAPES', () => {
  assert.equal(skeleton('SELECT a FROM t WHERE b = "x"'), 'SELECT a FROM t WHERE b = _');
  assert.equal(skeleton('SELECT a FROM t WHERE b = "x"', { ansiQuotes: true }), 'SELECT a FROM t WHERE b = "x"');
  assert.equal(
    skeleton("SELECT a FROM t WHERE b = 'x\\' AND c = 1", { noBackslashEscapes: true }),
    'SELECT a FROM t WHERE b = _ AND c = _',
  );
});

test('the normalizer stops at the first semicolon outside quotes, and can resume after it', () => {
  const text = Buffer.from("SELECT a FROM t WHERE b = ';'; SELECT 2");
  const normalizer = new Normalizer();
  const first = normalizer.normalize(text, PLAIN);
  assert.equal(first?.end, 29);
  assert.equal(first?.next, 31);
  const second = normalizer.normalize(text, PLAIN, 30);
  assert.equal(Buffer.from(second?.copyNormalizedBytes() ?? []).toString(), ' SELECT \x01');
});

function slotsOf(node: unknown, found: Map<number, unknown>): void {
  if (node === null || typeof node !== 'object' || node instanceof Uint8Array) return;
  if ('slot' in node && typeof node.slot === 'number' && node.slot >= 0) {
    assert.ok(!found.has(node.slot), `slot ${node.slot} twice`);
    const value = 'value' in node ? node.value : 'text' in node ? node.text : null;
    found.set(node.slot, typeof value === 'boolean' ? Number(value) : value);
  }
  for (const child of Object.values(node)) slotsOf(child, found);
}

test('the parser gives a slot to at most one literal, which has the value that the normalizer extracted', () => {
  const normalizer = new Normalizer();
  let [cached, slots] = [0, 0];
  for (const sql of mysqlStatements()) {
    const bytes = Buffer.from(sql);
    const key = normalizer.normalize(bytes, PLAIN);
    if (key === undefined) continue;
    cached++;
    const found = new Map<number, unknown>();
    slotsOf(parse(bytes, { literalSlots: key.literals }), found);
    slots += found.size;
    for (const [slot, value] of found) assert.equal(value, key.literals.value(slot), sql);
  }
  assert.ok(cached > 60 && slots > cached);
});

test('normalized statements match only if all bytes other than literal values are equal', () => {
  const normalizer = new Normalizer();
  const first =
    normalizer.normalize(Buffer.from('SELECT a FROM t WHERE b = 1'), PLAIN)?.copyNormalizedBytes() ?? new Uint8Array();
  const same = normalizer.normalize(Buffer.from('SELECT a FROM t WHERE b = 777'), PLAIN);
  assert.equal(same?.matches(first), true);
  for (const other of [
    'SELECT a FROM t WHERE c = 1',
    'SELECT a FROM t WHERE b = c',
    'select a FROM t WHERE b = 1',
    'SELECT a FROM t WHERE b = 1 ',
  ]) {
    assert.equal(normalizer.normalize(Buffer.from(other), PLAIN)?.matches(first), false, other);
  }
});
