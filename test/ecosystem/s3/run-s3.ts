/**
 * `npm run test:ecosystem -- s3`: tests backups to a real object store, SeaweedFS on loopback. Needs `weed`, or
 * micromamba and the network to download it once.
 */

import assert from 'node:assert/strict';
import { openTarget } from '../../../backup/open-target.ts';
import { S3Client } from '../../../backup/s3/s3-client.ts';
import { s3LocationOf } from '../../../backup/s3/s3-location.ts';
import { BackupError, type BackupTarget } from '../../../backup/target.ts';
import { realEnv } from '../../../base/index.ts';
import { comesBack } from '../../backup/comes-back.ts';
import { bytesOf, targetContract } from '../../backup/target-contract.ts';
import { ACCESS_KEY, type ObjectStore, SECRET_KEY, startObjectStore } from './seaweed.ts';
import { openTroubledWay } from './troubled-way.ts';

const BUCKET = 'backups';
const MEGABYTE = 1 << 20;

type Check = (endpoint: string) => Promise<void>;

function urlOf(endpoint: string, folder: string): string {
  const query = new URLSearchParams({ endpoint, 'access-key': ACCESS_KEY, 'secret-access-key': SECRET_KEY });
  return `s3://${BUCKET}/${folder}?${query}`;
}

/** Every third request fails, and everything is there in the end. */
async function bearsTrouble(endpoint: string): Promise<void> {
  const way = await openTroubledWay(endpoint);
  way.everyNth = 3;
  try {
    const open = (): Promise<BackupTarget> => openTarget(realEnv, urlOf(way.endpoint, 'troubled'));
    await targetContract['small files are kept and listed'](open);
    await targetContract['a large file becomes visible only when it is complete'](open);
    await targetContract['a file can be appended to, also by another writer'](open);
  } finally {
    await way.close();
  }
}

/** Parts that were uploaded before the connection was lost are not uploaded again. */
async function goesOnWithUploads(endpoint: string): Promise<void> {
  const way = await openTroubledWay(endpoint);
  try {
    const bytes = bytesOf(33 * MEGABYTE, 5);
    const target = await openTarget(realEnv, urlOf(way.endpoint, 'broken'));
    const first = await target.create('file');
    await first.append(bytes.subarray(0, 25 * MEGABYTE));
    // The third part is on its way.
    while (way.sentBytes < 24 * MEGABYTE) await new Promise((resolve) => setImmediate(resolve));
    await first.abandon();
    const again = await (await openTarget(realEnv, urlOf(way.endpoint, 'broken'))).create('file');
    way.sentBytes = 0;
    await again.append(bytes);
    await again.commit();
    assert.equal(way.sentBytes, 9 * MEGABYTE);
    const reader = await target.open('file');
    assert.ok((await reader?.read(0, bytes.length))?.equals(bytes));
  } finally {
    await way.close();
  }
}

/** Failures must not hang, and no error message may contain a secret. */
async function saysWhatIsWrong(endpoint: string): Promise<void> {
  const way = await openTroubledWay(endpoint);
  way.isCut = true;
  try {
    const good = urlOf(endpoint, 'x');
    for (const [url, reason] of [
      [urlOf(way.endpoint, 'x'), /cannot be reached at http:\/\/127\.0\.0\.1:\d+: \w+/],
      [good.replace(BUCKET, 'nothing-here'), /NoSuchBucket.*create the bucket first/],
      [good.replace('secret%2F', 'wrong'), /SignatureDoesNotMatch/],
      [good.replace(ACCESS_KEY, 'AKNOBODY'), /InvalidAccessKeyId|AccessDenied/],
    ] as const) {
      const target = await openTarget(realEnv, url);
      await assert.rejects(target.list(''), (error) => {
        assert.ok(error instanceof BackupError);
        assert.match(error.message, reason);
        assert.doesNotMatch(error.message, /with.signs|AKSHOAL|AKNOBODY/);
        return true;
      });
    }
  } finally {
    await way.close();
  }
}

/** As a user does it, with AWS's variables. */
async function clusterComesBack(endpoint: string): Promise<void> {
  const variables = {
    AWS_ENDPOINT_URL: endpoint,
    AWS_ACCESS_KEY_ID: ACCESS_KEY,
    AWS_SECRET_ACCESS_KEY: SECRET_KEY,
  };
  Object.assign(process.env, variables);
  try {
    await comesBack(`s3://${BUCKET}/cluster`);
  } finally {
    for (const name of Object.keys(variables)) delete process.env[name];
  }
}

function checks(): readonly (readonly [string, Check])[] {
  const contract = Object.entries(targetContract).map(([name, check], at): readonly [string, Check] => [
    name,
    (endpoint) => check(() => openTarget(realEnv, urlOf(endpoint, `contract/${at}`))),
  ]);
  return [
    ...contract,
    ['requests are retried after SlowDown responses and broken connections', bearsTrouble],
    ['an interrupted upload is resumed', goesOnWithUploads],
    ['errors name their cause and contain no secrets', saysWhatIsWrong],
    ['a cluster is restored to a point in time from its bucket alone', clusterComesBack],
  ];
}

/** Prints `N passed, N failed` and returns the exit code. `words` selects checks by parts of their names. */
export async function runS3(words: readonly string[]): Promise<number> {
  let store: ObjectStore;
  try {
    store = await startObjectStore();
  } catch (error) {
    console.error(error instanceof Error ? error.message : error);
    return 2;
  }
  let [passed, failed] = [0, 0];
  try {
    const client = new S3Client(realEnv, s3LocationOf(urlOf(store.endpoint, ''), {}));
    await client.request({ method: 'PUT' });
    for (const [name, check] of checks()) {
      if (words.length > 0 && !words.some((word) => name.includes(word))) continue;
      const failure = await check(store.endpoint).then(
        () => undefined,
        (error: unknown) => (error instanceof Error ? error.stack : String(error)),
      );
      console.log(`${failure === undefined ? 'ok' : 'not ok'} ${name}${failure === undefined ? '' : `\n${failure}`}`);
      if (failure === undefined) passed++;
      else failed++;
    }
  } finally {
    await store.stop();
  }
  console.log(`${passed} passed, ${failed} failed`);
  return failed === 0 ? 0 : 1;
}
