import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { DiskError, realEnv, TemporaryFiles } from '../../base/index.ts';

const { disk } = realEnv;

async function withDirectory(run: (directory: string) => Promise<void>): Promise<void> {
  const parent = await mkdtemp(join(tmpdir(), 'shoal-temporary-'));
  try {
    await run(join(parent, 'tmp'));
  } finally {
    await rm(parent, { recursive: true, force: true });
  }
}

const isFull = (error: unknown): boolean => error instanceof DiskError && error.code === 'ENOSPC';

test('appended data is read back from memory and from disk, across chunk boundaries', () =>
  withDirectory(async (directory) => {
    const files = await TemporaryFiles.open(disk, { directory, quotaBytes: 1 << 30 });
    const file = files.create();
    const contents: number[] = [];
    const sizes = [1, 100_000, 70, 300_000, 65_535, 65_536, 9, 200_000, 3];
    for (let round = 0; round < 12; round++) {
      for (const size of sizes) {
        const piece = new Uint8Array(size).fill(contents.length % 251);
        assert.equal(file.append(piece), contents.length);
        for (const byte of piece) contents.push(byte);
      }
      await file.whenWritten();
    }
    assert.equal(file.sizeBytes, contents.length);
    const expected = Uint8Array.from(contents);
    for (const [offset, length] of [
      [0, 10],
      [99_990, 200_000],
      [contents.length - 3, 3],
      [contents.length - 300_000, 300_000],
      [0, contents.length],
    ] as const) {
      const found = await file.read(offset, length);
      assert.ok(Buffer.from(found).equals(expected.subarray(offset, offset + length)), `${offset}+${length}`);
    }
    await file.close();
    assert.equal(files.usedBytes, 0);
    assert.deepEqual(await readdir(directory), []);
    await files.close();
    assert.ok(!existsSync(directory));
  }));

test('a small file never reaches the disk', () =>
  withDirectory(async (directory) => {
    const files = await TemporaryFiles.open(disk, { directory, quotaBytes: 1 << 20 });
    const file = files.create();
    file.append(Buffer.from('short'));
    assert.equal(Buffer.from(await file.read(1, 3)).toString(), 'hor');
    await files.close();
    assert.ok(!existsSync(directory));
  }));

test('opening the directory removes the temporary files of a killed process', () =>
  withDirectory(async (directory) => {
    await mkdir(directory);
    await writeFile(join(directory, '1.tmp'), 'left');
    await TemporaryFiles.open(disk, { directory, quotaBytes: 1 });
    assert.ok(!existsSync(directory));
  }));

test('temporary files cannot exceed their disk quota, and closing one frees its part of the quota', () =>
  withDirectory(async (directory) => {
    const files = await TemporaryFiles.open(disk, { directory, quotaBytes: 1000 });
    const first = files.create();
    first.append(new Uint8Array(800));
    const second = files.create();
    assert.throws(() => second.append(new Uint8Array(300)), isFull);
    await first.close();
    second.append(new Uint8Array(300));
    await files.close();
  }));

test('a full disk fails the writer, not the process, and the temporary file is removed', () =>
  withDirectory(async (directory) => {
    const files = await TemporaryFiles.open(disk, {
      directory,
      quotaBytes: 1 << 30,
      reserveBytes: Number.MAX_SAFE_INTEGER,
    });
    const file = files.create();
    file.append(new Uint8Array(5 << 20));
    await assert.rejects(async () => file.whenWritten(), isFull);
    assert.throws(() => file.append(new Uint8Array(1)), isFull);
    await file.close();
    assert.deepEqual(await readdir(directory), []);
    assert.equal(files.usedBytes, 0);
  }));
