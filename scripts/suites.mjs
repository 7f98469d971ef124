/**
 * The test suites, in three tiers for two cores. `CI` must end within 45 minutes. Its budgets are the times on the slowest
 * known machine, from which `suite-pace.mjs` decides how far to shorten each suite. `RELEASE` has what else a release
 * needs, and `SOAK` is optional.
 *
 * A suite has a name, a command and a budget in `minutes`, and may have `env`. Two suites run at a time, in the order
 * given here, unless one is `alone`, because it uses both cores or depends on latency. Two that `installs` marks do not
 * run together, as package managers lock their folders. `isSingleTest` marks a suite that prints no counts,
 * `testsManual` one that reads Markdown files, and `lacks` says why a suite is skipped.
 *
 * In CI, random suites have a fixed seed, so that every machine runs the same cases, or the first of them. In the other
 * tiers they draw a new seed, and run for their budget.
 */
import { spawnSync } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { readdirSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { shortenable } from './suite-pace.mjs';

const npmRun = (script, ...args) => ['npm', 'run', '--silent', script, '--', ...args];
const unitTests = (...args) => ['node', 'scripts/run-tests.mjs', ...args];
const ecosystem = (...args) => ({ command: npmRun('test:ecosystem', ...args), installs: true });
const onOldestNode = (...command) => ['node', 'dist/test/support/with-oldest-node.js', ...command];
const except = (words) => words.map((word) => `--except=${word}`);

const ALONE = { alone: true };
const INSTALLS = { installs: true };
const FOUR_THREADS = { env: { SHOAL_SERVER_CORES: '4' } };
const LINUX_ONLY = { lacks: process.platform === 'linux' ? undefined : 'the memory of processes is read from /proc' };
/** The part of a random suite's budget that is left for its setup and its last step. */
const SETUP_MINUTES = 0.5;
const COMMIT = spawnSync('git', ['rev-parse', 'HEAD'], { cwd: import.meta.dirname, encoding: 'utf8' }).stdout || '0';

/** Returns the time that the suites may take one after another. */
export function budgetOf(suites) {
  return suites.reduce((sum, { minutes }) => sum + minutes, 0);
}

/** `line` is an npm script with its arguments. */
function script(name, minutes, line, options) {
  return {
    name,
    minutes,
    command: npmRun(...line.split(' ')),
    installs: line.startsWith('test:ecosystem'),
    ...options,
  };
}

function timed(name, minutes, line, options) {
  return script(name, minutes, `${line} --minutes ${minutes - SETUP_MINUTES}`, options);
}

function files(name, minutes, args, options) {
  return { name, minutes, command: unitTests(...args), ...options };
}

/** Selects every Nth case. The commit decides which ones, so that successive runs cover all of them. */
function sample(step) {
  return { SHOAL_TEST_SAMPLE: sampleText(step) };
}

function sampleText(step) {
  return `${step}:${Number.parseInt(COMMIT.slice(0, 8), 16) % step}`;
}

/** Shortens a suite to a sample of its cases. In full, it runs one in `firstStep` of them. */
function byCases(maxStep, suite, firstStep = 1) {
  return shortenable(maxStep, (step) => ({ ...suite, env: { ...suite.env, ...sample(firstStep * step) } }));
}

/** Shortens a suite to a sample of its test files. */
function byFiles(maxStep, suite) {
  return shortenable(maxStep, (step) => ({ ...suite, command: [...suite.command, `--sample=${sampleText(step)}`] }));
}

/** Shortens a suite by dividing the value of an option. */
function byOption(option, maxStep, suite) {
  const at = suite.command.indexOf(option) + 1;
  return shortenable(maxStep, (step) => ({
    ...suite,
    command: suite.command.with(at, String(Math.ceil(suite.command[at] / step))),
  }));
}

const CORPUS_MODES = {
  cluster: { SHOAL_TEST_STORE: 'cluster' },
  nodes: { SHOAL_TEST_STORE: 'nodes' },
  cached: { SHOAL_TEST_STORE: 'cached' },
  thread: { SHOAL_TEST_STORE: 'thread' },
  'no-shortcuts': { SHOAL_TEST_STORE: 'leveldb', SHOAL_TEST_SHORTCUTS: 'off' },
  prepared: { SHOAL_TEST_PREPARED: '1' },
  spilling: { SHOAL_TEST_SPILL: '1' },
  helper: { SHOAL_TEST_HELPER: 'all' },
  columns: { SHOAL_TEST_COLUMNS: '1' },
  'columns-small': { SHOAL_TEST_COLUMNS: '2' },
  'columns-spilling': { SHOAL_TEST_COLUMNS: '1', SHOAL_TEST_SPILL: '1' },
};
/** The step of each mode's sample, and its budget in minutes. */
const CORPUS_SAMPLES_IN_CI = {
  cluster: [45, 0.7],
  nodes: [30, 0.7],
  cached: [12, 0.4],
  thread: [16, 0.4],
  'no-shortcuts': [8, 0.6],
  prepared: [4, 0.5],
  spilling: [4, 0.5],
  helper: [40, 0.5],
  columns: [5, 0.7],
};

function corpus(mode, minutes) {
  return files(`corpus-${mode}`, minutes, ['sql/cases'], { env: CORPUS_MODES[mode] });
}

/** The slow test files that belong to CI instead of the release tier. */
const SLOW_IN_CI = {
  regressions: 'simulation/fixed/regressions.slow',
  oldDirectories: 'upgrade/stored-',
  firstSteps: 'docs/first-steps.slow',
  sqlThreads: 'cli/sql-threads',
  nodeThreads: 'cli/node/sql-threads',
  sharedReads: 'tikv-lite/threads/model.slow',
};
const MANUAL_EXAMPLES = ['docs/sql-examples.medium', 'docs/data-directory.medium'];

/** The suites that every machine runs in full. */
const WHOLE_IN_CI = [
  { name: 'unit', command: ['npm', 'test'], minutes: 4.6, alone: true, testsManual: true },
  script('check', 1.4, 'check', { alone: true, isSingleTest: true, testsManual: true }),
  script('audit', 0.1, 'audit', { isSingleTest: true }),
  files('first-steps', 0.7, [SLOW_IN_CI.firstSteps], { alone: true, installs: true, testsManual: true }),
  // Its races need threads that really run at the same time.
  files('shared-reads', 0.4, [SLOW_IN_CI.sharedReads], ALONE),
  script('upgrade-short', 4, 'test:upgrade --nodes --short', ALONE),
  script('chaos-cluster-short', 2.1, 'test:chaos --cluster --binlogs 2 --rounds 1 --seed 5', ALONE),
  script('package', 6.2, 'test:package', { testsManual: true }),
  // This seed restores during a GC round, crashes, restores into the same server, kills a cascade, and grows into nodes.
  script('backup-life', 3.3, 'test:backup-life --seed 866362 --steps 12 --restores 3'),
  files('old-directories', 4.4, [SLOW_IN_CI.oldDirectories]),
  script('copies', 1.9, 'test:ecosystem copies --schemas 2 --seed 1'),
  files('privileges', 0.6, ['privilege/contexts.slow'], { env: sample(10) }),
  { name: 'sources-short', minutes: 0.8, ...ecosystem('sources', '--source', 'mysql8', '--only', '^(?!kill -9)') },
  script('migrate-random', 1.4, 'test:ecosystem migrate-random --rounds 1 --seed 8'),
  script('memory', 1.8, 'test:memory --minutes 0.5 --clients 1', LINUX_ONLY),
  script('ageing', 1.8, 'test:ageing --periods 12'),
  script('one-server', 0.7, 'test:one-server --seed 2 --count 1'),
  script('fuzz', 0.5, 'fuzz diff --only general --statements 1000 --seed 1', INSTALLS),
  script(
    'fuzz-applications',
    0.4,
    'fuzz diff --only parameters,computed,indexes,text --statements 1000 --seed 1',
    INSTALLS,
  ),
  script('fuzz-columns', 0.4, 'fuzz diff --columns --statements 400 --seed 1', INSTALLS),
  script('fuzz-cascades', 0.5, 'fuzz cascades --statements 200 --seed 1', INSTALLS),
  script('fuzz-cache', 0.5, 'fuzz cache --statements 1000 --seed 1'),
  script('chaos-threads', 1.4, 'test:chaos --rounds 2 --seed 7', FOUR_THREADS),
  {
    name: 'chaos-oldest-node',
    command: onOldestNode(...npmRun('test:chaos', '--rounds', '2', '--seed', '3')),
    minutes: 1.3,
  },
  files('manual-examples', 0.6, MANUAL_EXAMPLES, { testsManual: true }),
];

/** The suites that a slow machine shortens, the last ones first. */
const SHORTENABLE_IN_CI = [
  byCases(12, files('sim-regressions', 4.2, [SLOW_IN_CI.regressions])),
  byCases(
    3,
    script('cdc', 3.5, 'test:ecosystem cdc mysql-gtid debezium canal --transactions 100 --seed 1', {
      setupMinutes: 1.3,
    }),
  ),
  byFiles(3, files('threads', 4.3, [SLOW_IN_CI.sqlThreads, SLOW_IN_CI.nodeThreads])),
  byCases(9, script('clients', 4.3, 'test:ecosystem clients')),
  byOption('--rounds', 5, script('chaos', 1.3, 'test:chaos --rounds 5 --seed 20')),
  byCases(12, script('replica', 3.4, 'test:ecosystem replica --seed 1')),
  byCases(12, script('scaling-short', 2.2, 'test:scaling --short')),
  byOption('--statements', 4, script('equivalence', 1.2, 'fuzz equivalence --statements 800 --seed 2')),
  byCases(4, script('sweep-sample', 1.5, 'test:sweep', INSTALLS), 60),
  ...Object.entries(CORPUS_SAMPLES_IN_CI).map(([mode, [step, minutes]]) =>
    byCases(3, { ...corpus(mode, minutes), name: `corpus-${mode}-sample` }, step),
  ),
  byOption(
    '--rounds',
    2,
    script('chaos-nodes', 1.9, 'test:chaos --nodes --rounds 2 --seed 1', { alone: true, setupMinutes: 0.8 }),
  ),
  byFiles(
    3,
    files('dashboard', 2.7, ['dashboard/browser/', ...except(['playground'])], {
      alone: true,
      installs: true,
      setupMinutes: 1.2,
      env: { TEST_DEPLOYMENT: 'one server' },
    }),
  ),
  byFiles(48, files('medium', 21, ['--medium', ...except(MANUAL_EXAMPLES)], ALONE)),
  byFiles(24, {
    name: 'unit-oldest-node',
    command: onOldestNode('npm', 'test', '--'),
    env: sample(4),
    minutes: 5.6,
    alone: true,
  }),
];

export const CI = [...WHOLE_IN_CI, ...SHORTENABLE_IN_CI];

export const RELEASE = [
  files('slow', 26, ['--slow', ...except(Object.values(SLOW_IN_CI))], ALONE),
  timed('sim', 4, 'sim', ALONE),
  timed('chaos-nodes-long', 3, 'test:chaos --nodes', ALONE),
  timed('chaos-cluster', 3, 'test:chaos --cluster --drivers 3 --binlogs 1 --columnars 2', ALONE),
  script('isolation-nodes', 5, 'test:isolation scenarios --on nodes --jobs 3', ALONE),
  timed('isolation-random-nodes', 2, 'test:isolation random --on nodes --jobs 3', ALONE),
  script('upgrade-from-0.18.0', 1.5, 'test:upgrade --from 9bf300b7f', ALONE),
  script('upgrade-in-two-steps', 2, 'test:upgrade --from 9bf300b7f --nodes --two-steps', ALONE),
  script('upgrade-from-0.8.0', 1.5, 'test:upgrade --from 60241362', ALONE),
  script('upgrade', 4, 'test:upgrade', ALONE),
  script('upgrade-nodes', 3, 'test:upgrade --nodes', ALONE),
  script('growth', 2, 'test:growth', ALONE),
  script('hostile', 7, 'test:hostile', ALONE),
  script('memory-long', 12, 'test:memory --minutes 10', { ...ALONE, ...LINUX_ONLY }),
  script('neighbours', 4, 'test:neighbours', ALONE),
  script('cdc-all', 6, 'test:ecosystem cdc'),
  corpus('nodes', 6),
  script('package-full', 5, 'test:package --full', { installs: true, testsManual: true }),
  corpus('columns', 2),
  corpus('prepared', 1),
  timed('copies-long', 2, 'test:ecosystem copies'),
  timed('equivalence-long', 2, 'fuzz equivalence'),
  timed('fuzz-long', 2, 'fuzz diff', INSTALLS),
  timed('isolation-random', 2, 'test:isolation random'),
  script('orm', 3, 'test:ecosystem orm'),
  timed('http-faults', 1, 'test:ecosystem http-faults'),
  timed('browser-faults', 1, 'test:browser-faults'),
  timed('chaos-large', 2, 'test:chaos --large'),
  script('migrate', 2, 'test:ecosystem migrate dump server'),
  timed('migrate-random-long', 2, 'test:ecosystem migrate-random'),
  script('dumps', 2, 'test:ecosystem dumps'),
  script('backup-life-long', 5, 'test:backup-life --lives 4 --on directory,s3,nodes,nodes-s3', INSTALLS),
  script('s3', 2, 'test:ecosystem s3'),
  script('full-disk', 1, 'test:full-disk'),
];

/** These need public data that is not in the repository. */
function external() {
  const folder = process.env['EXTERNAL_TEST_DATA'] ?? '';
  const lacks = folder === '' ? 'EXTERNAL_TEST_DATA is not set' : undefined;
  const cases = (name) => join(folder, 'conformance', name);
  const slt = lacks === undefined ? readdirSync(cases('slt')).filter((name) => !name.endsWith('.md')) : [];
  const inSlt = (names) => names.map((name) => join(cases('slt'), name));
  return [
    { name: 'slt', command: npmRun('conformance:slt', ...inSlt(slt)) },
    { name: 'slt-columns', command: npmRun('conformance:slt', '--columns', ...inSlt(['evidence', 'select1.test'])) },
    { name: 'raft', command: npmRun('conformance:raft', cases('raft')) },
    { name: 'binlog', command: npmRun('conformance:binlog', cases('binlog')) },
    { name: 'reports', command: npmRun('conformance:reports', join(folder, 'data', 'chinook.sql')) },
    { name: 'external', command: unitTests('--external') },
  ].map((suite) => ({ ...suite, lacks, minutes: 20 }));
}

/**
 * The parts of `npm run test:tikv`, which run on the TiKV in the folder `TEST_TIKV_DIR`. With `isShort`, the parts that have
 * a size run a small sample.
 */
export function tikvSuites(isShort) {
  const folder = process.env['TEST_TIKV_DIR'] ?? '';
  const size = (full, short) => String(isShort ? short : full);
  const withCluster = (script, ...args) => ['node', 'dist/test/tikv/with-cluster.js', `dist/test/${script}`, ...args];
  const only = (pattern) => (isShort ? ['--only', pattern] : []);
  const parts = {
    playground: { command: unitTests('--tikv', 'tikv/playground') },
    features: { command: unitTests('tikv/features.slow') },
    gc: { command: unitTests('--tikv', 'tikv/garbage') },
    refusal: { command: unitTests('tikv/refusal') },
    corpus: { command: unitTests('sql/cases'), env: { SHOAL_TEST_SAMPLE: size(1, 40) } },
    isolation: {
      command: withCluster(
        'sql/isolation/main.js',
        'scenarios',
        '--on',
        'tikv',
        '--jobs',
        '3',
        ...(isShort ? ['foreign-keys.txt'] : []),
      ),
    },
    pushdown: { command: withCluster('sql/pushdown/tikv/main.js', '--queries', size(5000, 100)) },
    equivalence: { command: npmRun('fuzz', 'equivalence', '--statements', size(2500, 100)) },
    copies: ecosystem('copies', '--schemas', size(6, 1)),
    replica: ecosystem('replica', ...only('flashback')),
    sources: ecosystem('sources', '--source', 'mysql8', ...only('XA')),
    cdc: ecosystem('cdc', 'mysql-gtid', ...(isShort ? ['--transactions', '30'] : ['debezium'])),
    backup: { command: unitTests('cli/backup.slow') },
    move: ecosystem('migrate', 'shoal'),
    chaos: { command: npmRun('test:chaos', '--rounds', size(30, 3)), installs: true },
  };
  return Object.entries(parts).map(([part, suite]) => ({
    ...suite,
    part,
    name: `on-tikv-${part}${isShort ? '-short' : ''}`,
    env: { ...suite.env, TEST_TIKV_DIR: resolve(folder) },
    lacks: folder === '' ? 'TEST_TIKV_DIR does not name a folder with pd-server and tikv-server' : undefined,
    minutes: 60,
    alone: true,
  }));
}

export const SOAK = [
  files('properties', 5, [], { alone: true, env: { SEED: String(randomInt(1, 1e6)) } }),
  script('scaling', 15, 'test:scaling', ALONE),
  timed('engine-model', 10, 'test:engine'),
  timed('threads-model', 10, 'test:threads', ALONE),
  script('cdc-threads', 6, 'test:ecosystem cdc replica', FOUR_THREADS),
  timed('sim-nodes', 20, 'sim --scenario nodes', ALONE),
  timed('chaos-nodes-partial', 20, 'test:chaos --nodes --partial', ALONE),
  script('chaos-nodes-partitions', 15, 'test:chaos --nodes --partitions --rounds 30', ALONE),
  script('chaos-nodes-disks', 15, 'test:chaos --nodes --disks --rounds 20', ALONE),
  script('chaos-nodes-large', 20, 'test:chaos --nodes --large --rounds 30', ALONE),
  script('chaos-nodes-builds', 20, 'test:chaos --nodes --builds --rounds 20', ALONE),
  script('chaos-heavy', 10, 'test:chaos --heavy', ALONE),
  script('chaos-nodes-heavy', 20, 'test:chaos --heavy --nodes', ALONE),
  script('one-server-threads', 10, 'test:one-server --threads', ALONE),
  script('ageing-long', 25, 'test:ageing'),
  script('ageing-nodes', 40, 'test:ageing --nodes --periods 140', ALONE),
  timed('one-server-long', 15, 'test:one-server'),
  script('memory-nodes', 13, 'test:memory --nodes --minutes 10', { ...ALONE, ...LINUX_ONLY }),
  script('neighbours-nodes', 20, 'test:neighbours --nodes', ALONE),
  script('isolation-tikv-only', 20, 'test:isolation scenarios --on tikv --jobs 3', ALONE),
  timed('copies-cluster', 15, 'test:ecosystem copies --cluster', ALONE),
  script('cdc-nodes', 20, 'test:ecosystem cdc --source nodes', ALONE),
  script(
    'migrate-more',
    15,
    'test:ecosystem migrate bad-input partial managed services cascades interrupted large exact playground shoal',
    ALONE,
  ),
  script('migrate-mariadb', 10, 'test:ecosystem migrate mariadb mariadb11 mariadb-dialect mariadb11-dialect', ALONE),
  timed('http-faults-nodes', 10, 'test:ecosystem http-faults --nodes', ALONE),
  timed('browser-faults-long', 10, 'test:browser-faults'),
  script('windows', 30, 'test:windows', { alone: true, installs: true }),
  ...external(),
  ...['cluster', 'cached', 'thread', 'no-shortcuts', 'spilling', 'helper', 'columns-small', 'columns-spilling'].map(
    (mode) => corpus(mode, 5),
  ),
  script('sweep', 20, 'test:sweep', INSTALLS),
  timed('fuzz-columns-long', 10, 'fuzz diff --columns', INSTALLS),
  timed('fuzz-cache-nodes', 10, 'fuzz cache --nodes'),
  timed('fuzz-engines', 10, 'fuzz plans --engines'),
  timed('fuzz-plans', 10, 'fuzz plans', INSTALLS),
  script('fuzz-planted', 10, 'fuzz planted', INSTALLS),
  script('replica-cluster', 5, 'test:ecosystem replica --cluster --only flashback'),
  script('sources-cluster', 10, 'test:ecosystem sources --cluster --source mysql8'),
  script('cdc-tikv-only', 10, 'test:ecosystem cdc mysql-gtid debezium --source tikv-only'),
  script('tpcds', 15, 'test:ecosystem tpcds'),
  script('gh-ost', 15, 'test:ecosystem gh-ost', {
    ...ALONE,
    lacks: process.env['TEST_GH_OST'] ? undefined : 'TEST_GH_OST does not name the gh-ost program',
  }),
  ...[
    'sources',
    'apps',
    'vectors',
    'tikv',
    'tikv-pd',
    'tpch',
    'flight',
    'haproxy',
    'alerts',
    'monitoring',
    'kubernetes',
  ].map((name) => script(name, 5, `test:ecosystem ${name}`)),
  ...tikvSuites(false),
];
