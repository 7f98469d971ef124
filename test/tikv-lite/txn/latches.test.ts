import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Key, SeededRandom } from '../../../base/index.ts';
import { Latches, type LatchTicket } from '../../../tikv-lite/txn/latches.ts';

const keys = (names: string): Key[] => names.split('') as Key[];

test('latch requests on different keys do not wait, and overlapping ones wait in arrival order', () => {
  const latches = new Latches();
  const order: string[] = [];
  const first = latches.acquire(keys('ab'));
  const other = latches.acquire(keys('c'));
  const second = latches.acquire(keys('bcd'));
  const third = latches.acquire(keys('ad'));
  second.resume = () => order.push('second');
  third.resume = () => order.push('third');
  assert.deepEqual(
    [first, other, second, third].map((ticket) => ticket.isHeld),
    [true, true, false, false],
  );
  latches.release(first);
  assert.deepEqual(order, []);
  latches.release(other);
  assert.deepEqual(order, ['second']);
  latches.release(second);
  assert.deepEqual(order, ['second', 'third']);
  latches.release(third);
  assert.ok(keys('abcd').every((key) => latches.isFree(key)));
});

test('a key that is repeated in a latch request is latched once', () => {
  const latches = new Latches();
  const first = latches.acquire(keys('aba'));
  const second = latches.acquire(keys('bab'));
  assert.ok(first.isHeld);
  latches.release(first);
  assert.ok(second.isHeld);
  latches.release(second);
  assert.ok(latches.isFree('a' as Key) && latches.isFree('b' as Key));
});

test('whenReleased resolves when the current holder releases the latch, without acquiring it', async () => {
  const latches = new Latches();
  const first = latches.acquire(keys('a'));
  const waiting = [latches.whenReleased('a' as Key), latches.whenReleased('a' as Key)];
  latches.release(first);
  assert.ok(latches.isFree('a' as Key));
  await Promise.all(waiting);
});

test('a latch request of any size is granted exactly when no earlier request shares a key with it', () => {
  const random = new SeededRandom(1);
  const keyOf = (n: number): Key => String(1000 + n) as Key;
  const latches = new Latches();
  const open: LatchTicket[] = [];
  for (let step = 0; step < 1500; step++) {
    if (open.length > random.below(5)) {
      const held = open.filter((ticket) => ticket.isHeld);
      const done = held[random.below(held.length)] as LatchTicket;
      open.splice(open.indexOf(done), 1);
      latches.release(done);
    } else {
      const [first, stride] = [random.below(600), 1 + random.below(2)];
      const wanted = Array.from({ length: random.below(2) === 0 ? 2 : 70 }, (_, i) => keyOf(first + i * stride));
      open.push(latches.acquire(random.below(8) === 0 ? wanted.reverse() : wanted));
    }
    const taken = new Set<Key>();
    for (const ticket of open) {
      assert.equal(ticket.isHeld, !ticket.keys.some((key) => taken.has(key)));
      for (const key of ticket.keys) taken.add(key);
    }
    for (let n = step % 7; n < 750; n += 7) assert.equal(latches.isFree(keyOf(n)), !taken.has(keyOf(n)));
  }
});

test('whenReleased resolves for one key of a large latch request when that request is released', async () => {
  const latches = new Latches();
  const many = latches.acquire(Array.from({ length: 100 }, (_, i) => String(1000 + i) as Key));
  const released = latches.whenReleased('1050' as Key);
  latches.release(many);
  await released;
  assert.ok(latches.isFree('1050' as Key) && latches.isFree('1051' as Key));
});

test('a range latch blocks requests for any key in its range until it is released', async () => {
  const latches = new Latches();
  const key = (n: number): Key => String(n) as Key;
  const span = latches.acquireBetween(key(1020), key(1030))!;
  const few = latches.acquire([key(1030), key(1031)]);
  const many = latches.acquire(Array.from({ length: 70 }, (_, i) => `1020${99 - i}` as Key));
  const ordered = latches.acquire(Array.from({ length: 70 }, (_, i) => `1025${String(i).padStart(2, '0')}` as Key));
  const aside = latches.acquire([key(1040)]);
  const released = latches.whenReleased(key(1022));
  const held = (): boolean[] => [few, many, ordered, aside].map(({ isHeld }) => isHeld);
  assert.deepEqual(held(), [false, false, false, true]);
  assert.equal(latches.isFree(key(1023)), false);
  assert.ok(span.keys.includes(key(1023)), 'who found it taken is woken by its keys');
  latches.release(span);
  await released;
  assert.deepEqual(held(), [true, true, true, true]);
  assert.ok(latches.isFree(key(1022)) && latches.isFree(key(1023)) && latches.isFree(key(1024)));
});

test('a range latch is refused if it overlaps a held latch', () => {
  const latches = new Latches();
  const between = (first: string, last: string) => latches.acquireBetween(first as Key, last as Key);
  latches.acquire(keys('c'));
  latches.acquire(Array.from({ length: 100 }, (_, i) => `m${100 + i}` as Key));
  assert.ok(between('e', 'g')?.isHeld);
  for (const [first, last] of ['ac', 'cd', 'de', 'gh', 'ff', 'ln']) assert.equal(between(first!, last!), undefined);
  assert.ok(between('h', 'm')?.isHeld);
});
