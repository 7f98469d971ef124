/** Implements the encryption, compression and id primitives of SQL functions with Node's crypto and zlib. */

import { createCipheriv, createDecipheriv, hkdfSync, pbkdf2Sync } from 'node:crypto';
import { deflateSync, inflateSync } from 'node:zlib';
import { tryOr } from '../../../base/index.ts';
import type { CipherRequest, HostCodecs, KeyDerivation } from '../../../engine/index.ts';

/** Returns OpenSSL's name for the mode. Full-block CFB has no bit count in its name. */
function algorithmOf({ mode }: CipherRequest): string {
  return mode.replace('cfb128', 'cfb');
}

/** The ids reserved per microsecond, so that a process started later begins above all ids of an earlier one. */
const UUID_SHORTS_PER_MICROSECOND = 4096n;

class NodeCodecs implements HostCodecs {
  #lastUuidShort = 0n;

  encrypt(request: CipherRequest, bytes: Uint8Array): Uint8Array {
    const cipher = createCipheriv(algorithmOf(request), request.key, request.vector ?? null);
    return Buffer.concat([cipher.update(bytes), cipher.final()]);
  }

  decrypt(request: CipherRequest, bytes: Uint8Array): Uint8Array | undefined {
    const decipher = createDecipheriv(algorithmOf(request), request.key, request.vector ?? null);
    return tryOr(undefined, () => Buffer.concat([decipher.update(bytes), decipher.final()]));
  }

  deriveKey(secret: Uint8Array, length: number, derivation: KeyDerivation): Uint8Array {
    if (derivation.kind === 'pbkdf2_hmac') {
      return pbkdf2Sync(secret, derivation.salt, derivation.iterations, length, 'sha512');
    }
    return new Uint8Array(hkdfSync('sha512', secret, derivation.salt, derivation.info, length));
  }

  deflate(bytes: Uint8Array): Uint8Array {
    return deflateSync(bytes);
  }

  inflate(bytes: Uint8Array, maxLength: number): Uint8Array | undefined {
    return tryOr(undefined, () => inflateSync(bytes, { maxOutputLength: Math.max(maxLength, 1) }));
  }

  nextShortId(currentMicros: number): bigint {
    if (this.#lastUuidShort === 0n) this.#lastUuidShort = BigInt(currentMicros) * UUID_SHORTS_PER_MICROSECOND;
    return ++this.#lastUuidShort;
  }
}

/** A single instance per process, so that short ids are unique. */
export const nodeCodecs: HostCodecs = new NodeCodecs();
