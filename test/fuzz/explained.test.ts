/** The fuzzer's excuses reject plainly wrong answers, and each of them is documented. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { Shoal } from '../../embedded/index.ts';
import { type Difference, openServer, type Server } from './answers.ts';
import { evaluateSubexpressions } from './evidence.ts';
import { EXCUSES, explanation } from './explained.ts';
import { type Piece, piece, print } from './piece.ts';

const TABLE = 'CREATE TABLE r1 (id INT PRIMARY KEY, c1 INT, c2 VARCHAR(20), c3 DATE)';

/** Braces mark the subexpressions of a statement. */
function parse(text: string): Piece {
  const open: (string | Piece)[][] = [[]];
  for (const token of text.split(/([{}])/).filter((part) => part !== '')) {
    if (token === '{') open.push([]);
    else {
      const part = token === '}' ? piece('number', ...(open.pop() ?? [])) : token;
      open.at(-1)?.push(part);
    }
  }
  return piece('other', ...(open[0] ?? []));
}

function rows(ours: readonly string[], theirs: readonly string[]): Difference {
  const shown = ([first]: readonly string[]): string => (first === undefined ? 'no row' : `'${first}'`);
  const all = { ours: ours.map((value) => [value]), theirs: theirs.map((value) => [value]), isOrdered: true };
  return { aspect: 'rows', ours: shown(ours), theirs: shown(theirs), rows: all };
}

function error(ours: string, theirs = 'no error'): Difference {
  return { aspect: 'error', ours, theirs };
}

const WRONG: readonly (readonly [string, Difference])[] = [
  ['SELECT {t1.id} FROM r1 t1 WHERE {{t1.id} IN ({2}, {3})}', rows([], ['2'])],
  ["SELECT {t1.id} FROM r1 t1 WHERE {{t1.c2} = {'b'}}", rows([], ['2'])],
  ['SELECT {t1.id} FROM r1 t1 WHERE {{t1.id} NOT IN (SELECT {t2.c1} FROM r1 t2)}', rows(['1'], [])],
  ['SELECT {MAX({t1.c1})} FROM r1 t1', rows(['0'], ['40'])],
  ['SELECT t1.c1 FROM r1 t1 GROUP BY t1.c1 HAVING {MAX({t1.id})} > 1', rows([], ['40'])],
  ['SELECT {GROUP_CONCAT(DISTINCT {t1.c1})} FROM r1 t1', rows(['0,40,40'], ['0,40'])],
  ['SELECT {t1.id} FROM (SELECT * FROM r1) t1 WHERE {{t1.c1} IS NULL}', rows([], ['3'])],
  ["SELECT {TIMEDIFF({'12:30:00'}, {'11:00:00'})}", rows(['-01:30:00'], ['01:30:00'])],
  ["SELECT {JSON_VALID({'[]'})}", error('1105 internal error')],
  ['SELECT {{1} / {t1.c1}} FROM r1 t1 WHERE {{t1.id} = {2}}', error('1105 internal error')],
  ['SELECT {{t1.c1} + {1}} FROM r1 t1', rows(['0'], ['1'])],
  ["SELECT {t1.id} FROM r1 t1 WHERE {{t1.c3} = {'2020-01-02'}}", rows([], ['1'])],
  ['SELECT {{1} / {3} * 3}', rows(['0.9999'], ['1.0000'])],
  ['SELECT {{NULL} <=> {NULLIF({0}, {t1.c1})}} FROM r1 t1', rows(['0'], ['1'])],
  ['SELECT {1}', error("1064 near 'a' at line 1", "1064 near 'ab' at line 1")],
  ["SELECT {{CAST('15' AS JSON)} BETWEEN {10} AND {20}}", rows(['0'], ['1'])],
  ['SELECT {MAX({t1.c2})} FROM r1 t1', rows(['a'], ['b'])],
  ["SELECT {CONVERT({'é'} USING ascii)}", rows(['é'], ['?'])],
  ['SELECT {t1.id} FROM r1 t1 WHERE {t1.c2}', rows(['1'], [])],
  ['SELECT {{t1.c1} IN ({40}, {NULL})} FROM r1 t1', rows(['0'], ['1'])],
  // Only the first of these rows differs in a known way.
  ['SELECT {CONCAT({1.50}, {t1.c1})} FROM r1 t1', rows(['1.50', '7'], ['1.5', '8'])],
  // No subexpression raises this error.
  ['SELECT {{t1.c1} + {1}} FROM r1 t1 WHERE {{t1.id} > {0}}', error("1690 BIGINT value is out of range in '(c1 + 1)'")],
];

describe('the filter for known differences from MySQL', () => {
  let shoal: Shoal;
  let server: Server;

  before(async () => {
    shoal = await Shoal.create();
    server = await openServer('Shoal', (await shoal.listen()).url);
    const insert = "INSERT INTO r1 VALUES (1, 0, 'a', '2020-01-02'), (2, 40, 'b', NULL), (3, NULL, NULL, NULL)";
    for (const sql of ['CREATE DATABASE d', 'USE d', TABLE, insert])
      assert.equal((await server.run(sql)).error, undefined);
  });

  after(async () => {
    await server.close();
    await shoal.close();
  });

  async function explain(text: string, difference: Difference): Promise<string | undefined> {
    const statement = parse(text);
    const subexpressions = await evaluateSubexpressions(
      { ours: server, theirs: server },
      statement,
      new Map([['r1', TABLE]]),
    );
    return explanation(print(statement), difference, TABLE, { subexpressions, isShrunk: true });
  }

  for (const [text, difference] of WRONG) {
    it(`reports a mismatch if Shoal gives ${difference.ours} and MySQL ${difference.theirs} for ${print(parse(text))}`, async () => {
      assert.equal(await explain(text, difference), undefined);
    });
  }

  it('tolerates different warnings in Shoal and MySQL if the evaluation order of conditions explains them', async () => {
    const difference: Difference = { aspect: 'warnings', ours: 'Warning 1365 Division by 0', theirs: 'none' };
    assert.equal(
      await explain('SELECT {1} FROM r1 t1 WHERE {{{1} / {t1.c1}} AND {t1.id > 1}}', difference),
      'evaluation-order',
    );
    assert.equal(await explain('SELECT {1} FROM r1 t1 WHERE {{{1} / {t1.id}} AND {t1.id > 1}}', difference), undefined);
  });

  it('tolerates a GREATEST result that differs from MySQL only if a temporal operand is mixed with another type', async () => {
    assert.equal(
      await explain('SELECT {GREATEST({t1.c3}, {t1.c1})} FROM r1 t1', rows(['0'], ['1'])),
      'temporal-beside-other-type',
    );
    assert.equal(await explain('SELECT {GREATEST({t1.id}, {t1.c1})} FROM r1 t1', rows(['0'], ['1'])), undefined);
  });

  it('tolerates the extra rows that MySQL selects by NULL <=> NULLIF', async () => {
    const query = 'SELECT {t1.id} FROM r1 t1 WHERE {{NULL} <=> {NULLIF({-1}, {t1.c1})}}';
    assert.equal(await explain(query, rows([], ['1'])), 'null-safe-equal-to-nullif');
  });

  it("tolerates MySQL's error 1292 when ALTER TABLE converts 0 to DATETIME, but not for a nonzero number", () => {
    const refusing = (value: string): string | undefined =>
      explanation(
        'ALTER TABLE r1 MODIFY c1 DATETIME',
        error('no error', `1292 Incorrect datetime value: '${value}' for column 'c1' at row 1`),
        TABLE,
      );
    assert.deepEqual(['0.00', '20200102'].map(refusing), ['alter-number-to-temporal', undefined]);
  });

  it('tolerates exactly the kinds of difference from MySQL that docs/mysql-edge-cases.md lists', () => {
    const page = readFileSync(join(import.meta.dirname, '..', '..', '..', 'docs', 'mysql-edge-cases.md'), 'utf8');
    const section = page.split(/^## /m).find((text) => text.startsWith('Differences that the fuzzer')) ?? '';
    const listed = [...section.matchAll(/^\| `([a-z\d-]+)` \|/gm)].map(([, kind]) => kind);
    assert.deepEqual(listed.toSorted(), EXCUSES.map(({ kind }) => kind).toSorted());
  });
});
