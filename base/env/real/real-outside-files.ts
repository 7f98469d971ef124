/** The `OutsideFiles` implementation on node:fs. */

import { constants, promises as fs, open as openDescriptor } from 'node:fs';
import { Socket } from 'node:net';
import { constants as system } from 'node:os';
import { getSystemErrorMap, promisify } from 'node:util';
import {
  type ExternalFileInfo,
  OutsideFileError,
  type OutsideFiles,
  type RandomAccessFile,
  type SourceFile,
  type WritableOutputFile,
} from '../outside-files.ts';

const CHUNK_BYTES = 256 * 1024;
/** The file mode that MySQL 8.0 uses for INTO OUTFILE. */
const NEW_FILE_MODE = 0o640;

/** The strerror() texts that differ from Node's. All others differ only in the case of the first letter. */
const ERRNO_MESSAGES: Readonly<Record<string, string>> = {
  EEXIST: 'File exists',
  EIO: 'Input/output error',
  EISDIR: 'Is a directory',
  ELOOP: 'Too many levels of symbolic links',
  ENAMETOOLONG: 'File name too long',
};

function reasonOf(errno: number): string {
  const [code = '', words = `unknown error ${-errno}`] = getSystemErrorMap().get(errno) ?? [];
  return ERRNO_MESSAGES[code] ?? `${words.charAt(0).toUpperCase()}${words.slice(1)}`;
}

async function withFileErrors<T>(action: () => Promise<T>): Promise<T> {
  try {
    return await action();
  } catch (error) {
    const { errno, code = '' } = error as NodeJS.ErrnoException;
    if (errno === undefined) throw error;
    // On Windows, libuv has numbers of its own.
    throw new OutsideFileError(Reflect.get(system.errno, code) ?? Math.abs(errno), reasonOf(errno));
  }
}

const READ_OPEN_FLAGS = constants.O_RDONLY | (constants.O_NOFOLLOW ?? 0);

async function openRegular(path: string): Promise<SourceFile> {
  const file = await fs.open(path, READ_OPEN_FLAGS);
  return {
    next: async () => {
      const { bytesRead, buffer } = await withFileErrors(() =>
        file.read(Buffer.allocUnsafe(CHUNK_BYTES), 0, CHUNK_BYTES),
      );
      return bytesRead === 0 ? undefined : buffer.subarray(0, bytesRead);
    },
    close: () => withFileErrors(() => file.close()),
  };
}

async function openRandomAccess(path: string): Promise<RandomAccessFile> {
  const file = await fs.open(path, READ_OPEN_FLAGS);
  return {
    sizeBytes: (await file.stat()).size,
    read: (offset, length) =>
      withFileErrors(async () => {
        const { bytesRead, buffer } = await file.read(Buffer.allocUnsafeSlow(length), 0, length, offset);
        return buffer.subarray(0, bytesRead);
      }),
    close: () => withFileErrors(() => file.close()),
  };
}

/**
 * Reads a named pipe through a socket. A pipe can stay empty indefinitely, and a file read would block a thread of the
 * pool for that long.
 */
async function openPipe(path: string): Promise<SourceFile> {
  const fd = await promisify(openDescriptor)(path, READ_OPEN_FLAGS | constants.O_NONBLOCK);
  const socket = new Socket({ fd, readable: true, writable: false });
  const chunks: AsyncIterator<Uint8Array, undefined> = socket[Symbol.asyncIterator]();
  return {
    next: async () => (await withFileErrors(() => chunks.next())).value,
    close: async () => void socket.destroy(),
  };
}

async function create(path: string): Promise<WritableOutputFile> {
  const file = await fs.open(path, 'wx', NEW_FILE_MODE);
  return {
    append: (bytes) => withFileErrors(() => file.appendFile(bytes)),
    close: () => withFileErrors(() => file.close()),
  };
}

async function statFile(path: string): Promise<ExternalFileInfo> {
  const stats = await fs.stat(path);
  const kind = stats.isFile() ? 'regular' : stats.isFIFO() ? 'pipe' : 'other';
  return { kind, sizeBytes: stats.size };
}

export const realOutsideFiles: OutsideFiles = {
  realPath: (path) => withFileErrors(() => fs.realpath(path)),
  describe: (path) => withFileErrors(() => statFile(path)),
  list: (path) => withFileErrors(async () => ((await fs.stat(path)).isDirectory() ? fs.readdir(path) : undefined)),
  open: (path) =>
    withFileErrors(async () => {
      const { kind } = await statFile(path);
      return kind === 'pipe' ? openPipe(path) : openRegular(path);
    }),
  openRandomAccess: (path) => withFileErrors(() => openRandomAccess(path)),
  create: (path) => withFileErrors(() => create(path)),
};
