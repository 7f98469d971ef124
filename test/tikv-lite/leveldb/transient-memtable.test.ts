import assert from 'node:assert/strict';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { type Key, keyOf, MIN_KEY, realEnv, SeededRandom } from '../../../base/index.ts';
import { openLevelEngine } from '../../../tikv-lite/index.ts';
import type { KvReader, WriteOperation } from '../../../tikv-lite/kv/kv-engine.ts';
import { SortedBatchWriter, toKeyOperations } from '../../../tikv-lite/kv/sorted-batch.ts';
import { temporaryDirectory } from '../kv/temporary-directory.ts';

const ALL = { start: MIN_KEY };
const UNSYNCED = { sync: false };
const name = (n: number): Key => keyOf(String(n).padStart(5, '0'));

function run(first: number, count: number, value: string): WriteOperation {
  const writer = new SortedBatchWriter('l', { pairs: count, bytes: count * (5 + value.length) });
  for (let n = first; n < first + count; n++) writer.add(name(n), Buffer.from(value), Buffer.alloc(0));
  return writer.finish();
}

function deletions(first: number, count: number): WriteOperation[] {
  return Array.from({ length: count }, (_, at) => ({ kind: 'delete', key: keyOf(`l${name(first + at)}`) }));
}

async function open(t: TestContext, writeBufferBytes?: number) {
  const directory = await temporaryDirectory();
  const { timers, disk } = realEnv;
  const options = { directory: join(directory.path, 'db'), timers, disk, transientPrefix: 'l', writeBufferBytes };
  const opened = {
    engine: await openLevelEngine(options),
    async reopen() {
      await opened.engine.close();
      opened.engine = await openLevelEngine(options);
    },
  };
  t.after(async () => {
    await opened.engine.close();
    await directory.remove();
  });
  return opened;
}

async function contents(reader: KvReader) {
  return new Map((await reader.scan(ALL, 10_000, false)).map(({ key, value }) => [key, Buffer.from(value).toString()]));
}

test('transient keys that are deleted before a flush never reach LevelDB', async (t) => {
  const { engine } = await open(t);
  await engine.write([run(0, 1000, 'lock')], UNSYNCED);
  await engine.flush({ keepsTransient: true });
  const before = engine.snapshot();
  await engine.write(deletions(0, 1000), UNSYNCED);
  assert.equal(engine.memory.memtableBytes, 0);
  await engine.flush();
  assert.equal(engine.approximateSizeBytes(ALL), 0);
  assert.deepEqual([(await contents(before)).size, (await contents(engine)).size], [1000, 0]);
  before.release();
});

test('the transient memtable is bounded, and a flush writes its keys', async (t) => {
  const { engine } = await open(t, 16 << 10);
  for (let first = 0; first < 1500; first += 100) await engine.write([run(first, 100, 'lock')], UNSYNCED);
  assert.ok(engine.transientBytes > 0 && engine.transientBytes < 5 * (16 << 10));
  assert.equal(engine.memory.nativeMemtableBytes, engine.memory.memtableBytes - engine.transientBytes);
  await engine.flush();
  assert.equal(engine.memory.memtableBytes, 0);
  assert.equal((await contents(engine)).size, 1500);
});

test('after the transient memtable has overflowed, locks go to a write buffer of twice the size', async (t) => {
  const { engine } = await open(t, 16 << 10);
  for (let first = 0; first < 1500; first += 100) await engine.write([run(first, 100, 'lock')], UNSYNCED);
  await engine.flush();
  const { mock } = t.mock.method(engine, 'flush');
  for (let first = 2000; engine.memory.memtableBytes < 24 << 10 && first < 3000; first += 50)
    await engine.write([run(first, 50, 'lock')], { sync: true });
  assert.deepEqual([mock.callCount(), engine.transientBytes, engine.hasLargeTransaction], [0, 0, true]);
});

test('random writes of transient and lasting keys read like a map, across flushes and restarts', async (t) => {
  const opened = await open(t);
  const random = new SeededRandom(1);
  const model = new Map<Key, string>();
  let stepsWithTransientKeys = 0;
  for (let step = 0; step < 400; step++) {
    const operations = Array.from({ length: 1 + random.below(3) }).flatMap((): readonly WriteOperation[] => {
      const [first, count, choice] = [random.below(40), 1 + random.below(4), random.below(5)];
      if (choice === 0) return toKeyOperations([run(first, 1, `put ${step}`)]);
      return choice < 3 ? [run(first, count, `run ${step}`)] : deletions(first, 3 * count);
    });
    for (const operation of toKeyOperations(operations)) {
      if (operation.kind === 'put') model.set(operation.key, Buffer.from(operation.value).toString());
      else model.delete(operation.key);
    }
    void opened.engine.write(operations, UNSYNCED);
    if (opened.engine.transientBytes > 0) stepsWithTransientKeys++;
    if (step % 70 === 69) await opened.reopen();
    else if (step % 20 === 19) await opened.engine.flush({ keepsTransient: random.below(2) === 0 });
    assert.deepEqual(await contents(opened.engine), model, `step ${step}`);
  }
  assert.ok(stepsWithTransientKeys > 100);
});
