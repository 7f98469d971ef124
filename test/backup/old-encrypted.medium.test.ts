/**
 * Tests an encrypted target (format 2) that version 0.4.0 wrote, with its key. Of the three rows in `d.t`, one is in the
 * full backup, one in the incremental backup, and one only in the binlog backup.
 */

import assert from 'node:assert/strict';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { openTarget } from '../../backup/open-target.ts';
import { verifyTarget } from '../../backup/verify.ts';
import { realEnv } from '../../base/index.ts';
import { unpackDirectory } from '../support/packed-directory.ts';
import { openBackedServer } from './backed-server.ts';

const files = await unpackDirectory(join(import.meta.dirname, '..', '..', '..', 'test', 'backup', 'encrypted-0.4.0'));
after(() => rm(files, { recursive: true }));

test('the encrypted backups of version 0.4.0 are verified and restored', async () => {
  const [target, keyFile] = [join(files, 'backup'), join(files, 'backup.key')];
  const { copies, faults, logs } = await verifyTarget(await openTarget(realEnv, target, keyFile));
  assert.deepEqual([copies.length, logs.length, faults], [2, 1, []]);
  await using server = await openBackedServer(realEnv.disk, '22222222-2222-2222-2222-222222222222');
  await server.sql.query(`RESTORE DATABASE * FROM '${target}' RESTORED_TS = 'end' ENCRYPTION_KEYFILE = '${keyFile}'`);
  assert.deepEqual(await server.rows('SELECT v FROM d.t ORDER BY id'), ['full', 'incremental', 'binlog']);
  const from = `FROM '${target}' ENCRYPTION_KEYFILE = '${keyFile}'`;
  await server.sql.query(`RESTORE TABLE d.t AS copied ${from} BACKUP_TS = 'newest'`);
  assert.deepEqual(await server.rows('SELECT v FROM d.copied ORDER BY id'), ['full', 'incremental']);
  await server.sql.query(`RESTORE DATABASE d AS replayed ${from} RESTORED_TS = 'end'`);
  assert.deepEqual(await server.rows('SELECT v FROM replayed.t ORDER BY id'), ['full', 'incremental', 'binlog']);
});
