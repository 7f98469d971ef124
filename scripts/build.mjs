/**
 * `npm run build`: writes the generated code, then compiles and bundles the sources if any of them has changed. Checking
 * the types would double the compiler's time, and is left to `npm run check`.
 */
import { spawnSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, rmSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { generateErrorNames } from './error-names.mjs';

const root = join(import.meta.dirname, '..');
export const compiler = join(root, 'node_modules', 'typescript', 'bin', 'tsc');
const stamp = join(root, 'dist', '.built');
/** Must match tsconfig.json. */
const buildInfo = join(root, 'dist', '.tsbuildinfo');
/** This folder has its own tsconfig.json, and is bundled without compiler output. */
export const BROWSER_CODE = join('dashboard', 'browser');

function modifiedMs(path) {
  return existsSync(path) ? statSync(path).mtimeMs : 0;
}

function newestSourceMs(folder) {
  let newest = statSync(folder).mtimeMs;
  for (const entry of readdirSync(folder, { withFileTypes: true })) {
    const path = join(folder, entry.name);
    newest = Math.max(newest, entry.isDirectory() ? newestSourceMs(path) : statSync(path).mtimeMs);
  }
  return newest;
}

/**
 * Deletes compiled files and folders whose sources no longer exist. The other output stays, so the build remains
 * incremental.
 */
function removeLeftovers(folder) {
  const compiled = join(root, 'dist', folder);
  if (!existsSync(compiled)) return;
  for (const entry of readdirSync(compiled, { withFileTypes: true })) {
    const name = join(folder, entry.name);
    const source = join(root, name.replace(/\.(c?)js(?:\.map)?$/, '.$1ts'));
    if (!existsSync(source)) rmSync(join(root, 'dist', name), { recursive: true });
    else if (entry.isDirectory()) removeLeftovers(name);
  }
}

/** Returns whether every source has its output file. The incremental compiler does not notice missing output. */
function hasAllOutput(folder) {
  return readdirSync(join(root, folder), { withFileTypes: true }).every((entry) => {
    const name = join(folder, entry.name);
    if (entry.isDirectory()) return name === BROWSER_CODE || hasAllOutput(name);
    return !/(?<!\.d)\.c?ts$/.test(name) || existsSync(join(root, 'dist', name.replace(/ts$/, 'js')));
  });
}

/** Exits the process if the compiler reports an error. */
export async function build() {
  const { generateProtobuf } = await import('./protobuf.mjs');
  await generateProtobuf();
  generateErrorNames();
  const project = join(root, 'tsconfig.json');
  const { include } = JSON.parse(readFileSync(project, 'utf8'));
  const sources = include.map((folder) => join(root, folder)).filter(existsSync);
  if (modifiedMs(stamp) >= Math.max(modifiedMs(project), ...sources.map(newestSourceMs))) return;
  // The stamp gets the start time, so that a source edited during the build triggers another build.
  const startedAt = new Date();
  for (const folder of include) removeLeftovers(folder);
  if (!include.every(hasAllOutput)) rmSync(buildInfo, { force: true });
  const { status } = spawnSync(process.execPath, [compiler, '-p', project, '--noCheck'], { stdio: ['ignore', 2, 2] });
  if (status !== 0) process.exit(status ?? 1);
  const { bundle } = await import('./bundle.mjs');
  await bundle();
  writeFileSync(stamp, '');
  utimesSync(stamp, startedAt, startedAt);
}

if (process.argv[1] === import.meta.filename) await build();
