/**
 * The layers of the source, and the check that imports respect them. A folder imports only from folders below it, and
 * from another top-level folder only through that folder's public modules. Type imports count like any other.
 */

/** For each top-level folder, the top-level folders that it may import. */
export const TOP_LEVEL_IMPORTS = {
  base: [],
  raft: ['base'],
  engine: ['base'],
  pd: ['base', 'raft'],
  'tikv-lite': ['base', 'raft', 'engine', 'pd'],
  parser: ['base', 'engine'],
  sql: ['base', 'raft', 'engine', 'pd', 'tikv-lite', 'parser'],
  binlog: ['base', 'raft', 'engine', 'pd', 'tikv-lite', 'parser', 'sql'],
  backup: ['base', 'raft', 'engine', 'pd', 'tikv-lite', 'parser', 'sql', 'binlog'],
  importer: ['base', 'engine', 'parser', 'sql'],
  embedded: ['base', 'raft', 'engine', 'pd', 'tikv-lite', 'parser', 'sql', 'binlog', 'importer'],
  migrate: ['base', 'engine', 'parser', 'sql'],
  dashboard: ['base', 'engine', 'pd', 'tikv-lite', 'parser', 'sql', 'backup'],
  cli: [
    'base',
    'raft',
    'engine',
    'pd',
    'tikv-lite',
    'parser',
    'sql',
    'binlog',
    'backup',
    'importer',
    'embedded',
    'migrate',
    'dashboard',
  ],
};

/**
 * The modules that other top-level folders may import, where there are more than `index.ts`. The additional ones let
 * a process load only the code that it needs.
 */
const PUBLIC_MODULES = {
  base: ['base/index.ts', 'base/rpc/index.ts'],
  binlog: ['binlog/index.ts', 'binlog/remote/index.ts'],
  dashboard: ['dashboard/index.ts', 'dashboard/server/index.ts'],
  migrate: ['migrate/index.ts', 'migrate/options.ts'],
  importer: ['importer/index.ts', 'importer/api.ts', 'importer/library.ts'],
  parser: ['parser/index.ts', 'parser/quoting.ts'],
  pd: ['pd/index.ts', 'pd/rpc/index.ts'],
  sql: [
    'sql/index.ts',
    'sql/columnar/worker/index.ts',
    'sql/execution/files/parquet/index.ts',
    'sql/protocol/flight/index.ts',
    'sql/threads/index.ts',
  ],
  'tikv-lite': ['tikv-lite/index.ts', 'tikv-lite/server/index.ts', 'tikv-lite/threads/index.ts'],
};

/**
 * The subfolders of a folder, lowest first. Each imports only those before it. The files directly in the
 * folder assemble the subfolders and may import all of them.
 */
const SUBFOLDER_ORDER = {
  dashboard: ['reports', 'server', 'browser'],
  engine: [
    'errors',
    'charset',
    'types',
    'geometry',
    'fulltext',
    'embedding',
    'schema',
    'vector',
    'encoding',
    'expression',
    'operator',
  ],
  pd: ['protocol', 'cluster', 'schedule', 'health', 'state', 'recovery', 'client', 'server', 'replica', 'rpc'],
  'tikv-lite': [
    'kv',
    'leveldb',
    'cache',
    'mvcc',
    'raftstore',
    'coprocessor',
    'txn',
    'client',
    'feed',
    'server',
    'threads',
  ],
  sql: [
    'statement',
    'metadata',
    'coordination',
    'schema',
    'planning',
    'protocol',
    'execution',
    'session',
    'offload',
    'columnar',
    'compiler',
    'migrations',
    'background',
    'infoschema',
    'threads',
  ],
  'sql/coordination': ['membership', 'locks', 'settings', 'ids'],
  'sql/schema': ['catalog', 'temporary', 'partition', 'placement', 'table', 'statistics', 'privilege'],
  'sql/planning': ['plan', 'optimizer', 'binder'],
  'sql/protocol': ['mysql', 'flight', 'http'],
  'sql/execution': ['executor', 'dml', 'explain', 'program', 'ddl', 'files'],
  'sql/session': [
    'variables',
    'monitoring',
    'replication',
    'cluster',
    'resource-groups',
    'plan-bindings',
    'plan-cache',
    'state',
    'commands',
    'dispatch',
  ],
};

const MAX_FILES_IN_CYCLE = 10;

function subfolderProblem(from, to) {
  const [fromParts, toParts] = [from.split('/'), to.split('/')];
  const depth = fromParts.findIndex((part, at) => part !== toParts[at]);
  const top = fromParts.slice(0, depth).join('/');
  const order = SUBFOLDER_ORDER[top];
  if (order === undefined || depth === fromParts.length - 1) return undefined;
  const [own, other] = [fromParts[depth], toParts[depth]];
  if (!order.includes(own)) return `${top}/${own} is missing from the order of ${top} in scripts/layers.mjs`;
  const isBelow = order.slice(0, order.indexOf(own)).includes(other);
  return isBelow ? undefined : `${top}/${own} must not import ${to}, which is in a higher layer`;
}

function importProblem(from, to) {
  const [own, other] = [from, to].map((path) => path.split('/')[0]);
  if (own === other) return subfolderProblem(from, to);
  if (!TOP_LEVEL_IMPORTS[own].includes(other)) return `${own} must not import ${other}`;
  const isPublic = (PUBLIC_MODULES[other] ?? [`${other}/index.ts`]).includes(to);
  return isPublic ? undefined : `import ${other} through ${other}/index.ts, not ${to}`;
}

/** Returns the strongly connected components of the import graph (Tarjan's algorithm). */
function importCycles(imports) {
  const lowLinks = new Map();
  const stack = [];
  const cycles = [];
  const visit = (file) => {
    const position = stack.push(file) - 1;
    let low = position;
    lowLinks.set(file, low);
    for (const other of imports.get(file) ?? []) low = Math.min(low, lowLinks.get(other) ?? visit(other));
    lowLinks.set(file, low);
    if (low < position) return low;
    const cycle = stack.splice(position);
    for (const member of cycle) lowLinks.set(member, Number.POSITIVE_INFINITY);
    cycles.push(cycle);
    return Number.POSITIVE_INFINITY;
  };
  for (const file of imports.keys()) if (!lowLinks.has(file)) visit(file);
  return cycles;
}

/** Checks `imports`, which maps each source file to the files that it imports. Paths are relative to the root. */
export function* layerProblems(imports) {
  for (const [file, targets] of imports) {
    for (const target of targets) {
      const problem = importProblem(file, target);
      if (problem !== undefined) yield `${file}: ${problem}`;
    }
  }
  for (const cycle of importCycles(imports)) {
    if (cycle.length <= MAX_FILES_IN_CYCLE) continue;
    yield `an import cycle has ${cycle.length} files, more than ${MAX_FILES_IN_CYCLE}: ${cycle.sort().join(' ')}`;
  }
}
