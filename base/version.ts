/** The version of this package, from package.json. The bundler replaces this module with constants. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';

interface PackageFile {
  readonly version: string;
}

const packageFile = join(import.meta.dirname, '..', '..', 'package.json');

export const version = (JSON.parse(readFileSync(packageFile, 'utf8')) as PackageFile).version;

/** Identifies the sources that a bundle was built from. Processes with the same build can exchange query plans. */
export const build: string = 'sources';
