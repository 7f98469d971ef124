/** The encryption and compression functions: AES_ENCRYPT, AES_DECRYPT, COMPRESS, UNCOMPRESS and related ones. */

import { binaryStringOf } from '../../encoding/text-bytes.ts';
import { sqlErrors } from '../../errors/sql-errors.ts';
import type { Datum } from '../../types/datum.ts';
import { castTo } from '../cast/implicit-cast.ts';
import { vectorizeVariadic } from '../compiled-node.ts';
import type { FunctionDefinition } from '../definition.ts';
import { reportDataError } from '../diagnostics.ts';
import type { EvaluationContext } from '../evaluation-context.ts';
import { callOf } from '../expression.ts';
import { DEPENDS_ON_SETTINGS, GENERATES_VALUES, IMMUTABLE } from '../function-traits.ts';
import type { CipherRequest, KeyDerivation } from '../host-codecs.ts';
import { bigintType, binaryCollation, byteLength, bytesType, withNullable } from '../result-types.ts';
import { scalar } from '../scalar.ts';
import { validatePasswordStrength } from './password-strength.ts';

const AES_BLOCK_BYTES = 16;
const MIN_PBKDF2_ITERATIONS = 1000;
const MAX_PBKDF2_ITERATIONS = 65_535;
const EMPTY_BYTES = new Uint8Array(0);

/** Folds a key of any length to the cipher's key length with XOR, as MySQL does. */
function foldKey(key: Uint8Array, length: number): Uint8Array {
  const folded = new Uint8Array(length);
  for (let i = 0; i < key.length; i++) folded[i % length]! ^= key[i]!;
  return folded;
}

function keyDerivation(method: Uint8Array, salt: Uint8Array, last: Uint8Array | undefined): KeyDerivation {
  const kind = binaryStringOf(method).toLowerCase();
  if (kind === 'hkdf') return { kind, salt, info: last ?? EMPTY_BYTES };
  if (kind !== 'pbkdf2_hmac') throw sqlErrors.aesInvalidKdfName();
  const iterations = last === undefined ? MIN_PBKDF2_ITERATIONS : Number(binaryStringOf(last));
  if (!(iterations >= MIN_PBKDF2_ITERATIONS && iterations <= MAX_PBKDF2_ITERATIONS))
    throw sqlErrors.aesInvalidKdfIterations();
  return { kind, salt, iterations };
}

/**
 * `options` holds the initialization vector, the name of the key derivation function, the salt, and the info or
 * iteration count.
 */
function cipherRequest(
  context: EvaluationContext,
  name: string,
  key: Uint8Array,
  options: readonly (Uint8Array | null)[],
): CipherRequest {
  const mode = String(context.session.systemVariable(undefined, 'block_encryption_mode').value ?? 'aes-128-ecb');
  const keyLength = Number(mode.split('-')[1]) / 8;
  const [vector, method, salt, last] = options;
  const derived =
    method === undefined || method === null
      ? foldKey(key, keyLength)
      : context.codecs.deriveKey(key, keyLength, keyDerivation(method, salt ?? EMPTY_BYTES, last ?? undefined));
  if (mode.endsWith('-ecb')) {
    if (vector !== undefined && method === undefined) context.warnError(sqlErrors.warnOptionIgnored('IV'));
    return { mode, key: derived, vector: undefined };
  }
  if (vector === undefined) throw sqlErrors.wrongParamcountToNativeFct(name);
  if (vector === null || vector.length < AES_BLOCK_BYTES) throw sqlErrors.aesInvalidVector(name, AES_BLOCK_BYTES);
  return { mode, key: derived, vector: vector.subarray(0, AES_BLOCK_BYTES) };
}

function aes(
  name: string,
  run: (context: EvaluationContext, request: CipherRequest, bytes: Uint8Array) => Datum,
): FunctionDefinition {
  return {
    name,
    minArgs: 2,
    maxArgs: 6,
    traits: DEPENDS_ON_SETTINGS,
    resolve: (args) => {
      const converted = args.map((arg) => castTo(arg, 'bytes', binaryCollation));
      const length = (Math.floor(byteLength(args[0]!.type) / AES_BLOCK_BYTES) + 1) * AES_BLOCK_BYTES;
      return callOf(name, converted, bytesType(length));
    },
    compile: (call, args) =>
      vectorizeVariadic({ type: call.type, pure: true }, args, 'pass', (context, values) => {
        const [bytes, key, ...options] = values as (Uint8Array | null)[];
        if (bytes === null || bytes === undefined || key === null || key === undefined) return null;
        return run(context, cipherRequest(context, name, key, options), bytes);
      }),
  };
}

/**
 * COMPRESS prepends the length in four bytes. If the result ends with a space, it appends a dot, because a column might
 * trim the space.
 */
function compress(context: EvaluationContext, bytes: Uint8Array): Uint8Array {
  if (bytes.length === 0) return bytes;
  const length = Buffer.alloc(4);
  length.writeUInt32LE(bytes.length & UNCOMPRESSED_LENGTH_MASK);
  const deflated = context.codecs.deflate(bytes);
  return Buffer.concat([length, deflated, deflated.at(-1) === 0x20 ? Buffer.from('.') : EMPTY_BYTES]);
}

const UNCOMPRESSED_LENGTH_MASK = 0x3fff_ffff;

function declaredUncompressedLength(context: EvaluationContext, bytes: Uint8Array): number | undefined {
  if (bytes.length > 4) return Buffer.from(bytes.subarray(0, 4)).readUInt32LE() & UNCOMPRESSED_LENGTH_MASK;
  reportDataError(context, sqlErrors.zlibDataError());
  return undefined;
}

function uncompress(context: EvaluationContext, bytes: Uint8Array): Uint8Array | null {
  if (bytes.length === 0) return bytes;
  const length = declaredUncompressedLength(context, bytes);
  if (length === undefined) return null;
  if (length > context.maxAllowedPacket) {
    reportDataError(context, sqlErrors.tooBigForUncompress(context.maxAllowedPacket));
    return null;
  }
  const inflated = context.codecs.inflate(bytes.subarray(4), length);
  if (inflated === undefined) reportDataError(context, sqlErrors.zlibDataError());
  return inflated ?? null;
}

export const encryptionFunctions: readonly FunctionDefinition[] = [
  aes('aes_encrypt', (context, request, bytes) => context.codecs.encrypt(request, bytes)),
  aes('aes_decrypt', (context, request, bytes) => context.codecs.decrypt(request, bytes) ?? null),
  validatePasswordStrength,
  scalar({
    name: 'compress',
    traits: IMMUTABLE,
    args: ['bytes'],
    result: ({ originals }) => bytesType(byteLength(originals[0]!.type) + 120),
    evaluate: compress,
  }),
  scalar({
    name: 'uncompress',
    traits: IMMUTABLE,
    args: ['bytes'],
    result: bytesType(16_777_216),
    evaluate: uncompress,
  }),
  scalar({
    name: 'uncompressed_length',
    traits: IMMUTABLE,
    args: ['bytes'],
    result: bigintType(false, 10),
    evaluate: (context, bytes) => (bytes.length === 0 ? 0 : (declaredUncompressedLength(context, bytes) ?? 0)),
  }),
  scalar({
    name: 'uuid_short',
    args: [],
    traits: GENERATES_VALUES,
    result: withNullable(bigintType(true, 21), false),
    evaluate: (context) => context.codecs.nextShortId(context.currentMicros()),
  }),
];
