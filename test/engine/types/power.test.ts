import assert from 'node:assert/strict';
import { test } from 'node:test';
import { correctlyRoundedPower } from '../../../engine/index.ts';

test('every power of ten is the double that its literal denotes', () => {
  for (let exponent = -330; exponent <= 310; exponent++)
    assert.equal(correctlyRoundedPower(10, exponent), Number(`1e${exponent}`), String(exponent));
});

test('whole powers are rounded like the exact ones, also at ties', () => {
  for (let base = -40; base <= 40; base++)
    for (let exponent = 0; exponent <= 200; exponent++)
      assert.equal(
        correctlyRoundedPower(base, exponent),
        Number(BigInt(base) ** BigInt(exponent)),
        `${base}^${exponent}`,
      );
});

test('fractional powers are rounded like the exact ones', () => {
  const scale = 10n ** 40n;
  for (let base = 1; base <= 2000; base++) {
    // Newton's method finds the square root of the cube to 40 places.
    const square = BigInt(base) ** 3n * scale * scale;
    let root = BigInt(base) ** 2n * scale;
    while (root * root > square) root = (root + square / root) / 2n;
    assert.equal(correctlyRoundedPower(base, 1.5), Number(`${root}e-40`), String(base));
  }
});

test('zeros, negative bases and extreme exponents follow C', () => {
  for (const [x, y, expected] of [
    [-0, 3, -0],
    [-0, 0.5, 0],
    [0, -1, Number.POSITIVE_INFINITY],
    [-8, 1 / 3, Number.NaN],
    [-1, Number.MAX_VALUE, 1],
    [0.5, Number.MAX_VALUE, 0],
    [2, 1024, Number.POSITIVE_INFINITY],
    [Number.MAX_VALUE, 1, Number.MAX_VALUE],
    [Number.MIN_VALUE, 1, Number.MIN_VALUE],
    [3, Number.MIN_VALUE, 1],
  ] as const)
    assert.equal(correctlyRoundedPower(x, y), expected, `${x}^${y}`);
});
