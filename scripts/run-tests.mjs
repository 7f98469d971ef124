/**
 * Runs the compiled unit tests. `npm test` runs all of them, and `npm test -- raft engine/types` runs those whose path
 * contains one of the words. `--except=WORD` leaves files out, and `--sample=N:K` runs every Nth from the Kth on.
 *
 * Two processes run at a time, because the suite is sized for two cores. Neighboring
 * files share a process, because loading and warming up the code takes longer than most tests.
 */
import { spawnSync } from 'node:child_process';
import { mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join, sep } from 'node:path';
import { pathToFileURL } from 'node:url';
import { sampleOf } from '../dist/test/support/sample.js';

const root = join(import.meta.dirname, '..');
const tests = join(root, 'dist', 'test');
/** Each run has its own folder of generated entry files, because suites run concurrently. */
const entries = `dist/test-processes/${process.pid}`;
const sourcePositions = pathToFileURL(join(import.meta.dirname, 'source-positions.mjs')).href;
const failOnBugs = pathToFileURL(join(import.meta.dirname, 'fail-on-bugs.mjs')).href;
const trustLocalPeers = pathToFileURL(join(import.meta.dirname, 'trust-local-peers.mjs')).href;
/**
 * Files named `*.medium.test.ts` (several seconds, run by CI) and `*.slow.test.ts` run with `--medium` and `--slow`, or
 * if a word matches them. Files named `*.external.test.ts` need data that is not in the repository, and run only with
 * `--external`. Files named `*.tikv.test.ts` need TiKV, and run only with `--tikv`.
 */
const ONLY_ON_REQUEST = ['external', 'tikv'];
const CLASSES = ['medium', 'slow', ...ONLY_ON_REQUEST];
const classOf = (name) => CLASSES.find((each) => name.endsWith(`.${each}.test.js`));
const wanted = CLASSES.find((each) => process.argv.includes(`--${each}`));
const isSlow = wanted === 'slow';
const words = process.argv.slice(2).filter((word) => !word.startsWith('--'));
const excluded = process.argv.flatMap((word) => /^--except=(.+)/.exec(word)?.[1] ?? []);
const sample = /--sample=(\S+)/.exec(process.argv.join(' '))?.[1] ?? '1';
const matching = readdirSync(tests, { recursive: true })
  // The names are used in import specifiers, so they have slashes on Windows too.
  .map((name) => name.replaceAll(sep, '/'))
  .filter((name) => name.endsWith('.test.js') && !excluded.some((word) => name.includes(word)))
  .filter(
    (name) =>
      classOf(name) === wanted ||
      (words.length > 0 && !ONLY_ON_REQUEST.some((each) => [classOf(name), wanted].includes(each))),
  )
  .filter((name) => words.length === 0 || words.some((word) => `dist/test/${name}`.includes(word)))
  .sort();
const files = sampleOf(matching, sample);
if (files.length === 0) {
  console.error(`no test file matches ${words.join(' ')}`);
  process.exit(1);
}

/** Medium and slow tests take longer, so fewer of them share a process and its timeout. */
const MAX_FILES_PER_PROCESS = { slow: 3, medium: 10 }[wanted] ?? 70;
/**
 * The timeout for all tests of one process. A failing test may leave a handle open, which would keep the process alive
 * forever.
 */
const LIMIT_MS = process.env.TEST_TIKV_DIR ? 7_200_000 : words.length > 0 || isSlow ? 900_000 : 300_000;
/** Medium and slow test files in these folders get their own process, because they run for a long time. */
const ALONE = ['cli', 'simulation'];

/**
 * V8 flags that reduce JIT and GC work. Most code in a short test runs too briefly to repay compilation, which has no
 * spare core here. Node versions after 20 do not have --interrupt-budget.
 */
const FOR_SHORT_TESTS = [
  '--v8-pool-size=1',
  '--max-inlined-bytecode-size=100',
  '--max-inlined-bytecode-size-cumulative=200',
  '--min-semi-space-size=16',
  '--heap-growing-percent=300',
  ...(process.versions.node.startsWith('20.') ? ['--interrupt-budget=600000'] : []),
];

function folderOf(name) {
  return name.split('/')[0];
}

/** Returns one list of files per process. */
function processes() {
  const lists = [];
  // Even a few files use both cores.
  const size = Math.min(MAX_FILES_PER_PROCESS, Math.ceil(files.length / 2));
  let open = [];
  for (const name of files) {
    const isLong = classOf(name) !== undefined;
    if (isLong && ALONE.includes(folderOf(name))) {
      lists.push([name]);
      continue;
    }
    if (open.length === size || (isLong && folderOf(open[0] ?? name) !== folderOf(name))) open = [];
    if (open.push(name) === 1) lists.push(open);
  }
  return lists;
}

/**
 * Returns the entry file for a list: its only file, or a generated one that runs each file as a suite, which keeps
 * their `before` and `after` hooks separate.
 */
function entryOf(list, number) {
  if (list.length === 1) return `dist/test/${list[0]}`;
  const path = `${entries}/${number}-${folderOf(list[0])}.test.js`;
  const suites = list.map((name) => `describe('${name}', async () => void (await import('../../test/${name}')));\n`);
  writeFileSync(join(root, path), `import { describe } from 'node:test';\n${suites.join('')}`);
  return path;
}

// No library that a test or its child processes load may ask a cloud's metadata service for credentials.
process.env.AWS_EC2_METADATA_DISABLED = 'true';
mkdirSync(join(root, entries), { recursive: true });
const result = spawnSync(
  process.execPath,
  [
    ...(isSlow ? [] : FOR_SHORT_TESTS),
    '--import',
    sourcePositions,
    '--import',
    failOnBugs,
    ...(process.platform === 'linux' ? [] : ['--import', trustLocalPeers]),
    '--test',
    '--test-concurrency=2',
    `--test-timeout=${LIMIT_MS}`,
    ...processes().map(entryOf),
  ],
  { cwd: root, stdio: 'inherit' },
);
rmSync(join(root, entries), { recursive: true, force: true });
process.exit(result.status ?? 1);
