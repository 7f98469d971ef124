/** Tests how `scripts/run-suites.mjs` judges a suite, and which suites it may leave out when it resumes. */

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';

const load = (name: string) => import(new URL(`../../../scripts/${name}`, import.meta.url).href);
const { outcomeOf } = await load('suite-outcome.mjs');
const { PassedSuites } = await load('passed-suites.mjs');

test('a suite that passes no test fails, although it exits with 0', () => {
  for (const output of ['', 'cannot be built\n0 passed, 0 failed\n', '# pass 0\n# fail 0\n'])
    assert.deepEqual(outcomeOf(output, { hasSucceeded: true }), { passed: 0, failed: 1, skipped: [] });
});

test('test counts are parsed from the output of a suite, and a non-zero exit status counts as a failure', () => {
  for (const output of ['2 passed, 0 failed\n', 'ℹ pass 2\nℹ fail 0\n', '--- PASS: A\n--- PASS: B\n']) {
    assert.deepEqual(outcomeOf(output, { hasSucceeded: true }), { passed: 2, failed: 0, skipped: [] });
    assert.equal(outcomeOf(output, { hasSucceeded: false }).failed, 1);
  }
  assert.deepEqual(outcomeOf('skipped: Sakila\n1 passed, 0 failed', { hasSucceeded: true }).skipped, ['Sakila']);
});

test('a passing suite result is cached until the sources change or the suite fails', (t) => {
  const root = mkdtempSync(join(tmpdir(), 'shoal-suites-'));
  t.after(() => rmSync(root, { recursive: true }));
  const git = (...args: string[]) =>
    execFileSync('git', ['-c', 'user.name=t', '-c', 'user.email=t@example.com', ...args], { cwd: root, stdio: 'pipe' });
  writeFileSync(join(root, '.gitignore'), 'dist\n');
  git('init');
  git('add', '.');
  git('commit', '--no-gpg-sign', '-m', 'first');
  const outcome = { passed: 3, failed: 0, skipped: [] };
  for (const change of [
    () => writeFileSync(join(root, 'new.ts'), '1'),
    () => writeFileSync(join(root, 'new.ts'), '2'),
    () => writeFileSync(join(root, '.gitignore'), 'dist\nmore\n'),
    () => new PassedSuites(root).record('unit', { ...outcome, failed: 1 }),
  ]) {
    new PassedSuites(root).record('unit', outcome);
    assert.deepEqual(new PassedSuites(root).outcomeOf('unit'), outcome);
    change();
    assert.equal(new PassedSuites(root).outcomeOf('unit'), undefined);
  }
});
