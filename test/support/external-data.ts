/** Public test data that is too large for the repository, or not ours. test/README.md says what the folder holds. */

import { join } from 'node:path';

const folder = process.env['EXTERNAL_TEST_DATA'];

export const hasExternalData = folder !== undefined;

/** Returns the path of a file below the folder. Throws if no folder is named. */
export function externalData(...names: readonly string[]): string {
  if (folder === undefined) throw new Error('set EXTERNAL_TEST_DATA to the folder with the external test data');
  return join(folder, ...names);
}
