import assert from 'node:assert/strict';
import { test } from 'node:test';
import { kvrpcpb } from '../../../base/rpc/index.ts';
import { messagesFittingInFrame } from '../../../tikv-lite/server/frame-size.ts';

const MIB = 1 << 20;

/** How many messages with values of so many MiB go into each frame. */
function frames(...sizes: readonly number[]): number[] {
  const messages = sizes.map((size, at) => {
    const value = Buffer.alloc(size * MIB);
    const mutations = [{ ...kvrpcpb.Mutation.create(), value }];
    const cmd =
      at % 2 === 0
        ? ({ $case: 'get', value: { ...kvrpcpb.GetResponse.create(), value } } as const)
        : ({ $case: 'prewrite', value: { ...kvrpcpb.PrewriteRequest.create(), mutations } } as const);
    return { cmd };
  });
  const counts: number[] = [];
  for (let at = 0; at < messages.length; at += counts.at(-1)!) counts.push(messagesFittingInFrame(messages, at));
  return counts;
}

test('messages are divided into frames by value size, with at least one message per frame', () => {
  assert.deepEqual(frames(0, 0, 0, 0, 0), [5]);
  assert.deepEqual(frames(1, 1, 1, 1, 1), [4, 1]);
  assert.deepEqual(frames(5, 0, 6, 1, 5), [1, 1, 1, 1, 1]);
  assert.deepEqual(frames(3, 3, 0, 0), [1, 3]);
});
