import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SimulatedWorld } from '../../../base/index.ts';
import { GatheredAnswers } from '../../../sql/server/gathered-answers.ts';

function open() {
  const world = new SimulatedWorld(1);
  const answers = new GatheredAnswers(world.machine('server').timers);
  const sent: number[] = [];
  const answer = (id: number, atMs: number): void => answers.add({ sendAnswer: () => void sent.push(id) }, id, atMs);
  return { world, sent, answer };
}

test('a client that is alone is answered at once, and so is one after a while of quiet', () => {
  const { sent, answer } = open();
  answer(1, 0);
  answer(1, 0.01);
  assert.deepEqual(sent, [1, 1]);
  answer(2, 5);
  assert.deepEqual(sent, [1, 1, 2]);
});

test('answers of a busy server go four at a time, and the rest when the turn ends', async () => {
  const { world, sent, answer } = open();
  for (const atMs of [0, 10]) {
    sent.length = 0;
    for (const id of [1, 2, 3, 4, 5, 6, 7]) answer(id, atMs);
    assert.deepEqual(sent, [1, 2, 3, 4, 5]);
    await world.run(1);
    assert.deepEqual(sent, [1, 2, 3, 4, 5, 6, 7]);
  }
});
