/** Finds the call sites in the user's code that led to a call. */

import { fileURLToPath } from 'node:url';

export interface CallSite {
  readonly path: string;
  /** line:column */
  readonly position: string;
}

const STACK_FRAME_PATTERN = /^\s*at (?:.*? \(|async )?(.+?):(\d+:\d+)\)?$/;
const LIBRARY_PATH_PATTERN = /^node:|[\\/]node_modules[\\/]/;

/**
 * Returns the callers of `callee`, innermost first. The list ends where a module loader or test runner called the user's code, so it does
 * not depend on which test file has imported a shared module.
 */
export function callSitesOf(callee: (...args: never[]) => unknown): readonly CallSite[] {
  const trace: { stack?: string } = {};
  Error.captureStackTrace(trace, callee);
  const sites: CallSite[] = [];
  for (const line of String(trace.stack).split('\n')) {
    const [, place, position = ''] = STACK_FRAME_PATTERN.exec(line) ?? [];
    if (place === undefined) continue;
    if (!LIBRARY_PATH_PATTERN.test(place))
      sites.push({ path: place.startsWith('file:') ? fileURLToPath(place) : place, position });
    else if (sites.length > 0) break;
  }
  return sites;
}
