/**
 * The test suites: `CI` must fit into 30 minutes on two cores, and `npm run test:all` runs `MORE` after them. CI machines
 * differ in speed by half, so `CI` should take at most 17 minutes on a fast one.
 *
 * A suite has a name and a command, and may have `env`. Two suites run at a time, in the order given here, unless one is
 * `alone`, because it uses both cores or depends on latency. Two that `installs` marks do not run together, as package
 * managers lock their folders. `minutes` is the time after which it is killed and fails. `isSingleTest` marks a
 * suite that prints no counts, and `lacks` says why a suite is skipped.
 */
import { readdirSync } from 'node:fs';
import { join, resolve } from 'node:path';

const npmRun = (script, ...args) => ['npm', 'run', '--silent', script, '--', ...args];
const unitTests = (...args) => ['node', 'scripts/run-tests.mjs', ...args];

function corpus(name, env) {
  return { name: `corpus-${name}`, command: unitTests('sql/cases'), env, minutes: 10 };
}

function ecosystem(name, ...args) {
  return { name, command: npmRun('test:ecosystem', name, ...args), minutes: 15, installs: true };
}

function isolation(name, ...args) {
  return { name: `isolation-${name}`, command: npmRun('test:isolation', ...args), minutes: 40 };
}

/** CI runs every Nth file of the corpus in these configurations, and `npm run test:all` runs all files. */
const CORPUS_MODES = [
  ['cluster', { SHOAL_TEST_STORE: 'cluster' }, 22],
  ['nodes', { SHOAL_TEST_STORE: 'nodes' }, 12],
  ['no-shortcuts', { SHOAL_TEST_STORE: 'leveldb', SHOAL_TEST_SHORTCUTS: 'off' }, 3],
  ['prepared', { SHOAL_TEST_PREPARED: '1' }, 2],
  ['spilling', { SHOAL_TEST_SPILL: '1' }, 2],
  ['helper', { SHOAL_TEST_HELPER: 'all' }, 20],
  ['columns', { SHOAL_TEST_COLUMNS: '1' }, 2],
];

export const CI = [
  { name: 'unit', command: ['npm', 'test'], minutes: 10, alone: true },
  { name: 'medium', command: unitTests('--medium'), minutes: 18, alone: true },
  { name: 'check', command: npmRun('check'), isSingleTest: true, minutes: 5, alone: true },
  { name: 'pack', command: ['npm', 'pack', '--dry-run', '--silent'], isSingleTest: true, minutes: 5 },
  ecosystem('cdc', 'mysql-gtid', 'debezium', 'canal'),
  ...CORPUS_MODES.map(([name, env, step]) => corpus(`${name}-sample`, { ...env, SHOAL_TEST_SAMPLE: String(step) })),
  ecosystem('clients'),
  { name: 'fuzz', command: npmRun('fuzz', 'diff', '--statements', '2500', '--seed', '1'), minutes: 10, installs: true },
  { name: 'equivalence', command: npmRun('fuzz', 'equivalence', '--statements', '2500', '--seed', '2'), minutes: 10 },
  { name: 'chaos', command: npmRun('test:chaos', '--rounds', '20', '--seed', '20'), minutes: 5 },
  ecosystem('replica'),
  { name: 'old-directories', command: unitTests('upgrade/stored-data.slow'), minutes: 10 },
  { ...ecosystem('sources', '--source', 'mysql8', '--only', '^(?!kill -9)'), name: 'sources-short' },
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
    equivalence: { command: npmRun('fuzz', 'equivalence', '--statements', size(2500, 100), '--seed', '2') },
    copies: ecosystem('copies', '--schemas', size(6, 1)),
    replica: ecosystem('replica', ...only('flashback')),
    sources: ecosystem('sources', '--source', 'mysql8', ...only('XA')),
    cdc: ecosystem('cdc', 'mysql-gtid', ...(isShort ? ['--transactions', '30'] : ['debezium'])),
    backup: { command: unitTests('cli/backup.slow') },
    move: ecosystem('migrate', 'shoal'),
    chaos: { command: npmRun('test:chaos', '--rounds', size(30, 3), '--seed', '1'), installs: true },
  };
  return Object.entries(parts).map(([part, suite]) => ({
    ...suite,
    part,
    name: `on-tikv-${part}${isShort ? '-short' : ''}`,
    env: { ...suite.env, TEST_TIKV_DIR: resolve(folder) },
    lacks: folder === '' ? 'TEST_TIKV_DIR does not name a folder with pd-server and tikv-server' : undefined,
    minutes: 120,
    alone: true,
  }));
}

export const MORE = [
  {
    name: 'privileges-sample',
    command: unitTests('privilege/contexts.slow'),
    env: { SHOAL_TEST_SAMPLE: '5' },
    minutes: 10,
  },
  {
    name: 'fuzz-columns-short',
    command: npmRun('fuzz', 'diff', '--columns', '--statements', '1000', '--seed', '1'),
    minutes: 10,
    installs: true,
  },
  {
    name: 'chaos-cluster',
    command: npmRun('test:chaos', '--cluster', '--rounds', '6', '--columnars', '2', '--seed', '10'),
    minutes: 10,
    alone: true,
  },
  ecosystem('copies', '--seed', '1', '--schemas', '6'),
  { name: 'sim', command: npmRun('sim', '--seed=1', '--count=1', '--jobs=1'), minutes: 10 },
  { name: 'slow', command: npmRun('test:slow'), minutes: 60, alone: true },
  { name: 'hostile', command: npmRun('test:hostile'), minutes: 15, alone: true },
  { name: 'neighbours', command: npmRun('test:neighbours'), minutes: 10, alone: true },
  { name: 'neighbours-nodes', command: npmRun('test:neighbours', '--nodes'), minutes: 40, alone: true },
  { name: 'sim-nodes', command: npmRun('sim', '--scenario=nodes', '--count=1000'), minutes: 60, alone: true },
  { name: 'chaos-nodes', command: npmRun('test:chaos', '--nodes'), minutes: 60, alone: true },
  { name: 'chaos-nodes-partial', command: npmRun('test:chaos', '--nodes', '--partial'), minutes: 90, alone: true },
  { name: 'sim-long', command: npmRun('sim', '--seed=2', '--count=49', '--jobs=1'), minutes: 40 },
  ...external(),
  ...CORPUS_MODES.map(([name, env]) => corpus(name, env)),
  corpus('columns-small', { SHOAL_TEST_COLUMNS: '2' }),
  corpus('leveldb', { SHOAL_TEST_STORE: 'leveldb' }),
  corpus('columns-spilling', { SHOAL_TEST_COLUMNS: '1', SHOAL_TEST_SPILL: '1' }),
  corpus('cluster-no-shortcuts', { SHOAL_TEST_STORE: 'cluster', SHOAL_TEST_SHORTCUTS: 'off' }),
  { ...isolation('mysql', 'scenarios', '--on', 'mysql'), installs: true },
  { ...isolation('cluster', 'scenarios', '--on', 'cluster', '--jobs', '3'), alone: true },
  { ...isolation('nodes', 'scenarios', '--on', 'nodes', '--jobs', '3'), alone: true },
  { ...isolation('tikv-only', 'scenarios', '--on', 'tikv', '--jobs', '3'), alone: true },
  isolation('random', 'random', '--seed', '1000', '--count', '5000', '--jobs', '2'),
  { ...isolation('random-mysql', 'random', '--on', 'mysql', '--count', '1000', '--jobs', '2'), installs: true },
  { ...isolation('random-cluster', 'random', '--on', 'cluster', '--count', '300', '--jobs', '3'), alone: true },
  { ...isolation('random-nodes', 'random', '--on', 'nodes', '--count', '300', '--jobs', '3'), alone: true },
  { name: 'package', command: npmRun('test:package'), minutes: 10 },
  { name: 'package-full', command: npmRun('test:package', '--full'), minutes: 20, installs: true },
  { name: 'chaos-large', command: npmRun('test:chaos', '--large', '--rounds', '100'), minutes: 20 },
  { name: 'full-disk', command: npmRun('test:full-disk'), minutes: 10 },
  {
    name: 'fuzz-columns',
    command: npmRun('fuzz', 'diff', '--columns', '--statements', '10000'),
    minutes: 20,
    installs: true,
  },
  {
    name: 'equivalence-long',
    command: npmRun('fuzz', 'equivalence', '--statements', '50000', '--seed', '1'),
    minutes: 40,
  },
  { name: 'fuzz-long', command: npmRun('fuzz', 'diff', '--statements', '10000'), minutes: 20, installs: true },
  { name: 'fuzz-engines', command: npmRun('fuzz', 'plans', '--engines', '--statements', '500'), minutes: 20 },
  { name: 'fuzz-plans', command: npmRun('fuzz', 'plans', '--seed', '1'), minutes: 20, installs: true },
  { name: 'fuzz-planted', command: npmRun('fuzz', 'planted'), minutes: 20, installs: true },
  {
    ...ecosystem('migrate', 'dump', 'bad-input', 'partial', 'exact', 'mariadb', 'server', 'playground', 'shoal'),
    minutes: 30,
    alone: true,
  },
  ...['clients', 'cdc', 'replica', 'dumps'].map((name) => ({
    ...ecosystem(name),
    name: `${name}-as-8.0`,
    env: { SHOAL_SERVER_MYSQL_VERSION: '8.0' },
  })),
  { name: 'upgrade', command: npmRun('test:upgrade'), minutes: 10, alone: true },
  ...['6164e761', '3d9c464d', 'bd8842ce', '4e67f2c5', 'd4d8ce2d', '60241362', '6807d3b8', '4a3c884'].map((commit) => ({
    name: `upgrade-from-${commit}`,
    command: npmRun('test:upgrade', '--from', commit),
    minutes: 15,
    alone: true,
  })),
  { name: 'growth', command: npmRun('test:growth'), minutes: 10, alone: true },
  ecosystem('haproxy'),
  ecosystem('apps'),
  { ...ecosystem('tpcds'), minutes: 30 },
  { ...ecosystem('replica', '--cluster', '--only', 'flashback'), name: 'replica-cluster' },
  { ...ecosystem('copies', '--seed', '51', '--schemas', '250'), name: 'copies-long', minutes: 60, alone: true },
  { ...ecosystem('copies', '--cluster', '--schemas', '30'), name: 'copies-cluster', minutes: 30, alone: true },
  { ...ecosystem('cdc'), name: 'cdc-all', minutes: 30 },
  { ...ecosystem('cdc', '--source', 'nodes'), name: 'cdc-nodes', minutes: 40, alone: true },
  ecosystem('sources'),
  ecosystem('vectors'),
  { ...ecosystem('sources', '--cluster', '--source', 'mysql8'), name: 'sources-cluster' },
  { ...ecosystem('cdc', 'mysql-gtid', 'debezium', '--source', 'tikv-only'), name: 'cdc-tikv-only' },
  ...['tikv', 'tikv-pd', 'dumps', 's3', 'alerts', 'orm', 'tpch', 'flight', 'kubernetes'].map((name) => ecosystem(name)),
  ...tikvSuites(false),
];
