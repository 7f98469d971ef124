/**
 * The caching_sha2_password plugin. The stored hash is `$A$005$`, 20 bytes of salt, and the 43 characters of SHA-256
 * crypt with 5,000 rounds.
 *
 * In fast authentication, the client sends SHA256(password) XOR SHA256(SHA256(SHA256(password)) ‖ nonce). The server
 * can check that if it has cached SHA256(SHA256(password)) from an earlier full authentication. In full authentication,
 * the client sends the password itself, inside TLS or encrypted with the server's RSA key.
 */

import { timingSafeEqual } from 'node:crypto';
import { xorWithMask } from './native-password.ts';
import { cryptSalt, SALT_BYTES, sha256, sha256Crypt } from './sha256-crypt.ts';

const DIGEST_CHARACTERS = 43;
const HASH_ROUNDS_MULTIPLIER = 1000;

/** Returns SHA256(SHA256(password)), which the fast path compares against. */
export function doubleDigest(password: Uint8Array): Buffer {
  return sha256(sha256(password));
}

/** The authentication string of mysql.user for a password; empty for the empty password. `random` is 20 random bytes. */
export function hashCachingSha2Password(password: string, random: Uint8Array): string {
  if (password === '') return '';
  const salt = cryptSalt(random);
  const digest = sha256Crypt(Buffer.from(password, 'utf8'), salt, 5 * HASH_ROUNDS_MULTIPLIER);
  return `$A$005$${salt.toString('latin1')}${digest}`;
}

/** Returns whether `password` matches `authenticationString`. */
export function checkPassword(authenticationString: Uint8Array, password: Buffer): boolean {
  const stored = Buffer.from(authenticationString);
  const match = /^\$A\$([0-9A-Fa-f]{3})\$/.exec(stored.toString('latin1'));
  if (match === null || stored.length !== 7 + SALT_BYTES + DIGEST_CHARACTERS) return false;
  const rounds = Number.parseInt(match[1] as string, 16) * HASH_ROUNDS_MULTIPLIER;
  const salt = stored.subarray(7, 7 + SALT_BYTES);
  const digest = Buffer.from(sha256Crypt(password, salt, rounds), 'latin1');
  return timingSafeEqual(digest, stored.subarray(7 + SALT_BYTES));
}

/** Returns whether `response` is the correct reply to `nonce` for the password with this double digest. */
export function checkFastResponse(twice: Buffer, nonce: Uint8Array, response: Uint8Array): boolean {
  if (response.length !== 32) return false;
  const mask = sha256(Buffer.concat([twice, nonce]));
  return timingSafeEqual(sha256(xorWithMask(response, mask)), twice);
}
