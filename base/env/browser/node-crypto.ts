/**
 * The part of `node:crypto` that SQL functions and accounts use, on the noble libraries. The Web Crypto API cannot
 * serve them: it is asynchronous, and lacks MD5, SHA-224 and most of MySQL's AES modes.
 */

import { equalBytes } from '@noble/ciphers/utils.js';
import { hkdf } from '@noble/hashes/hkdf.js';
import { md5, sha1 } from '@noble/hashes/legacy.js';
import { pbkdf2 } from '@noble/hashes/pbkdf2.js';
import { sha224, sha256, sha384, sha512 } from '@noble/hashes/sha2.js';
import { applyAes } from './aes-modes.ts';
import { Buffer } from './node-buffer.ts';

const HASHES = { md5, sha1, sha224, sha256, sha384, sha512 };
type HashName = keyof typeof HASHES;

export interface Hash {
  update(data: Uint8Array | string, encoding?: BufferEncoding): Hash;
  digest(encoding?: BufferEncoding | 'buffer'): Uint8Array | string;
}

export function createHash(name: HashName): Hash {
  const state = HASHES[name].create();
  return {
    update(data, encoding) {
      state.update(typeof data === 'string' ? Buffer.from(data, encoding) : data);
      return this;
    },
    digest(encoding = 'buffer') {
      const bytes = Buffer.from(state.digest());
      return encoding === 'buffer' ? bytes : bytes.toString(encoding);
    },
  };
}

export function hash(
  name: HashName,
  data: Uint8Array | string,
  encoding: BufferEncoding | 'buffer' = 'hex',
): Uint8Array | string {
  return createHash(name).update(data).digest(encoding);
}

export const timingSafeEqual = equalBytes;

export function pbkdf2Sync(
  secret: Uint8Array,
  salt: Uint8Array,
  iterations: number,
  length: number,
  name: HashName,
): Uint8Array {
  return Buffer.from(pbkdf2(HASHES[name], secret, salt, { c: iterations, dkLen: length }));
}

export function hkdfSync(
  name: HashName,
  secret: Uint8Array,
  salt: Uint8Array,
  info: Uint8Array,
  length: number,
): ArrayBufferLike {
  return hkdf(HASHES[name], secret, salt, info, length).slice().buffer;
}

export interface Cipher {
  update(bytes: Uint8Array): Uint8Array;
  final(): Uint8Array;
}

/** Collects the input, and returns all output from `final`. */
function cipherFactory(direction: 'encrypt' | 'decrypt') {
  return (algorithm: string, key: Uint8Array, vector: Uint8Array | null): Cipher => {
    const parts: Uint8Array[] = [];
    const mode = algorithm.slice(algorithm.lastIndexOf('-') + 1);
    return {
      update: (bytes) => {
        parts.push(bytes);
        return new Uint8Array();
      },
      final: () => applyAes({ direction, mode, key, vector: vector ?? new Uint8Array() }, Buffer.concat(parts)),
    };
  };
}

export const createCipheriv = cipherFactory('encrypt');
export const createDecipheriv = cipherFactory('decrypt');
