/**
 * Tests that long IN lists and OR chains, which are evaluated by lookup, give the same results as their individual
 * terms.
 */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { SqlHarness } from '../support/sql-harness.ts';

const SIDES = 80;

let sql: SqlHarness;

before(async () => {
  sql = await SqlHarness.open();
  await sql.query('CREATE DATABASE db');
  await sql.query('USE db');
  await sql.query('CREATE TABLE t (id INT PRIMARY KEY, k INT, r DOUBLE, s VARCHAR(9) COLLATE utf8mb4_general_ci)');
  await sql.query(`INSERT INTO t WITH RECURSIVE n (i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM n WHERE i < 200)
    SELECT i, NULLIF(i % 170, 8), NULLIF(i / -2, -3), IF(i % 9 = 0, NULL, CONCAT('A', i % 7)) FROM n`);
});

after(() => sql.close());

async function valuesOf(expression: string): Promise<unknown> {
  const result = await sql.query(`SELECT GROUP_CONCAT(IFNULL(${expression}, 'n') ORDER BY id) FROM t`);
  return result.rows;
}

/** IS NOT FALSE and IS TRUE keep each side from being recognised. */
function oneByOne(sides: readonly string[]): string {
  const any = (test: string): string => sides.map((side) => `(${side}) ${test}`).join(' OR ');
  return `CASE WHEN ${any('IS TRUE')} THEN 1 WHEN ${any('IS NOT FALSE')} THEN NULL ELSE 0 END`;
}

const SIDE_OF: Readonly<Record<string, (i: number) => string>> = {
  integers: (i) => `k = ${2 * i}`,
  'integers and doubles': (i) => `k = ${i / 2}e0`,
  doubles: (i) => `r = ${i - 40}e0`,
  'two columns': (i) => `k = ${i} AND s = 'a${i % 5}'`,
  'further conditions': (i) => `k = ${i} AND id > ${i % 3 === 0 ? 100 : 0}`,
  'one column twice': (i) => `k = ${i} AND k = ${i - (i % 2)}`,
  'a NULL among them': (i) => `k = ${i === 7 ? 'NULL' : i} AND s = 'a${i % 3}'`,
  ranges: (i) => `k BETWEEN ${3 * i} AND ${3 * i + 1}`,
  'overlapping ranges with open ends': (i) => `k > ${(i * 37) % 160} AND ${((i * 37) % 160) + (i % 4)} > k`,
  'ranges with one end': (i) => (i % 2 === 0 ? `k < ${i / 8}` : `${120 + i} <= k`),
  'ranges with further conditions': (i) => `s = 'a${i % 2}' AND k BETWEEN ${2 * i} AND ${2 * i + 3} AND r < -20`,
  'ranges and other conditions': (i) =>
    i % 20 === 0 ? `r = -${i}` : i % 3 === 0 ? `k = ${i}` : `k BETWEEN ${2 * i} AND ${2 * i}`,
  'a range with a NULL bound': (i) => `k BETWEEN ${i === 30 ? 'NULL' : 2 * i} AND ${2 * i}`,
  'ranges of texts': (i) => `s >= 'a${i % 4}' AND s < 'A${i % 4}${i}'`,
  'ranges of doubles': (i) => `r BETWEEN ${-i}e0 AND ${0.25 - i}e0`,
};

for (const [name, sideOf] of Object.entries(SIDE_OF)) {
  test(`a long OR gives the same results as its terms evaluated one by one: ${name}`, async () => {
    const sides = Array.from({ length: SIDES }, (_, i) => sideOf(i));
    assert.deepEqual(await valuesOf(sides.join(' OR ')), await valuesOf(oneByOne(sides)));
  });
}

const LISTS: Readonly<Record<string, readonly [column: string, item: (i: number) => string]>> = {
  integers: ['k', (i) => String(3 * i)],
  doubles: ['k', (i) => `${i / 2}e0`],
  'numbers of several kinds': ['k', (i) => [`${i}`, `${i}.5`, `'${i}'`][i % 3] as string],
  texts: ['s', (i) => `'a${3 + i}'`],
  computed: ['r', (i) => `-${i} - 1`],
  'a NULL among them': ['k', (i) => (i === 0 ? 'NULL' : String(i))],
};

for (const [name, [column, itemOf]] of Object.entries(LISTS)) {
  test(`a long IN list gives the same results as separate comparisons: ${name}`, async () => {
    const items = Array.from({ length: SIDES }, (_, i) => itemOf(i));
    const sides = items.map((item) => `${column} = ${item}`);
    assert.deepEqual(await valuesOf(`${column} IN (${items})`), await valuesOf(oneByOne(sides)));
  });
}
