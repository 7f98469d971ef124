/** Converts the errors of PD to SQL errors. */

import { sqlErrors } from '../../../engine/index.ts';
import { PdError } from '../../../pd/index.ts';

/** Returns error 9001 if PD is unreachable, and 1105 with PD's reason if it refuses. Other errors are unchanged. */
export function sqlErrorOfPd(error: unknown): unknown {
  if (!(error instanceof PdError)) return error;
  return error.kind === 'unavailable' ? sqlErrors.pdServerTimeout() : sqlErrors.unknownError(error.message);
}
