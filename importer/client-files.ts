/** Opens the files and folders that an import names. */

import { resolve } from 'node:path';
import { OutsideFileError, type OutsideFiles, realOutsideFiles } from '../base/index.ts';
import { ImportError } from './reading.ts';

async function withRealPath<T>(name: string, work: (path: string) => Promise<T>): Promise<T> {
  try {
    return await work(await realOutsideFiles.realPath(resolve(name)));
  } catch (error) {
    throw error instanceof OutsideFileError ? new ImportError(`cannot open ${name}: ${error.reason}`) : error;
  }
}

/** The methods take relative paths and follow symbolic links. They reject with an ImportError. */
export const clientFiles: Pick<OutsideFiles, 'list' | 'openRandomAccess'> = {
  list: (name) => withRealPath(name, (path) => realOutsideFiles.list(path)),
  openRandomAccess: (name) =>
    withRealPath(name, async (path) => {
      if ((await realOutsideFiles.describe(path)).kind !== 'regular')
        throw new ImportError(`${name} is not a regular file`);
      return realOutsideFiles.openRandomAccess(path);
    }),
};
