/** Object stores that restrict permissions, lack features, or break off their responses. */

import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { type TestContext, test } from 'node:test';
import { MAX_FILE_BYTES } from '../../backup/data-files.ts';
import { S3Client } from '../../backup/s3/s3-client.ts';
import { s3LocationOf } from '../../backup/s3/s3-location.ts';
import { S3Target } from '../../backup/s3/s3-target.ts';
import { MAX_PARTS, PART_BYTES, S3Writer } from '../../backup/s3/s3-writer.ts';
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
    const writer = new S3Writer(new S3Client(env, location), 'file', 30);
    await writer.append(CONTENTS.subarray(0, 95));
    await writer.commit();
    assert.deepEqual(bucket.objects.get('file'), CONTENTS.subarray(0, 95));
  };
  return { bucket, upload, location, target: new S3Target(env, location) };
}

const isCompletion = ({ method, url }: MockRequest): boolean => method === 'POST' && url.searchParams.has('uploadId');

test('all parts but the last have one size, and the largest data file fits into them', async (t) => {
  const { bucket, location } = await storeWith(t, () => undefined);
  const writer = new S3Writer(new S3Client(env, location), 'file', 2);
  await writer.append(Buffer.alloc(205));
  await writer.commit();
  assert.deepEqual(
    bucket.parts.map(({ length }) => length),
    [...Array.from({ length: 102 }, () => 2), 1],
  );
  assert.ok(2 * MAX_FILE_BYTES < MAX_PARTS * PART_BYTES);
});

test('a resumed upload sends only new and changed parts, although their ETags are not their MD5s', async (t) => {
  const [sent, etags]: [number[], string[]] = [[], []];
  const { bucket, upload, location } = await storeWith(t, (request) => {
    const query = request.url.searchParams;
    if (query.has('partNumber')) {
      const number = Number(query.get('partNumber'));
      bucket.respond(request);
      etags[number - 1] = `kms${sent.push(number)}`;
      return [200, '', { etag: `"${etags[number - 1]}"` }];
    }
    if (request.method !== 'GET' || etags.length === 0) return undefined;
    if (query.has('uploads')) return [200, '<R><Upload><Key>file</Key><UploadId>1</UploadId></Upload></R>'];
    const parts = etags.map(
      (tag, at) => `<Part><PartNumber>${at + 1}</PartNumber><Size>30</Size><ETag>${tag}</ETag></Part>`,
    );
    return query.has('uploadId') ? [200, `<R>${parts.join('')}</R>`] : undefined;
  });
  const interrupted = new S3Writer(new S3Client(env, location), 'file', 30);
  await interrupted.append(Buffer.from(CONTENTS.subarray(0, 90)).fill('x', 40, 41));
  await interrupted.abandon();
  await upload();
  assert.deepEqual([sent, [...bucket.objects.keys()]], [[1, 2, 3, 2, 4], ['file']]);
});

test('the region of a bucket in an opt-in region is taken from the header or the message of the refusal', async (t) => {
  const code = '<Code>IllegalLocationConstraintException</Code>';
  for (const refused of [
    [400, `<Error>${code}</Error>`, { 'x-amz-bucket-region': 'af-south-1' }],
    [400, `<Error>${code}<Message>The af-south-1 location constraint is incompatible</Message></Error>`],
  ] as const) {
    const { target } = await storeWith(t, ({ headers }) =>
      headers.authorization?.includes('/af-south-1/') === true ? undefined : refused,
    );
    assert.deepEqual(await target.list(''), []);
  }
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
  await target.append('log', 0, [CONTENTS]);
  await lock.release();
  assert.deepEqual(await target.list(''), ['file', 'log']);
});
