/** Compares the lists in the manual that are not generated with the source. */

import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { MANUAL_PAGES } from './pages.ts';

const root = join(import.meta.dirname, '..', '..', '..');
const read = (path: string): string => readFileSync(join(root, path), 'utf8');

test('the page on errors lists exactly the numbers from 8000 to 9999 that the source defines', () => {
  const source = readdirSync(join(root, 'engine/errors'))
    .filter((name) => name.endsWith('.ts'))
    .map((name) => read(`engine/errors/${name}`));
  const defined = new Set(source.join('\n').match(/(?<=\(\s*)[89]\d{3}(?=,)/g));
  assert.deepEqual(read('docs/reference/errors.md').match(/(?<=^\| )\d+/gm), [...defined].sort());
});

test('every source path on the architecture page exists', () => {
  const paths = read('docs/internals/architecture.md').match(/(?<=`)[\w-]+\/[\w./-]*(?=`)/g);
  assert.deepEqual(
    paths?.filter((path) => !existsSync(join(root, path))),
    [],
  );
});

test('every recipe that loads a dump keeps the comments that hold TTLs and AUTO_RANDOM', () => {
  const loads = MANUAL_PAGES.flatMap((page) => read(page).match(/^mysql .*<.*|\| mysql .*/gm) ?? []);
  assert.ok(loads.length > 0);
  for (const command of loads) assert.match(command, / --comments /);
});
