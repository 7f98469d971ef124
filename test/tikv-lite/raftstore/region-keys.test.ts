import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Key } from '../../../base/index.ts';
import { regionKeyOf, userKeyAtOrAfter } from '../../../tikv-lite/raftstore/region-keys.ts';
import { fc } from '../../support/fast-check.ts';

const unit = fc.constantFrom('\0', '\x01', 'a', '\xf6', '\xf7', '\xf9', '\xfe', '\xff');
const key = (maxLength: number) => fc.string({ unit, maxLength }).map((text) => text as Key);

test('a user key round-trips through the region key encoding', () => {
  fc.assert(fc.property(key(20), (user) => userKeyAtOrAfter(regionKeyOf(user)) === user));
});

test('an arbitrary region boundary divides user keys and their encoded forms identically', () => {
  fc.assert(
    fc.property(key(30), key(20), (boundary, user) => {
      const bound = userKeyAtOrAfter(boundary);
      assert.equal(user >= bound, regionKeyOf(user) >= boundary, `${JSON.stringify(boundary)} ${JSON.stringify(user)}`);
    }),
    { numRuns: 20_000 },
  );
});

test('a region boundary that is a truncated or altered encoded key sorts the same against that key after decoding', () => {
  const change = fc.tuple(fc.nat(40), unit);
  fc.assert(
    fc.property(key(20), change, fc.nat(40), (user, [at, byte], length) => {
      const full = regionKeyOf(user);
      const boundary = (full.slice(0, at) + byte + full.slice(at + 1)).slice(0, length) as Key;
      assert.equal(user >= userKeyAtOrAfter(boundary), full >= boundary);
    }),
    { numRuns: 20_000 },
  );
});
