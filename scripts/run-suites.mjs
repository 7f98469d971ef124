/**
 * `node scripts/run-suites.mjs ci | release | all | NAME… [--resume] [--whole] [--list]`: runs the suites of `suites.mjs`
 * and ends with `N passed, N failed`. `--resume` leaves out the suites that have already passed on the current sources.
 * `--whole` lifts the time limit of `ci`, so that no suite is shortened. `--list` only prints the suites, with
 * their budgets and their last durations.
 * `--tikv [--short] [PART…]` runs the suites on a real TiKV, and fails without one.
 *
 * A suite that cannot start, times out, exits with an error or passes no test counts as failed. Only a suite whose
 * external data or TiKV is missing is skipped, and that is reported.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, mkdtempSync, openSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { excerptOf, outcomeOf } from './suite-outcome.mjs';
import { AT_ONCE, CI_LIMIT_MS, MINUTE_MS, Pace } from './suite-pace.mjs';
import { SuiteRecords } from './suite-records.mjs';
import { budgetOf, CI, RELEASE, SOAK, tikvSuites } from './suites.mjs';

const root = join(import.meta.dirname, '..');
/** A suite counts as hung after this many times its budget, plus the time to download its tools. */
const HUNG_FACTOR = 2;
const DOWNLOAD_MINUTES = 8;

function chosenTikvSuites(words) {
  const all = tikvSuites(words.includes('--short'));
  const parts = words.filter((word) => word !== '--short');
  const named = parts.map((word) => all.find(({ part }) => part === word));
  const usage = `usage: npm run test:tikv -- [--short] [--resume] [PART…]\nthe parts are: ${all.map(({ part }) => part).join(' ')}`;
  const problem = named.includes(undefined) ? usage : all[0].lacks;
  if (problem === undefined) return parts.length === 0 ? all : named;
  console.error(problem);
  process.exit(2);
}

function chosenSuites(words) {
  if (words[0] === '--tikv') return chosenTikvSuites(words.slice(1));
  const all = [...CI, ...RELEASE, ...SOAK];
  if (words[0] === 'ci') return CI;
  if (words[0] === 'release') return RELEASE;
  if (words[0] === 'all') return all;
  const named = words.map((word) => all.find(({ name }) => name === word));
  if (named.length > 0 && !named.includes(undefined)) return named;
  console.error(
    `usage: run-suites.mjs ci | release | all | NAME… [--resume] [--whole] [--list]\nthe names are: ${all.map(({ name }) => name).join(' ')}`,
  );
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

/** Kills a suite and all the servers that it started. */
function killGroup(child) {
  try {
    process.kill(-child.pid, 'SIGKILL');
  } catch {
    // All of them have already exited.
  }
}

/** Returns the shell command that runs a suite by itself. */
function commandLineOf({ command, env = {} }) {
  const quote = (word) => (/^[\w=:/.,-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`);
  return [...Object.entries(env).map(([name, value]) => `${name}=${quote(value)}`), ...command.map(quote)].join(' ');
}

function printList(suites, records) {
  console.log(`${'suite'.padEnd(28)} budget   last  command`);
  for (const suite of suites) {
    const minutes = [suite.minutes, records.secondsOf(suite) / 60];
    const [budget, last] = minutes.map((each) => (Number.isNaN(each) ? '-' : each.toFixed(1)).padStart(7));
    console.log(`${suite.name.padEnd(28)}${budget}${last}  ${commandLineOf(suite)}`);
  }
  console.log(`The budgets of these ${suites.length} suites add up to ${Math.round(budgetOf(suites))} minutes.`);
}

const words = process.argv.slice(2).filter((word) => !['--resume', '--whole', '--list'].includes(word));
const resumes = process.argv.includes('--resume');
const records = new SuiteRecords(root);
const suites = chosenSuites(words);
if (process.argv.includes('--list')) {
  printList(suites, records);
  process.exit(0);
}
const logs = mkdtempSync(join(tmpdir(), 'shoal-suites-'));
/** The suites start thousands of processes, each of which would spend half a second on compiling the same code. */
const compileCache = mkdtempSync(join(tmpdir(), 'shoal-compiled-'));
process.on('exit', () => rmSync(compileCache, { recursive: true, force: true, maxRetries: 3 }));
const deadlineMs = words[0] === 'ci' && !process.argv.includes('--whole') ? CI_LIMIT_MS : Number.POSITIVE_INFINITY;
const pace = new Pace();
const children = new Set();
const total = { passed: 0, failed: 0 };
const failures = [];
const skips = [];
const seconds = (ms) => Math.round(ms / 1000);

for (const signal of ['SIGINT', 'SIGTERM']) {
  process.on(signal, () => {
    for (const child of children) killGroup(child);
    process.exit(1);
  });
}

function report(name, { passed, failed, skipped }, remark) {
  console.log(`== ${name}: ${passed} passed, ${failed} failed${remark}`);
  total.passed += passed;
  total.failed += failed;
  skips.push(...skipped.map((what) => `== skipped in ${name}: ${what}`));
}

/** Returns whether the suite must run, and reports it otherwise. */
function mustRun(suite) {
  const { name, lacks } = suite;
  const earlier = resumes ? records.passOf(suite) : undefined;
  if (lacks !== undefined) skips.push(`== skipped ${name}: ${lacks}`);
  else if (earlier !== undefined) report(name, earlier, ' (in an earlier run)');
  return lacks === undefined && earlier === undefined;
}

async function run(suite) {
  const { name, env, minutes, isSingleTest } = suite;
  const [program, ...args] = suite.command;
  const startedMs = performance.now();
  const limitMs = Math.max(0, Math.min((HUNG_FACTOR * minutes + DOWNLOAD_MINUTES) * MINUTE_MS, deadlineMs - startedMs));
  const path = join(logs, name);
  const log = openSync(path, 'w');
  // TEST_TIKV_DIR would move every cluster to TiKV, so only the suites that set it themselves get it.
  const options = {
    cwd: root,
    env: { ...process.env, TEST_TIKV_DIR: undefined, NODE_COMPILE_CACHE: compileCache, ...env },
    stdio: ['ignore', log, log],
    detached: true,
  };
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
  const outcome = outcomeOf(output, { hasSucceeded: code === 0, isSingleTest });
  if (code === 0 && outcome.passed === 0) remark = ', passed no test';
  const nowMs = performance.now();
  const overrun =
    nowMs - startedMs > minutes * MINUTE_MS ? `, over its budget of ${seconds(minutes * MINUTE_MS)} s` : '';
  report(name, outcome, `${remark} (${seconds(nowMs - startedMs)} s${overrun}; ${seconds(nowMs)} s in all)`);
  pace.record(suite, nowMs - startedMs);
  records.record(suite, outcome, seconds(nowMs - startedMs));
  if (outcome.failed === 0) return;
  // A random suite prints more exact commands itself.
  const repeats = output.match(/^repeat with: .*/gm) ?? [`repeat with: ${commandLineOf(suite)}`];
  failures.push(`== ${name} failed${remark}; its whole output is in ${path}`, excerptOf(output), ...repeats);
}

const waiting = suites.filter(mustRun);
// Builds first, because every suite's command builds what is missing and two builds must not run concurrently.
if (waiting[0]?.name !== 'unit')
  await run({ name: 'build', command: ['node', 'scripts/prepare.mjs'], minutes: 10, isSingleTest: true });
const running = new Map();
while (waiting.length > 0 || running.size > 0) {
  const next = nextSuite(waiting, [...running.keys()]);
  if (next === undefined) await Promise.race(running.values());
  else {
    waiting.splice(waiting.indexOf(next), 1);
    const done = run(pace.fit(next, waiting, deadlineMs - performance.now())).then(() => running.delete(next));
    running.set(next, done);
  }
}
for (const line of [...failures, ...skips]) console.log(line);
if (failures.length === 0) rmSync(logs, { recursive: true });
console.log(`${total.passed} passed, ${total.failed} failed${skips.length > 0 ? `, ${skips.length} skipped` : ''}`);
process.exitCode = total.failed === 0 ? 0 : 1;
