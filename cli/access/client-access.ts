/** The credentials of a command that acts for a member, such as `shoal ctl`. It reads them from the member's data directory. */

import { createLogger, type Env } from '../../base/index.ts';
import type { Config } from '../config.ts';
import { isRevoked, readCredentials, revokedError } from './credentials.ts';
import { certify, needsRenewal } from './issuing.ts';
import { MemberAccess } from './member-access.ts';

/** A certificate that has less than half of this left is replaced in memory, because its process is not running. */
const LIFETIME_SECONDS = 3600;

/** Returns undefined if the directory has no credentials. Rejects with ConfigError. */
export async function openClientAccess(env: Env, config: Config, directory: string): Promise<MemberAccess | undefined> {
  const stored = await readCredentials(env.disk, directory);
  if (stored === undefined) return undefined;
  if (isRevoked(stored)) throw revokedError(directory);
  const nowMs = env.clock.nowMs();
  const applicant = { description: { role: 'ctl', host: '', address: '' }, lifetimeSeconds: LIFETIME_SECONDS };
  return new MemberAccess(
    needsRenewal(stored, LIFETIME_SECONDS, nowMs) ? await certify(stored, applicant, nowMs) : stored,
    {
      env,
      log: createLogger({ level: 'silent' }),
      mode: config.security['tls-mode'],
      saveList: async () => undefined,
      joinSecret: async () => undefined,
    },
  );
}
