/**
 * `npm run check`: types, format and lint (Biome), promise rules (oxlint), structure (tidy), unused code (knip) and the
 * generated files.
 */
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { BROWSER_CODE, compiler } from './build.mjs';

const root = join(import.meta.dirname, '..');
/** The links in node_modules/.bin would need a shell on Windows. */
const bin = (path) => join(root, 'node_modules', path);
const steps = [
  ['types', process.execPath, [compiler, '-p', root, '--noEmit']],
  // The dashboard's browser code is checked against the DOM's types instead of Node's.
  ['browser types', process.execPath, [compiler, '-p', BROWSER_CODE]],
  ['biome', process.execPath, [bin('@biomejs/biome/bin/biome'), 'check', '--max-diagnostics=50', '.']],
  ['oxlint', process.execPath, [bin('oxlint/bin/oxlint'), '--type-aware', '--quiet']],
  ['tidy', process.execPath, [join(root, 'scripts', 'tidy.mjs')]],
  ['knip', process.execPath, [bin('knip/bin/knip.js'), '--no-progress']],
  ['kernels', process.execPath, [join(root, 'scripts', 'kernels.mjs'), '--check']],
  ['docs', process.execPath, [join(root, 'scripts', 'docs.mjs'), '--check']],
];
let failed = 0;
for (const [name, command, args] of steps) {
  const { status } = spawnSync(command, args, { cwd: root, stdio: 'inherit' });
  console.log(`${name}: ${status === 0 ? 'ok' : 'FAILED'}`);
  if (status !== 0) failed++;
}
process.exit(failed === 0 ? 0 : 1);
