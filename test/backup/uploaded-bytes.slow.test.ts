/** Tests what a binlog backup uploads to a bucket, and that it can be read meanwhile. */

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { createMarker } from '../../backup/layout.ts';
import { LogUpload } from '../../backup/log-upload.ts';
import { openTarget } from '../../backup/open-target.ts';
import { verifyTarget } from '../../backup/verify.ts';
import { claimTarget } from '../../backup/writer-claim.ts';
import { MemoryDisk, realEnv, sum } from '../../base/index.ts';
import { openBackedServer, run } from './backed-server.ts';
import { MockBucket, serve } from './mock-bucket.ts';

const UUID = '11111111-2222-4333-8444-555555555555';
const KEY_FILE = '/keys/backup';

async function openBucket(context: TestContext) {
  const [bucket, disk] = [new MockBucket(), new MemoryDisk()];
  await disk.makeDirectory('/keys');
  await disk.replaceFile(KEY_FILE, Buffer.from('ab'.repeat(32)));
  const puts: { readonly path: string; readonly bytes: number }[] = [];
  const endpoint = await serve(context, (request) => {
    if (request.method === 'PUT') puts.push({ path: request.url.pathname, bytes: request.body.length });
    return bucket.respond(request);
  });
  return { bucket, disk, puts, url: `s3://bucket/shop?endpoint=${endpoint}&access-key=a&secret-access-key=b` };
}

for (const keyFile of [undefined, KEY_FILE]) {
  const kind = keyFile === undefined ? 'a plain' : 'an encrypted';

  test(`${kind} binlog of 300 and of 3,000 small commits is uploaded in at most three times its size`, async (context) => {
    const { disk, puts, url } = await openBucket(context);
    await using server = await openBackedServer(disk, UUID);
    await run(server, 'CREATE DATABASE d', 'CREATE TABLE d.t (id INT PRIMARY KEY)');
    // The test runs the rounds of the upload itself, because the server waits a second between them.
    const [env, { storage }] = [{ ...realEnv, disk }, server.layer.catalog];
    const target = await openTarget(env, url, keyFile);
    const order = { target: target.url, targetId: (await createMarker(target, env.random)).id, sinceMs: Date.now() };
    await claimTarget({ env, storage }, target, { isContinuous: true });
    const upload = await LogUpload.begin({ env, storage, binlog: server.binlog, sql: server.layer }, order, target);
    await using _ = { [Symbol.asyncDispose]: () => upload.close() };
    await upload.uploadPendingEvents();
    const position = async (): Promise<number> => Number((await server.sql.query('SHOW MASTER STATUS')).rows[0]?.[1]);
    const [firstPut, firstPosition] = [puts.length, await position()];
    for (let id = 1; id <= 3000; id++) {
      await run(server, `INSERT INTO d.t VALUES (${id})`);
      // Each round of the upload gets five commits, as if there were five a second.
      if (id % 5 === 0) await upload.uploadPendingEvents();
      if (id % 25 === 0) await claimTarget({ env, storage }, target, { isContinuous: true });
      if (id !== 300 && id !== 3000) continue;
      const ratio = sum(puts.slice(firstPut).map(({ bytes }) => bytes)) / ((await position()) - firstPosition);
      context.diagnostic(`${id} commits: ${ratio.toFixed(2)} times, in ${puts.length - firstPut} objects`);
      assert.ok(ratio >= 1 && ratio <= 3, `${ratio} times`);
    }
    const paths = puts.map(({ path }) => path);
    assert.equal(new Set(paths).size, paths.length, 'no object is written twice');
    assert.deepEqual((await verifyTarget(await openTarget({ ...realEnv, disk }, url, keyFile))).faults, []);
  });

  test(`${kind} file in a bucket can be read while appends merge its objects`, async (context) => {
    const { bucket, disk, url } = await openBucket(context);
    const open = () => openTarget({ ...realEnv, disk }, url, keyFile);
    const [writer, text] = [await open(), '0123456789'.repeat(26)];
    const write = async (from: number, to: number): Promise<void> => {
      for (let at = from; at < to; at++) await writer.append('file', at, [Buffer.from(text[at]!)]);
    };
    await write(0, 7);
    const reader = await (await open()).open('file');
    await write(7, text.length);
    assert.ok(bucket.objects.size < 10);
    assert.equal(String(await reader?.read(0, 100)), text.slice(0, 7));
    await (await open()).append('file', text.length - 1, [Buffer.from('9 and more')]);
    assert.equal(String(await (await open()).get('file')), `${text} and more`);
  });
}
