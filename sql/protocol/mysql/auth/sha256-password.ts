/**
 * sha256_password: the client sends the password itself, inside TLS or encrypted with the server's RSA key, at each login.
 * Stored: `$5$`, 20 bytes of salt, `$` and the 43 characters of SHA-256 crypt with 5,000 rounds.
 */

import { timingSafeEqual } from 'node:crypto';
import { cryptSalt, SALT_BYTES, sha256Crypt } from './sha256-crypt.ts';

const PREFIX = '$5$';
const ROUNDS = 5000;

/** The authentication string of mysql.user for a password; empty for the empty password. `random` is 20 random bytes. */
export function hashSha256Password(password: string, random: Uint8Array): string {
  if (password === '') return '';
  const salt = cryptSalt(random);
  return `${PREFIX}${salt.toString('latin1')}$${sha256Crypt(Buffer.from(password, 'utf8'), salt, ROUNDS)}`;
}

/** Returns whether `password` matches `authenticationString`. */
export function checkSha256Password(authenticationString: Uint8Array, password: Buffer): boolean {
  const stored = Buffer.from(authenticationString);
  const start = PREFIX.length + SALT_BYTES;
  if (stored.toString('latin1', 0, PREFIX.length) !== PREFIX || stored[start] !== 0x24) return false;
  const digest = Buffer.from(sha256Crypt(password, stored.subarray(PREFIX.length, start), ROUNDS), 'latin1');
  const known = stored.subarray(start + 1);
  return known.length === digest.length && timingSafeEqual(digest, known);
}
