import assert from 'node:assert/strict';
import { test } from 'node:test';
import { retry } from '../../base/index.ts';
import { SimulatedWorld } from '../simulation/env/index.ts';

/** Retries a call that fails with these messages in turn, and then succeeds. */
async function retried(messages: readonly string[]): Promise<unknown> {
  const world = new SimulatedWorld(1);
  const [left, logged] = [[...messages], [] as string[]];
  const attempt = async (): Promise<string> => {
    if (left.length > 0) throw new Error(left.shift());
    return 'done';
  };
  const result = retry(attempt, {
    timers: world.machine('caller').timers,
    intervalMs: 1000,
    shouldRetry: (error) => (error as Error).message !== 'fatal',
    onFirstFailure: ({ message }) => logged.push(message),
  });
  const startedMs = world.queue.nowMs;
  const outcome = await world.settle(result.catch(({ message }: Error) => message));
  return { outcome, logged, seconds: Math.round((world.queue.nowMs - startedMs) / 1000) };
}

test('a call is repeated at its interval until it succeeds, and only the first failure is reported', async () => {
  assert.deepEqual(await retried([]), { outcome: 'done', logged: [], seconds: 0 });
  assert.deepEqual(await retried(['a', 'b', 'c']), { outcome: 'done', logged: ['a'], seconds: 3 });
});

test('an error that is not to be retried ends the loop at once, and is not reported', async () => {
  assert.deepEqual(await retried(['fatal']), { outcome: 'fatal', logged: [], seconds: 0 });
  assert.deepEqual(await retried(['a', 'fatal']), { outcome: 'fatal', logged: ['a'], seconds: 1 });
});
