/** Tests the sharing of a plan fragment's result among equal requests. */

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { realEnv, yieldNow } from '../../../base/index.ts';
import { MAX_CACHED_FRAGMENT_BYTES } from '../../../sql/columnar/limits.ts';
import type { FragmentConsumer } from '../../../sql/columnar/nodes/served-part.ts';
import { FragmentResultCache } from '../../../sql/columnar/nodes/shared-parts.ts';

/** `runs` are the started fragments. A requester never asks for more, and notes what it receives. */
function sharing(context: TestContext) {
  const parts = new FragmentResultCache(realEnv.timers);
  context.after(() => parts.close());
  const runs: FragmentConsumer[] = [];
  const start = (taker: FragmentConsumer): (() => void) => {
    runs.push(taker);
    return () => undefined;
  };
  const request = (isStalled = false) => {
    const received: unknown[] = [];
    const stop = parts.run('key', start, {
      send: ({ length }) => {
        received.push(length);
        return isStalled ? new Promise<void>(() => undefined) : undefined;
      },
      end: () => received.push('end'),
      fail: (error) => received.push(error),
    });
    return { received, stop };
  };
  return { runs, request };
}

test('concurrent and later requests for the same result share it, even if the first requester never reads it', async (context) => {
  const { runs, request } = sharing(context);
  const requests = [request(true), request()];
  assert.equal(runs[0]!.send(new Uint8Array(3)), undefined);
  runs[0]!.end();
  requests.push(request());
  await yieldNow(realEnv.timers);
  for (const { received } of requests) assert.deepEqual(received, [3, 'end']);
  assert.equal(runs.length, 1);
});

test('a shared computation restarts if the first requester cancels, and a failure reaches all other requesters', (context) => {
  const { runs, request } = sharing(context);
  const [first, second, third, gone] = [request(), request(), request(), request()];
  gone.stop();
  void runs[0]!.send(new Uint8Array(3));
  first.stop();
  assert.equal(runs.length, 2);
  runs[1]!.fail('lost');
  assert.deepEqual([second.received, third.received, gone.received], [['lost'], ['lost'], []]);
});

test('a result too large to share is computed separately for each request, with backpressure', (context) => {
  const { runs, request } = sharing(context);
  request(true);
  const second = request();
  assert.ok(runs[0]!.send(new Uint8Array(MAX_CACHED_FRAGMENT_BYTES + 1)) instanceof Promise);
  assert.equal(runs.length, 2);
  assert.deepEqual(second.received, []);
});
