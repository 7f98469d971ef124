/**
 * Bundles the library for browsers into one ES module, `dist/program/browser.mjs`. It is built from the same sources as
 * the library for Node, with `base/env/browser/` in place of Node's environment. Only packing, the browser's tests and
 * its benchmark need it, so `npm run build` does not make it.
 */
import { existsSync, readFileSync } from 'node:fs';
import { createRequire, isBuiltin } from 'node:module';
import { join } from 'node:path';
import { build } from 'rolldown';
import { buildIdentity } from './bundle.mjs';
import { compactCharsetTables } from './bundle-charset-tables.mjs';
import { writeCredits } from './credits.mjs';

const root = join(import.meta.dirname, '..');
const program = join(root, 'dist', 'program');
const require = createRequire(import.meta.url);
const inBrowserEnv = (name) => join(root, 'base', 'env', 'browser', name);

const REPLACED_FILES = new Map([
  [join(root, 'base', 'env', 'real', 'real-env.ts'), inBrowserEnv('browser-env.ts')],
  [join(root, 'base', 'env', 'real', 'runtime.ts'), inBrowserEnv('runtime.ts')],
]);

/** Modules that only features with files or sockets load, by `import()`. Loading one fails with the feature's name. */
const ABSENT_MODULES = new Map([
  ['apache-arrow', 'Arrow'],
  ['classic-level', 'A data directory'],
  ['hyparquet-writer', 'Parquet'],
  ['../../execution/files/parquet/index.ts', 'Parquet'],
  ['../importer/library.ts', 'db.import()'],
  ['selfsigned', 'TLS'],
]);

/** Files that need a cluster, a helper process or another server, each with the names that other files import from it. */
const SERVER_FILES = new Map([
  [join(root, 'sql', 'gateway-deployment.ts'), 'openGateway'],
  [join(root, 'sql', 'thread-deployment.ts'), 'ThreadDeployment'],
  // Only db.listen(), db.mysql2 and db.import() use the MySQL protocol.
  [join(root, 'sql', 'protocol', 'mysql', 'connection.ts'), 'Connection'],
  [join(root, 'sql', 'protocol', 'mysql', 'transport.ts'), 'Transport'],
  [join(root, 'importer', 'library.ts'), 'importForLibrary'],
  [join(root, 'sql', 'session', 'dispatch', 'binlog-dump.ts'), 'dumpLog registerReplica'],
  [join(root, 'sql', 'columnar', 'columnar-replicas.ts'), 'ColumnarReplicas'],
  [join(root, 'sql', 'columnar', 'columnar-queries.ts'), 'ColumnarQueries'],
  [join(root, 'sql', 'offload', 'offload.ts'), 'QueryOffloader'],
  [join(root, 'sql', 'columnar', 'columnar-router.ts'), 'ColumnarRouter'],
  [join(root, 'sql', 'columnar', 'nodes', 'columnar-nodes.ts'), 'ColumnarNodes'],
  // Only plans on columnar replicas reach these.
  [join(root, 'sql', 'execution', 'dml', 'columnar-source.ts'), 'ColumnarSource locksKnownRanges'],
  [join(root, 'sql', 'planning', 'optimizer', 'rules', 'columnar-join-order.ts'), 'orderColumnarJoins'],
  // The library has no backup service, which `requireBackups` reports first.
  [join(root, 'sql', 'session', 'commands', 'backup.ts'), 'runBackup showBackups'],
  // A replication channel reaches these only once it is connected.
  [join(root, 'sql', 'session', 'replication', 'source', 'source-login.ts'), 'logIn'],
  [join(root, 'sql', 'session', 'replication', 'source', 'source-defaults.ts'), 'readSourceDefaults'],
  [join(root, 'sql', 'session', 'replication', 'source', 'request-binlog.ts'), 'requestBinlog'],
  [join(root, 'sql', 'background', 'replica', 'replicated-statement.ts'), 'isSavepoint ReplicatedStatement'],
  [join(root, 'binlog', 'format', 'compressed-events.ts'), 'payloadEvents inflateFrom'],
]);

const UNAVAILABLE = `import { unavailableInBrowser } from ${JSON.stringify(join(root, 'base', 'env', 'unavailable.ts'))};`;
const VIRTUAL = '\0browser:';

function implementationOf(builtin) {
  if (builtin === 'path') return 'pathe';
  const file = inBrowserEnv(`node-${builtin.replaceAll('_', '-')}.ts`);
  return existsSync(file) ? file : undefined;
}

/** Returns a module with the exports of one of Node's. Those without an implementation throw when they are called. */
function substituteFor(builtin) {
  const implementation = implementationOf(builtin);
  if (implementation === 'pathe') return "export * from 'pathe';";
  const source = implementation === undefined ? '' : readFileSync(implementation, 'utf8');
  const implemented = [...source.matchAll(/^export (?:function|const) (?:\{ )?(\w+)/gm)].map(([, name]) => name);
  // Dependencies inspect these modules to detect features, so they must not appear to have more than they do.
  const missing =
    builtin === 'buffer' ? [] : Object.keys(require(`node:${builtin}`)).filter((name) => !implemented.includes(name));
  const refusal = (name) => `export function ${name}() { throw unavailableInBrowser('${name} of node:${builtin}'); }`;
  const exported = implementation === undefined ? [] : [`export * from ${JSON.stringify(implementation)};`];
  return [UNAVAILABLE, ...exported, ...missing.map(refusal)].join('\n');
}

const browserEnvironment = {
  name: 'browser-environment',
  async resolveId(source, importer) {
    // iconv-lite's own package.json removes its streams in browsers.
    if (source === 'stream' && importer?.includes('iconv-lite')) return null;
    if (isBuiltin(source)) return VIRTUAL + source.replace(/^node:/, '');
    if (ABSENT_MODULES.has(source) || source === 'fzstd') return VIRTUAL + source;
    if (importer?.startsWith(VIRTUAL) === true) return this.resolve(source, inBrowserEnv('runtime.ts'));
    return (source.startsWith('.') && REPLACED_FILES.get(join(importer, '..', source))) || null;
  },
  load(id) {
    // Only the East Asian character sets use iconv-lite.
    if (/iconv-lite.encodings.(utf7|sbcs-[\w-]+)\.js$/.test(id)) return 'module.exports = {};';
    if (SERVER_FILES.has(id)) {
      const refusal = (name) =>
        `export function ${name}() { throw unavailableInBrowser('A cluster or a helper process'); }`;
      return [UNAVAILABLE, ...SERVER_FILES.get(id).split(' ').map(refusal)].join('\n');
    }
    if (!id.startsWith(VIRTUAL)) return null;
    const name = id.slice(VIRTUAL.length);
    // Only Parquet files and the transactions of a replication source are compressed with it.
    if (name === 'fzstd')
      return `${UNAVAILABLE} export function Decompress() { throw unavailableInBrowser('Zstandard'); } export { Decompress as decompress };`;
    if (!ABSENT_MODULES.has(name)) return substituteFor(name);
    return `${UNAVAILABLE} throw unavailableInBrowser('${ABSENT_MODULES.get(name)}');`;
  },
};

/** Writes the bundle and the licences of its dependencies into `directory`. */
export async function bundleForBrowsers(directory = program) {
  const { output } = await build({
    cwd: root,
    input: 'embedded/index.ts',
    platform: 'browser',
    transform: {
      target: 'es2023',
      inject: {
        Buffer: [inBrowserEnv('node-buffer.ts'), 'Buffer'],
        process: [inBrowserEnv('node-process.ts'), 'process'],
      },
    },
    plugins: [buildIdentity().plugin, compactCharsetTables, browserEnvironment],
    // A module whose exports are unused is dropped with its imports, which removes the server's metrics, log and disk.
    treeshake: { moduleSideEffects: (id) => id.includes('node_modules') || id.startsWith(VIRTUAL) },
    optimization: { inlineConst: { mode: 'all' } },
    logLevel: 'warn',
    output: {
      file: join(directory, 'browser.mjs'),
      format: 'esm',
      codeSplitting: false,
      minify: true,
      comments: { annotation: false },
    },
  });
  writeCredits(directory, output[0].moduleIds, '-browser');
}

if (process.argv[1] === import.meta.filename) await bundleForBrowsers(process.argv[2]);
