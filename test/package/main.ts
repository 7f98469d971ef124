/**
 * `npm run test:package [-- --full]`
 *
 * Tests the package as users install it, from a tarball packed in a fresh clone. `npx shoal start` must serve SQL and
 * exit with its npx, and the manual's examples must work. Every other command is started once, and the package must be
 * small and free of unneeded files. The test uses the last commit, not the working tree. `--full` adds the checks that
 * need further builds or large downloads: an install from git, `npm run build`, the ORMs of the manual, Chromium, Bun,
 * Deno, the example application and Next.js.
 */

import { type ChildProcess, execFile, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readdir, rm, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { promisify } from 'node:util';
import { createConnection } from 'mysql2/promise';
import { freePorts } from '../support/free-ports.ts';
import type { RoleLine } from '../support/role-process.ts';
import {
  browserBuildBytes,
  bundlesForBrowsers,
  logsInWithPassword,
  runsInChromium,
  runsInEsbuildBundles,
  runsUnderJsdom,
  servesMariadbDriver,
} from './environments.ts';
import { exampleApplicationRuns } from './example-application.ts';
import {
  checkTypes,
  type Example,
  exampleRun,
  examplesOf,
  installOrms,
  installTools,
  needsOrms,
  writeExamples,
} from './examples.ts';
import { brokenLinks } from './links.ts';
import { nextApplicationRuns } from './next-application.ts';
import { reactHookRenders } from './react-hook.ts';
import { runsInBunAndDeno } from './runtimes.ts';

const run = promisify(execFile);
const repository = join(import.meta.dirname, '..', '..', '..');
const STOP_LIMIT_MS = 10_000;
/** Without the browser build, which has its own limit. */
const MAX_PACKAGE_BYTES = 3.5e6;
const MAX_INSTALLED_BYTES = 30e6;
const isFull = process.argv.includes('--full');
const ORM_PAGE = 'docs/start/orms.md';
const PAGES = ['README.md', 'docs/start/in-tests.md', ORM_PAGE, 'docs/start/library.md', 'docs/integrate/http.md'];

/** Removes the parent npm's settings from the environment, so that child processes do not inherit them. */
const environment: NodeJS.ProcessEnv = {
  ...Object.fromEntries(Object.entries(process.env).filter(([name]) => !/^npm_/i.test(name))),
  npm_config_prefer_offline: 'true',
  npm_config_audit: 'false',
  npm_config_fund: 'false',
};

let passed = 0;
let failed = 0;

/** Returns whether the check has passed. */
async function check(what: string, action: () => Promise<void>): Promise<boolean> {
  const startedMs = performance.now();
  try {
    await action();
    passed++;
    console.log(`ok   ${what} (${((performance.now() - startedMs) / 1000).toFixed(1)} s)`);
    return true;
  } catch (error) {
    failed++;
    const { stdout = '', stderr = '' } = error as { readonly stdout?: string; readonly stderr?: string };
    console.log(`FAIL ${what}\n${String(error)}\n${stdout}${stderr}`);
    return false;
  }
}

interface Serving {
  readonly child: ChildProcess;
  readonly sqlPort: number;
  /** The process id of the server itself, not of npx. */
  readonly pid: number;
}

/** Runs a command that ends in `shoal start` or another role, until it is ready. */
async function serve(directory: string, command: string, args: readonly string[]): Promise<Serving> {
  const child = spawn(command, [...args, '--json'], {
    cwd: directory,
    env: environment,
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const lines: (RoleLine & { readonly pid?: number })[] = [];
  for await (const line of createInterface({ input: child.stdout })) {
    if (!line.startsWith('{')) continue;
    const message = JSON.parse(line) as RoleLine;
    if (message.ready === true) {
      child.stdout.resume();
      const pid = lines[0]?.pid ?? 0;
      return { child, pid, sqlPort: lines.find(({ role }) => role === 'sql')?.port ?? 0 };
    }
    lines.push(message);
  }
  throw new Error(`${command} ${args.join(' ')} ended before it was ready`);
}

function isRunning(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}

async function answersSql(port: number): Promise<void> {
  const connection = await createConnection({ host: '127.0.0.1', port, user: 'root' });
  await connection.query('CREATE DATABASE IF NOT EXISTS shop');
  const [rows] = await connection.query('SELECT COUNT(*) AS n FROM information_schema.schemata WHERE schema_name = ?', [
    'shop',
  ]);
  // Runs in a helper process.
  await connection.query('SELECT BENCHMARK(1000, 1)');
  await connection.end();
  if (JSON.stringify(rows) !== '[{"n":1}]') throw new Error(`unexpected answer ${JSON.stringify(rows)}`);
}

/** Checks that a server started through npm responds and exits with that command. */
async function servesWhileNpmRuns(directory: string, command: string, args: readonly string[]): Promise<void> {
  const { child, pid, sqlPort } = await serve(directory, command, [
    ...args,
    ...['--data-dir', 'data', '--sql-port', '0', '--status-port', '0'],
  ]);
  const exited = once(child, 'exit');
  await answersSql(sqlPort);
  child.kill('SIGTERM');
  await exited;
  const deadlineMs = performance.now() + STOP_LIMIT_MS;
  while (isRunning(pid)) {
    if (performance.now() > deadlineMs) {
      process.kill(pid, 'SIGKILL');
      throw new Error('the server outlives the npm that ran it');
    }
    await new Promise((resolve) => setTimeout(resolve, 50));
  }
}

async function project(directory: string): Promise<string> {
  await mkdir(directory);
  await run('npm', ['init', '-y'], { cwd: directory, env: environment });
  return directory;
}

/** Starts PD, a store and a gateway from the installed package. */
async function rolesStart(directory: string): Promise<void> {
  const shoal = join(directory, 'node_modules', '.bin', 'shoal');
  const [pd = 0, store = 0] = await freePorts(2);
  const driver = ['--pd', `127.0.0.1:${pd}`, '--status-port', '0'];
  const started: ChildProcess[] = [];
  try {
    const roles = [
      ['pd', '--addr', `127.0.0.1:${pd}`, '--status-port', '0', '--data-dir', 'pd'],
      ['store', '--addr', `127.0.0.1:${store}`, ...driver, '--data-dir', 'store'],
      ['sql', '--sql-port', '0', ...driver, '--data-dir', 'sql'],
    ];
    for (const args of roles) {
      const token = () =>
        execFileSync(shoal, ['ctl', '--data-dir', 'pd', 'token'], { cwd: directory, encoding: 'utf8' });
      const joining = started.length === 0 ? [] : ['--token', token().trim()];
      const { child, sqlPort } = await serve(directory, shoal, [...args, ...joining]);
      started.push(child);
      if (sqlPort > 0) await answersSql(sqlPort);
    }
  } finally {
    for (const child of started.reverse()) {
      const exited = once(child, 'exit');
      child.kill('SIGTERM');
      await exited;
    }
  }
}

async function holdsWhatRuns(directory: string): Promise<void> {
  const names = await readdir(join(directory, 'node_modules', 'shoal'), { recursive: true });
  const unneeded = [
    /\.map$|^(test|scripts)|^bench\/(?!(README|components)\.md$)|^dist\/(test|bench)/,
    /^(?!docs\/example\/src\/).*\.tsx?$/,
    /^docs\/example\/(node_modules|dist|package-lock\.json)/,
  ];
  const strange = names.filter((name) => unneeded.some((pattern) => pattern.test(name)));
  if (strange.length > 0) throw new Error(`not needed to run: ${strange.slice(0, 5).join(', ')}`);
}

/** Most files of the program are loaded only by the feature that needs them, so starting it proves too little. */
async function hasEveryBuiltFile(directory: string, clone: string): Promise<void> {
  const built = await readdir(join(clone, 'dist', 'program'), { recursive: true });
  const installed = join(directory, 'node_modules', 'shoal', 'dist', 'program');
  const missing = built.filter((name) => !name.endsWith('.map') && !existsSync(join(installed, name)));
  if (missing.length > 0) throw new Error(`missing from the package: ${missing.join(', ')}`);
}

async function hasCredits(directory: string): Promise<void> {
  const generated = ['LICENCES.txt', 'LICENCES-browser.txt', 'sbom.cdx.json', 'sbom-browser.cdx.json'];
  for (const path of ['LICENSE', 'NOTICE', ...generated.map((name) => `dist/program/${name}`)])
    await stat(join(directory, 'node_modules', 'shoal', path));
}

async function linksResolve(directory: string): Promise<void> {
  const root = join(directory, 'node_modules', 'shoal');
  const files = (await readdir(root, { recursive: true })).filter((name) => !name.startsWith('node_modules'));
  const broken = brokenLinks(root, files);
  if (broken.length > 0) throw new Error(`broken links:\n${broken.join('\n')}`);
}

async function sizeOf(directory: string): Promise<number> {
  const entries = await readdir(directory, { recursive: true, withFileTypes: true });
  const files = entries.filter((entry) => entry.isFile());
  const sizes = await Promise.all(files.map(async ({ parentPath, name }) => (await stat(join(parentPath, name))).size));
  return sizes.reduce((sum, size) => sum + size, 0);
}

async function isSmall(directory: string, file: string): Promise<void> {
  const [packed, installed] = [(await stat(file)).size, await sizeOf(join(directory, 'node_modules'))];
  console.log(`     ${(packed / 1e6).toFixed(1)} MB packed, ${(installed / 1e6).toFixed(1)} MB installed`);
  const browser = await browserBuildBytes({ directory, environment });
  if (packed - browser > MAX_PACKAGE_BYTES || installed > MAX_INSTALLED_BYTES) throw new Error('too large');
}

/** Without the native storage engine: a database in memory needs none. */
async function runsInMemoryAlone(directory: string): Promise<void> {
  const program = "require('shoal').Shoal.create().then((db) => db.query('SELECT 1')).then(() => console.log('ok'))";
  await rm(join(directory, 'node_modules', 'classic-level'), { recursive: true });
  const { stdout } = await run('node', ['-e', program], { cwd: directory, env: environment });
  if (stdout !== 'ok\n') throw new Error(stdout);
}

async function examplesOfPageRun(
  directory: string,
  page: string,
  selects: (example: Example) => boolean,
): Promise<void> {
  const examples = (await examplesOf(join(repository, page))).filter(selects);
  await writeExamples(directory, examples);
  for (const example of examples) {
    const action = exampleRun(directory, example, environment);
    if (action !== undefined) await check(`${page}: ${example.name}`, action);
  }
}

async function examplesRun(directory: string): Promise<void> {
  await check('the tools of the examples', () => installTools(directory, environment));
  for (const page of PAGES) await examplesOfPageRun(directory, page, (example) => !needsOrms(example));
  await check('types for import and require', () => checkTypes(directory, environment));
}

async function otherEnvironmentsRun(directory: string): Promise<void> {
  const installed = { directory, environment };
  await check('Jest and Vitest with jsdom', () => runsUnderJsdom(installed));
  await check('the React hook', () => reactHookRenders(installed));
  await check('the mariadb driver', () => servesMariadbDriver(installed));
  await check('a login with a password through db.mysql2', () => logsInWithPassword(installed));
  await check('esbuild bundles for a server', () => runsInEsbuildBundles(installed));
  await check('the browser build', () => bundlesForBrowsers(installed));
  if (!isFull) return;
  await check('Vite, esbuild and Rolldown bundles in Chromium', () => runsInChromium(installed));
  await check('Bun and Deno', () => runsInBunAndDeno(installed));
  await check('the ORMs of the examples', () => installOrms(directory, environment));
  await examplesOfPageRun(directory, ORM_PAGE, needsOrms);
}

/** If the installation has failed, npx must not fetch and run another package of the same name. */
const NPX_START = ['--no-install', 'shoal', 'start'];

async function buildsAlone(clone: string): Promise<void> {
  for (const made of ['dist', 'base/rpc/generated', 'engine/errors/generated'])
    await rm(join(clone, made), { recursive: true });
  await run('npm', ['run', 'build'], { cwd: clone, env: environment });
  if (!existsSync(join(clone, 'dist', 'cli', 'shoal.cjs'))) throw new Error('there is no program');
}

async function fromFile(directory: string): Promise<void> {
  const clone = join(directory, 'clone');
  const installed = await project(join(directory, 'from-file'));
  let packed = '';
  const isInstalled = await check('npm pack in a fresh clone, and its file installed', async () => {
    await run('git', ['clone', '--quiet', repository, clone]);
    const { stdout } = await run('npm', ['pack', '--silent'], { cwd: clone, env: environment });
    packed = join(clone, stdout.trim().split('\n').at(-1) ?? '');
    await run('npm', ['install', packed], { cwd: installed, env: environment });
  });
  // Without the package, npx would look for its name in the registry.
  if (!isInstalled) return;
  await check('it has its licences, NOTICE and SBOMs', () => hasCredits(installed));
  await check('it has every file of the built program', () => hasEveryBuiltFile(installed, clone));
  await check('it holds what runs', () => holdsWhatRuns(installed));
  await check('the links of its manual resolve', () => linksResolve(installed));
  await check('it is small', () => isSmall(installed, packed));
  await check('npx shoal start', () => servesWhileNpmRuns(installed, 'npx', NPX_START));
  await check('shoal pd, store and sql', () => rolesStart(installed));
  await examplesRun(installed);
  await otherEnvironmentsRun(installed);
  if (isFull) {
    await check('the example application', () => exampleApplicationRuns({ directory: installed, environment }, packed));
    await check('a Next.js application', () =>
      nextApplicationRuns({ directory: join(directory, 'next'), environment }, packed),
    );
  }
  await check('in memory, without the native engine', () => runsInMemoryAlone(installed));
  if (isFull) await check('npm run build, alone', () => buildsAlone(clone));
  await check('npm start', () => servesWhileNpmRuns(clone, 'npm', ['start', '--']));
}

async function fromGit(directory: string): Promise<void> {
  const installed = await project(join(directory, 'from-git'));
  const isInstalled = await check('npm install from git', async () => {
    await run('npm', ['install', `git+file://${repository}`], { cwd: installed, env: environment });
  });
  if (!isInstalled) return;
  await check('npx shoal start, installed from git', () => servesWhileNpmRuns(installed, 'npx', NPX_START));
  await examplesRun(installed);
}

const directory = await mkdtemp(join(tmpdir(), 'shoal-package-'));
await Promise.all([fromFile(directory), isFull && fromGit(directory)]);
await rm(directory, { recursive: true, force: true });
console.log(`${passed} passed, ${failed} failed`);
process.exit(failed === 0 ? 0 : 1);
