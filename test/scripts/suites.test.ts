/** Tests how `scripts/run-suites.mjs` judges a suite, fits CI into its time, and resumes a run. */

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';

const load = (name: string) => import(new URL(`../../../scripts/${name}`, import.meta.url).href);
const { outcomeOf } = await load('suite-outcome.mjs');
const { SuiteRecords } = await load('suite-records.mjs');
const { CI, RELEASE, SOAK, budgetOf } = await load('suites.mjs');
const { AT_ONCE, CI_LIMIT_MS, MINUTE_MS, Pace } = await load('suite-pace.mjs');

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

test('the budgets of the release tier add up to 129 minutes, and no suite repeats another', () => {
  assert.equal(budgetOf(RELEASE), 129);
  const all = [...CI, ...RELEASE, ...SOAK];
  assert.equal(new Set(all.map(({ name }) => name)).size, all.length);
  assert.equal(new Set(all.map(({ command, env }) => JSON.stringify([command, env]))).size, all.length);
});

/** Simulates CI on a machine that takes `slowness` times the budgets. Returns the suites as they ran, and the time. */
function simulateCi(slowness: number) {
  const pace = new Pace();
  let nowMs = 0;
  const ran = CI.map((listed: unknown, at: number) => {
    const suite = pace.fit(listed, CI.slice(at + 1), CI_LIMIT_MS - nowMs);
    const tookMs = suite.minutes * MINUTE_MS * slowness;
    pace.record(suite, tookMs);
    nowMs += tookMs / (suite.alone ? 1 : AT_ONCE);
    return suite;
  });
  return { ran, nowMs };
}

test('CI ends in time on a machine that is a fifth slower than its budgets, and starts every suite', () => {
  for (const slowness of [0.5, 0.7, 0.85, 1, 1.2]) {
    const { ran, nowMs } = simulateCi(slowness);
    assert.ok(nowMs < CI_LIMIT_MS, `${nowMs} ms at ${slowness} times the budgets`);
    for (const [at, { name }] of CI.entries()) assert.match(ran[at].name, new RegExp(`^${name}(-1-in-\\d+)?$`));
  }
});

test('a fast machine shortens no suite, and a slow one spares the regressions', () => {
  assert.deepEqual(simulateCi(0.45).ran, CI);
  const names = simulateCi(1).ran.map(({ name }: { name: string }) => name);
  assert.ok(names.includes('sim-regressions'), names.join());
  assert.match(names.join(), /,medium-1-in-([2-9]|1[0-2]),/);
});

test('a suite is shortened by its cases, its files or its rounds, but only under a time limit', () => {
  const named = (wanted: string) => CI.find(({ name }: { name: string }) => name === wanted);
  const shortest = (name: string) => new Pace().fit(named(name), [], 0);
  assert.match(shortest('sweep-sample').env.SHOAL_TEST_SAMPLE, /^240:\d+$/);
  assert.match(shortest('threads').command.at(-1), /^--sample=3:[012]$/);
  assert.match(shortest('chaos').command.join(' '), /--rounds 1 --seed 20$/);
  assert.equal(shortest('package'), named('package'));
  for (const suite of CI) assert.equal(new Pace().fit(suite, CI, Number.POSITIVE_INFINITY), suite);
});

test('the random suites of CI have fixed seeds', () => {
  const commands: string[] = CI.map(({ command }: { command: string[] }) => command.join(' '));
  const random = commands.filter((command) => / (fuzz|sim|test:chaos|cdc|copies|replica|random) /.test(`${command} `));
  assert.ok(random.length > 0);
  for (const command of random) assert.match(command, /--seed \d/);
});
