/** A backup target under a prefix of an S3-compatible bucket. */

import type { Env } from '../../base/index.ts';
import { ChunkedFiles } from '../chunked-file.ts';
import { LeaseLock } from '../lease-lock.ts';
import type { BackupTarget, TargetLock, TargetReader, TargetWriter } from '../target.ts';
import { listSegments } from './growing-object.ts';
import { S3Client } from './s3-client.ts';
import type { S3Location } from './s3-location.ts';
import { abortUpload, deleteObjects, listObjects, listUploads, readObject, writeObject } from './s3-objects.ts';
import { type ObjectSegment, S3Reader } from './s3-reader.ts';
import { S3Writer } from './s3-writer.ts';
import { VERSIONS_SUFFIX, VersionedObjects } from './versioned-objects.ts';

export class S3Target implements BackupTarget {
  readonly url: string;
  readonly #env: Env;
  readonly #client: S3Client;
  readonly #prefix: string;
  readonly #chunkedFiles: ChunkedFiles;
  readonly #versionedObjects: VersionedObjects;

  constructor(env: Env, location: S3Location) {
    this.url = location.shown;
    this.#env = env;
    this.#client = new S3Client(env, location);
    this.#prefix = location.prefix;
    this.#versionedObjects = new VersionedObjects(this.#client);
    this.#chunkedFiles = new ChunkedFiles({
      url: this.url,
      folderOf: (name) => name,
      list: (folder) => this.list(folder),
      get: (name) => readObject(this.#client, this.#key(name)),
      put: (name, contents) => this.put(name, contents),
      removeFiles: (names) => this.removeFiles(names),
      openExtended: (name) => this.#openExtended(name),
    });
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
    const contents = await readObject(this.#client, this.#key(name));
    if (contents !== undefined) return contents;
    const reader = await this.#chunkedFiles.open(name);
    return reader?.read(0, reader.bytes);
  }

  put(name: string, contents: Uint8Array): Promise<void> {
    return writeObject(this.#client, this.#key(name), contents);
  }

  getVersioned(name: string): Promise<Buffer | undefined> {
    return this.#versionedObjects.read(this.#key(name));
  }

  putVersioned(name: string, contents: Uint8Array): Promise<void> {
    return this.#versionedObjects.write(this.#key(name), contents);
  }

  async open(name: string): Promise<TargetReader | undefined> {
    const key = this.#key(name);
    const { status, headers } = await this.#client.request({ method: 'HEAD', key, expected: [404] });
    const end = Number(headers.get('content-length'));
    if (status !== 404 && end > 0) return new S3Reader(this.#client, [{ key, at: 0, end, skip: 0 }]);
    return this.#chunkedFiles.open(name);
  }

  async #openExtended(name: string): Promise<TargetReader | undefined> {
    const list = (): Promise<readonly ObjectSegment[]> => listSegments(this.#client, this.#key(name));
    const pieces = await list();
    return pieces.length === 0 ? undefined : new S3Reader(this.#client, pieces, list);
  }

  async create(name: string): Promise<TargetWriter> {
    return new S3Writer(this.#client, this.#key(name));
  }

  append(name: string, at: number, bytes: readonly Uint8Array[]): Promise<void> {
    return this.#chunkedFiles.append(name, at, bytes);
  }

  async remove(name: string): Promise<void> {
    const key = this.#key(name);
    const { objects } = await listObjects(this.#client, key);
    const folders = [`${key}/`, `${key}${VERSIONS_SUFFIX}/`];
    const inside = objects
      .map((object) => object.key)
      .filter((each) => folders.some((folder) => each.startsWith(folder)));
    await deleteObjects(this.#client, [key, ...inside]);
    for (const upload of await listUploads(this.#client, key))
      if (upload.key === key || upload.key.startsWith(`${key}/`)) await abortUpload(this.#client, upload);
  }

  removeFiles(names: readonly string[]): Promise<void> {
    return deleteObjects(
      this.#client,
      names.map((name) => this.#key(name)),
    );
  }

  lock(): Promise<TargetLock> {
    return LeaseLock.take(this.#env, this);
  }
}
