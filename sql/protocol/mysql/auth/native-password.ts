/**
 * mysql_native_password. Stored: '*' and HEX(SHA1(SHA1(password))). The client proves that it knows SHA1(password):
 * it sends SHA1(password) XOR SHA1(nonce ‖ SHA1(SHA1(password))).
 */

import { hash, timingSafeEqual } from 'node:crypto';

function sha1(...parts: readonly Uint8Array[]): Buffer {
  return hash('sha1', Buffer.concat(parts), 'buffer');
}

/** The authentication string of mysql.user for a password; empty for the empty password. */
export function hashNativePassword(password: string): string {
  if (password === '') return '';
  return `*${sha1(sha1(Buffer.from(password, 'utf8')))
    .toString('hex')
    .toUpperCase()}`;
}

/** Returns whether `response` is the correct reply to `nonce` (20 bytes) for the password in `authenticationString`. */
export function checkNativePassword(
  authenticationString: Uint8Array,
  nonce: Uint8Array,
  response: Uint8Array,
): boolean {
  if (authenticationString.length === 0) return response.length === 0;
  const stored = Buffer.from(authenticationString).toString('latin1');
  if (response.length !== 20 || !/^\*[0-9A-Fa-f]{40}$/.test(stored)) return false;
  const twice = Buffer.from(stored.slice(1), 'hex');
  return timingSafeEqual(sha1(xorWithMask(response, sha1(nonce, twice))), twice);
}

/** Masks or unmasks a password or its digest, as every plugin does. A shorter mask is repeated. */
export function xorWithMask(bytes: Uint8Array, mask: Uint8Array): Buffer {
  return Buffer.from(bytes.map((byte, i) => byte ^ (mask[i % mask.length] ?? 0)));
}
