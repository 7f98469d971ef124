import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { realEnv } from '../../../base/index.ts';

test('closing a file completes its running reads, and later ones fail with a disk error', async (t) => {
  const directory = await mkdtemp(join(tmpdir(), 'shoal-reads-'));
  t.after(() => rm(directory, { recursive: true }));
  await writeFile(join(directory, 'file'), 'abcdef');
  const file = await realEnv.disk.open(join(directory, 'file'), { create: false });
  // A read beyond the end takes a second system call.
  const reads = Promise.all([file.read(1, 2), file.read(4, 10), file.read(9, 1), file.read(0, 0)]);
  await file.close();
  assert.deepEqual((await reads).map(String), ['bc', 'ef', '', '']);
  await assert.rejects(file.read(0, 1), { name: 'DiskError', code: 'EIO' });
});
