/** Normalizes the `--secure-file-priv` option into the value of the secure_file_priv variable, as MySQL does. */

import { sep } from 'node:path';
import { ExpectedError, OutsideFileError, type OutsideFiles } from '../base/index.ts';

/**
 * Returns null if file access is disabled, '' if it is unrestricted, and otherwise the real path with a trailing
 * separator. Throws ExpectedError if the path cannot be resolved.
 */
export async function resolveSecureFilePriv(files: OutsideFiles, given: string): Promise<string | null> {
  if (given.toUpperCase() === 'NULL') return null;
  if (given === '') return '';
  try {
    const folder = await files.realPath(given);
    return folder.endsWith(sep) ? folder : `${folder}${sep}`;
  } catch (error) {
    if (!(error instanceof OutsideFileError)) throw error;
    throw new ExpectedError(`secure-file-priv: ${given}: ${error.reason}`);
  }
}
