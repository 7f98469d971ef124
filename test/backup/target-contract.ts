/** The conformance suite for backup targets, run against both directories and buckets. */

import assert from 'node:assert/strict';
import { BackupError, type BackupTarget, type TargetReader } from '../../backup/target.ts';

/** The target starts empty. Each call stands for another process that opens the same location. */
export type OpenTarget = () => Promise<BackupTarget>;

const MEGABYTE = 1 << 20;

/** The same bytes for the same seed; nothing in them repeats. */
export function bytesOf(length: number, seed: number): Buffer {
  const bytes = Buffer.alloc(length);
  let state = seed;
  for (let at = 0; at + 4 <= length; at += 4) {
    state = Math.imul(state ^ (state >>> 15), 0x2c1b3c6d) + 0x9e3779b9;
    bytes.writeInt32LE(state | 0, at);
  }
  return bytes;
}

async function wholeOf(reader: TargetReader, length: number): Promise<Buffer> {
  const parts: Buffer[] = [];
  for (let at = 0; at < reader.bytes; at += length) parts.push(Buffer.from(await reader.read(at, length)));
  return Buffer.concat(parts);
}

async function contentsOf(target: BackupTarget, name: string): Promise<Buffer | undefined> {
  const reader = await target.open(name);
  try {
    return reader && (await wholeOf(reader, 3 * MEGABYTE + 1));
  } finally {
    await reader?.close();
  }
}

async function keepsSmallFiles(open: OpenTarget): Promise<void> {
  const target = await open();
  assert.deepEqual(
    [await target.list(''), await target.get('a.json'), await target.open('a.json')],
    [[], undefined, undefined],
  );
  await target.put('a.json', Buffer.from('one'));
  await target.put('a.json', Buffer.from('two'));
  await target.put('folder/deep/b c+d&e=f%.json', Buffer.from('three'));
  const other = await open();
  assert.equal(String(await other.get('a.json')), 'two');
  assert.equal(String(await other.get('folder/deep/b c+d&e=f%.json')), 'three');
  assert.deepEqual([await other.list(''), await other.list('folder')], [['a.json', 'folder'], ['deep']]);
  assert.deepEqual(await other.list('nothing'), []);
}

async function keepsLargeFiles(open: OpenTarget): Promise<void> {
  const target = await open();
  for (const [name, length] of [
    ['large/little', 5],
    ['large/much', 21 * MEGABYTE + 4],
  ] as const) {
    const bytes = bytesOf(length, length);
    const writer = await target.create(name);
    const reused = Buffer.alloc(MEGABYTE);
    for (let at = 0; at < length; at += MEGABYTE) {
      const used = bytes.copy(reused, 0, at, at + MEGABYTE);
      await writer.append(reused.subarray(0, used));
    }
    assert.equal(await (await open()).open(name), undefined, 'nobody sees it before it is whole');
    await writer.commit();
    assert.ok((await contentsOf(await open(), name))?.equals(bytes), name);
    const reader = await target.open(name);
    const into = Buffer.alloc(8);
    assert.deepEqual(await reader?.read(length - 3, 8, into), bytes.subarray(-3));
    await reader?.close();
  }
}

async function leavesNothingOfAbandoned(open: OpenTarget): Promise<void> {
  const target = await open();
  const writer = await target.create('left/half');
  await writer.append(bytesOf(9 * MEGABYTE, 1));
  await writer.abandon();
  assert.deepEqual([await target.list('left'), await target.get('left/half')], [[], undefined]);
  // A second attempt, whose bytes differ from some offset on.
  const bytes = Buffer.concat([bytesOf(8 * MEGABYTE, 1), bytesOf(9 * MEGABYTE, 2)]);
  const again = await (await open()).create('left/half');
  await again.append(bytes);
  await again.commit();
  assert.ok((await contentsOf(target, 'left/half'))?.equals(bytes));
}

async function keepsNewestVersion(open: OpenTarget): Promise<void> {
  const [target, other] = [await open(), await open()];
  assert.equal(await target.getVersioned('state.json'), undefined);
  await target.put('state.json', Buffer.from('0'));
  assert.equal(String(await other.getVersioned('state.json')), '0');
  await Promise.all([target, other].map((each) => each.putVersioned('state.json', Buffer.from('1'))));
  await target.putVersioned('state.json', Buffer.from('2'));
  assert.equal(String(await other.getVersioned('state.json')), '2');
  await target.remove('state.json');
  assert.deepEqual([await other.getVersioned('state.json'), await other.get('state.json')], [undefined, undefined]);
}

async function appendsToFiles(open: OpenTarget): Promise<void> {
  const expected = bytesOf(6 * MEGABYTE, 3);
  await (await open()).append('log/file', 0, [expected.subarray(0, 100)]);
  // Each process repeats some bytes of the one before.
  for (const offsets of [
    [90, 200, 300],
    [250, 5 * MEGABYTE],
    [5 * MEGABYTE, expected.length],
  ]) {
    const target = await open();
    for (const [at, end] of offsets.slice(1).entries())
      await target.append('log/file', offsets[at]!, [expected.subarray(offsets[at], end)]);
  }
  assert.ok((await contentsOf(await open(), 'log/file'))?.equals(expected));
  assert.deepEqual(await (await open()).list('log'), ['file']);
}

async function removesFolders(open: OpenTarget): Promise<void> {
  const target = await open();
  await target.put('removed/a', Buffer.from('a'));
  await target.append('removed/b/c', 0, [Buffer.from('c')]);
  await target.put('removed-not/a', Buffer.from('a'));
  await target.remove('removed');
  await target.remove('removed');
  assert.deepEqual([await target.get('removed/a'), await target.get('removed/b/c')], [undefined, undefined]);
  assert.equal(String(await target.get('removed-not/a')), 'a');
}

async function locksOut(open: OpenTarget): Promise<void> {
  const lock = await (await open()).lock();
  const other = await open();
  await assert.rejects(other.lock(), (error) => error instanceof BackupError && /another process/.test(error.message));
  await lock.release();
  await (await other.lock()).release();
}

export const targetContract = {
  'small files are kept and listed': keepsSmallFiles,
  'a large file becomes visible only when it is complete': keepsLargeFiles,
  'an abandoned file is not visible, and can be written again': leavesNothingOfAbandoned,
  'a file can be appended to, also by another writer': appendsToFiles,
  'a file that changes often is read in its newest version': keepsNewestVersion,
  'a folder is removed with all that is in it': removesFolders,
  'only one process at a time gets the backup lock': locksOut,
} as const;
