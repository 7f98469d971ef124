/**
 * `node scripts/run-suites.mjs ci | all | NAME…`: runs the suites of `suites.mjs` and ends with `N passed, N failed`.
 *
 * No suite is ever skipped. One that cannot start, times out or exits with an error counts as failed.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, mkdtempSync, openSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CI, MORE } from './suites.mjs';

const root = join(import.meta.dirname, '..');
const AT_ONCE = 2;
const MINUTE_MS = 60_000;
/** The CI run stops itself at this time, before it would be killed, so that it can still report what failed. */
const CI_LIMIT_MS = 29.5 * MINUTE_MS;
const EXCERPT_LINES = 80;
const FAILURE_LINE = /(^|[^a-z])(not ok|✖|FAIL|failed:|different:|Error:)/;

function chosenSuites(words) {
  const all = [...CI, ...MORE];
  if (words[0] === 'ci') return CI;
  if (words[0] === 'all') return all;
  const named = words.map((word) => all.find(({ name }) => name === word));
  if (named.length > 0 && !named.includes(undefined)) return named;
  console.error(`usage: run-suites.mjs ci | all | NAME…\nthe names are: ${all.map(({ name }) => name).join(' ')}`);
  process.exit(2);
}

/** Returns the first waiting suite that may start now. None overtakes a suite that runs alone. */
function nextSuite(waiting, running) {
  if (running.length === 0) return waiting[0];
  if (running.length >= AT_ONCE || running.some(({ alone }) => alone)) return undefined;
  const isInstalling = running.some(({ installs }) => installs);
  const next = waiting.find(({ alone, installs }) => alone || !(installs && isInstalling));
  return next?.alone ? undefined : next;
}

/** Reads the counts that a suite or Node's test runner printed. A suite without any counts as one test. */
function countsOf(output, hasSucceeded) {
  const last = (pattern) => [...output.matchAll(pattern)].at(-1)?.slice(1).map(Number);
  const [passed, failed = 0] = last(/^(\d+) passed, (\d+) failed$/gm) ??
    last(/^(?:#|ℹ) pass (\d+)\n(?:#|ℹ) fail (\d+)$/gm) ?? [Number(hasSucceeded)];
  return { passed, failed: hasSucceeded ? failed : Math.max(1, failed) };
}

/** Returns the lines of the output that report failures, followed by its last lines. */
function excerptOf(output) {
  const lines = output.split('\n');
  let remaining = 0;
  const told = lines.filter((line) => {
    remaining = FAILURE_LINE.test(line) && !/^\s*(ok|# Subtest|✔)/.test(line) ? 25 : remaining - 1;
    return remaining > 0;
  });
  return [...told.slice(0, EXCERPT_LINES), '…', ...lines.slice(-20)].map((line) => line.slice(0, 400)).join('\n');
}

/** Kills a suite and all the servers that it started. */
function killGroup(child) {
  try {
    process.kill(-child.pid, 'SIGKILL');
  } catch {
    // All of them have already exited.
  }
}

const words = process.argv.slice(2);
const suites = chosenSuites(words);
const logs = mkdtempSync(join(tmpdir(), 'shoal-suites-'));
const deadlineMs = words[0] === 'ci' ? CI_LIMIT_MS : Number.POSITIVE_INFINITY;
const children = new Set();
const total = { passed: 0, failed: 0 };
const failures = [];
const seconds = (ms) => Math.round(ms / 1000);

for (const signal of ['SIGINT', 'SIGTERM']) {
  process.on(signal, () => {
    for (const child of children) killGroup(child);
    process.exit(1);
  });
}

async function run({ name, command: [program, ...args], env, minutes }) {
  const startedMs = performance.now();
  const limitMs = Math.max(0, Math.min(minutes * MINUTE_MS, deadlineMs - startedMs));
  const path = join(logs, name);
  const log = openSync(path, 'w');
  const options = { cwd: root, env: { ...process.env, ...env }, stdio: ['ignore', log, log], detached: true };
  const child = spawn(program, args, options);
  children.add(child);
  let remark = '';
  const timer = setTimeout(() => {
    remark = `, killed after ${seconds(limitMs)} s`;
    killGroup(child);
  }, limitMs);
  const [code] = await once(child, 'exit').catch((error) => {
    remark = `, not started: ${error.message}`;
    return [1];
  });
  clearTimeout(timer);
  killGroup(child);
  children.delete(child);
  closeSync(log);
  const output = readFileSync(path, 'utf8');
  const { passed, failed } = countsOf(output, code === 0);
  const nowMs = performance.now();
  console.log(
    `== ${name}: ${passed} passed, ${failed} failed${remark} (${seconds(nowMs - startedMs)} s; ${seconds(nowMs)} s in all)`,
  );
  total.passed += passed;
  total.failed += failed;
  if (failed > 0) failures.push(`== ${name} failed${remark}; its whole output is in ${path}\n${excerptOf(output)}`);
}

// Builds first, because every suite's command builds what is missing and two builds must not run concurrently.
if (suites[0]?.alone !== true) await run({ name: 'build', command: ['node', 'scripts/prepare.mjs'], minutes: 10 });
const waiting = [...suites];
const running = new Map();
while (waiting.length > 0 || running.size > 0) {
  const next = nextSuite(waiting, [...running.keys()]);
  if (next === undefined) await Promise.race(running.values());
  else {
    waiting.splice(waiting.indexOf(next), 1);
    const done = run(next).then(() => running.delete(next));
    running.set(next, done);
  }
}
for (const failure of failures) console.log(failure);
if (failures.length === 0) rmSync(logs, { recursive: true });
console.log(`${total.passed} passed, ${total.failed} failed`);
process.exitCode = total.failed === 0 ? 0 : 1;
