/** Starts the worker thread that holds the columnar replicas of an embedded database. */

import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { backgroundProcesses, build, type Processes, programDirectory, realThreads, runtime } from '../base/index.ts';

let hasWarned = false;

/** The compiled sources have the script next to this module, and the package has it next to its bundle. */
function pathOf(script: string): string {
  const directory = build === 'sources' ? fileURLToPath(new URL('.', import.meta.url)) : programDirectory();
  if (directory !== undefined) return join(directory, script);
  if (!hasWarned) {
    hasWarned = true;
    process.emitWarning(
      'Shoal cannot build columnar replicas, because it is part of a bundle and the same version of the package shoal is not installed next to it. Queries read rows instead.',
      { code: 'SHOAL_NOT_INSTALLED' },
    );
  }
  // The thread fails to start, and the replica is then reported as failed.
  return join(process.cwd(), 'shoal-is-not-installed', script);
}

/** Bun 1.3 can crash when a worker thread ends, so there a process replaces the thread. */
const workers = runtime === 'bun' ? backgroundProcesses : realThreads;

/** Takes the file name of a script of the package, and looks for it only when a thread is needed. */
export const bundledWorkerLauncher: Processes = {
  start: (script, ...rest) => workers.start(pathOf(script), ...rest),
};
