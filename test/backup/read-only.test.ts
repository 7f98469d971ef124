/** A backup on a read-only mount or snapshot. File modes do not restrict root, so the mount is imitated where files are opened. */

import assert from 'node:assert/strict';
import { promises as fs } from 'node:fs';
import { test } from 'node:test';
import { DirectoryTarget } from '../../backup/directory-target.ts';
import { verifyTarget } from '../../backup/verify.ts';
import { realEnv } from '../../base/index.ts';
import { temporaryDirectory } from '../tikv-lite/kv/temporary-directory.ts';
import { openBackedServer } from './backed-server.ts';

test('a read-only backup can be verified and restored', async (t) => {
  const { path, remove } = await temporaryDirectory();
  t.after(remove);
  await using source = await openBackedServer(realEnv.disk, '11111111-1111-1111-1111-111111111111');
  for (const sql of ['CREATE DATABASE d', 'CREATE TABLE d.t (a INT)', 'INSERT INTO d.t VALUES (7)'])
    await source.sql.query(sql);
  await source.rows(`BACKUP DATABASE * TO 'local://${path}'`);
  const { open } = fs;
  t.mock.method(fs, 'open', (file: string, flags: string, mode?: number) =>
    file.startsWith(path) && flags !== 'r'
      ? Promise.reject(Object.assign(new Error('read-only file system'), { code: 'EROFS' }))
      : open(file, flags, mode),
  );
  const { copies, faults } = await verifyTarget(new DirectoryTarget(realEnv.disk, path));
  assert.deepEqual([copies.length, faults], [1, []]);
  await using restored = await openBackedServer(realEnv.disk, '22222222-2222-2222-2222-222222222222');
  await restored.rows(`RESTORE DATABASE * FROM 'local://${path}'`);
  assert.deepEqual(await restored.rows('SELECT a FROM d.t'), ['7']);
});
