/** The `OutsideFiles` implementation on node:fs. */

import { constants, promises as fs, open as openDescriptor } from 'node:fs';
import { Socket } from 'node:net';
import { getSystemErrorMap, promisify } from 'node:util';
import {
  type NewFile,
  type OutsideFile,
  OutsideFileError,
  type OutsideFiles,
  type RandomAccessFile,
  type SourceFile,
} from '../outside-files.ts';

const CHUNK_BYTES = 256 * 1024;
/** The file mode that MySQL 8.0 uses for INTO OUTFILE. */
const NEW_FILE_MODE = 0o640;

/** The strerror() texts that differ from Node's. All others differ only in the case of the first letter. */
const REASONS: Readonly<Record<string, string>> = {
  EEXIST: 'File exists',
  EIO: 'Input/output error',
  EISDIR: 'Is a directory',
  ELOOP: 'Too many levels of symbolic links',
  ENAMETOOLONG: 'File name too long',
};

function reasonOf(errno: number): string {
  const [code = '', words = `unknown error ${-errno}`] = getSystemErrorMap().get(errno) ?? [];
  return REASONS[code] ?? `${words.charAt(0).toUpperCase()}${words.slice(1)}`;
}

async function translate<T>(action: () => Promise<T>): Promise<T> {
  try {
    return await action();
  } catch (error) {
    const { errno } = error as NodeJS.ErrnoException;
    if (errno === undefined) throw error;
    throw new OutsideFileError(Math.abs(errno), reasonOf(errno));
  }
}

const READ = constants.O_RDONLY | (constants.O_NOFOLLOW ?? 0);

class RegularFile implements SourceFile {
  readonly #file: fs.FileHandle;

  constructor(file: fs.FileHandle) {
    this.#file = file;
  }

  async next(): Promise<Uint8Array | undefined> {
    const { bytesRead, buffer } = await translate(() =>
      this.#file.read(Buffer.allocUnsafe(CHUNK_BYTES), 0, CHUNK_BYTES),
    );
    return bytesRead === 0 ? undefined : buffer.subarray(0, bytesRead);
  }

  close(): Promise<void> {
    return translate(() => this.#file.close());
  }
}

async function openRandomAccess(path: string): Promise<RandomAccessFile> {
  const file = await fs.open(path, READ);
  return {
    sizeBytes: (await file.stat()).size,
    read: (offset, length) =>
      translate(async () => {
        const { bytesRead, buffer } = await file.read(Buffer.allocUnsafeSlow(length), 0, length, offset);
        return buffer.subarray(0, bytesRead);
      }),
    close: () => translate(() => file.close()),
  };
}

/**
 * Reads a named pipe through a socket. A pipe can stay empty indefinitely, and a file read would block a thread of the
 * pool for that long.
 */
class Pipe implements SourceFile {
  readonly #socket: Socket;
  readonly #pieces: AsyncIterator<Uint8Array>;

  constructor(fd: number) {
    this.#socket = new Socket({ fd, readable: true, writable: false });
    this.#pieces = this.#socket[Symbol.asyncIterator]();
  }

  static async open(path: string): Promise<Pipe> {
    return new Pipe(await promisify(openDescriptor)(path, READ | constants.O_NONBLOCK));
  }

  async next(): Promise<Uint8Array | undefined> {
    const piece = await translate(() => this.#pieces.next());
    return piece.done === true ? undefined : piece.value;
  }

  async close(): Promise<void> {
    this.#socket.destroy();
  }
}

class RealNewFile implements NewFile {
  readonly #file: fs.FileHandle;

  constructor(file: fs.FileHandle) {
    this.#file = file;
  }

  append(bytes: Uint8Array): Promise<void> {
    return translate(() => this.#file.appendFile(bytes));
  }

  close(): Promise<void> {
    return translate(() => this.#file.close());
  }
}

async function describe(path: string): Promise<OutsideFile> {
  const stats = await fs.stat(path);
  const kind = stats.isFile() ? 'regular' : stats.isFIFO() ? 'pipe' : 'other';
  return { kind, sizeBytes: stats.size };
}

export const realOutsideFiles: OutsideFiles = {
  realPath: (path) => translate(() => fs.realpath(path)),
  describe: (path) => translate(() => describe(path)),
  open: (path) =>
    translate(async () => {
      const { kind } = await describe(path);
      return kind === 'pipe' ? Pipe.open(path) : new RegularFile(await fs.open(path, READ));
    }),
  openRandomAccess: (path) => translate(() => openRandomAccess(path)),
  create: (path) => translate(async () => new RealNewFile(await fs.open(path, 'wx', NEW_FILE_MODE))),
};
