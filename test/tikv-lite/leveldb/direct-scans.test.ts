import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { type Disk, DiskError, type Key, type KvPair, realEnv, withScheduler } from '../../../base/index.ts';
import { type LevelEngine, openLevelEngine, type WriteOperation } from '../../../tikv-lite/index.ts';
import { fc } from '../../support/fast-check.ts';
import { temporaryDirectory } from '../kv/temporary-directory.ts';

const { timers, disk } = realEnv;
const everything = { start: 'd' as Key, end: 'e' as Key };

/** Of many lengths, so that keys share much or little and values fill a part of a block or many. */
const anyWrite = fc.record({
  key: fc.integer({ min: 0, max: 400 }),
  length: fc.option(fc.constantFrom(0, 3, 90, 300, 9000), { freq: 4 }),
  isLong: fc.boolean(),
});
const anyRound = fc.record({
  writes: fc.array(anyWrite, { minLength: 1, maxLength: 300 }),
  end: fc.constantFrom('wait', 'flush', 'go on'),
  pageSize: fc.integer({ min: 1, max: 60 }),
});

function operationOf({ key, length, isLong }: { key: number; length: number | null; isLong: boolean }, round: number) {
  const name = `d${isLong ? 'a common beginning ' : ''}${String(key).padStart(4, '0')}` as Key;
  if (length === null) return { kind: 'delete', key: name } as const;
  return { kind: 'put', key: name, value: Buffer.from(`${round} ${'text '.repeat(length / 5)}`) } as const;
}

/** Scans the whole range, page by page. */
async function packedScan(engine: LevelEngine, pageSize: number): Promise<KvPair[]> {
  const found: KvPair[] = [];
  for (let start: Key | undefined = everything.start; start !== undefined; ) {
    const page = await engine.scanPacked({ ...everything, start }, pageSize);
    assert.ok(page !== undefined, 'the files can be read');
    assert.ok(page.pairs.count <= pageSize);
    found.push(...page.pairs.toPairs());
    start = page.next;
  }
  return found;
}

test('files of LevelDB tell what LevelDB tells: writes, deletions, tables of all levels', async () => {
  const property = fc.asyncProperty(fc.array(anyRound, { minLength: 1, maxLength: 8 }), async (rounds) => {
    const directory = await temporaryDirectory();
    // Small tables, and many of them.
    const options = { directory: join(directory.path, 'db'), timers, disk, writeBufferBytes: 64 << 10 };
    const engine = await openLevelEngine({ ...options, directScanPairs: 1 });
    try {
      const model = new Map<Key, string>();
      for (const [at, { writes, end, pageSize }] of rounds.entries()) {
        const operations: WriteOperation[] = writes.map((write) => operationOf(write, at));
        const written = engine.write(operations, { sync: false });
        for (const operation of operations) {
          if (operation.kind === 'put') model.set(operation.key, Buffer.from(operation.value).toString());
          else model.delete(operation.key);
        }
        if (end !== 'go on') await written;
        if (end === 'flush') await engine.flush();
        const found = await packedScan(engine, pageSize);
        const expected = [...model].sort(([a], [b]) => (a < b ? -1 : 1));
        assert.deepEqual(
          found.map(({ key, value }) => [key, Buffer.from(value).toString()]),
          expected,
        );
      }
    } finally {
      // Closes the engine even if an assertion fails, because an open engine keeps the process alive.
      await engine.close();
      await directory.remove();
    }
  });
  await fc.assert(property, { numRuns: 15 });
});

test('pairs of one length that the log has in another order are told apart when others join them', async () => {
  const directory = await temporaryDirectory();
  const engine = await openLevelEngine({ directory: join(directory.path, 'db'), timers, disk, directScanPairs: 1 });
  const put = (key: string): WriteOperation => ({ kind: 'put', key: key as Key, value: Buffer.from(`of ${key}`) });
  await engine.write(['d0', 'd3', 'd2', 'd1'].map(put), { sync: false });
  assert.equal((await packedScan(engine, 10)).length, 4);
  await engine.write([put('d4'), { kind: 'delete', key: 'd3' as Key }], { sync: false });
  const found = await packedScan(engine, 10);
  assert.deepEqual(
    found.map(({ key, value }) => [key, Buffer.from(value).toString()]),
    ['d0', 'd1', 'd2', 'd4'].map((key) => [key, `of ${key}`]),
  );
  await engine.close();
  await directory.remove();
});

test('a page among thousands of writes on their way ends where it knows of all of them', async () => {
  const directory = await temporaryDirectory();
  const engine = await openLevelEngine({ directory: join(directory.path, 'db'), timers, disk, directScanPairs: 1 });
  const put = (number: number, text: string): WriteOperation => {
    return { kind: 'put', key: `d${String(number).padStart(5, '0')}` as Key, value: Buffer.from(text) };
  };
  const numbers = Array.from({ length: 6000 }, (_, number) => number);
  assert.equal((await packedScan(engine, 1000)).length, 0);
  const written = engine.write(
    numbers.map((number) => put(number, 'old')),
    { sync: false },
  );
  assert.equal((await packedScan(engine, 1000)).length, 6000);
  await written;
  await engine.flush();
  // In several batches, the later ones over the earlier.
  for (const [step, text] of [[2, 'new'] as const, [3, 'newer'] as const]) {
    const changed = numbers.filter((number) => number % step === 0);
    engine
      .write(
        changed.map((number) => put(number, text)),
        { sync: false },
      )
      .catch(() => {});
  }
  const gone = numbers.filter((number) => number % 5 === 0).map((number) => put(number, '').key);
  engine
    .write(
      gone.map((key) => ({ kind: 'delete', key })),
      { sync: false },
    )
    .catch(() => {});
  const textOf = (number: number): string => (number % 3 === 0 ? 'newer' : number % 2 === 0 ? 'new' : 'old');
  assert.deepEqual(
    (await packedScan(engine, 6000)).map(({ key, value }) => [key, Buffer.from(value).toString()]),
    numbers.filter((number) => number % 5 !== 0).map((number) => [put(number, '').key, textOf(number)]),
  );
  await engine.close();
  await directory.remove();
});

/** Returns a disk that calls `change` to open SSTables. */
function diskWhere(change: (path: string) => ReturnType<Disk['open']>): Disk {
  return {
    ...disk,
    list: (path) => disk.list(path),
    open: (path, options) => (path.endsWith('.ldb') ? change(path) : disk.open(path, options)),
  };
}

test('where its files cannot be read, LevelDB is asked', async () => {
  const directory = await temporaryDirectory();
  const options = { directory: join(directory.path, 'db'), timers, directScanPairs: 1 };
  const first = await openLevelEngine({ ...options, disk });
  const operations: WriteOperation[] = [];
  for (let i = 0; i < 3000; i++) operations.push(operationOf({ key: i, length: 90, isLong: false }, 0));
  await first.write(operations, { sync: true });
  await first.close();

  const gone = diskWhere((path) => Promise.reject(new DiskError('ENOENT', `${path}: compaction has removed it`)));
  const cut = diskWhere(async (path) => {
    const file = await disk.open(path, { create: false });
    return Object.assign(Object.create(file), {
      size: () => file.size(),
      close: () => file.close(),
      read: async (offset: number, length: number) => (await file.read(offset, length)).fill(0xff, 10, 30),
    });
  });
  for (const broken of [gone, cut]) {
    let isBroken = false;
    const engine = await openLevelEngine({
      ...options,
      disk: { ...disk, list: disk.list, open: (path, how) => (isBroken ? broken : disk).open(path, how) },
    });
    isBroken = true;
    assert.equal(await engine.scanPacked(everything, 4000), undefined);
    assert.equal((await engine.scan(everything, 4000, false)).length, 3000);
    await engine.close();
  }
  await directory.remove();
});

test('an engine that closes ends the scans that have not begun', async () => {
  const directory = await temporaryDirectory();
  const engine = await openLevelEngine({ directory: join(directory.path, 'db'), timers, disk, directScanPairs: 1 });
  const written = engine.write([{ kind: 'put', key: 'd' as Key, value: Buffer.from('x') }], { sync: true });
  const closed = engine.close();
  const scans = [engine.scan(everything, 10, false), engine.scanPacked(everything, 10)].map((scan) =>
    Promise.resolve<unknown>(scan),
  );
  await Promise.all([written, closed, Promise.allSettled(scans)]);
  await directory.remove();
});

test('large values behind a range do not keep a page from getting on', async () => {
  const directory = await temporaryDirectory();
  const engine = await openLevelEngine({ directory: join(directory.path, 'db'), timers, disk, directScanPairs: 1 });
  const operations: WriteOperation[] = [{ kind: 'put', key: 'e' as Key, value: Buffer.alloc(3 << 20, 1) }];
  for (let i = 0; i < 500; i++) operations.push(operationOf({ key: i, length: 90, isLong: false }, 0));
  await engine.write(operations, { sync: true });
  await engine.flush();
  const page = await engine.scanPacked(everything, 400);
  assert.equal(page?.pairs.count, 400);
  assert.equal((await packedScan(engine, 100)).length, 500);
  await engine.close();
  await directory.remove();
});

test('a log of many writes in no order is sorted in turns, once for all who read it', async () => {
  const directory = await temporaryDirectory();
  let turns = 0;
  const nextTurn = (callback: () => void): void => {
    turns++;
    timers.nextTurn(callback);
  };
  const options = {
    directory: join(directory.path, 'db'),
    timers: withScheduler(realEnv.clock, { ...timers, nextTurn }),
    disk,
    directScanPairs: 1,
  };
  const engine = await openLevelEngine(options);
  // Few enough keys to be read in one event-loop iteration. Adjacent keys share a prefix, and each key is written
  // twice.
  const nameOf = (number: number) => `d${'common '.repeat(2)}${String(number).padStart(6, '0')}${number % 7}` as Key;
  const numbers = Array.from({ length: 4000 }, (_, i) => ((i * 7919) % 4000) * 50);
  for (const text of ['old', 'new']) {
    const puts = numbers.map((number) => ({ kind: 'put', key: nameOf(number), value: Buffer.from(text) }) as const);
    await engine.write(puts, { sync: false });
  }
  turns = 0;
  const scans = await Promise.all([packedScan(engine, 1000), packedScan(engine, 700)]);
  await engine.close();
  await directory.remove();
  const expected = numbers.toSorted((a, b) => a - b).map((number) => `${nameOf(number)} new`);
  for (const found of scans)
    assert.deepEqual(
      found.map(({ key, value }) => `${key} ${Buffer.from(value)}`),
      expected,
    );
  assert.equal(turns, 4, 'three for its runs, one for merging them');
});
