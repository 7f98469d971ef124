/**
 * Bundles the library, the `shoal` command and its helper process into a few files in `dist/program/`, because loading
 * hundreds of modules separately slows down startup. Dependencies are bundled with their licences, except for the
 * native storage engine.
 *
 * The output is CommonJS, which every Node version and test runner can load. An ES module wrapper re-exports the same
 * objects, so an application that uses both formats gets one instance of the library.
 */
import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { isBuiltin } from 'node:module';
import { join } from 'node:path';
import { build } from 'rolldown';
import { minifySync } from 'rolldown/utils';
import { compactCharsetTables } from './bundle-charset-tables.mjs';
import { bundleDashboard } from './bundle-dashboard.mjs';
import { bundleFrameworks } from './bundle-frameworks.mjs';
import { writeCredits } from './credits.mjs';
import { spreadAsAssign } from './object-spread.mjs';

const root = join(import.meta.dirname, '..');
const target = join(root, 'dist', 'program');
/** Installed as a dependency, and loaded only for a database on disk. */
const EXTERNAL = ['classic-level'];

/**
 * Replaces the export getters of shared chunks with plain values. V8 keeps the getters in a dictionary once two chunks
 * use the same names, which makes every call into the chunk a lookup and two calls. Shoal's exports never change.
 * Exports that a dependency initializes lazily remain getters.
 */
const EXPORTS_AS_VALUES = `
module.exports = {};
for (const [name, value] of Object.entries(exports))
  Object.defineProperty(module.exports, name, value === undefined ? { get: () => exports[name] } : { value });
`;

/**
 * The start of every chunk. Jest's jsdom environment has its own Uint8Array, of which a Buffer is not an instance, so
 * the code uses the class that Buffer extends. Early versions of Bun and Deno lack `getBuiltinModule`.
 */
const PRELUDE = `
const loadBuiltin = process.getBuiltinModule ?? require;
const Uint8Array = Object.getPrototypeOf(loadBuiltin('node:buffer').Buffer.prototype).constructor;
`;

/** The globals that are imported explicitly. `Buffer` is a getter that V8 calls on every use, and jsdom lacks the others. */
const IMPORTED_GLOBALS = {
  Buffer: ['node:buffer', 'Buffer'],
  TextDecoder: ['node:util', 'TextDecoder'],
  TextEncoder: ['node:util', 'TextEncoder'],
};

/** Loads Node's modules without `require`, which is undefined once an application bundles the library as an ES module. */
const builtinsWithoutRequire = {
  name: 'builtins-without-require',
  renderChunk: (code) => ({
    code: code.replace(/(?<![\w.$])require\("([\w:/]+)"\)/g, (call, name) =>
      isBuiltin(name) ? `loadBuiltin("${name}")` : call,
    ),
    // No line moves, so the source map stays usable.
    map: null,
  }),
};

/**
 * Leaves out the packages that dependencies load only for options that Shoal never sets: Amazon's certificates for mysql2's
 * `ssl: 'Amazon RDS'`, and the .proto parser for gRPC's channelz and ORCA services.
 */
const withoutUnusedPackages = {
  name: 'without-unused-packages',
  resolveId: { filter: { id: /^(aws-ssl-profiles|@grpc\/proto-loader)$/ }, handler: (name) => `\0unused:${name}` },
  load: {
    filter: { id: /^.unused:/ },
    handler: (id) => `throw new Error('${id.split(':')[1]} is not bundled with Shoal');`,
  },
};

/**
 * Leaves out pino's transports, which Shoal does not use. They start a worker from a computed path, for which Turbopack
 * tries to bundle every file of the folder.
 */
const withoutLogTransports = {
  name: 'without-log-transports',
  load: {
    filter: { id: /[\\/]pino[\\/]lib[\\/]transport\.js$/ },
    handler: () => "module.exports = () => { throw new Error('transports are not bundled with Shoal'); };",
  },
};

/** Uses OpenTelemetry's ES modules, from which unused code can be dropped, in place of its CommonJS build. */
const openTelemetryAsModules = {
  name: 'open-telemetry-as-modules',
  resolveId: {
    filter: { id: /^@opentelemetry\// },
    async handler(name, importer) {
      const resolved = await this.resolve(name, importer, { skipSelf: true });
      const id = resolved?.id.replace(/(?<=[\\/]build[\\/])src(?=[\\/])/, 'esm');
      return id !== undefined && existsSync(id) ? { ...resolved, id } : resolved;
    },
  },
};

/** Shortens the local names in dependencies, which keeps the package small. Functions and classes keep their names. */
const shortNamesInDependencies = {
  name: 'short-names-in-dependencies',
  transform: {
    filter: { id: /[\\/]node_modules[\\/].*\.[cm]?js$/ },
    handler: (code, id) => {
      const mangle = { toplevel: false, keepNames: true };
      // Removing whitespace would also remove the annotations that tree shaking needs.
      const result = minifySync(id, code, {
        compress: false,
        mangle,
        codegen: { removeWhitespace: false },
        sourcemap: true,
      });
      if (result.errors.length > 0) throw new Error(`failed to minify ${id}: ${result.errors[0].message}`);
      return { code: result.code, map: result.map };
    },
  },
};

/** Returns a hash of the sources, which identifies a build regardless of where it was made. */
function digestOf(folders) {
  const hash = createHash('sha256');
  const add = (folder) => {
    for (const entry of readdirSync(folder, { withFileTypes: true }).sort((a, b) => (a.name < b.name ? -1 : 1))) {
      const path = join(folder, entry.name);
      if (entry.isDirectory()) add(path);
      else if (entry.name.endsWith('.ts')) hash.update(entry.name).update(readFileSync(path));
    }
  };
  for (const folder of folders) add(join(root, folder));
  return hash.digest('hex').slice(0, 16);
}

/** Returns the hash of the sources, and a plugin that puts it and the version in place of `base/version.ts`. */
export function buildIdentity() {
  const { version } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
  const digest = digestOf(['base', 'engine', 'sql', 'tikv-lite']);
  const text = `export const version = '${version}'; export const build = '${digest}';`;
  const plugin = { name: 'version-text', load: (id) => (id === join(root, 'base', 'version.ts') ? text : null) };
  return { digest, plugin };
}

export async function bundle() {
  const { digest, plugin: versionText } = buildIdentity();
  rmSync(target, { recursive: true, force: true });
  const { output } = await build({
    cwd: root,
    input: {
      index: 'embedded/index.ts',
      main: 'cli/main.ts',
      helper: 'cli/helper.ts',
      'sql-thread': 'cli/sql-thread.ts',
    },
    platform: 'node',
    transform: { target: 'node20.19', inject: IMPORTED_GLOBALS },
    external: EXTERNAL,
    plugins: [
      versionText,
      spreadAsAssign,
      withoutUnusedPackages,
      withoutLogTransports,
      openTelemetryAsModules,
      compactCharsetTables,
      shortNamesInDependencies,
      builtinsWithoutRequire,
    ],
    logLevel: 'warn',
    output: {
      dir: target,
      format: 'cjs',
      // Jest does not support import().
      dynamicImportInCjs: false,
      // Functions and classes keep their names, for stack traces and profiles.
      minify: { compress: true, mangle: { toplevel: false, keepNames: true }, codegen: { removeWhitespace: true } },
      intro: PRELUDE,
      footer: ({ isEntry, isDynamicEntry }) => (isEntry || isDynamicEntry ? '' : EXPORTS_AS_VALUES),
      minifyInternalExports: false,
      chunkFileNames: '[name].js',
      sourcemap: true,
    },
  });
  const face = output.find(({ name, isEntry }) => isEntry && name === 'index');
  const write = (name, text) => writeFileSync(join(target, name), text);
  // Jest's jsdom environment sets the `browser` condition too, but must get the library for Node. Unlike Jest, a
  // bundler either sets the `module` condition or follows the `browser` field.
  write('browser-or-node.mjs', "export * from './index.mjs';\n");
  const browser = { './index.mjs': './browser.mjs' };
  write('package.json', `${JSON.stringify({ type: 'commonjs', browser, shoalBuild: digest })}\n`);
  write('index.mjs', `import shoal from './index.js';\n\nexport const { ${face.exports.join(', ')} } = shoal;\n`);
  await bundleFrameworks(target);
  const dashboardModules = await bundleDashboard(join(target, 'dashboard'));
  writeCredits(target, [...output.flatMap(({ moduleIds = [] }) => moduleIds), ...dashboardModules]);
}
