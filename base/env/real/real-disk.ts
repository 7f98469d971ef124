/** The `Disk` implementation on node:fs. Errors are converted to DiskError, with the codes that callers handle. */

import { closeSync, constants, promises as fs, openSync, read, readSync, writev } from 'node:fs';
import { dirname } from 'node:path';
import { partOf } from '../../codec/bytes.ts';
import { type Resolvers, withResolvers } from '../../with-resolvers.ts';
import { type Disk, DiskError, type DiskErrorCode, type DiskFile } from '../env.ts';
import { DirectIoWriter } from './direct-writer.ts';
import { lockFile } from './lock-file.ts';
import { removeFile, renameFile } from './rename-file.ts';
import { systemCodeOf } from './system-code.ts';

const knownCodes: ReadonlySet<string> = new Set(['ENOENT', 'EEXIST', 'ENOSPC', 'EIO', 'EACCES']);

function codeOf(error: unknown): DiskErrorCode {
  const code = systemCodeOf(error);
  if (knownCodes.has(code)) return code as DiskErrorCode;
  if (code === 'EDQUOT') return 'ENOSPC';
  if (code === 'EPERM' || code === 'EROFS') return 'EACCES';
  return 'EIO';
}

function toDiskError(error: unknown, path: string): DiskError {
  if (error instanceof DiskError) return error;
  return new DiskError(codeOf(error), `${path}: ${error instanceof Error ? error.message : String(error)}`);
}

async function withDiskErrors<T>(path: string, action: () => Promise<T>): Promise<T> {
  try {
    return await action();
  } catch (error) {
    throw toDiskError(error, path);
  }
}

async function makeOneDirectory(path: string): Promise<void> {
  try {
    await fs.mkdir(path, { mode: 0o700 });
  } catch (error) {
    const isThere = codeOf(error) === 'EEXIST' && (await fs.stat(path)).isDirectory();
    if (!isThere) throw error;
  }
}

/** Node's recursive mkdir loops forever on a file system that allows no new directories, such as /proc. */
async function makeDirectory(path: string): Promise<void> {
  try {
    await makeOneDirectory(path);
  } catch (error) {
    if (codeOf(error) !== 'ENOENT' || dirname(path) === path) throw error;
    await makeDirectory(dirname(path));
    await makeOneDirectory(path);
  }
}

async function makePrivate(path: string): Promise<void> {
  const { mode } = await fs.stat(path);
  try {
    if ((mode & 0o077) !== 0) await fs.chmod(path, mode & 0o7700);
  } catch (error) {
    // The directory belongs to another user, or the file system has no modes.
    if (!['EPERM', 'ENOTSUP', 'ENOSYS'].includes(systemCodeOf(error))) throw error;
  }
}

/**
 * On Linux, O_DSYNC writes and syncs in one thread pool call instead of two. On other systems the flag guarantees less
 * than fdatasync.
 */
const SYNC_WRITE_FLAGS = process.platform === 'linux' ? constants.O_RDWR | constants.O_DSYNC : undefined;

/** Preallocation syncs after this many bytes, which limits how long it can delay the syncs of other files. */
const PREALLOCATED_BYTES_PER_SYNC = 4 << 20;

function readFullySync(fd: number, offset: number, into: Uint8Array): number {
  let filled = 0;
  while (filled < into.length) {
    const bytesRead = readSync(fd, into, filled, into.length - filled, offset + filled);
    if (bytesRead === 0) break;
    filled += bytesRead;
  }
  return filled;
}

function readRangeSync(path: string, offset: number, into: Uint8Array): number {
  let fd: number | undefined;
  try {
    fd = openSync(path, 'r');
    return readFullySync(fd, offset, into);
  } catch (error) {
    throw toDiskError(error, path);
  } finally {
    if (fd !== undefined) closeSync(fd);
  }
}

class RealFile implements DiskFile {
  readonly path: string;
  readonly #handle: fs.FileHandle;
  /** A second handle to the file, with O_DSYNC. The first `writeDurably` opens it. */
  #syncWriteHandle: fs.FileHandle | undefined;
  /** The handle does not know of these reads, and its descriptor must not be reused while they run. */
  #runningReads = 0;
  #readsEnded: Resolvers<void> | undefined;

  constructor(path: string, handle: fs.FileHandle) {
    this.path = path;
    this.#handle = handle;
  }

  get descriptor(): number {
    return this.#handle.fd;
  }

  size(): Promise<number> {
    return withDiskErrors(this.path, async () => (await this.#handle.stat()).size);
  }

  /** Uses the callback API of node:fs, which is much cheaper than the promise API. This runs for every uncached block. */
  read(offset: number, length: number, into?: Buffer): Promise<Uint8Array> {
    return new Promise((resolve, reject) => {
      const readRest = (buffer: Buffer, filled: number): void => {
        read(this.#handle.fd, buffer, filled, length - filled, offset + filled, (error, bytesRead) => {
          if (error !== null) reject(toDiskError(error, this.path));
          else if (bytesRead === 0 || filled + bytesRead === length) resolve(buffer.subarray(0, filled + bytesRead));
          else readRest(buffer, filled + bytesRead);
          if (--this.#runningReads === 0) this.#readsEnded?.resolve();
        });
        this.#runningReads++;
      };
      try {
        readRest(into ?? Buffer.allocUnsafe(length), 0);
      } catch (error) {
        reject(toDiskError(error, this.path));
      }
    });
  }

  readNow(offset: number, length: number, into?: Buffer): Uint8Array {
    const buffer = into === undefined ? Buffer.allocUnsafe(length) : partOf(into, 0, length);
    try {
      return partOf(buffer, 0, readFullySync(this.#handle.fd, offset, buffer));
    } catch (error) {
      throw toDiskError(error, this.path);
    }
  }

  write(offset: number, buffers: readonly Uint8Array[]): Promise<void> {
    return withDiskErrors(this.path, async () => {
      const total = buffers.reduce((sum, buffer) => sum + buffer.byteLength, 0);
      const { bytesWritten } = await this.#handle.writev(buffers as Uint8Array[], offset);
      if (bytesWritten < total) {
        const rest = Buffer.concat(buffers as Uint8Array[]).subarray(bytesWritten);
        await this.#writeRest(offset + bytesWritten, rest);
      }
    });
  }

  async #writeRest(offset: number, rest: Uint8Array): Promise<void> {
    for (let done = 0; done < rest.byteLength;) {
      const { bytesWritten } = await this.#handle.write(rest, done, rest.byteLength - done, offset + done);
      if (bytesWritten === 0) throw new DiskError('ENOSPC', `${this.path}: no space left on device`);
      done += bytesWritten;
    }
  }

  async writeDurably(offset: number, buffers: readonly Uint8Array[]): Promise<void> {
    if (SYNC_WRITE_FLAGS === undefined) {
      await this.write(offset, buffers);
      return this.sync();
    }
    this.#syncWriteHandle ??= await withDiskErrors(this.path, () => fs.open(this.path, SYNC_WRITE_FLAGS));
    const { fd } = this.#syncWriteHandle;
    const bytesWritten = await this.#writeAt(fd, offset, buffers);
    const total = buffers.reduce((sum, buffer) => sum + buffer.byteLength, 0);
    if (bytesWritten === total) return;
    await this.write(offset + bytesWritten, [Buffer.concat(buffers as Uint8Array[]).subarray(bytesWritten)]);
    return this.sync();
  }

  /** Uses the callback API of node:fs, which is much cheaper than the promise API. This runs for every group commit. */
  #writeAt(fd: number, offset: number, buffers: readonly Uint8Array[]): Promise<number> {
    return new Promise((resolve, reject) => {
      writev(fd, buffers as Uint8Array[], offset, (error, bytesWritten) => {
        if (error === null) resolve(bytesWritten);
        else reject(toDiskError(error, this.path));
      });
    });
  }

  sync(): Promise<void> {
    return withDiskErrors(this.path, () => this.#handle.datasync());
  }

  truncate(size: number): Promise<void> {
    return withDiskErrors(this.path, () => this.#handle.truncate(size));
  }

  /** Node has no fallocate, so this writes zeros. The blocks then exist, and later writes change no metadata. */
  allocate(size: number): Promise<void> {
    return withDiskErrors(this.path, async () => {
      const chunk = Buffer.alloc(1 << 20);
      for (let at = (await this.#handle.stat()).size; at < size;) {
        const length = Math.min(chunk.byteLength, size - at);
        const { bytesWritten } = await this.#handle.write(chunk, 0, length, at);
        if (bytesWritten === 0) throw new DiskError('ENOSPC', `${this.path}: no space left on device`);
        at += bytesWritten;
        if (at < size && at % PREALLOCATED_BYTES_PER_SYNC === 0) await this.#handle.datasync();
      }
      await this.#handle.sync();
    });
  }

  close(): Promise<void> {
    return withDiskErrors(this.path, async () => {
      await this.#syncWriteHandle?.close();
      while (this.#runningReads > 0) {
        await (this.#readsEnded ??= withResolvers()).promise;
        this.#readsEnded = undefined;
      }
      await this.#handle.close();
    });
  }
}

/** Writes with O_DIRECT, and falls back to ordinary writes once a direct write fails or a write is not sequential. */
class DirectIoFile extends RealFile {
  #direct: DirectIoWriter | undefined;

  constructor(path: string, handle: fs.FileHandle, direct: DirectIoWriter) {
    super(path, handle);
    this.#direct = direct;
  }

  override async write(offset: number, buffers: readonly Uint8Array[]): Promise<void> {
    let at = offset;
    for (const bytes of buffers) {
      const taken = this.#direct?.end === at ? await this.#direct.append(bytes) : 0;
      if (taken < bytes.length) {
        await this.#endDirectIo();
        await super.write(at + taken, [bytes.subarray(taken)]);
      }
      at += bytes.length;
    }
  }

  override async sync(): Promise<void> {
    await this.#writeStaged(this.#direct);
    return super.sync();
  }

  override async close(): Promise<void> {
    try {
      await this.#endDirectIo();
    } finally {
      await super.close();
    }
  }

  async #writeStaged(direct: DirectIoWriter | undefined): Promise<void> {
    if (direct === undefined) return;
    await direct.writePages();
    const { at, bytes } = direct.unwrittenTail;
    if (bytes.length > 0) await super.write(at, [bytes]);
  }

  async #endDirectIo(): Promise<void> {
    const direct = this.#direct;
    this.#direct = undefined;
    try {
      await this.#writeStaged(direct);
    } finally {
      await withDiskErrors(this.path, async () => direct?.close());
    }
  }
}

/** Windows (EPERM, EISDIR) and some network file systems (EINVAL, ENOTSUP) cannot sync a directory. NTFS journals its entries itself. */
const NO_DIRECTORY_SYNC: ReadonlySet<string> = new Set(['EPERM', 'EISDIR', 'EINVAL', 'ENOTSUP']);

async function syncDirectory(path: string): Promise<void> {
  let handle: fs.FileHandle | undefined;
  try {
    handle = await fs.open(path, 'r');
    await handle.sync();
  } catch (error) {
    if (!NO_DIRECTORY_SYNC.has(systemCodeOf(error))) throw error;
  } finally {
    await handle?.close();
  }
}

async function fileSystemBytes(path: string, blocks: 'bavail' | 'blocks'): Promise<number> {
  const stats = await withDiskErrors(path, () => fs.statfs(path));
  return stats[blocks] * stats.bsize;
}

export const realDisk: Disk = {
  open: (path, options) =>
    withDiskErrors(path, async () => {
      if (options.create) await (await fs.open(path, 'a', 0o640)).close();
      const handle = await fs.open(path, options.isReadOnly === true ? 'r' : 'r+');
      const direct = options.isStreamed === true ? await DirectIoWriter.open(path) : undefined;
      return direct === undefined ? new RealFile(path, handle) : new DirectIoFile(path, handle, direct);
    }),

  borrow: (path, fd) => new RealFile(path, { fd, close: () => Promise.resolve() } as fs.FileHandle),

  readFile: (path) =>
    withDiskErrors(path, async () => {
      try {
        return await fs.readFile(path);
      } catch (error) {
        if (codeOf(error) === 'ENOENT') return undefined;
        throw error;
      }
    }),

  readRangeNow: readRangeSync,

  replaceFile: (path, contents) =>
    withDiskErrors(path, async () => {
      const aside = `${path}.new`;
      const handle = await fs.open(aside, 'w', 0o600);
      try {
        await handle.writeFile(contents);
        await handle.sync();
      } finally {
        await handle.close();
      }
      await renameFile(aside, path);
      await syncDirectory(dirname(path));
    }),

  list: (directory) => withDiskErrors(directory, async () => (await fs.readdir(directory)).sort()),
  makeDirectory: (path, options) =>
    withDiskErrors(path, async () => {
      await makeDirectory(path);
      if (options?.isPrivate === true) await makePrivate(path);
    }),
  rename: (from, to) => withDiskErrors(from, () => renameFile(from, to)),
  link: (from, to) => withDiskErrors(to, () => fs.link(from, to)),
  remove: (path) => withDiskErrors(path, () => removeFile(path)),
  syncDirectory: (path) => withDiskErrors(path, () => syncDirectory(path)),
  lock: (path) => lockFile(path),
  freeBytes: (path) => fileSystemBytes(path, 'bavail'),
  totalBytes: (path) => fileSystemBytes(path, 'blocks'),
  identityOf: (path) =>
    withDiskErrors(path, async () => {
      const { ino, birthtimeNs } = await fs.stat(path, { bigint: true });
      return { inode: String(ino), createdNs: birthtimeNs === 0n ? undefined : String(birthtimeNs) };
    }),
};
