/**
 * Tests targets that version 0.18.0 wrote: a directory, and a plain and an encrypted folder of a bucket. Each has a full
 * backup, an incremental one, and three binlog files, and its server was killed.
 */

import assert from 'node:assert/strict';
import { readdir, readFile, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { openTarget } from '../../backup/open-target.ts';
import { verifyTarget } from '../../backup/verify.ts';
import { realEnv } from '../../base/index.ts';
import { unpackDirectory } from '../support/packed-directory.ts';
import { openBackedServer, refusal, run } from './backed-server.ts';
import { MockBucket, serve } from './mock-bucket.ts';

const files = await unpackDirectory(join(import.meta.dirname, '..', '..', '..', 'test', 'backup', 'written-by-0.18.0'));
after(() => rm(files, { recursive: true }));

async function loadBucket(): Promise<MockBucket> {
  const [bucket, folder] = [new MockBucket(), join(files, 'bucket')];
  for (const key of await readdir(folder, { recursive: true }))
    if ((await stat(join(folder, key))).isFile())
      bucket.objects.set(key.replaceAll('\\', '/'), await readFile(join(folder, key)));
  return bucket;
}

for (const name of ['directory', 'plain', 'encrypted'])
  test(`the ${name} target of version 0.18.0 is restored, and then continued by the restored server`, async (context) => {
    const bucket = await loadBucket();
    const endpoint = await serve(context, (request) => bucket.respond(request));
    const url =
      name === 'directory'
        ? join(files, name)
        : `s3://bucket/${name}?endpoint=${endpoint}&access-key=a&secret-access-key=b`;
    const keyFile = name === 'encrypted' ? join(files, 'backup.key') : undefined;
    const target = `'${url}'${keyFile === undefined ? '' : ` ENCRYPTION_KEYFILE = '${keyFile}'`}`;
    const { copies, faults, servers } = await verifyTarget(await openTarget(realEnv, url, keyFile));
    assert.deepEqual(
      [copies.length, faults, servers.map(({ periods }) => periods.map(({ gap }) => gap))],
      [2, [], [[undefined]]],
    );

    await using server = await openBackedServer(realEnv.disk, '22222222-2222-2222-2222-222222222222');
    assert.match(await refusal(server, `BACKUP LOGS TO ${target}`), /belongs to another server/);
    await run(server, `RESTORE DATABASE * FROM ${target} RESTORED_TS = 'end' BACKUP_TS = '${copies[0]?.ts}'`);
    const expected = ['full', 'incremental', 'binlog', 'next file'];
    assert.deepEqual(await server.rows('SELECT v FROM d.t ORDER BY id'), expected);
    await run(server, `RESTORE TABLE d.t AS copy FROM ${target} RESTORED_TS = 'end'`);
    assert.deepEqual(await server.rows('SELECT v FROM d.copy ORDER BY id'), expected);

    await run(
      server,
      `BACKUP LOGS TO ${target}`,
      `BACKUP DATABASE * TO ${target}`,
      "INSERT INTO d.t (v) VALUES ('new')",
      'STOP BACKUP LOGS',
    );
    await run(server, `RESTORE TABLE d.t AS later FROM ${target} RESTORED_TS = 'end'`);
    assert.deepEqual(await server.rows('SELECT v FROM d.later ORDER BY id'), [...expected, 'new']);
  });

for (const name of ['plain', 'encrypted'])
  test(`a binlog file that version 0.18.0 began in the ${name} bucket is continued in chunks`, async (context) => {
    const bucket = await loadBucket();
    const endpoint = await serve(context, (request) => bucket.respond(request));
    const url = `s3://bucket/${name}?endpoint=${endpoint}&access-key=a&secret-access-key=b`;
    const open = () => openTarget(realEnv, url, name === 'encrypted' ? join(files, 'backup.key') : undefined);
    const target = await open();
    const path = `log/${(await target.list('log'))[0]}/binlog.000001`;
    const old = (await target.get(path)) ?? assert.fail();
    await target.append(path, old.length - 10, [old.subarray(-10), Buffer.from('more')]);
    assert.deepEqual(await (await open()).get(path), Buffer.concat([old, Buffer.from('more')]));
  });
