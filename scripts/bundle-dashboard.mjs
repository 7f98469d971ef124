/** Bundles the browser code in `dashboard/browser/` into the files that the status port serves. */
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { build } from 'rolldown';

const root = join(import.meta.dirname, '..');
const source = join(root, 'dashboard', 'browser');

/** Returns the modules in the bundle. */
export async function bundleDashboard(target) {
  const { output } = await build({
    cwd: root,
    input: { app: join(source, 'app.tsx') },
    platform: 'browser',
    tsconfig: join(source, 'tsconfig.json'),
    transform: { target: 'es2022' },
    logLevel: 'warn',
    output: { dir: target, format: 'esm', minify: true },
  });
  const sheets = [join(root, 'node_modules', 'uplot', 'dist', 'uPlot.min.css'), join(source, 'app.css')];
  writeFileSync(join(target, 'app.css'), sheets.map((path) => readFileSync(path, 'utf8')).join('\n'));
  copyFileSync(join(source, 'icon.svg'), join(target, 'icon.svg'));
  return output.flatMap(({ moduleIds = [] }) => moduleIds);
}
