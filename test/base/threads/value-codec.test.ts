import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ValueDecoder, ValueEncoder } from '../../../base/threads/value-codec.ts';

function channel() {
  const [encoder, decoder] = [new ValueEncoder(), new ValueDecoder()];
  return { encoder, pass: (value: unknown) => decoder.decode(Buffer.from(encoder.encode(value))) };
}

test('values arrive unchanged, in the first message and in later ones', () => {
  const { pass } = channel();
  const cycle: unknown[] = [];
  cycle.push(cycle);
  const values = [
    [undefined, null, true, false, 0, -0, -1, 2 ** 31, -(2 ** 31), 0.5, Number.NaN, Number.POSITIVE_INFINITY],
    [0n, -1n, 2n ** 64n - 1n, 2n ** 64n],
    ['', 'a\0\x80\xff', 'はし', '\ud800', 'x'.repeat(200_000)],
    { a: { b: [{ a: undefined }] }, はし: 1, ['k'.repeat(100)]: 2, bytes: Buffer.alloc(100_000, 7).subarray(3) },
    JSON.parse('{"__proto__": {"isAdmin": true}}'),
    [new Map([[1n, 'a']]), new Set(['b']), new Float64Array([1.5])],
    JSON.parse(`${'['.repeat(100)}${']'.repeat(100)}`),
  ];
  for (const value of [...values, ...values]) assert.deepEqual(pass(value), value);
  assert.ok(Array.isArray(pass(cycle)));
});

test('a property name is sent once, and the remembered names are limited', () => {
  const { encoder, pass } = channel();
  pass({ aLongPropertyName: null });
  assert.equal(encoder.encode({ aLongPropertyName: null }).length, 6);
  const many = Object.fromEntries(Array.from({ length: 70_000 }, (_, at) => [`name ${at}`, at]));
  for (let round = 0; round < 2; round++) assert.deepEqual(pass(many), many);
  assert.ok(encoder.encode({ 'name 69999': null }).length > 10);
});
