/** Every excuse of the fuzzer accepts a real difference from MySQL, rejects falsified answers, and is documented. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { Shoal } from '../../embedded/index.ts';
import { hasPredictedInstants } from './alteration-predictions.ts';
import { type Answer, type Difference, isSameValue, openServer, type Server } from './answers.ts';
import { PARAMETER_EXCUSES } from './application/parameter-excuses.ts';
import { PREFIX_EXCUSE } from './application/unusual-text.ts';
import { evaluateSubexpressions } from './evidence.ts';
import { complaintAbout, parseMarked, tryExample } from './excuses/example-trial.ts';
import { EXAMPLES } from './excuses/examples.ts';
import { readRecording, recordedServer } from './excuses/recording.ts';
import { EXCUSES, explanation } from './explained.ts';
import { print } from './piece.ts';

const TABLE = 'CREATE TABLE r1 (id INT PRIMARY KEY, c1 INT, c2 VARCHAR(20), c3 DATE)';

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
  ['SELECT {INET_NTOA({0.00})}', rows(['0'], ['0.0.0.0'])],
  // Only the first of these rows differs in a known way.
  ['SELECT {CONCAT({1.50}, {t1.c1})} FROM r1 t1', rows(['1.50', '7'], ['1.5', '8'])],
  // No subexpression raises this error.
  ['SELECT {{t1.c1} + {1}} FROM r1 t1 WHERE {{t1.id} > {0}}', error("1690 BIGINT value is out of range in '(c1 + 1)'")],
];

describe('the excuses for known differences from MySQL', () => {
  const recording = readRecording();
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

  for (const [text, difference] of WRONG) {
    const statement = parseMarked(text);
    it(`do not accept ${difference.ours} instead of ${difference.theirs} for ${print(statement)}`, async () => {
      const servers = { ours: server, theirs: server };
      const subexpressions = await evaluateSubexpressions(servers, statement, new Map([['r1', TABLE]]));
      assert.equal(explanation(print(statement), difference, TABLE, { subexpressions }), undefined);
    });
  }

  for (const example of EXAMPLES) {
    it(`accept ${example.kind}, and no falsified answer, for ${print(parseMarked(example.sql))}`, async () => {
      const trial = await tryExample(
        { ours: server, theirs: recordedServer(recording, JSON.stringify(example)) },
        example,
      );
      assert.equal(complaintAbout(example, trial), undefined);
    });
  }

  it('each have an example', () => {
    assert.deepEqual(new Set(EXAMPLES.map(({ kind }) => kind)), new Set(EXCUSES.map(({ kind }) => kind)));
  });

  it('accept another instant after a change only if Shoal has kept the old one, or chosen the first', () => {
    const at = (time: string): Answer => ({
      columns: [],
      types: [],
      warnings: [],
      rows: [['1', `2025-10-26 ${time}`]],
    });
    const [first, second, local] = [at('00:30:00'), at('01:30:00'), at('02:30:00')];
    assert.equal(hasPredictedInstants('', second, { ours: second, theirs: first }), true);
    assert.equal(hasPredictedInstants('', second, { ours: first, theirs: second }), false);
    assert.equal(hasPredictedInstants('', local, { ours: first, theirs: second }), true);
    assert.equal(hasPredictedInstants('', local, { ours: second, theirs: first }), false);
    assert.equal(hasPredictedInstants("'2025-10-26 02:30:00+01:00'", local, { ours: second, theirs: first }), true);
  });

  it('do not take the beginning of a date for the date', () => {
    assert.equal(isSameValue('2020', '2020-01-02'), false);
    assert.equal(isSameValue('0.30000000000000004-1', '0.3-1'), true);
  });

  it('are exactly those that differences.md lists', () => {
    const page = readFileSync(join(import.meta.dirname, '..', '..', '..', 'test/fuzz/differences.md'), 'utf8');
    const listed = [...page.matchAll(/^\| `([a-z\d-]+)` \|/gm)].map(([, kind]) => kind);
    assert.deepEqual(
      listed.toSorted(),
      [...new Set(EXCUSES.map(({ kind }) => kind)), ...PARAMETER_EXCUSES, PREFIX_EXCUSE].toSorted(),
    );
  });
});
