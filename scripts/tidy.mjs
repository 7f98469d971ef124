/**
 * The project's rules that no linter knows: the layers of `layers.mjs`, no clock, timers or randomness outside the
 * adapters, one mechanism for each job, the sizes of files, and no broken links in the Markdown files.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join, relative, resolve, sep } from 'node:path';
import { layerProblems, TOP_LEVEL_IMPORTS } from './layers.mjs';

const root = join(import.meta.dirname, '..');
/** Folders whose code is a function of its input: no node: imports, clock, timers or randomness. */
const pure = [
  'raft',
  'engine',
  'tikv-lite/mvcc',
  'parser',
  'sql/planning/plan',
  'sql/planning/optimizer',
  'sql/planning/binder',
  'pd/schedule',
  'binlog/merge',
];
/** The only places that bind Node's clock, timers, disk and network. */
const adapters = [
  'base/env/real',
  'base/env/browser',
  'dashboard/browser',
  'embedded/environment.ts',
  'cli',
  'test',
  'bench',
];
/** Modules that reach the disk, the network, other processes or the timers. Importing only their types is allowed anywhere. */
const IO_MODULES =
  /^(node:(fs|net|tls|https?|http2|dgram|dns|child_process|cluster|worker_threads|timers|perf_hooks)(\/|$)|@grpc\/|classic-level$)/;
/** The only places besides the adapters that may import those modules. base/README.md gives the reasons. */
const IO_ADAPTERS = [
  'base/rpc',
  'base/version.ts',
  'embedded/local-connection.ts',
  'embedded/listener.ts',
  'embedded/setup-cache.ts',
  'embedded/snapshot.ts',
  'embedded/watched-files.ts',
  'sql/protocol/mysql/mysql-server.ts',
  'sql/protocol/mysql/transport.ts',
  'tikv-lite/leveldb/database.ts',
];
const impure = [
  [/(?<![\w.#])fetch\((?![^\n]*\): )/, 'fetch'],
  [/\bAbortSignal\.timeout\(/, 'a timer'],
  [/\bgetBuiltinModule\s*\(/, 'loading a module without import'],
  [/\bDate\.now\s*\(/, 'Date.now'],
  [/\bnew Date\s*\(\s*\)/, 'new Date()'],
  [/\bperformance\.now\s*\(/, 'performance.now'],
  [/\bMath\.random\s*\(/, 'Math.random'],
  [/\bset(Timeout|Interval|Immediate)\s*\(/, 'a timer'],
  [/\bprocess\.(nextTick|hrtime)\b/, 'process.nextTick or hrtime'],
];
/** Jobs that have one mechanism: a pattern that reveals a second one, the remedy, and the places that may match. */
const SINGLE_MECHANISMS = [
  {
    pattern: /\.replace(All)?\(.*, ('``'|"''"|"\\\\'")\)/,
    remedy: 'quote SQL names and strings with parser/quoting.ts',
    allowed: ['parser/quoting.ts'],
  },
  {
    pattern: /if \(([\w.#]+)\.size (?:>=?|===) (?!0\))[^\n]*\s+\1\.clear\(\)/,
    remedy: 'use LruCache instead of clearing a full map',
    allowed: [
      // Eviction could drop a table map that the current statement still needs.
      'binlog/replay/stream-decoder.ts',
      // These are used for each row, where keeping the order of use costs too much.
      'engine/expression/group-key.ts',
      'engine/fulltext/words.ts',
      'engine/types/time-zone.ts',
      'tikv-lite/client/locks/key-locks.ts',
    ],
  },
  {
    pattern: /\bclock\.now(Ms|Micros)\b/,
    remedy: "the machine's wall clock may be wrong; use monotonicMs, or a clusterClock from openClusterClock",
    allowed: [
      // Their clock shows cluster time: see openSql, BackupService and MajorityClock.
      'sql',
      'backup/job-history.ts',
      'backup/take-backup.ts',
      'pd/cluster/tso.ts',
      'pd/replica/replicated-pd.ts',
      'pd/rpc/pd-service.ts',
      'pd/server',
      // A single server has no other clock, nor has a recovery without PD.
      'cli/node/recover-node.ts',
      'pd/client/thread-oracle.ts',
      'pd/replica/open-member.ts',
      'tikv-lite/server/memory-copies.ts',
      'tikv-lite/server/memory-store.ts',
      // OpenSSL, grpc-js and S3 signatures go by the machine's clock.
      'backup/s3',
      'base/rpc',
      'cli/access',
      'cli/certificates',
      'cli/tls-files.ts',
      // It compares the wall clock with the monotonic one.
      'backup/retention-clock.ts',
      // These only report times.
      'backup/backup-service.ts',
      'cli/ctl',
      'cli/node/recover-node.ts',
      'cli/status',
      'dashboard',
      'tikv-lite/server/store-node.ts',
    ],
  },
  {
    pattern: /\bnew Worker\(/,
    remedy: 'start a worker with startThread',
    allowed: ['base/env/real/real-threads.ts', 'base/env/real/real-processes.ts'],
  },
  {
    pattern: /\bFullSession\b|: ServerContext\b(?!\[)/,
    remedy: 'name the services that the code uses, with SessionWith or Pick<ServerContext, …>',
    within: ['sql/session', 'sql/infoschema'],
    allowed: ['sql/session/dispatch', 'sql/session/state/session.ts'],
  },
  {
    pattern: /\bisTikv\b/,
    remedy: 'ask for a capability of the storage (sql/metadata/storage-capabilities.ts)',
    within: ['sql'],
    allowed: [
      'sql/metadata/storage-capabilities.ts',
      'sql/coordination/membership/schema-lease-storage.ts',
      'sql/schema/temporary/routed-storage.ts',
    ],
  },
  {
    pattern: /\bisTikv\b/,
    remedy: 'ask for a trait of the stores (tikv-lite/client/traits/store-traits.ts)',
    within: ['tikv-lite/client'],
    // These choose the traits, or report the kind of stores to other layers.
    allowed: [
      'tikv-lite/client/client-storage.ts',
      'tikv-lite/client/cluster-storage.ts',
      'tikv-lite/client/cluster-view.ts',
      'tikv-lite/client/storage.ts',
      'tikv-lite/client/tikv-cluster-view.ts',
    ],
  },
];
/**
 * Packages that only tests, benchmarks and scripts may use. Any other imported package is bundled into the release, so the
 * bundle alone cannot reveal a wrong import. It does prove that this list is complete (`checkNotShipped`).
 */
const NOT_SHIPPED = [
  '@biomejs/biome',
  '@planetscale/database',
  '@xterm/headless',
  'fast-check',
  'knip',
  'node-sql-parser',
  'oxlint',
  'oxlint-tsgolint',
  'playwright-core',
  'protobufjs',
  'rolldown',
  'ts-proto',
  'typescript',
  'wabt',
];
/** The browser build is not always there. Its packages are those that `base/env/browser` imports, and this one. */
const browserPackages = new Set(['pathe']);
const notShipped = ['test/', 'bench/'];
const MAX_LINES = 1000;
const problems = [];

const SKIPPED_FOLDERS = new Set(['generated', 'node_modules', 'dist', '.git']);

function* sourceFiles(folder, ending = '.ts') {
  for (const entry of readdirSync(folder, { withFileTypes: true })) {
    const path = join(folder, entry.name);
    if (SKIPPED_FOLDERS.has(entry.name)) continue;
    if (entry.isDirectory()) yield* sourceFiles(path, ending);
    else if (entry.name.endsWith(ending)) yield path;
  }
}

function repositoryPath(file) {
  return relative(root, file).split(sep).join('/');
}

function stripComments(text) {
  return text
    .replace(/\/\*[\s\S]*?\*\//g, (comment) => comment.replace(/[^\n]/g, ' '))
    .replace(/(^|\s)\/\/[^\n]*/g, '$1');
}

function checkPackage(path, name) {
  const owner = name.split('/', name.startsWith('@') ? 2 : 1).join('/');
  if (path.startsWith('base/env/browser/')) browserPackages.add(owner);
  if (!NOT_SHIPPED.includes(owner) || notShipped.some((folder) => path.startsWith(folder))) return;
  problems.push(`${path}: ${owner} is for tests and benchmarks, and would be put into the package`);
}

/** Requires that `NOT_SHIPPED` has exactly the development dependencies that no bundle contains. */
function checkNotShipped() {
  const readJson = (path) => JSON.parse(readFileSync(join(root, path), 'utf8'));
  const bundled = readJson('dist/program/sbom.cdx.json').components.map(({ name }) => name);
  const unbundled = Object.keys(readJson('package.json').devDependencies).filter(
    (name) => !name.startsWith('@types/') && !bundled.includes(name) && !browserPackages.has(name),
  );
  for (const name of unbundled.filter((one) => !NOT_SHIPPED.includes(one)))
    problems.push(`package.json: no bundle contains ${name}; remove it, or add it to NOT_SHIPPED in scripts/tidy.mjs`);
  for (const name of NOT_SHIPPED.filter((one) => !unbundled.includes(one)))
    problems.push(`scripts/tidy.mjs: ${name} is in NOT_SHIPPED, but it is bundled or no longer a dependency`);
}

/** Checks the packages that a file imports, and returns the files of the repository that it imports. */
function checkImports(path, code) {
  const files = [];
  for (const match of code.matchAll(/(?:from|import)\s*\(?\s*'([^']+)'/g)) {
    const target = match[1];
    if (!target.startsWith('.')) {
      const isPure = pure.some((folder) => path.startsWith(`${folder}/`));
      if (isPure && target.startsWith('node:')) problems.push(`${path}: ${target} in a sans-I/O folder`);
      const isImport = /^(from '|import\(')/.test(match[0]) && !target.startsWith('node:');
      if (isImport) checkPackage(path, target);
      continue;
    }
    files.push(repositoryPath(resolve(root, dirname(path), target)));
  }
  return files;
}

function isWithin(path, places) {
  return places.some((place) => path === place || path.startsWith(`${place}/`));
}

function checkInputOutput(path, code) {
  const withoutTypes = code.replace(/(import|export) type [^;]*;/g, '');
  for (const [, target] of withoutTypes.matchAll(/(?:from|import)\s*\(?\s*'([^']+)'/g)) {
    if (IO_MODULES.test(target)) problems.push(`${path}: only adapters may import ${target}; use Env`);
  }
}

function checkMechanisms(path, code) {
  for (const { pattern, remedy, within = Object.keys(TOP_LEVEL_IMPORTS), allowed } of SINGLE_MECHANISMS) {
    if (isWithin(path, within) && !isWithin(path, allowed) && pattern.test(code)) problems.push(`${path}: ${remedy}`);
  }
}

const imports = new Map();
for (const layer of [...Object.keys(TOP_LEVEL_IMPORTS), 'test', 'bench']) {
  const folder = join(root, layer);
  if (!existsSync(folder)) continue;
  if (!existsSync(join(folder, 'README.md'))) problems.push(`${layer}/README.md is missing`);
  for (const file of sourceFiles(folder)) {
    const path = repositoryPath(file);
    const text = readFileSync(file, 'utf8');
    const code = stripComments(text);
    const imported = checkImports(path, code);
    if (layer in TOP_LEVEL_IMPORTS) imports.set(path, imported);
    const lines = text.split('\n').length;
    if (lines > MAX_LINES) problems.push(`${path}: ${lines} lines; split a file above ${MAX_LINES}`);
    if (layer in TOP_LEVEL_IMPORTS && /\bcatch \{|\.catch\(\s*\(\) =>/.test(code))
      problems.push(`${path}: a catch must examine its error, or pass it to reportIfBug or recoverWith`);
    checkMechanisms(path, code);
    if (isWithin(path, adapters)) continue;
    if (!isWithin(path, IO_ADAPTERS)) checkInputOutput(path, code);
    for (const [pattern, name] of impure) {
      const at = code.search(pattern);
      if (at >= 0)
        problems.push(`${path}:${code.slice(0, at).split('\n').length}: ${name} outside base/env/real; inject it`);
    }
  }
}

problems.push(...layerProblems(imports));
checkNotShipped();

for (const page of sourceFiles(root, '.md')) {
  for (const [, target] of readFileSync(page, 'utf8').matchAll(/\]\((?!\w+:|#)([^)#\s]+)/g)) {
    if (!existsSync(resolve(dirname(page), target)))
      problems.push(`${relative(root, page)}: the link to ${target} is broken`);
  }
}

for (const problem of problems) console.error(problem);
console.log(`tidy: ${problems.length} problem${problems.length === 1 ? '' : 's'}`);
process.exit(problems.length === 0 ? 0 : 1);
