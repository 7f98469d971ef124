/** Tests access to files that SQL statements name: the errors for refused paths, and pipes that have no writer. */

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtemp, readFile, rm, stat, symlink, writeFile } from 'node:fs/promises';
import { constants, tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { realOutsideFiles as files, OutsideFileError, type SourceFile } from '../../../base/index.ts';
import { POSIX_ONLY } from '../../support/platform.ts';

let folder: string;

before(async () => {
  folder = await mkdtemp(join(tmpdir(), 'shoal-outside-'));
});

after(() => rm(folder, { recursive: true }));

function refused(errno: number, reason: string) {
  return (error: unknown): boolean =>
    error instanceof OutsideFileError && error.errno === errno && error.reason === reason;
}

async function textOf(file: SourceFile): Promise<string> {
  let text = '';
  for (let piece = await file.next(); piece !== undefined; piece = await file.next()) text += Buffer.from(piece);
  await file.close();
  return text;
}

test('create writes a new file sequentially, and fails on an existing file or symbolic link', POSIX_ONLY, async () => {
  const path = join(folder, 'new');
  const file = await files.create(path);
  await file.append(Buffer.from('one '));
  await file.append(Buffer.from('two'));
  await file.close();
  assert.equal(await readFile(path, 'utf8'), 'one two');
  assert.equal((await stat(path)).mode & 0o777 & ~0o640, 0);
  assert.deepEqual(await files.describe(path), { kind: 'regular', sizeBytes: 7 });
  await assert.rejects(files.create(path), refused(17, 'File exists'));
  await symlink(join(folder, 'nowhere'), join(folder, 'dangling'));
  await assert.rejects(files.create(join(folder, 'dangling')), refused(17, 'File exists'));
});

test('open reads a regular file, and fails on a symbolic link or a missing file', POSIX_ONLY, async () => {
  await writeFile(join(folder, 'source'), 'x'.repeat(600_000));
  await symlink(join(folder, 'source'), join(folder, 'link'));
  assert.equal((await textOf(await files.open(join(folder, 'source')))).length, 600_000);
  await assert.rejects(
    files.open(join(folder, 'link')),
    refused(constants.errno.ELOOP, 'Too many levels of symbolic links'),
  );
  assert.equal(await files.realPath(join(folder, 'link')), await files.realPath(join(folder, 'source')));
  await assert.rejects(files.open(join(folder, 'none')), refused(2, 'No such file or directory'));
});

test('a named pipe is read until its writer ends, and can be closed while a read is pending', POSIX_ONLY, async () => {
  const path = join(folder, 'pipe');
  spawnSync('mkfifo', [path]);
  const first = await files.open(path);
  const text = textOf(first);
  await writeFile(path, 'through the pipe');
  assert.equal(await text, 'through the pipe');
  const silent = await files.open(path);
  const pending = silent.next().catch(() => undefined);
  await silent.close();
  assert.equal(await pending, undefined);
});
