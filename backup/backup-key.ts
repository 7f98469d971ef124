/**
 * Authenticated encryption for backups, with AES-256-GCM. Each file has its own key, which HKDF-SHA256 derives from the
 * key file and the file's name, so a file does not decrypt under another name. Each segment has a random nonce.
 */

import { createCipheriv, createDecipheriv, hkdfSync } from 'node:crypto';
import { isAbsolute } from 'node:path';
import { DiskError, type Env, type Random, tryOr, withResource } from '../base/index.ts';
import { BackupError } from './target.ts';

const CIPHER = 'aes-256-gcm';
const KEY_BYTES = 32;
const NONCE_BYTES = 12;
const TAG_BYTES = 16;
const MAX_KEY_FILE_BYTES = 128;
/** The bytes that encryption adds to a segment. */
export const OVERHEAD_BYTES = NONCE_BYTES + TAG_BYTES;

/** Encrypts the segments of one file. `position` is authenticated, so a segment decrypts only where it was written. */
export class FileCipher {
  readonly #key: Uint8Array;
  readonly #random: Random;

  constructor(key: Uint8Array, random: Random) {
    this.#key = key;
    this.#random = random;
  }

  /** Returns the nonce, the ciphertext and the authentication tag. */
  encrypt(position: string, plain: Uint8Array): Buffer {
    const nonce = this.#random.bytes(NONCE_BYTES);
    const cipher = createCipheriv(CIPHER, this.#key, nonce).setAAD(Buffer.from(position));
    return Buffer.concat([nonce, cipher.update(plain), cipher.final(), cipher.getAuthTag()]);
  }

  /** Returns undefined if the segment fails authentication. */
  decrypt(position: string, segment: Buffer): Buffer | undefined {
    if (segment.length < OVERHEAD_BYTES) return undefined;
    const decipher = createDecipheriv(CIPHER, this.#key, segment.subarray(0, NONCE_BYTES));
    decipher.setAAD(Buffer.from(position)).setAuthTag(segment.subarray(-TAG_BYTES));
    const plain = decipher.update(segment.subarray(NONCE_BYTES, -TAG_BYTES));
    const isAuthentic = tryOr(undefined, () => decipher.final()) !== undefined;
    return isAuthentic ? plain : undefined;
  }
}

export class BackupKey {
  /** The path of the key file. */
  readonly path: string;
  readonly #secret: Buffer;
  readonly #random: Random;

  private constructor(path: string, secret: Buffer, random: Random) {
    this.path = path;
    this.#secret = secret;
    this.#random = random;
  }

  /** Throws BackupError if the file is unreadable or holds no key. No message quotes its contents. */
  static async read({ disk, random }: Pick<Env, 'disk' | 'random'>, path: string): Promise<BackupKey> {
    if (!isAbsolute(path)) throw new BackupError('the key file must be given as an absolute path');
    let text: string;
    try {
      const file = await disk.open(path, { create: false, isReadOnly: true });
      text = Buffer.from(await withResource(file, () => file.read(0, MAX_KEY_FILE_BYTES))).toString('latin1');
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      const problem = error.code === 'ENOENT' ? 'does not exist' : `cannot be read: ${error.message}`;
      throw new BackupError(`the key file ${path} ${problem}`);
    }
    if (!/^[0-9a-f]{64}\s*$/i.test(text))
      throw new BackupError(
        `the key file ${path} must hold 64 hexadecimal digits: create one with openssl rand -hex 32`,
      );
    return new BackupKey(path, Buffer.from(text.trim(), 'hex'), random);
  }

  cipherFor(name: string): FileCipher {
    const key = hkdfSync('sha256', this.#secret, name, 'shoal backup file', KEY_BYTES);
    return new FileCipher(new Uint8Array(key), this.#random);
  }
}
