/** Lists and reads the pages of the manual. */

import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

export const root = join(import.meta.dirname, '..', '..', '..');

/** Returns the text of a file, given its path in the repository. */
export const read = (path: string): string => readFileSync(join(root, path), 'utf8');

/** The pages in the folders of `docs/`. Those directly in `docs/` are the index, and addresses of earlier releases. */
export const TOPIC_PAGES: readonly string[] = readdirSync(join(root, 'docs'), { withFileTypes: true })
  .filter((entry) => entry.isDirectory())
  .flatMap((folder) => readdirSync(join(root, 'docs', folder.name)).map((name) => `docs/${folder.name}/${name}`))
  .filter((path) => path.endsWith('.md'));

export const MANUAL_PAGES: readonly string[] = ['README.md', 'CHANGELOG.md', 'SECURITY.md', ...TOPIC_PAGES];
