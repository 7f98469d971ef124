/** The AES modes of `block_encryption_mode`. The noble library lacks OFB, CFB1 and CFB8 (NIST SP 800-38A). */

import { cbc, cfb, ecb, unsafe } from '@noble/ciphers/aes.js';

const BLOCK_BYTES = 16;

export interface AesRequest {
  readonly direction: 'encrypt' | 'decrypt';
  /** The last part of OpenSSL's name for the cipher. */
  readonly mode: string;
  readonly key: Uint8Array;
  readonly vector: Uint8Array;
}

function blockEncryption(key: Uint8Array): (block: Uint8Array) => Uint8Array {
  const roundKeys = unsafe.expandKeyLE(key);
  // encryptBlock overwrites its argument.
  return (block) => unsafe.encryptBlock(roundKeys, new Uint8Array(block));
}

function outputFeedback({ key, vector }: AesRequest, input: Uint8Array): Uint8Array {
  const encrypt = blockEncryption(key);
  let block = vector;
  return Uint8Array.from(input, (byte, at) => {
    if (at % BLOCK_BYTES === 0) block = encrypt(block);
    return byte ^ (block[at % BLOCK_BYTES] as number);
  });
}

/** CFB with segments of 1 or 8 bits. Each segment of the ciphertext is shifted into the register from the right. */
function cipherFeedback({ direction, key, vector }: AesRequest, input: Uint8Array, bits: number): Uint8Array {
  const encrypt = blockEncryption(key);
  const register = new Uint8Array(vector);
  return Uint8Array.from(input, (byte) => {
    let result = 0;
    for (let shift = 8 - bits; shift >= 0; shift -= bits) {
      const given = (byte >> shift) & ((1 << bits) - 1);
      const produced = given ^ ((encrypt(register)[0] as number) >> (8 - bits));
      const ciphertext = direction === 'encrypt' ? produced : given;
      for (let i = 0; i < BLOCK_BYTES; i++) {
        const carried = i + 1 < BLOCK_BYTES ? (register[i + 1] as number) >> (8 - bits) : ciphertext;
        register[i] = ((register[i] as number) << bits) | carried;
      }
      result |= produced << shift;
    }
    return result;
  });
}

/** Throws if a ciphertext has an invalid length or invalid padding. */
export function applyAes(request: AesRequest, input: Uint8Array): Uint8Array {
  const { direction, mode, key, vector } = request;
  switch (mode) {
    case 'ecb':
      return ecb(key)[direction](input);
    case 'cbc':
      return cbc(key, vector)[direction](input);
    case 'cfb':
      return cfb(key, vector)[direction](input);
    case 'cfb1':
      return cipherFeedback(request, input, 1);
    case 'cfb8':
      return cipherFeedback(request, input, 8);
    case 'ofb':
      return outputFeedback(request, input);
    default:
      throw new RangeError(`unknown AES mode ${mode}`);
  }
}
