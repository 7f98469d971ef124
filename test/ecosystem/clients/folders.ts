/** The directories of the ecosystem suites: their sources and their download cache. */

import { homedir } from 'node:os';
import { join } from 'node:path';
import type { Folders } from './clients.ts';

const compiled = import.meta.dirname;
export const folders: Folders = {
  compiled,
  sources: join(compiled, '..', '..', '..', '..', 'test', 'ecosystem', 'clients'),
  cache: process.env['CLIENTS_CACHE'] ?? join(homedir(), '.cache', 'shoal-clients'),
};
