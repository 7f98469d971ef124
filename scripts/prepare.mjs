/**
 * Prepares a fresh clone: installs the packages from the lock file, then builds what has changed. It runs before `npm
 * start`, `npm test` and the other commands, and needs only Node and npm.
 *
 * It is also npm's `prepare` script, which runs before `npm pack`, after `npm ci` in a clone, and when the package is
 * installed from git. During an install it does not install again, which would recurse.
 */
import { spawnSync } from 'node:child_process';
import { existsSync, lstatSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { build, compiler } from './build.mjs';

const root = join(import.meta.dirname, '..');

function install() {
  // Overrides settings inherited from an outer npm command (--dry-run, --omit, NODE_ENV=production).
  const args = ['ci', '--include=dev', '--no-dry-run', '--no-audit', '--no-fund', '--loglevel=error'];
  const env = { ...process.env, SHOAL_DEVELOPMENT_INSTALL: '1' };
  // Output goes to standard error, because `npm pack` prints its file name to standard output. On Windows, npm needs a
  // shell.
  const options = { cwd: root, stdio: ['ignore', 2, 2], shell: process.platform === 'win32', env };
  const { status } = spawnSync('npm', args, options);
  if (status === 0) return;
  console.error(`npm ${args.join(' ')} failed`);
  process.exit(status ?? 1);
}

/** Returns whether node_modules matches the lock file, according to the record that npm wrote during the install. */
function isInstalled() {
  const record = join(root, 'node_modules', '.package-lock.json');
  if (!existsSync(record)) return false;
  const [wanted, present] = [join(root, 'package-lock.json'), record].map(
    (path) => JSON.parse(readFileSync(path, 'utf8')).packages,
  );
  return Object.entries(wanted).every(
    ([path, { version, optional }]) => path === '' || optional === true || present[path]?.version === version,
  );
}

const isPacking = ['pack', 'publish'].includes(process.env['npm_command']);
const isInstalling = process.env['npm_lifecycle_event'] === 'prepare' && !isPacking;
/** A symlinked node_modules belongs to another checkout of this repository, which manages it. */
const isLinked = lstatSync(join(root, 'node_modules'), { throwIfNoEntry: false })?.isSymbolicLink() === true;
if (!isInstalling && !isLinked && !isInstalled()) install();
// After `npm ci --omit=dev` there is no compiler, so the user must supply a prebuilt dist.
if (!isInstalling || existsSync(compiler)) await build();
// Only the package needs the types and the browser build, so the install above skips them.
const mayBePacked = process.env['npm_lifecycle_event'] === 'prepare' && !process.env['SHOAL_DEVELOPMENT_INSTALL'];
if (mayBePacked && existsSync(compiler)) {
  const { writeTypes } = await import('./types.mjs');
  writeTypes();
  const { bundleForBrowsers } = await import('./bundle-browser.mjs');
  await bundleForBrowsers();
}
