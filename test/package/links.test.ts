import assert from 'node:assert/strict';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { TOPIC_PAGES } from '../docs/pages.ts';
import { brokenLinks } from './links.ts';

const root = join(import.meta.dirname, '..', '..', '..');

/** Returns what `files` in package.json selects outside dist/. `npm run test:package` checks the real package. */
function packedFiles(): readonly string[] {
  const { files } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as { readonly files: string[] };
  const expand = (path: string): readonly string[] =>
    statSync(join(root, path)).isDirectory()
      ? [path, ...readdirSync(join(root, path)).flatMap((name) => expand(`${path}/${name}`))]
      : [path];
  const listed = files.filter((entry) => !/^(!|dist\/)/.test(entry)).flatMap(expand);
  return ['README.md', 'LICENSE', ...listed].filter((path) => !files.includes(`!${path}`));
}

test('the pages in the package link only to files and headings that it contains', () => {
  assert.deepEqual(brokenLinks(root, packedFiles()), []);
});

test('a link to a file outside the package is reported', () => {
  assert.ok(brokenLinks(root, ['README.md']).includes('README.md: docs/sql/mysql.md'));
});

test('the index links to every other page of the manual', () => {
  const index = readFileSync(join(root, 'docs', 'README.md'), 'utf8');
  const missing = TOPIC_PAGES.filter((page) => !index.includes(`(${page.slice('docs/'.length)})`));
  assert.deepEqual(missing, []);
});
