/** A backup target in a directory, on a local disk or on a network file system that several machines share. */

import { isAbsolute, join } from 'node:path';
import {
  type Disk,
  DiskError,
  type Env,
  pathOfLocalUrl,
  randomHex,
  realEnv,
  reportIfBug,
  withCleanup,
  withResource,
} from '../base/index.ts';
import { type LeaseEnv, LeaseLock, lockedError } from './lease-lock.ts';
import { BackupError, type BackupTarget, type TargetLock, type TargetReader, type TargetWriter } from './target.ts';

const PARTIAL_SUFFIX = '.part';
/** A backup fails rather than leave less free space than this. */
const RESERVED_DISK_BYTES = 64 << 20;
/** The free space is checked each time this many bytes have been written. */
const BYTES_PER_SPACE_CHECK = 64 << 20;
/** The limit on unsynced bytes. The fsync of a commit on the same disk may have to wait for all of them. */
const MAX_UNSYNCED_BYTES = 4 << 20;

/** Returns the directory that a URL or a plain path names. Throws BackupError if it is invalid. */
export function directoryOf(url: string): string {
  const scheme = /^([a-z][a-z0-9+.-]*):\/\//i.exec(url)?.[1];
  const path = pathOfLocalUrl(url);
  if (scheme !== undefined && path === url)
    throw new BackupError(
      `${scheme}:// is not supported: use s3://BUCKET/FOLDER or local:///DIRECTORY (which may be a network mount)`,
    );
  if (!isAbsolute(path))
    throw new BackupError(
      `'${url}' is not an absolute path: use local:/// followed by the full path, as in local:///backup/shop`,
    );
  return path;
}

function ignoreNotFound(error: unknown): undefined {
  if (!(error instanceof DiskError) || error.code !== 'ENOENT') throw error;
}

function toBackupError(error: unknown, url: string): unknown {
  if (!(error instanceof DiskError)) return error;
  if (error.code === 'ENOSPC')
    return new BackupError(`there is no space left in ${url}: free some space and try again`);
  if (error.code === 'ELOCKED') return lockedError(url, error.message);
  if (error.code === 'EACCES') return new BackupError(`${url} may not be accessed by this process (${error.message})`);
  return new BackupError(`failed to access ${url}: ${error.message}`);
}

export class DirectoryTarget implements BackupTarget {
  readonly url: string;
  readonly #disk: Disk;
  readonly #env: LeaseEnv & Pick<Env, 'host'>;
  readonly #directory: string;

  /** Throws BackupError if the URL does not name a directory. */
  constructor(disk: Disk, url: string, env: LeaseEnv & Pick<Env, 'host'> = realEnv) {
    this.#disk = disk;
    this.#env = env;
    this.#directory = directoryOf(url);
    this.url = `local://${this.#directory}`;
  }

  async #withBackupErrors<T>(work: () => Promise<T>): Promise<T> {
    try {
      return await work();
    } catch (error) {
      throw toBackupError(error, this.url);
    }
  }

  #path(name: string): string {
    return join(this.#directory, name);
  }

  async #makeFolderOf(name: string): Promise<string> {
    const path = this.#path(name);
    await this.#disk.makeDirectory(join(path, '..'));
    return path;
  }

  list(folder: string): Promise<readonly string[]> {
    return this.#withBackupErrors(async () => {
      const names = await this.#disk.list(this.#path(folder)).catch(ignoreNotFound);
      return names?.filter((name) => !name.endsWith(PARTIAL_SUFFIX)) ?? [];
    });
  }

  get(name: string): Promise<Buffer | undefined> {
    return this.#withBackupErrors(async () => {
      const bytes = await this.#disk.readFile(this.#path(name));
      return bytes && Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    });
  }

  put(name: string, contents: Uint8Array): Promise<void> {
    return this.#withBackupErrors(async () => this.#disk.replaceFile(await this.#makeFolderOf(name), contents));
  }

  /** Several processes may write at once, so each has its own temporary file. */
  putVersioned(name: string, contents: Uint8Array): Promise<void> {
    return this.#withBackupErrors(async () => {
      const path = await this.#makeFolderOf(name);
      const partial = `${path}.${randomHex(this.#env.random, 8)}${PARTIAL_SUFFIX}`;
      try {
        await withResource(await this.#disk.open(partial, { create: true }), (file) =>
          file.writeDurably(0, [contents]),
        );
        await this.#disk.rename(partial, path);
      } catch (error) {
        await this.#disk.remove(partial).catch(reportIfBug);
        throw error;
      }
      await this.#disk.syncDirectory(join(path, '..'));
    });
  }

  getVersioned(name: string): Promise<Buffer | undefined> {
    return this.get(name);
  }

  open(name: string): Promise<TargetReader | undefined> {
    return this.#withBackupErrors(async () => {
      const file = await this.#disk.open(this.#path(name), { create: false, isReadOnly: true }).catch(ignoreNotFound);
      if (file === undefined) return undefined;
      const bytes = await file.size();
      return {
        bytes,
        read: (at, length, into) =>
          this.#withBackupErrors(async () => {
            const read = await file.read(at, length, into);
            return Buffer.from(read.buffer, read.byteOffset, read.byteLength);
          }),
        close: () => file.close(),
      };
    });
  }

  create(name: string): Promise<TargetWriter> {
    return this.#withBackupErrors(async () => {
      const path = await this.#makeFolderOf(name);
      const partial = `${path}${PARTIAL_SUFFIX}`;
      await this.#disk.remove(partial);
      const file = await this.#disk.open(partial, { create: true, isStreamed: true });
      let at = 0;
      let lookAt = 0;
      let syncedTo = 0;
      return {
        append: (bytes) =>
          this.#withBackupErrors(async () => {
            if (at >= lookAt) {
              lookAt = at + BYTES_PER_SPACE_CHECK;
              if ((await this.#disk.freeBytes(this.#directory)) < RESERVED_DISK_BYTES)
                throw new DiskError('ENOSPC', `${partial}: the disk is nearly full`);
            }
            await file.write(at, [bytes]);
            at += bytes.length;
            if (at - syncedTo < MAX_UNSYNCED_BYTES) return;
            await file.sync();
            syncedTo = at;
          }),
        commit: () =>
          this.#withBackupErrors(async () => {
            await file.sync();
            await file.close();
            await this.#disk.rename(partial, path);
            await this.#disk.syncDirectory(join(path, '..'));
          }),
        abandon: () =>
          this.#withBackupErrors(async () => {
            await file.close();
            await this.#disk.remove(partial);
          }),
      };
    });
  }

  append(name: string, at: number, bytes: readonly Uint8Array[]): Promise<void> {
    return this.#withBackupErrors(async () => {
      const file = await this.#disk.open(await this.#makeFolderOf(name), { create: true });
      await withResource(file, () => file.writeDurably(at, bytes));
    });
  }

  remove(name: string): Promise<void> {
    return this.#withBackupErrors(() => this.#disk.remove(this.#path(name)));
  }

  async removeFiles(names: readonly string[]): Promise<void> {
    for (const name of names) await this.remove(name);
  }

  /**
   * Processes of one machine exclude each other by a lock file, and machines by a lease. A process that follows a crashed one on the same
   * machine therefore takes over its lease at once.
   */
  async lock(): Promise<TargetLock> {
    const machine = this.#env.host.processSpaceId?.();
    const local = await this.#withBackupErrors(async () =>
      this.#disk.lock(await this.#makeFolderOf(`LOCK.${machine ?? 'local'}.pid`)),
    );
    try {
      const lease = await LeaseLock.take(this.#env, this, machine);
      return { confirm: () => lease.confirm(), release: () => withCleanup(lease.release(), () => local.release()) };
    } catch (error) {
      await local.release();
      throw error;
    }
  }
}
