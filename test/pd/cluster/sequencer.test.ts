/** The sequencer hands out no value twice, although requests are repeated and delayed. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type CounterGrant, type CounterMove, Sequencer } from '../../../pd/index.ts';

function open() {
  const sequencer = new Sequencer();
  let epoch = 0n;
  const move = (fields: Partial<CounterMove>, grant?: CounterGrant): bigint | undefined => {
    const moves = [{ token: 'other', previousToken: '', from: 0n, count: 1, increment: 1, offset: 1, ...fields }];
    return sequencer.handle({ name: 'c', moves, grant, releases: false }, ++epoch).states[0]?.position;
  };
  assert.equal(move({}), undefined);
  return { sequencer, move, grant: { epoch, base: 10n, last: 20n } };
}

test('a grant applies once, and only to the epoch that has asked for it', () => {
  const { sequencer, move, grant } = open();
  assert.deepEqual([move({}, grant), move({}, grant), move({ count: 9 }, grant)], [11n, 12n, undefined]);
  assert.equal(move({ count: 9 }, { ...grant, last: 30n }), 21n);
  sequencer.clear();
  assert.equal(move({}, grant), undefined);
});

test('values are taken back only from the latest move', () => {
  const { move, grant } = open();
  assert.equal(move({ token: 'a', count: 3 }, grant), 13n);
  const giveBack = { token: 'b', previousToken: 'a', from: 11n, count: 0 };
  assert.deepEqual([move(giveBack), move({ count: 2 }), move(giveBack), move({})], [11n, 13n, 13n, 14n]);
});
