/** The browser build's substitutes for Node's modules must behave like those modules. */

import { deepEqual, equal, throws } from 'node:assert/strict';
import * as buffer from 'node:buffer';
import * as crypto from 'node:crypto';
import { test } from 'node:test';
import * as util from 'node:util';
import * as zlib from 'node:zlib';
import * as ownBuffer from '../../base/env/browser/node-buffer.ts';
import * as ownCrypto from '../../base/env/browser/node-crypto.ts';
import * as ownUtil from '../../base/env/browser/node-util.ts';
import * as ownZlib from '../../base/env/browser/node-zlib.ts';

const TEXTS = ['', 'plain', '\ufeffGrüße 世界 😀', 'half \ud83d pair', 'é'.repeat(5000)];
const BYTES = ['', '616263', 'efbbbf61', 'e282', 'f09f98', 'eda080', 'c080', '80819fff', 'f4908080'].map((hex) =>
  Uint8Array.from(Buffer.from(hex, 'hex')),
);
const hexOf = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');

test('the browser Buffer converts strings and accepts a Uint8Array as in Node', () => {
  const outcomesOf = ({
    Buffer: Own,
    isAscii,
    isUtf8,
  }: Pick<typeof buffer, 'Buffer' | 'isAscii' | 'isUtf8'>): unknown => [
    (['utf8', 'latin1', 'utf16le'] as const).map((encoding) => [
      TEXTS.map((text) => {
        const short = Own.alloc(16);
        const written = [
          short.write(text, encoding),
          short.write(text, 3, encoding),
          short.write(text, 9, 3, encoding),
        ];
        const whole = Own.from(text, encoding);
        return [hexOf(whole), whole.toString(encoding), Own.byteLength(text, encoding), written, hexOf(short)];
      }),
      BYTES.map((bytes) => [
        Own.from(bytes).toString(encoding),
        Own.from(bytes).toString(encoding, 1, 99),
        Own.from(bytes).toString(encoding, 2, 1),
      ]),
    ]),
    BYTES.map((bytes) => {
      const [own, target] = [Own.concat([Own.of(1), bytes]).subarray(1), new Uint8Array(4)];
      const found = [
        own.equals(bytes),
        own.lastIndexOf(bytes.slice(1)),
        own.compare(target),
        own.copy(target),
        hexOf(target),
      ];
      return [found, Own.isBuffer(own), own instanceof Own, isAscii(bytes), isUtf8(bytes)];
    }),
  ];
  deepEqual(outcomesOf(ownBuffer as unknown as typeof buffer), outcomesOf(buffer));
});

test('every AES mode encrypts and decrypts like OpenSSL', () => {
  const [key, plain] = [Buffer.alloc(32, 'key'), Buffer.from('more than two blocks of sixteen bytes')];
  const through = (cipher: ownCrypto.Cipher, bytes: Uint8Array): Buffer =>
    Buffer.concat([cipher.update(bytes), cipher.final()]);
  for (const mode of ['ecb', 'cbc', 'cfb', 'cfb1', 'cfb8', 'ofb']) {
    const settings = [`aes-256-${mode}`, key, mode === 'ecb' ? null : Buffer.alloc(16, 'vector')] as const;
    const encrypted = through(crypto.createCipheriv(...settings), plain);
    deepEqual(through(ownCrypto.createCipheriv(...settings), plain), encrypted, mode);
    deepEqual(through(ownCrypto.createDecipheriv(...settings), encrypted), plain, mode);
  }
});

test('the browser zlib computes the same checksums and rejects the same input as that of Node', () => {
  const plain = Buffer.from(TEXTS.join());
  equal(ownZlib.crc32(plain, 7), zlib.crc32(plain, 7));
  deepEqual(zlib.inflateSync(ownZlib.deflateSync(plain)), plain);
  const packed = zlib.deflateSync(plain);
  equal(hexOf(ownZlib.inflateSync(packed, { maxOutputLength: plain.length })), hexOf(plain));
  throws(() => ownZlib.inflateSync(packed, { maxOutputLength: plain.length - 1 }));
  for (const invalid of [packed.subarray(0, -1), zlib.gzipSync(plain), new Uint8Array()])
    throws(() => ownZlib.inflateSync(invalid));
});

test('isDeepStrictEqual compares records like that of Node', () => {
  const values = (): unknown[] => [
    { a: [1, { b: 2n }] },
    { a: [1, { b: 3n }] },
    { a: undefined },
    { b: undefined },
    {},
    [],
    null,
    new Set([1]),
    new Set([2]),
  ];
  for (const a of values())
    for (const b of values()) equal(ownUtil.isDeepStrictEqual(a, b), util.isDeepStrictEqual(a, b));
});
