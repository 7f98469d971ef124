/**
 * Puts what runs into a few files, `dist/program/`: the library, the command and its helper. Loading some 900 modules one by
 * one is half of what a start costs. Packages are inside, with their licences, but for the native storage engine.
 *
 * The code is CommonJS, which every Node and every test runner loads. ES modules get the same objects through a file of
 * their own, so that a program that mixes both has one library.
 */
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { build } from 'rolldown';

const root = join(import.meta.dirname, '..');
const target = join(root, 'dist', 'program');
/** Installed beside it, and loaded only for data on disk. */
const EXTERNAL = ['classic-level'];

/**
 * Files that others share export getters, which V8 keeps in a dictionary once two files use the same names: each call into such a file
 * is a search and two calls. No export of ours changes; those of packages that are made at their first use stay getters.
 */
const EXPORTS_AS_VALUES = `
module.exports = {};
for (const [name, value] of Object.entries(exports))
  Object.defineProperty(module.exports, name, value === undefined ? { get: () => exports[name] } : { value });
`;

/** Tells programs of other sources apart, wherever they were built. */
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

function versionText(version) {
  const digest = digestOf(['base', 'engine', 'sql', 'tikv-lite']);
  return {
    name: 'version-text',
    load: (id) =>
      id === join(root, 'base', 'version.ts')
        ? `export const version = '${version}'; export const build = '${digest}';`
        : null,
  };
}

/** The folder of the package that a module belongs to; undefined for our own. */
function packageOf(module) {
  const [before, scope, name] = module.split(/(?<=.*\/node_modules)\/([^/]+)\/([^/]+)/);
  if (scope === undefined) return undefined;
  return scope.startsWith('@') ? join(before, scope, name) : join(before, scope);
}

function licenceOf(folder) {
  const { name, version, license } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'));
  const file = readdirSync(folder).find((entry) => /^licen[cs]e/i.test(entry));
  const text = file === undefined ? license : readFileSync(join(folder, file), 'utf8').trim();
  return `${name} ${version}\n\n${text}\n`;
}

function licencesOf(modules) {
  const folders = new Set(modules.map(packageOf).filter((folder) => folder !== undefined));
  const intro = 'These packages are part of the files beside this one, each under its own licence.\n';
  return [intro, ...[...folders].sort().map(licenceOf)].join(`\n${'-'.repeat(80)}\n\n`);
}

export async function bundle() {
  const { version } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
  rmSync(target, { recursive: true, force: true });
  const { output } = await build({
    cwd: root,
    input: { index: 'embedded/index.ts', main: 'cli/main.ts', helper: 'cli/helper.ts' },
    platform: 'node',
    // The global `Buffer` is a getter, which V8 calls at each use.
    transform: { target: 'node20.19', inject: { Buffer: ['node:buffer', 'Buffer'] } },
    external: EXTERNAL,
    plugins: [versionText(version)],
    logLevel: 'warn',
    output: {
      dir: target,
      format: 'cjs',
      // Jest refuses import().
      dynamicImportInCjs: false,
      // Names stay, for stack traces and profiles.
      minify: { compress: true, mangle: false, codegen: { removeWhitespace: true } },
      footer: ({ isEntry, isDynamicEntry }) => (isEntry || isDynamicEntry ? '' : EXPORTS_AS_VALUES),
      minifyInternalExports: false,
      chunkFileNames: '[name].js',
      sourcemap: true,
    },
  });
  const face = output.find(({ name, isEntry }) => isEntry && name === 'index');
  const write = (name, text) => writeFileSync(join(target, name), text);
  write('package.json', '{ "type": "commonjs" }\n');
  write('index.mjs', `import shoal from './index.js';\n\nexport const { ${face.exports.join(', ')} } = shoal;\n`);
  write('LICENCES.txt', licencesOf(output.flatMap(({ moduleIds = [] }) => moduleIds)));
}
