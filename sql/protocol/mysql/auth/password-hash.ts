/** Hashes a password for any of the authentication plugins. */

import type { Random } from '../../../../base/index.ts';
import type { AccountCredentials } from '../../../schema/privilege/account-store.ts';
import { hashCachingSha2Password } from './caching-sha2-password.ts';
import { hashNativePassword } from './native-password.ts';
import { hashSha256Password } from './sha256-password.ts';

const SALT_BYTES = 20;

/** Returns the authentication string of mysql.user. */
export function hashPassword(plugin: AccountCredentials['plugin'], password: string, random: Random): string {
  if (plugin === 'mysql_native_password') return hashNativePassword(password);
  const hash = plugin === 'sha256_password' ? hashSha256Password : hashCachingSha2Password;
  return hash(password, random.bytes(SALT_BYTES));
}
