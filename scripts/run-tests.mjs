/**
 * Runs the compiled unit tests: `npm test` all of them, `npm test -- raft engine/types` those whose path contains one of
 * the words. Two processes at a time: the suite is planned for two cores. Files of one folder share a process, as loading
 * the code and getting it warm costs more than most of them do.
 */
import { spawnSync } from 'node:child_process';
import { mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';

const root = join(import.meta.dirname, '..');
const tests = join(root, 'dist', 'test');
const shared = join(root, 'dist', 'test-processes');
const sourcePositions = pathToFileURL(join(import.meta.dirname, 'source-positions.mjs')).href;
/**
 * Files named `*.slow.test.ts` run with `--slow`, or where a word asks for them. Files named `*.external.test.ts` need data
 * that is not in the repository, and run only with `--external`.
 */
const isSlow = process.argv.includes('--slow');
const isExternal = process.argv.includes('--external');
const words = process.argv.slice(2).filter((word) => !word.startsWith('--'));
const files = readdirSync(tests, { recursive: true })
  .filter((name) => name.endsWith('.test.js'))
  .filter((name) => name.endsWith('.external.test.js') === isExternal)
  .filter((name) => words.length > 0 || name.endsWith('.slow.test.js') === isSlow)
  .filter((name) => words.length === 0 || words.some((word) => join('dist', 'test', name).includes(word)))
  .sort();
if (files.length === 0) {
  console.error(`no test file matches ${words.join(' ')}`);
  process.exit(1);
}

const MAX_FILES_PER_PROCESS = 30;
/** For all tests of a process: one that fails may leave something open, which would keep its process for ever. */
const LIMIT_MS = words.length > 0 || isSlow ? 900_000 : 300_000;
/** They look at whole processes, or keep a core busy for long. */
const ALONE = ['cli', 'simulation'];

/**
 * Most code of a short test runs too briefly to pay for V8's compiling, which has no core of its own here: these take a quarter off the CPU.
 * Later versions of Node do not know the budget.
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

/** Lists of files, each for one process. */
function processes() {
  const lists = [];
  const open = new Map();
  for (const name of files) {
    const folder = folderOf(name);
    const sharesProcess = !ALONE.some((alone) => name.startsWith(`${alone}/`));
    const list = sharesProcess ? open.get(folder) : undefined;
    if (list !== undefined && list.length < MAX_FILES_PER_PROCESS) list.push(name);
    else {
      const next = [name];
      lists.push(next);
      if (sharesProcess) open.set(folder, next);
    }
  }
  return lists;
}

/** The file to run for a list: its only one, or one that runs each as a suite, so that `before` and `after` stay its own. */
function entryOf(list, number) {
  const [first] = list;
  if (list.length === 1) return join('dist', 'test', first);
  const path = join(shared, `${number}-${folderOf(first)}.test.js`);
  const suites = list.map((name) => `describe('${name}', async () => void (await import('../test/${name}')));\n`);
  writeFileSync(path, `import { describe } from 'node:test';\n${suites.join('')}`);
  return path;
}

rmSync(shared, { recursive: true, force: true });
mkdirSync(shared, { recursive: true });
const result = spawnSync(
  process.execPath,
  [
    ...(isSlow ? [] : FOR_SHORT_TESTS),
    '--import',
    sourcePositions,
    '--test',
    '--test-concurrency=2',
    `--test-timeout=${LIMIT_MS}`,
    ...processes().map(entryOf),
  ],
  { cwd: root, stdio: 'inherit' },
);
process.exit(result.status ?? 1);
