/** The account that a session has authenticated as. It does not change while a stored program runs as its definer. */

import type { SessionAccess } from '../../schema/privilege/session-access.ts';
import type { AccountLimits } from './account-limits.ts';

export interface Login {
  /** The account's name as `user@host`, where host may be a pattern. */
  readonly account: string;
  readonly access: SessionAccess;
  /** Resource limits and password expiry. Internal sessions have none. */
  readonly limits: AccountLimits | undefined;
}
