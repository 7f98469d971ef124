/** Ends a server process after an uncaught exception or an unhandled rejection. */

import type { Logger } from '../base/index.ts';

/** Node would print the source line of the error, which in the bundled program has hundreds of kilobytes. */
export function exitOnUncaughtError(log: Logger): void {
  process.on('uncaughtException', (err) => {
    log.fatal({ err }, 'an error was not handled; this process exits');
    process.exit(1);
  });
}
