import assert from 'node:assert/strict';
import { test } from 'node:test';
import { s3LocationOf, withParametersFromEnv } from '../../backup/s3/s3-location.ts';
import { BackupError } from '../../backup/target.ts';

const KEYS = { AWS_ACCESS_KEY_ID: 'AK', AWS_SECRET_ACCESS_KEY: 'hush' };

test('an S3 URL accepts the parameters of the TiDB backup tool, and AWS environment variables', () => {
  const plain = s3LocationOf('s3://shop-backups/nightly/', { ...KEYS, AWS_REGION: 'eu-west-1' });
  assert.deepEqual(
    [plain.shown, plain.bucket, plain.prefix, plain.region, plain.endpoint, plain.isPathStyle],
    ['s3://shop-backups/nightly', 'shop-backups', 'nightly/', 'eu-west-1', undefined, true],
  );
  const query =
    'endpoint=http://127.0.0.1:9000/&access_key=A&secret-access-key=b/c+d%2Be&force-path-style=false&sse=AES256';
  const full = s3LocationOf(`S3://shop-backups?${query}`, { ...KEYS, AWS_SESSION_TOKEN: 'of others' });
  assert.deepEqual(full.credentials, { accessKeyId: 'A', secretAccessKey: 'b/c+d+e' });
  assert.deepEqual([full.endpoint, full.prefix, full.isPathStyle], ['http://127.0.0.1:9000', '', false]);
  assert.deepEqual(full.objectHeaders, { 'x-amz-server-side-encryption': 'AES256' });
});

test('an invalid S3 URL is refused, and the error omits its secrets', () => {
  for (const [url, reason] of [
    ['s3:///folder', /no valid bucket name/],
    ['s3://shop/x?secret-access-key=hush', /no credentials for s3:\/\/shop\/x: the URL needs both/],
    ['s3://shop/x?endpoint=ftp://hush', /the endpoint is not of the form/],
    ['s3://shop/x?endpoint=http://me:hush@host', /the endpoint is not of the form/],
    ['s3://shop/x?acces-key=hush', /unknown parameter 'acces-key'; the parameters are endpoint, /],
    ['s3://shop/x?force-path-style=hush', /force-path-style must be/],
  ] as const)
    assert.throws(
      () => s3LocationOf(url, {}),
      (error) => error instanceof BackupError && reason.test(error.message) && !error.message.includes('hush'),
      url,
    );
});

test('AWS environment variables are added to an S3 URL, but do not replace its own credentials', () => {
  const variables = { ...KEYS, AWS_ENDPOINT_URL: 'http://h:1', AWS_SESSION_TOKEN: 't' };
  const url = withParametersFromEnv('s3://shop/x?region=r', variables);
  const { credentials, endpoint, region } = s3LocationOf(url, {});
  assert.deepEqual(credentials, { accessKeyId: 'AK', secretAccessKey: 'hush', sessionToken: 't' });
  assert.deepEqual([endpoint, region], ['http://h:1', 'r']);
  const own = withParametersFromEnv('s3://shop/x?access-key=A&secret-access-key=B', variables);
  assert.deepEqual(s3LocationOf(own, {}).credentials, { accessKeyId: 'A', secretAccessKey: 'B' });
  assert.equal(withParametersFromEnv('s3://shop/x', {}), 's3://shop/x');
});
