/** Tests encrypted backups: the target's contract, a restore to the end of the binlog, wrong keys and modified files. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DirectoryTarget } from '../../backup/directory-target.ts';
import { openTarget } from '../../backup/open-target.ts';
import type { BackupTarget } from '../../backup/target.ts';
import { verifyTarget } from '../../backup/verify.ts';
import { MemoryDisk, pause, realEnv } from '../../base/index.ts';
import { openBackedServer } from './backed-server.ts';
import { bytesOf, targetContract } from './target-contract.ts';

const [OLD, NEW] = ['11111111-2222-4333-8444-555555555555', '99999999-2222-4333-8444-555555555555'];
const KEY = '0123456789abcdef'.repeat(4);
const WITH_KEY = "ENCRYPTION_KEYFILE = '/keys/right'";

async function diskWithKeys(): Promise<MemoryDisk> {
  const disk = new MemoryDisk();
  await disk.makeDirectory('/keys');
  for (const [name, text] of Object.entries({ right: `${KEY}\n`, wrong: 'f'.repeat(64), short: KEY.slice(1) }))
    await disk.replaceFile(`/keys/${name}`, Buffer.from(text));
  return disk;
}

function open(disk: MemoryDisk): Promise<BackupTarget> {
  return openTarget({ ...realEnv, disk }, '/backup', '/keys/right');
}

for (const [name, check] of Object.entries(targetContract))
  test(`an encrypted directory as backup target: ${name}`, async () => {
    const disk = await diskWithKeys();
    await check(() => open(disk));
  });

test('a file that is changed, truncated, reordered or renamed fails authentication', async () => {
  const disk = await diskWithKeys();
  const [target, stored] = [await open(disk), new DirectoryTarget(disk, '/backup')];
  const writer = await target.create('a');
  await writer.append(bytesOf(600_000, 1));
  await writer.commit();
  const bytes = (await stored.get('a')) ?? Buffer.alloc(0);
  const size = (256 << 10) + 28;
  for (const [name, ...parts] of [
    ['a', bytes.subarray(0, 100), Buffer.of(~bytes.readInt8(100)), bytes.subarray(101)],
    ['a', bytes.subarray(0, 2 * size)],
    ['a', bytes.subarray(size, 2 * size), bytes.subarray(0, size), bytes.subarray(2 * size)],
    ['b', bytes],
  ] as const) {
    await stored.put(name, Buffer.concat(parts));
    const reader = await target.open(name);
    await assert.rejects(async () => reader?.read(0, reader.bytes), /authentication failed/);
  }
});

test('a delayed append by a former writer does not truncate an encrypted file, and appends do not break open readers', async () => {
  const disk = await diskWithKeys();
  const [former, current] = [await open(disk), await open(disk)];
  await former.append('log', 0, [Buffer.from('a')]);
  const reader = await former.open('log');
  await current.append('log', 1, [Buffer.from('bcd')]);
  await former.append('log', 1, [Buffer.from('b')]);
  assert.deepEqual([String(await reader?.read(0, 9)), String(await current.get('log'))], ['a', 'abcd']);
});

test('full, incremental and binlog backups are restored with their key, and only with it', async () => {
  const disk = await diskWithKeys();
  await using old = await openBackedServer(disk, OLD);
  for (const statement of [
    'CREATE DATABASE d',
    'CREATE TABLE d.confidential (v VARCHAR(30) PRIMARY KEY)',
    "INSERT INTO d.confidential VALUES ('confidential 1')",
    "BACKUP DATABASE * TO '/plain' COMPRESSION_LEVEL = 0",
    `BACKUP LOGS TO '/backup' ${WITH_KEY}`,
    `BACKUP DATABASE * TO '/backup' COMPRESSION_LEVEL = 0 ${WITH_KEY}`,
    "INSERT INTO d.confidential VALUES ('confidential 2')",
    `BACKUP DATABASE * TO '/backup' LAST_BACKUP = 'newest' ${WITH_KEY}`,
    "INSERT INTO d.confidential VALUES ('confidential 3')",
  ])
    await old.sql.query(statement);
  const committedMs = realEnv.clock.nowMs();
  while ((old.backups.shipped?.reachedMs ?? 0) <= committedMs) await pause(realEnv.timers, 20);
  await assert.rejects(old.sql.query("BACKUP DATABASE * TO '/backup'"), /are encrypted/);
  await assert.rejects(old.sql.query("BACKUP LOGS TO '/backup'"), /are encrypted/);
  await assert.rejects(old.sql.query(`BACKUP DATABASE * TO '/plain' ${WITH_KEY}`), /are not encrypted/);
  await old.backups.close();

  const { copies, faults, logs } = await verifyTarget(await open(disk));
  assert.deepEqual([copies.length, logs.length, faults], [2, 1, []]);
  const textOf = async (path: string): Promise<string> => {
    if (/\.(json|data|index)$|\.segments\/|LOCK/.test(path))
      return Buffer.from((await disk.readFile(path)) ?? []).toString('latin1');
    return (await Promise.all((await disk.list(path)).map((name) => textOf(`${path}/${name}`)))).join();
  };
  assert.match(await textOf('/plain'), /confidential/);
  assert.doesNotMatch(await textOf('/backup'), new RegExp(`confidential|${KEY}|${OLD}`));

  await using fresh = await openBackedServer(disk, NEW);
  for (const [option, message] of [
    ['', /are encrypted: give their key/],
    ["ENCRYPTION_KEYFILE = '/keys/wrong'", /wrong key/],
    ["ENCRYPTION_KEYFILE = '/keys/none'", /\/keys\/none does not exist/],
    ["ENCRYPTION_KEYFILE = '/keys/short'", /must hold 64 hexadecimal digits/],
    [`ENCRYPTION_KEYFILE = '${KEY}'`, /must be given as an absolute path$/],
  ] as const)
    await assert.rejects(fresh.sql.query(`RESTORE DATABASE * FROM '/backup' ${option}`), message);
  assert.deepEqual(await fresh.rows("SHOW DATABASES LIKE 'd'"), []);
  await fresh.sql.query(`RESTORE DATABASE * FROM '/backup' RESTORED_TS = 'end' ${WITH_KEY}`);
  assert.deepEqual(await fresh.rows('SELECT RIGHT(v, 1) FROM d.confidential ORDER BY v'), ['1', '2', '3']);
  assert.ok(!(await fresh.rows('SHOW RESTORES')).join().includes(KEY));
});
