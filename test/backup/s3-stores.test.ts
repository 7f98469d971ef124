/** Object stores that restrict permissions, lack features, or break off their responses. */

import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { type TestContext, test } from 'node:test';
import { S3Client } from '../../backup/s3/s3-client.ts';
import { s3LocationOf } from '../../backup/s3/s3-location.ts';
import { S3Target } from '../../backup/s3/s3-target.ts';
import { MAX_PARTS, partBytesForIndex, S3Writer } from '../../backup/s3/s3-writer.ts';
import { type Env, realEnv } from '../../base/index.ts';
import { MockBucket, type MockRequest, type MockResponse, refusal, serve } from './mock-bucket.ts';

/** The pauses between attempts are random, so here they are zero. */
const env: Env = { ...realEnv, random: { ...realEnv.random, float: () => 0 } };
const CONTENTS = Buffer.from('0123456789'.repeat(10));

async function storeWith(t: TestContext, quirk: (request: MockRequest) => MockResponse | undefined) {
  const bucket = new MockBucket();
  const endpoint = await serve(t, (request) => quirk(request) ?? bucket.respond(request));
  const location = s3LocationOf(`s3://bucket?endpoint=${endpoint}&access-key=a&secret-access-key=b`, {});
  const upload = async (): Promise<void> => {
    const writer = new S3Writer(new S3Client(env, location), 'file', (index) => 10 * (index + 1));
    await writer.append(CONTENTS.subarray(0, 95));
    await writer.commit();
    assert.deepEqual(bucket.objects.get('file'), CONTENTS.subarray(0, 95));
  };
  return { bucket, upload, target: new S3Target(env, location) };
}

const isCompletion = ({ method, url }: MockRequest): boolean => method === 'POST' && url.searchParams.has('uploadId');

test('multipart upload parts grow, so that one file can exceed 3 TiB', async (t) => {
  const { bucket, upload } = await storeWith(t, () => undefined);
  await upload();
  assert.deepEqual(
    bucket.parts.map(({ length }) => length),
    [10, 20, 30, 35],
  );
  const sizes = Array.from({ length: MAX_PARTS }, (_, index) => partBytesForIndex(index));
  assert.ok(sizes.reduce((sum, size) => sum + size) > 3 * 2 ** 40);
  assert.ok(sizes.every((size) => size >= 5 * 2 ** 20 && size <= 5 * 2 ** 30));
});

test('uploading to S3 works without the permission to list multipart uploads', async (t) => {
  const { bucket, upload, target } = await storeWith(t, ({ method, url }) =>
    method === 'GET' && url.searchParams.has('uploads') ? refusal(403, 'AccessDenied') : undefined,
  );
  await upload();
  await target.remove('file');
  assert.equal(bucket.objects.size, 0);
});

test('a CompleteMultipartUpload request that ends without a result is retried', async (t) => {
  const bodies = ['', '<?xml version="1.0"?>\n ', `${' '.repeat(5000)}${refusal(200, 'InternalError')[1]}`];
  const { upload } = await storeWith(t, (request) =>
    isCompletion(request) && bodies.length > 0 ? [200, bodies.pop() ?? ''] : undefined,
  );
  await upload();
});

test('a multipart upload fails if S3 responds with status 200 but has not created the object', async (t) => {
  for (const [body, message] of [
    ['', /ends without CompleteMultipartUploadResult/],
    [
      '<CompleteMultipartUploadResult></CompleteMultipartUploadResult>',
      /has lost parts of the multipart upload of file/,
    ],
  ] as const) {
    const { upload } = await storeWith(t, (request) => (isCompletion(request) ? [200, body] : undefined));
    await assert.rejects(upload(), { name: 'BackupError', message });
  }
});

test('a truncated object listing is not accepted as complete', async (t) => {
  const bodies = ['', '<html>welcome</html>', '<R><IsTruncated>false</IsTruncated><Contents><Key>a</Key></Contents>'];
  const { target } = await storeWith(t, ({ url }) =>
    url.searchParams.has('list-type') && bodies.length > 0 ? [200, bodies.pop() ?? ''] : undefined,
  );
  for (const name of ['a', 'b']) await target.put(name, CONTENTS);
  assert.deepEqual(await target.list(''), ['a', 'b']);
});

test('every S3 write has the checksum that Object Lock requires, and none is a conditional request', async (t) => {
  const { upload, target } = await storeWith(t, ({ method, headers, body }) => {
    if (method !== 'PUT') return undefined;
    if ('if-match' in headers || 'if-none-match' in headers) return refusal(501, 'NotImplemented');
    const checksum = createHash('md5').update(body).digest('base64');
    return headers['content-md5'] === checksum ? undefined : refusal(400, 'InvalidRequest');
  });
  const lock = await target.lock();
  await upload();
  await target.extend('log', 0, [CONTENTS]);
  await lock.release();
  assert.deepEqual(await target.list(''), ['file', 'log']);
});
