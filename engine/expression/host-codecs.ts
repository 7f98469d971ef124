/**
 * The interface for the encryption and compression that SQL functions need. The code that runs the engine provides the
 * implementation, because `engine` must not import Node's modules.
 */

export type KeyDerivation =
  | { readonly kind: 'hkdf'; readonly salt: Uint8Array; readonly info: Uint8Array }
  | { readonly kind: 'pbkdf2_hmac'; readonly salt: Uint8Array; readonly iterations: number };

export interface CipherRequest {
  /** A value of block_encryption_mode, such as `aes-128-ecb`. */
  readonly mode: string;
  readonly key: Uint8Array;
  /** The initialization vector, which ECB does not use. */
  readonly vector: Uint8Array | undefined;
}

export interface HostCodecs {
  encrypt(request: CipherRequest, bytes: Uint8Array): Uint8Array;
  /** Returns undefined if decryption fails. */
  decrypt(request: CipherRequest, bytes: Uint8Array): Uint8Array | undefined;
  /** Derives a key of `length` bytes with HMAC-SHA-512. */
  deriveKey(secret: Uint8Array, length: number, derivation: KeyDerivation): Uint8Array;
  /** Compresses in zlib format. */
  deflate(bytes: Uint8Array): Uint8Array;
  /** Returns undefined if the input is invalid or expands to more than `maxLength` bytes. */
  inflate(bytes: Uint8Array, maxLength: number): Uint8Array | undefined;
  /** UUID_SHORT(). Each value is larger than all earlier ones, and than those of hosts that started earlier. */
  nextShortId(currentMicros: number): bigint;
}
