import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { comesBack } from '../backup/comes-back.ts';

test('a cluster is restored to a given second from a full backup and a binlog backup', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'shoal-backup-'));
  try {
    await comesBack(join(directory, 'target'));
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
});

test('a cluster is restored from encrypted full and binlog backups', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'shoal-backup-'));
  try {
    const [target, keyFile] = [join(directory, 'target'), join(directory, 'backup.key')];
    await writeFile(keyFile, '0123456789abcdef'.repeat(4));
    await comesBack(target, keyFile);
    assert.match(await readFile(join(target, 'shoal-backup.json'), 'utf8'), /"keyCheck"/);
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
});
