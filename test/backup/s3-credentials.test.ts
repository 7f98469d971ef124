/**
 * Tests the sources and the renewal of S3 credentials. Every endpoint is a test server. AWS's SDK reads the process's
 * environment, so each request runs with the variables of its test.
 */

import assert from 'node:assert/strict';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { readCredentialUrl } from '../../backup/log-record.ts';
import { type EnvironmentVariables, s3LocationOf } from '../../backup/s3/s3-location.ts';
import { S3Target } from '../../backup/s3/s3-target.ts';
import { type Env, MemoryDisk, realEnv } from '../../base/index.ts';
import { openMemoryStore } from '../sql/support/memory-store.ts';
import { openBackedServer } from './backed-server.ts';
import { MockBucket, refusal, serve } from './mock-bucket.ts';

const HOUR_MS = 3_600_000;

function stsResponse(credentials: string): string {
  return `<Response><AssumeRoleWithWebIdentityResult><Credentials>${credentials}</Credentials></AssumeRoleWithWebIdentityResult></Response>`;
}

function stsRefusal(status: number, code: string): [number, string] {
  return [status, `<ErrorResponse><Error><Code>${code}</Code><Message>refused</Message></Error></ErrorResponse>`];
}

async function bucketFor(t: TestContext) {
  const bucket = new MockBucket();
  const home = await mkdtemp(join(tmpdir(), 'shoal-aws-'));
  const inherited = process.env;
  t.after(() => {
    process.env = inherited;
    return rm(home, { recursive: true });
  });
  const world = { nowMs: Date.now(), expiredKey: '', used: '' };
  const endpoint = await serve(t, (request) => {
    const key = /Credential=(\w+)/.exec(request.headers.authorization ?? '')?.[1];
    world.used = `${key} ${request.headers['x-amz-security-token'] ?? '-'}`;
    return key === world.expiredKey ? refusal(400, 'ExpiredToken') : bucket.respond(request);
  });
  const clock = { ...realEnv.clock, nowMs: () => world.nowMs };
  const env: Env = { ...realEnv, clock, random: { ...realEnv.random, float: () => 0 } };
  /** Returns a function that makes a request and returns the access key and session token that it used. */
  const open = (variables: EnvironmentVariables, query = ''): (() => Promise<string>) => {
    const target = new S3Target(env, s3LocationOf(`s3://bucket?endpoint=${endpoint}${query}`, variables));
    return () => {
      process.env = { HOME: home, USERPROFILE: home, AWS_EC2_METADATA_DISABLED: 'true', ...variables };
      return target.list('').then(() => world.used);
    };
  };
  const write = async (name: string, text: string): Promise<string> => {
    const path = join(home, name);
    await mkdir(dirname(path), { recursive: true });
    await writeFile(path, text);
    return path;
  };
  return { world, open, write, endpoint, expiration: () => new Date(world.nowMs + HOUR_MS).toISOString() };
}

test('no request for AWS credentials is sent if no credential source is configured', async (t) => {
  const { open } = await bucketFor(t);
  const fetched = t.mock.method(globalThis, 'fetch', () => Promise.reject(new Error('no request is expected')));
  await assert.rejects(open({})(), /no credentials for s3:\/\/bucket/);
  assert.equal(fetched.mock.callCount(), 0);
});

test('the shared credentials file is read again when its key is rejected, and every minute', async (t) => {
  const { world, open, write } = await bucketFor(t);
  const rotate = (key: string): Promise<string> =>
    write(
      '.aws/credentials',
      `[default]\r\naws_access_key_id = ${key} # mine\r\naws_secret_access_key=s\r\n[other]\r\naws_access_key_id=O\r\naws_secret_access_key=s\r\naws_session_token=t==`,
    );
  await rotate('A');
  const request = open({});
  assert.equal(await request(), 'A -');
  await rotate('B');
  world.expiredKey = 'A';
  assert.equal(await request(), 'B -');
  const file = await rotate('C');
  world.nowMs += 60_000;
  assert.equal(await request(), 'C -');
  assert.equal(await open({ AWS_SHARED_CREDENTIALS_FILE: file, AWS_PROFILE: 'other' })(), 'O t==');
  assert.equal(await open({ AWS_ACCESS_KEY_ID: 'E', AWS_SECRET_ACCESS_KEY: 's' })(), 'E -');
  await assert.rejects(open({ AWS_PROFILE: 'absent' })(), /failed to get AWS credentials: .*\[absent\]/);
});

test('STS is asked again if it could not reach the identity provider', async (t) => {
  const { open, write } = await bucketFor(t);
  const responses = [stsRefusal(400, 'IDPCommunicationError')];
  const keys = stsResponse('<AccessKeyId>W</AccessKeyId><SecretAccessKey>s</SecretAccessKey>');
  const sts = await serve(t, () => responses.pop() ?? [200, keys]);
  const token = await write('token', 'token');
  const variables = { AWS_WEB_IDENTITY_TOKEN_FILE: token, AWS_ROLE_ARN: 'role', AWS_ENDPOINT_URL_STS: sts };
  assert.equal(await open(variables)(), 'W -');
});

test('AWS web identity credentials are renewed before they expire, with the current token', async (t) => {
  const { world, open, write, expiration } = await bucketFor(t);
  let calls = 0;
  const sts = await serve(t, ({ body }) => {
    const form = new URLSearchParams(body.toString());
    if (form.get('RoleArn') !== 'role') return stsRefusal(403, 'AccessDenied');
    const keys = `<AccessKeyId>K${++calls}</AccessKeyId><SecretAccessKey>s</SecretAccessKey>`;
    return [
      200,
      stsResponse(
        `${keys}<SessionToken>${form.get('WebIdentityToken')}</SessionToken><Expiration>${expiration()}</Expiration>`,
      ),
    ];
  });
  const token = await write('token', 'first');
  const variables = { AWS_WEB_IDENTITY_TOKEN_FILE: token, AWS_ROLE_ARN: 'role', AWS_ENDPOINT_URL_STS: sts };
  const request = open(variables);
  assert.deepEqual(await Promise.all([request(), request()]), ['K1 first', 'K1 first']);
  await write('token', 'second');
  world.nowMs += 0.95 * HOUR_MS;
  assert.equal(await request(), 'K2 second');
  await assert.rejects(
    open({ ...variables, AWS_ROLE_ARN: 'other' })(),
    /failed to get AWS credentials: status 403 AccessDenied/,
  );
});

test("a container's credentials stay in use while its endpoint is down, until they expire", async (t) => {
  const { world, open, expiration } = await bucketFor(t);
  let isDown = false;
  const agent = await serve(t, ({ headers }) => {
    const fields = { AccessKeyId: 'C', SecretAccessKey: 's', Token: headers.authorization, Expiration: expiration() };
    return isDown ? [503] : [200, JSON.stringify(fields)];
  });
  const request = open({ AWS_CONTAINER_CREDENTIALS_FULL_URI: agent, AWS_CONTAINER_AUTHORIZATION_TOKEN: 'pod' });
  assert.equal(await request(), 'C pod');
  isDown = true;
  world.nowMs += 0.95 * HOUR_MS;
  assert.equal(await request(), 'C pod');
  world.nowMs += HOUR_MS;
  await assert.rejects(request(), /failed to get AWS credentials: .* 503/);
  await assert.rejects(open({ AWS_CONTAINER_CREDENTIALS_FULL_URI: 'http://host.invalid/' })(), /must either be HTTPS/);
});

test('an invalid response of a credentials endpoint is not quoted, because it may hold secrets', async (t) => {
  const { open } = await bucketFor(t);
  const agent = await serve(t, () => [200, '{"SecretAccessKey": hunter2']);
  await assert.rejects(
    open({ AWS_CONTAINER_CREDENTIALS_FULL_URI: agent })(),
    /credentials: the response is not valid$/,
  );
});

test('a profile can get its credentials from a process', async (t) => {
  const { open, write } = await bucketFor(t);
  const script = await write('keys.cjs', `console.log('{"Version":1,"AccessKeyId":"P","SecretAccessKey":"s"}')`);
  await write('.aws/config', `[default]\ncredential_process = "${process.execPath}" "${script}"`);
  assert.equal(await open({})(), 'P -');
});

test("expired credentials in a URL fall back to the server's own, but a rejected permanent key does not", async (t) => {
  const { world, open } = await bucketFor(t);
  const own = { AWS_ACCESS_KEY_ID: 'OWN', AWS_SECRET_ACCESS_KEY: 's' };
  const keys = '&access-key=URL&secret-access-key=s';
  const request = open(own, `${keys}&session-token=t`);
  assert.equal(await request(), 'URL t');
  world.expiredKey = 'URL';
  assert.equal(await request(), 'OWN -');
  await assert.rejects(open(own, keys)(), /ExpiredToken/);
  await assert.rejects(open({}, `${keys}&session-token=t`)(), /the credentials have expired/);
});

test('temporary credentials for the binlog backup are not stored in the cluster', async (t) => {
  const { endpoint } = await bucketFor(t);
  const store = await openMemoryStore();
  await using server = await openBackedServer(new MemoryDisk(), '11111111-1111-1111-1111-111111111111', store);
  await server.backups.shipLog(`s3://bucket?endpoint=${endpoint}&access-key=A&secret-access-key=s&session_token=t`);
  assert.equal(await readCredentialUrl(store.storage), `s3://bucket?${new URLSearchParams({ endpoint })}`);
  await server.backups.stopLog();
});
