/** Tests how a gateway tells the gateways that have died from those that have stopped in good order. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Ts } from '../../../base/index.ts';
import type { GatewayRecord } from '../../../sql/coordination/membership/gateway-records.ts';
import { LostGateways } from '../../../sql/coordination/membership/lost-gateways.ts';

const tsOf = (seconds: number): Ts => (BigInt(seconds * 1000) << 18n) as Ts;

/** Each step is a time with the ends of the leases by address, in seconds. */
function lostAfter(...steps: readonly (readonly [number, Readonly<Record<string, number>>])[]): readonly string[] {
  const lost = new LostGateways();
  for (const [seconds, leases] of steps) {
    const records = Object.entries(leases).map(
      ([address, end]) => [address, { address, leaseUntil: tsOf(end) } as GatewayRecord] as const,
    );
    lost.observe(tsOf(seconds), new Map(records));
  }
  return lost.addresses;
}

const ALIVE = [
  [1, { a: 11, b: 11 }],
  [6, { a: 16, b: 16 }],
] as const;

test('a gateway whose lease has expired is lost for an hour, or until its address is in use again', () => {
  const died = [...ALIVE, [11, { a: 16 }], [17, {}]] as const;
  assert.deepEqual(lostAfter(...died), ['a']);
  assert.deepEqual(lostAfter(...died, [20, { a: 30 }], [21, {}]), []);
  assert.deepEqual(lostAfter(...died, [3700, {}]), []);
});

test('a gateway is not lost if it left with a valid lease, was never seen alive, or went away during an outage', () => {
  assert.deepEqual(lostAfter(...ALIVE, [8, {}], [17, {}]), []);
  assert.deepEqual(lostAfter([1, { a: 5 }], [6, {}]), []);
  assert.deepEqual(lostAfter(...ALIVE, [60, {}]), []);
});
