import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Key, TemporaryFiles } from '../../../base/index.ts';
import { PackedWrites } from '../../../tikv-lite/client/packed-writes.ts';
import { SimulatedWorld } from '../../simulation/env/index.ts';
import { fc } from '../../support/fast-check.ts';

const KEYS = 12_000;

function nameOf(i: number): Key {
  return `t${String((i * 7919) % KEYS).padStart(6, '0')}` as Key;
}

function bytesOf(i: number): Uint8Array {
  return Buffer.from(`${i} `.repeat(100));
}

async function openFiles(): Promise<{ readonly world: SimulatedWorld; readonly files: TemporaryFiles }> {
  const world = new SimulatedWorld(1);
  const { disk } = world.machine('gateway');
  const files = await world.settle(TemporaryFiles.open(disk, { directory: 'tmp', quotaBytes: 1 << 30 }));
  return { world, files };
}

test('a write buffer spilled to a file scans in both directions and rolls back to a savepoint', async () => {
  const { world, files } = await openFiles();
  const writes = new PackedWrites(files, 1 << 20);
  const put = (i: number, value: Uint8Array | null) => writes.write(nameOf(i), value, i, i % 2 === 0);
  for (let i = 0; i < KEYS / 2; i++) put(i, bytesOf(i));
  const mark = writes.position;
  const before = writes.view({ start: '' as Key }, false);
  for (let i = KEYS / 4; i < KEYS; i++) put(i, i % 3 === 0 ? null : bytesOf(-i));
  await world.run(1000);
  assert.ok(files.usedBytes > 1 << 20);
  assert.ok(writes.memoryBytes < 4 << 20);
  const expected = (i: number): string | undefined =>
    i < KEYS / 4 ? bytesOf(i).toString() : i % 3 === 0 ? undefined : bytesOf(-i).toString();
  for (let i = 0; i < KEYS; i += 97) {
    const write = writes.get(nameOf(i));
    assert.equal(write?.value?.toString(), expected(i));
    assert.deepEqual([write?.mustNotExist, write?.order], [i % 2 === 0, i]);
  }
  const up = [...toIterable(writes.view({ start: 't000100' as Key, end: 't000200' as Key }, false))].map(
    ([key]) => key,
  );
  const down = [...toIterable(writes.view({ start: 't000100' as Key, end: 't000200' as Key }, true))].map(
    ([key]) => key,
  );
  assert.equal(up.length, 100);
  assert.deepEqual(up, up.toSorted());
  assert.deepEqual(down, up.toReversed());
  assert.equal([...toIterable(before)].length, KEYS / 2, 'a view shows what was there when it was opened');
  writes.goBack(mark);
  assert.equal(writes.size, KEYS / 2);
  assert.equal((await writes.entriesInOrder(() => undefined)).length, KEYS / 2);
  assert.equal(writes.get(nameOf(KEYS / 3))?.value?.toString(), bytesOf(KEYS / 3).toString());
  assert.equal(writes.get(nameOf(KEYS - 1)), undefined);
  await world.settle(writes.close());
  assert.equal(files.usedBytes, 0);
});

test('buffered keys of any bytes and length stay readable and sorted across scans and savepoint rollbacks', async () => {
  const units = ['\0', '\x01', '\x7f', '\x80', '\xff', '\0\0\0', 'k'.repeat(61)];
  const keyAt = (n: number) =>
    Array.from(n.toString(7), (digit) => units[Number(digit)])
      .join('')
      .slice(1) as Key;
  const step = fc.record({ first: fc.nat(20_000), count: fc.constantFrom(1, 50, 4096, 7000), isUndone: fc.boolean() });
  await fc.assert(
    fc.asyncProperty(fc.array(step, { minLength: 2, maxLength: 5 }), async (steps) => {
      const writes = new PackedWrites(undefined, 0);
      let model = new Map<Key, string>();
      for (const [round, { first, count, isUndone }] of steps.entries()) {
        const [mark, before] = [writes.position, new Map(model)];
        const values = [0, 1, 16, 17].map((length) => Buffer.from(String(round).repeat(length)));
        for (let n = first; n < first + count; n++) {
          writes.write(keyAt(n), values[(n >> 1) % 4]!, undefined, false);
          model.set(keyAt(n), String(values[(n >> 1) % 4]));
        }
        const seen = Array.from(toIterable(writes.view({ start: '' as Key }, true)), ([key]) => key);
        assert.deepEqual(seen, [...model.keys()].sort().reverse());
        if (isUndone) {
          writes.goBack(mark);
          model = before;
        }
        for (let n = first; n < first + count; n++)
          assert.equal(writes.get(keyAt(n))?.value?.toString(), model.get(keyAt(n)));
      }
      const keys = Array.from(await writes.entriesInOrder(() => undefined), (entry) => writes.keyOf(entry));
      assert.deepEqual(keys, [...model.keys()].sort());
    }),
    { numRuns: 10 },
  );
});

test('the write buffer of a transaction still finds its keys after its hash tables have grown', () => {
  const writes = new PackedWrites(undefined, 0);
  for (let n = 0; n < 100_000; n++) writes.write(`k${n}` as Key, null, n, false);
  for (let n = 0; n < 100_000; n++) assert.equal(writes.get(`k${n}` as Key)?.order, n);
});

function* toIterable<T>(iterator: Iterator<T>): Generator<T> {
  for (let next = iterator.next(); next.done !== true; next = iterator.next()) yield next.value;
}

test('the write buffer keeps a long value without copying it, counts its memory, and can spill it to disk', async () => {
  const { world, files } = await openFiles();
  const writes = new PackedWrites(files, 3 << 20);
  const values = [bytesOf(0), Buffer.alloc(2 << 20, 1), bytesOf(2), Buffer.alloc(2 << 20, 3), bytesOf(4)];
  for (const [i, value] of values.entries()) {
    const before = writes.memoryBytes;
    writes.write(nameOf(i), value, i, false);
    if (i !== 1) continue;
    assert.equal(writes.get(nameOf(i))!.value!.buffer, value.buffer);
    assert.ok(writes.memoryBytes - before >= value.length);
  }
  await world.run(1000);
  assert.notEqual(writes.get(nameOf(1))!.value!.buffer, values[1]!.buffer);
  for (const [i, value] of values.entries()) assert.equal(Buffer.compare(writes.get(nameOf(i))!.value!, value), 0);
});
