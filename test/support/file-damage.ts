/** Damages each file of a data directory in every way, and checks that opening it neither loses nor destroys data. */

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import type { TestContext } from 'node:test';

/** The contents of a directory's files by relative path. Lock files, which hold no data, are left out. */
export type DirectoryImage = ReadonlyMap<string, Buffer>;

export interface Damage {
  /** The relative path of a file, or of a subdirectory. */
  readonly path: string;
  readonly title: string;
  readonly image: DirectoryImage;
}

export function scratchDirectory(context: TestContext): string {
  const directory = fs.mkdtempSync(join(tmpdir(), 'shoal-test-'));
  context.after(() => fs.rmSync(directory, { recursive: true, force: true }));
  return directory;
}

/** The image of a running but idle process's directory is what kill -9 would leave. */
export function imageOf(directory: string): DirectoryImage {
  const paths = fs.readdirSync(directory, { recursive: true, encoding: 'utf8' }).sort();
  const files = paths.filter((path) => !path.endsWith('LOCK') && fs.statSync(join(directory, path)).isFile());
  return new Map(files.map((path) => [path, fs.readFileSync(join(directory, path))]));
}

export function restoreImage(directory: string, image: DirectoryImage): void {
  fs.rmSync(directory, { recursive: true, force: true });
  fs.mkdirSync(directory);
  for (const [path, bytes] of image) {
    fs.mkdirSync(dirname(join(directory, path)), { recursive: true });
    fs.writeFileSync(join(directory, path), bytes);
  }
}

/** Removes, shortens and changes each file, and replaces each file and subdirectory with its older copies. */
export function* damagesOf(image: DirectoryImage, older: readonly DirectoryImage[]): Generator<Damage> {
  for (const [path, bytes] of image) {
    const replaced = (title: string, contents: Buffer): Damage => ({
      path,
      title: `${path} ${title}`,
      image: new Map([...image, [path, contents]]),
    });
    yield { path, title: `${path} removed`, image: new Map([...image].filter(([other]) => other !== path)) };
    // Preallocated files end in zeros.
    const used = bytes.findLastIndex((byte) => byte !== 0) + 1;
    for (const length of new Set(used === 0 ? [] : [0, used >> 1, Math.max(0, used - 5)]))
      yield replaced(`cut to ${length} bytes`, bytes.subarray(0, length));
    for (const at of new Set(used === 0 ? [] : [Math.min(10, used - 1), used >> 1, Math.max(0, used - 5)])) {
      const changed = Buffer.from(bytes);
      changed[at]! ^= 1;
      yield replaced(`changed at ${at}`, changed);
    }
    for (const [age, copy] of older.map((one) => one.get(path)).entries())
      if (copy !== undefined && !copy.equals(bytes)) yield replaced(`from copy ${age}`, copy);
  }
  for (const path of new Set([...image.keys()].map(dirname).filter((name) => name !== '.'))) {
    const isInside = ([file]: readonly [string, Buffer]): boolean => dirname(file) === path;
    const others = [...image].filter((file) => !isInside(file));
    yield { path, title: `${path}/ removed`, image: new Map(others) };
    for (const [age, copy] of older.entries())
      yield { path, title: `${path}/ from copy ${age}`, image: new Map([...others, ...[...copy].filter(isInside)]) };
  }
}

/**
 * Calls `open` on each damaged image in `directory`. It must either assert that all data is there, or reject with a
 * message that names a file and the remedy, and leave the directory unchanged. Returns the messages by title.
 */
export async function openDamaged(
  directory: string,
  damages: Iterable<Damage>,
  open: (damage: Damage) => Promise<void>,
): Promise<ReadonlyMap<string, string>> {
  const refusals = new Map<string, string>();
  for (const damage of damages) {
    const { title, image } = damage;
    restoreImage(directory, image);
    try {
      await open(damage);
    } catch (error) {
      const { message, stack } = error as Error;
      const hasRemedy = message.includes(`${directory}/`) && message.includes('Put the intact file back');
      // A changed digit of a format number looks like the work of a newer version.
      assert.ok(
        hasRemedy || (title.includes('changed') && /newer|this version reads/.test(message)),
        `${title}: ${stack}`,
      );
      const after = imageOf(directory);
      const paths = [...new Set([...image.keys(), ...after.keys()])];
      const changed = paths.filter((path) => image.get(path)?.equals(after.get(path) ?? Buffer.of(1)) !== true);
      assert.deepEqual(changed, [], `${title}: the refusal changed files`);
      refusals.set(title, message.replaceAll(`${directory}/`, ''));
    }
  }
  return refusals;
}
