/** Tests AWS_CA_BUNDLE and HTTPS_PROXY against a bucket and a proxy on loopback. */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { createServer } from 'node:http';
import { type AddressInfo, connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { test } from 'node:test';
import { type EnvironmentVariables, s3LocationOf } from '../../backup/s3/s3-location.ts';
import { S3Target } from '../../backup/s3/s3-target.ts';
import { type Env, realEnv } from '../../base/index.ts';
import { AUTHORITY, issueCertificate, pathsOf } from '../../cli/certificates/certificate-directory.ts';
import { MockBucket, serve } from './mock-bucket.ts';

const env: Env = { ...realEnv, random: { ...realEnv.random, float: () => 0 } };

test('a bucket with a private certificate authority is reached directly and through a proxy', async (t) => {
  const directory = await mkdtemp(join(tmpdir(), 'shoal-s3-'));
  t.after(() => rm(directory, { recursive: true }));
  await issueCertificate(directory, { kind: 'ca', name: AUTHORITY });
  await issueCertificate(directory, { kind: 'node', name: 'store', hosts: ['127.0.0.1'] });
  const paths = pathsOf(directory, 'store');
  const bucket = new MockBucket();
  const tls = { cert: await readFile(paths.certificate), key: await readFile(paths.key) };
  const endpoint = await serve(t, (request) => bucket.respond(request), tls);
  const { host, port } = new URL(endpoint);

  const tunnels: unknown[] = [];
  const proxy = createServer().on('connect', ({ url, headers }, socket) => {
    if (headers['proxy-authorization'] !== `Basic ${btoa('me:p@ss')}`)
      return void socket.end('HTTP/1.1 407 No\r\n\r\n');
    tunnels.push(url);
    socket.write('HTTP/1.1 200 OK\r\n\r\n');
    pipeline(socket, connect(Number(port), '127.0.0.1'), socket, () => socket.destroy());
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  t.after(() => void proxy.close());
  const proxyHost = `127.0.0.1:${(proxy.address() as AddressInfo).port}`;

  const use = async (variables: EnvironmentVariables, address = endpoint): Promise<void> => {
    const url = `s3://bucket?endpoint=${address}&access-key=a&secret-access-key=b`;
    const target = new S3Target(env, s3LocationOf(url, variables));
    await target.put('file', Buffer.from('contents'));
    assert.deepEqual([String(await target.get('file')), (await target.open('file'))?.bytes], ['contents', 8]);
    await target.remove('file');
  };
  const trusting = { AWS_CA_BUNDLE: pathsOf(directory, AUTHORITY).certificate };
  const proxied = { HTTPS_PROXY: `http://me:p%40ss@${proxyHost}` };
  await use(trusting);
  await use({ ...trusting, ...proxied, NO_PROXY: 'example.com, 127.0.0.1' });
  assert.deepEqual(tunnels, []);
  await use({ ...trusting, ...proxied });
  assert.deepEqual(tunnels, [host]);

  for (const variables of [{}, proxied]) await assert.rejects(use(variables), /UNABLE_TO_VERIFY_LEAF_SIGNATURE/);
  await assert.rejects(use({ ...trusting, ...proxied }, `https://localhost:${port}`), /ERR_TLS_CERT_ALTNAME_INVALID/);
  await assert.rejects(
    use({ ...trusting, https_proxy: proxyHost }),
    /the proxy .* refuses the connection with status 407/,
  );
  await assert.rejects(use({ AWS_CA_BUNDLE: paths.key }), /not a file with PEM certificates/);
});
