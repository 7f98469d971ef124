/**
 * Parses the statement corpora that are kept outside the repository: driver statements, two dumps and the sqllogictest
 * sample.
 */

import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { parse } from '../../parser/parse.ts';
import { splitScript } from '../../parser/split-script.ts';
import { externalData } from '../support/external-data.ts';

test('the statements of drivers, ORMs and CDC tools parse', () => {
  const sets = JSON.parse(
    readFileSync(externalData('conformance/statements/driver-statements.json'), 'utf8'),
  ) as Record<string, string[]>;
  for (const [sender, statements] of Object.entries(sets)) {
    for (const sql of statements) assert.ok(parse(sql), `${sender}: ${sql}`);
  }
});

test('the Chinook and Sakila dumps parse', () => {
  for (const file of ['chinook.sql', 'sakila-schema.sql', 'sakila-data.sql']) {
    const statements = [...splitScript(readFileSync(externalData('data', file)))];
    assert.ok(statements.length > 20, file);
    for (const { sql } of statements) assert.ok(parse(sql), file);
  }
});

/** Records of a sqllogictest file that MySQL runs without error. */
function* records(text: string): Generator<string> {
  for (const block of text.split(/\r?\n\s*\r?\n/)) {
    const lines = block.split(/\r?\n/).filter((line) => !line.startsWith('#'));
    const conditions = lines.filter((line) => /^(skipif|onlyif) /.test(line));
    const rest = lines.slice(conditions.length);
    const applies = conditions.every((line) => line.startsWith('skipif') !== /^\w+ mysql/.test(line));
    if (applies && rest[0] === 'halt') return;
    if (!applies || !/^(statement ok|query)/.test(rest[0] ?? '')) continue;
    const end = rest.indexOf('----');
    yield rest.slice(1, end < 0 ? undefined : end).join('\n');
  }
}

test('every statement of the sqllogictest sample parses', () => {
  const root = externalData('conformance/slt');
  let count = 0;
  for (const file of readdirSync(root, { recursive: true, encoding: 'utf8' })) {
    if (!file.endsWith('.test')) continue;
    for (const sql of records(readFileSync(join(root, file), 'utf8'))) {
      if (sql === '') continue;
      assert.ok(parse(sql), `${file}: ${sql}`);
      count++;
    }
  }
  assert.ok(count > 100_000, `${count} statements`);
});
