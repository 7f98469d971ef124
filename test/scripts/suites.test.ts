/** Tests how `scripts/run-suites.mjs` judges a suite, and which suites it may leave out when it resumes. */

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';

const load = (name: string) => import(new URL(`../../../scripts/${name}`, import.meta.url).href);
const { outcomeOf } = await load('suite-outcome.mjs');
const { SuiteRecords } = await load('suite-records.mjs');
const { CI, RELEASE, SOAK, budgetOf, fitted } = await load('suites.mjs');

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

test('a pass is kept until the suite fails or a file changes that it tests', (t) => {
  const root = mkdtempSync(join(tmpdir(), 'shoal-suites-'));
  t.after(() => rmSync(root, { recursive: true }));
  const git = (...args: string[]) =>
    execFileSync('git', ['-c', 'user.name=t', '-c', 'user.email=t@example.com', ...args], { cwd: root, stdio: 'pipe' });
  writeFileSync(join(root, '.gitignore'), 'dist\n');
  git('init');
  git('add', '.');
  git('commit', '--no-gpg-sign', '-m', 'first');
  const outcome = { passed: 3, failed: 0, skipped: [] };
  const [suite, examples] = [{ name: 'chaos' }, { name: 'examples', testsManual: true }];
  for (const change of [
    () => writeFileSync(join(root, 'new.ts'), '1'),
    () => writeFileSync(join(root, 'new.ts'), '2'),
    () => writeFileSync(join(root, '.gitignore'), 'dist\nmore\n'),
    () => rmSync(join(root, 'new.ts')),
    () => new SuiteRecords(root).record(suite, { ...outcome, failed: 1 }, 7),
  ]) {
    new SuiteRecords(root).record(suite, outcome, 7);
    assert.deepEqual(new SuiteRecords(root).passOf(suite), outcome);
    change();
    assert.equal(new SuiteRecords(root).passOf(suite), undefined);
    assert.equal(new SuiteRecords(root).secondsOf(suite), 7);
  }
  for (const each of [suite, examples]) new SuiteRecords(root).record(each, outcome, 7);
  writeFileSync(join(root, 'README.md'), 'text');
  git('add', '.');
  git('commit', '--no-gpg-sign', '-m', 'second');
  assert.deepEqual(new SuiteRecords(root).passOf(suite), outcome);
  assert.equal(new SuiteRecords(root).passOf(examples), undefined);
});

test('the budgets of the release tier add up to 141 minutes, and no suite repeats another', () => {
  assert.equal(budgetOf(RELEASE), 141);
  const all = [...CI, ...RELEASE, ...SOAK];
  assert.equal(new Set(all.map(({ name }) => name)).size, all.length);
  assert.equal(new Set(all.map(({ command, env }) => JSON.stringify([command, env]))).size, all.length);
});

test('only the last suite of CI is sampled, and only if it would not end in time', () => {
  const medium = CI.at(-1);
  assert.equal(fitted(medium, 1500, 1170), medium);
  assert.equal(fitted(medium, 9000, Number.POSITIVE_INFINITY), medium);
  assert.match(fitted(medium, 2000, 670).command.at(-1), /^--sample=2:[01]$/);
  assert.equal(fitted(medium, 2400, 270).name, 'medium-1-in-5');
  for (const suite of CI.slice(0, -1)) assert.equal(fitted(suite, 2600, 70), suite);
});

test('the random suites of CI have fixed seeds', () => {
  const commands: string[] = CI.map(({ command }: { command: string[] }) => command.join(' '));
  const random = commands.filter((command) => / (fuzz|sim|test:chaos|cdc|copies|replica|random) /.test(`${command} `));
  assert.ok(random.length > 0);
  for (const command of random) assert.match(command, /--seed \d/);
});
