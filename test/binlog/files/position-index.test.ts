import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom, type Ts } from '../../../base/index.ts';
import { PositionIndex } from '../../../binlog/files/position-index.ts';
import { GtidSet } from '../../../engine/index.ts';

test('binlog positions are found by timestamp, in whatever order they were added', () => {
  const random = new SeededRandom(4);
  const places = new PositionIndex();
  const known: number[] = [];
  for (let i = 0; i < 3000; i++) {
    const position = random.below(2 ** 30);
    if (!places.shouldIndex(7, position)) continue;
    places.add(7, { position, ts: BigInt(position) as Ts, executed: GtidSet.empty });
    known.push(position);
  }
  assert.ok(known.length > 500 && known.length <= 1024 * 2);
  for (let i = 0; i < 1000; i++) {
    const wanted = random.below(2 ** 30);
    const expected = Math.max(...known.filter((position) => position <= wanted));
    const found = places.findLast(7, ({ ts }) => ts <= BigInt(wanted));
    assert.equal(found?.position, expected < 0 ? undefined : expected);
  }
  places.removeFile(7);
  assert.equal(
    places.findLast(7, () => true),
    undefined,
  );
});

test('the position index still finds recent positions after 100,000 entries were added', () => {
  const places = new PositionIndex();
  const at = (position: number) => ({ position, ts: BigInt(position) as Ts, executed: GtidSet.empty });
  for (let i = 1; i <= 100_000; i++) places.add(i % 10, at(i * 2 ** 20));
  const last = places.findLast(3, () => true);
  assert.ok(last !== undefined && last.position > 99_000 * 2 ** 20);
});
