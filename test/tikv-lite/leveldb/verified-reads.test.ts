/** Damage that appears while the engine runs is never returned by a read, and a compaction does not hide it. */

import assert from 'node:assert/strict';
import { chmod, mkdir, open, readdir, readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { ClassicLevel } from 'classic-level';
import { realEnv } from '../../../base/index.ts';
import { openLevelEngine } from '../../../tikv-lite/index.ts';
import type { LevelEngine } from '../../../tikv-lite/leveldb/level-engine.ts';
import { footerOf } from '../../../tikv-lite/leveldb/sstable/sstable.ts';
import { POSIX_ONLY } from '../../support/platform.ts';
import { put } from '../kv/engine-conformance.ts';
import { temporaryDirectory } from '../kv/temporary-directory.ts';
import { ALL_ROWS as ALL, engineWithRows, rowKey, rowValue, UNSYNCED } from './helpers.ts';

const { disk, timers } = realEnv;
const ROWS = 600;
const isDamage = { code: 'EIO', message: /\.ldb is damaged/ };

/** Flips a bit in the value of a row, in place. */
async function damage(directory: string, row: number, ending = '.ldb'): Promise<void> {
  const name = (await readdir(directory)).sort().find((each) => each.endsWith(ending)) ?? '';
  const bytes = await readFile(join(directory, name));
  const flipped = Buffer.from(rowValue(row).slice(20, 30));
  flipped[5]! ^= 1;
  const at = Math.max(bytes.indexOf(rowValue(row).slice(20, 30)), bytes.indexOf(flipped)) + 5;
  assert.ok(at > 5, 'the value is in the file');
  const file = await open(join(directory, name), 'r+');
  await file.write(Buffer.from([bytes[at]! ^ 1]), 0, 1, at);
  await file.close();
}

/** Overwrites the first and last row, so that the new table overlaps the old one, and compacts both. */
async function compact(engine: LevelEngine, database: ClassicLevel): Promise<void> {
  await engine.write([put(rowKey(0), 'new'), put(rowKey(ROWS - 1), 'new')], UNSYNCED);
  await database.compactRange('row', 'rox');
}

const READS: Readonly<Record<string, (engine: LevelEngine, row: number) => unknown>> = {
  get: (engine, row) => engine.get(rowKey(row)),
  'get in a snapshot': (engine, row) => engine.snapshot().get(rowKey(row)),
  'a short scan': (engine, row) => engine.scan({ ...ALL, start: rowKey(row - 1) }, 3, false),
  'a reverse scan': (engine, row) => engine.scan({ ...ALL, end: rowKey(row + 2) }, 3, true),
  'a scan without an end': (engine, row) => engine.scan({ start: rowKey(row - 100) }, 200, false),
  'a packed scan': (engine) => engine.scanPacked(ALL, ROWS),
};

for (const [name, read] of Object.entries(READS))
  test(`${name} fails on a damaged block, and so does every later read`, async (t) => {
    const { engine, directory } = await engineWithRows(t, ROWS);
    await engine.flush();
    assert.equal(String(engine.get(rowKey(1))), rowValue(1));
    await damage(directory, 300);
    await assert.rejects(async () => read(engine, 300), isDamage);
    assert.equal(engine.state, 'damaged');
    assert.throws(() => engine.get(rowKey(1)), isDamage);
  });

for (const part of ['filter', 'index'] as const)
  test(`a damaged ${part} does not make a key disappear, and is found at the next start`, async (t) => {
    const { engine, directory, options } = await engineWithRows(t, 100);
    await engine.flush();
    const path = join(directory, (await readdir(directory)).find((name) => name.endsWith('.ldb')) ?? '');
    const bytes = await readFile(path);
    const { metaIndex, index } = footerOf(bytes, bytes.length);
    // The filter is stored right before the meta index. The index begins with three lengths and a key.
    const [at, length] = part === 'filter' ? [metaIndex.start - 100, 40] : [index.start + 3, 4];
    const file = await open(path, 'r+');
    await file.write(Buffer.alloc(length), 0, length, at);
    await file.close();
    for (let row = 0; row < 100; row++) assert.equal(String(engine.get(rowKey(row))), rowValue(row));
    await engine.close();
    await assert.rejects(openLevelEngine(options), isDamage);
  });

test('a read in the thread pool fails on a damaged block', async (t) => {
  let nowMs = 0;
  const { engine, directory } = await engineWithRows(t, ROWS, { clock: { monotonicMs: () => nowMs++ } });
  await engine.flush();
  for (let row = 0; !engine.isSlow; row += 60) engine.get(rowKey(row));
  await damage(directory, 500);
  await assert.rejects(async () => engine.fetch([rowKey(500)]), isDamage);
});

for (const next of ['get', 'scan', 'flush', 'close'] as const)
  test(`corrupt data that a compaction copied to a new SSTable makes the next ${next} fail, and also reopening the engine`, async (t) => {
    const opened = t.mock.method(ClassicLevel.prototype, 'open');
    const { engine, directory, options } = await engineWithRows(t, ROWS);
    await engine.flush();
    await damage(directory, 300);
    await compact(engine, opened.mock.calls[0]!.this as ClassicLevel);
    if (next === 'get') assert.throws(() => engine.get(rowKey(300)), isDamage);
    if (next === 'scan') await assert.rejects(async () => engine.scan(ALL, ROWS, false), isDamage);
    if (next === 'flush') await assert.rejects(engine.flush(), isDamage);
    await engine.close();
    await assert.rejects(openLevelEngine(options), { code: 'EIO', message: /a compaction has copied its entries/ });
  });

test('a store opens again once the damaged table is repaired', async (t) => {
  const { engine, directory, options } = await engineWithRows(t, ROWS);
  await engine.flush();
  await damage(directory, 300);
  assert.throws(() => engine.get(rowKey(300)), isDamage);
  await engine.close();
  await assert.rejects(openLevelEngine(options), isDamage);
  await damage(directory, 300);
  const again = await openLevelEngine(options);
  assert.equal(String(again.get(rowKey(300))), rowValue(300));
  await again.close();
});

test("a scan does not use a damaged record of LevelDB's log", async (t) => {
  const { engine, directory } = await engineWithRows(t, ROWS);
  await damage(directory, 300, '.log');
  assert.equal(String((await engine.scan(ALL, ROWS, false))[300]?.value), rowValue(300));
});

test("other users cannot enter the engine's directory, even if it existed before", POSIX_ONLY, async (t) => {
  const { path, remove } = await temporaryDirectory();
  t.after(remove);
  await mkdir(join(path, 'old'));
  await chmod(join(path, 'old'), 0o755);
  for (const directory of [join(path, 'old'), join(path, 'new')]) {
    await (await openLevelEngine({ directory, disk, timers })).close();
    assert.equal((await stat(directory)).mode & 0o777, 0o700);
  }
});
