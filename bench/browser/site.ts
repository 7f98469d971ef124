/** Serves the browser build as `/browser.mjs`, and PGlite, which it downloads, under `/pglite/`. */

import { symlink } from 'node:fs/promises';
import { join } from 'node:path';
import { buildForBrowsers, type Site, serveDirectory } from '../../test/support/browser-page.ts';
import { fetchPeer } from '../embedded/main.ts';

/** The files go into `directory`. */
export async function serveSubjects(directory: string): Promise<Site> {
  await buildForBrowsers(directory);
  await symlink(join(await fetchPeer(), 'node_modules', '@electric-sql', 'pglite', 'dist'), join(directory, 'pglite'));
  return serveDirectory(directory);
}
