/** Statements with a very long list, JSON document or indexed text yield, and have the results of short ones. */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { realEnv, runToCompletion } from '../../../base/index.ts';
import {
  decodeJson,
  defaultCollation,
  encodeJson,
  Json,
  LargeJson,
  parseJsonText,
  TokenizedRow,
  tokenizerFor,
} from '../../../engine/index.ts';
import { parse, StatementText } from '../../../parser/index.ts';
import { SqlHarness } from '../support/sql-harness.ts';

const listOf = <T>(length: number, item: (i: number) => T): T[] => Array.from({ length }, (_, i) => item(i));
const DOCUMENT = JSON.stringify({
  rows: listOf(6000, (id) => ({ id, name: `é${id}`, price: id / 7, tags: [[], {}, null, true] })),
  wide: Object.fromEntries(listOf(3000, (i) => [`k${(i * 7919) % 3000}`, i])),
});
let sql: SqlHarness;

before(async () => {
  // Each reading of this clock ends a time slice, so the number of yields does not depend on the machine.
  let nowMs = 0;
  sql = await SqlHarness.open(undefined, { ...realEnv, clock: { ...realEnv.clock, monotonicMs: () => (nowMs += 2) } });
  for (const text of ['CREATE DATABASE d', 'USE d']) await sql.query(text);
});
after(() => sql.close());

async function runYielding(text: string): Promise<void> {
  let turns = 0;
  const count = (): void => {
    turns++;
    next = setImmediate(count);
  };
  let next = setImmediate(count);
  await sql.query(text).finally(() => clearImmediate(next));
  assert.ok(turns >= 20, `${turns} turns of the event loop during ${text.slice(0, 40)}`);
}

test('a long list is parsed in steps to the same tree', () => {
  const text = `SELECT (a, b) IN (${listOf(9000, (i) => `(-${i}, 'x')`)}, (1 + 1, NULL), (2, 3)), c IN (1, (2), 'a' 'b', 3)`;
  const steps = () => new StatementText(text).nextInSteps(0, { passesPlainRows: true });
  assert.ok([...steps()].length >= 20);
  assert.deepEqual(runToCompletion(steps()).statement, parse(text));
});

test('a long list keeps its results and errors', async () => {
  const list = listOf(20_000, String);
  assert.deepEqual((await sql.query(`SELECT 19999 IN (${list}), -1 IN (NULL, ${list})`)).rows, [['1', null]]);
  await assert.rejects(sql.query(`SELECT 1 IN (${list},)`), { errno: 1064 });
  await assert.rejects(sql.query(`SELECT 1 IN (${list}, (1, 2))`), { errno: 1241 });
});

test('a document that is converted in steps has the same encoding and text', () => {
  const plain = new Json(parseJsonText(DOCUMENT, 1, 'test'));
  assert.deepEqual(encodeJson(runToCompletion(LargeJson.encodeInSteps(plain.root))), encodeJson(plain));
  const stored = decodeJson(encodeJson(plain));
  assert.ok(stored instanceof LargeJson);
  assert.equal(runToCompletion(stored.formatInSteps()), plain.toString());
  assert.ok(stored.hasSameText(plain));
});

test('storing and returning a large JSON document yields', async () => {
  await sql.query('CREATE TABLE j (id INT PRIMARY KEY, v JSON, n INT)');
  await runYielding(`INSERT INTO j VALUES (1, '${DOCUMENT}', JSON_LENGTH(v))`);
  assert.deepEqual(
    (await sql.query('SELECT v, n FROM j')).rows,
    (await sql.query(`SELECT CAST('${DOCUMENT}' AS JSON), 2`)).rows,
  );
  await runYielding('SELECT v FROM j');
  assert.equal((await sql.query(`UPDATE j SET v = ' ${DOCUMENT}'`)).affectedRows, 0);
  await runYielding(`UPDATE j SET v = '[${DOCUMENT}]', n = JSON_LENGTH(v)`);
  await runYielding(`INSERT INTO j (id) VALUES (1) ON DUPLICATE KEY UPDATE v = '[1, 2, ${DOCUMENT}]'`);
  assert.deepEqual((await sql.query('SELECT n, JSON_LENGTH(v) FROM j')).rows, [['1', '3']]);
  await assert.rejects(sql.query(`INSERT INTO j VALUES (2, '[${DOCUMENT}', 0)`), { errno: 3140, message: /j\.v/ });
});

test('the words of a long text do not depend on where its chunks end', () => {
  const text = listOf(9000, (i) => `w𠀀${i % 97}${i % 5 === 0 ? '\n' : '中'}`).join('');
  for (const parser of [undefined, 'ngram'] as const) {
    const words = tokenizerFor(defaultCollation, parser);
    const counts = new Map<string, number>();
    runToCompletion(words.countWords(text, counts));
    assert.deepEqual(counts, new TokenizedRow([text], words).counts);
  }
});

test('indexing a long text yields', async () => {
  await sql.query('CREATE TABLE f (id INT PRIMARY KEY, v LONGTEXT, FULLTEXT (v))');
  for (const [text, word, count] of [
    ["INSERT INTO f VALUES (1, REPEAT('first second ', 30000))", 'first', '1'],
    ["UPDATE f SET v = REPLACE(v, 'first', 'third')", 'third', '1'],
    ['DELETE FROM f WHERE id = 1', 'second', '0'],
  ] as const) {
    await runYielding(text);
    assert.deepEqual((await sql.query(`SELECT COUNT(*) FROM f WHERE MATCH (v) AGAINST ('${word}')`)).rows, [[count]]);
    await sql.query('ADMIN CHECK TABLE f');
  }
});
