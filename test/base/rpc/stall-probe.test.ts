/** The verdicts of `StallProbe` on real sockets, with a clock that only the test moves. */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { test } from 'node:test';
import { realEnv } from '../../../base/index.ts';
import { StallProbe } from '../../../base/rpc/index.ts';

for (const [what, afterMs, end, keepsGrace] of [
  ['responds at once', 0, 'end', false],
  ['resumes from a stall', 2000, 'end', true],
  ['is killed during a stall', 2000, 'resetAndDestroy', false],
] as const) {
  test(`a process that ${what} ${keepsGrace ? 'gets time to catch up' : 'gets no grace'}`, async (t) => {
    let nowMs = 0;
    let onTimer = (): void => undefined;
    const after = () => {
      onTimer();
      return { cancel: () => undefined };
    };
    const probe = new StallProbe({
      clock: { ...realEnv.clock, monotonicMs: () => nowMs },
      timers: { ...realEnv.timers, after },
    });
    const server = createServer({ allowHalfOpen: true }).listen(0, '127.0.0.1');
    t.after(() => server.close());
    await once(server, 'listening');
    const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
    assert.equal(probe.isStalled(address), false);
    const [socket] = (await once(server, 'connection')) as [Socket];
    await once(socket.resume(), 'end');
    assert.equal(probe.isStalled(address), true);
    nowMs += afterMs;
    socket[end]();
    // A probe that has ended sets the timer for the next one.
    await new Promise<void>((resolve) => (onTimer = resolve));
    assert.equal(probe.isStalled(address), keepsGrace);
    nowMs += 2000;
    assert.equal(probe.isStalled(address), false);
  });
}
