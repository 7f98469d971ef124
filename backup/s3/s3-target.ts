/** A backup target under a prefix of an S3-compatible bucket. */

import { type Env, LruCache, memoized } from '../../base/index.ts';
import { LeaseLock } from '../lease-lock.ts';
import type { BackupTarget, TargetReader, TargetWriter } from '../target.ts';
import { AppendableObject, listSegments } from './growing-object.ts';
import { S3Client } from './s3-client.ts';
import type { S3Location } from './s3-location.ts';
import { abortUpload, deleteObject, listObjects, listUploads } from './s3-objects.ts';
import { S3Reader } from './s3-reader.ts';
import { S3Writer } from './s3-writer.ts';

const DELETE_CONCURRENCY = 16;
/** The number of appendable files whose tails are cached. Only the newest files are appended to. */
const MAX_APPENDABLE_OBJECTS = 4;

export class S3Target implements BackupTarget {
  readonly url: string;
  readonly #env: Env;
  readonly #client: S3Client;
  readonly #prefix: string;
  readonly #appendableObjects = new LruCache<string, AppendableObject>(MAX_APPENDABLE_OBJECTS);

  constructor(env: Env, location: S3Location) {
    this.url = location.shown;
    this.#env = env;
    this.#client = new S3Client(env, location);
    this.#prefix = location.prefix;
  }

  #key(name: string): string {
    return `${this.#prefix}${name}`;
  }

  /** Appendable files are stored as folders, but are listed like files. */
  async list(folder: string): Promise<readonly string[]> {
    const prefix = folder === '' ? this.#prefix : `${this.#key(folder)}/`;
    const { objects, prefixes } = await listObjects(this.#client, prefix, '/');
    const names = [...objects.map(({ key }) => key), ...prefixes.map((key) => key.slice(0, -1))];
    return names
      .map((key) => key.slice(prefix.length))
      .filter((name) => name !== '')
      .sort();
  }

  async get(name: string): Promise<Buffer | undefined> {
    const { status, body } = await this.#client.request({ method: 'GET', key: this.#key(name), expected: [404] });
    // No backup file is empty, and some stores return an empty object for a folder.
    if (status !== 404 && body.length > 0) return body;
    const { pieces } = await listSegments(this.#client, this.#key(name));
    if (pieces.length === 0) return undefined;
    const reader = new S3Reader(this.#client, pieces);
    return reader.read(0, reader.bytes);
  }

  async put(name: string, contents: Uint8Array): Promise<void> {
    const headers = this.#client.location.objectHeaders;
    await this.#client.request({ method: 'PUT', key: this.#key(name), body: contents, headers });
  }

  async open(name: string): Promise<TargetReader | undefined> {
    const key = this.#key(name);
    const { status, headers } = await this.#client.request({ method: 'HEAD', key, expected: [404] });
    const end = Number(headers.get('content-length'));
    if (status !== 404 && end > 0) return new S3Reader(this.#client, [{ key, at: 0, end, skip: 0 }]);
    const { pieces } = await listSegments(this.#client, key);
    return pieces.length === 0 ? undefined : new S3Reader(this.#client, pieces);
  }

  async create(name: string): Promise<TargetWriter> {
    return new S3Writer(this.#client, this.#key(name));
  }

  async extend(name: string, at: number, bytes: readonly Uint8Array[]): Promise<void> {
    const file = memoized(this.#appendableObjects, name, () => new AppendableObject(this.#client, this.#key(name)));
    await file.write(at, bytes);
  }

  async remove(name: string): Promise<void> {
    const key = this.#key(name);
    const keys = [key, ...(await listObjects(this.#client, `${key}/`)).objects.map((object) => object.key)];
    for (let at = 0; at < keys.length; at += DELETE_CONCURRENCY)
      await Promise.all(keys.slice(at, at + DELETE_CONCURRENCY).map((each) => deleteObject(this.#client, each)));
    for (const upload of await listUploads(this.#client, key))
      if (upload.key === key || upload.key.startsWith(`${key}/`)) await abortUpload(this.#client, upload);
  }

  lock(): Promise<{ release(): Promise<void> }> {
    return LeaseLock.take(this.#env, this);
  }
}
