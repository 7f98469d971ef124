/** Windows cannot fsync a directory. This test imitates its error. */

import assert from 'node:assert/strict';
import { promises as fs } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { realEnv } from '../../../base/index.ts';

test('a system that cannot sync directories still replaces files, but an I/O error is reported', async (t) => {
  const directory = await fs.mkdtemp(join(tmpdir(), 'shoal-sync-'));
  t.after(() => fs.rm(directory, { recursive: true }));
  const { open } = fs;
  let code = 'EPERM';
  t.mock.method(fs, 'open', async (path: string, flags: string) => {
    const handle = await open(path, flags);
    if (path === directory) handle.sync = () => Promise.reject(Object.assign(new Error(code), { code }));
    return handle;
  });
  await realEnv.disk.replaceFile(join(directory, 'file'), Buffer.from('new'));
  assert.equal(await fs.readFile(join(directory, 'file'), 'utf8'), 'new');
  code = 'EIO';
  await assert.rejects(realEnv.disk.syncDirectory(directory), { code: 'EIO' });
});
