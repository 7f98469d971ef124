/**
 * Access to the server's file system for INTO OUTFILE, LOAD DATA without LOCAL, and LOAD_FILE(). secure_file_priv can
 * restrict it to one directory. The check applies to the real path, after symbolic links are resolved.
 */

import { basename, dirname, join, resolve, sep } from 'node:path';
import {
  OutsideFileError,
  type OutsideFiles,
  type RandomAccessFile,
  reportIfBug,
  type SourceFile,
  type WritableOutputFile,
} from '../../../base/index.ts';
import { type FileContents, type SqlError, sqlErrors } from '../../../engine/index.ts';
import type { StatementAccess } from '../../statement/statement-access.ts';

type FileErrorMapper = (path: string, cause: OutsideFileError) => SqlError;

async function mapFileError<T>(path: string, refusal: FileErrorMapper, work: Promise<T>): Promise<T> {
  try {
    return await work;
  } catch (error) {
    throw error instanceof OutsideFileError ? refusal(path, error) : error;
  }
}

export class ServerFiles {
  readonly #files: OutsideFiles;
  readonly #allowedDirectory: string;
  readonly #dataDirectory: string;

  /**
   * `folder` is a real path that ends with a separator, or '' for no restriction. Relative names are resolved against
   * `dataDirectory`.
   */
  constructor(files: OutsideFiles, folder: string, dataDirectory: string) {
    this.#files = files;
    this.#allowedDirectory = folder;
    this.#dataDirectory = dataDirectory;
  }

  /** Opens a file for sequential reading. Throws 1290, 13, 1085 or 29. Reads may throw error 2. */
  async open(name: string): Promise<SourceFile> {
    const path = await this.#requireAllowedPath(name);
    const { kind } = await mapFileError(path, sqlErrors.cannotGetStat, this.#files.describe(path));
    if (kind === 'other') throw sqlErrors.textFileNotReadable(path);
    const file = await mapFileError(path, sqlErrors.fileNotFound, this.#files.open(path));
    return {
      next: () => mapFileError(path, sqlErrors.cannotReadFile, file.next()),
      close: () => file.close(),
    };
  }

  /** Opens a file for random access. Throws like `open`, and also rejects pipes. */
  async openRandomAccess(name: string): Promise<RandomAccessFile> {
    const path = await this.#requireAllowedPath(name);
    const { kind } = await mapFileError(path, sqlErrors.cannotGetStat, this.#files.describe(path));
    if (kind !== 'regular') throw sqlErrors.textFileNotReadable(path);
    const file = await mapFileError(path, sqlErrors.fileNotFound, this.#files.openRandomAccess(path));
    return {
      sizeBytes: file.sizeBytes,
      read: (offset, length) => mapFileError(path, sqlErrors.cannotReadFile, file.read(offset, length)),
      close: () => file.close(),
    };
  }

  /** Returns the names in a directory, or undefined if the path is something else. Throws 1290 or 13. */
  async list(name: string): Promise<readonly string[] | undefined> {
    const path = await this.#requireAllowedPath(name);
    return mapFileError(path, sqlErrors.cannotGetStat, this.#files.list(path));
  }

  /** Returns the path for a new file. Throws 1290 if it is not allowed, and 1086 if it exists. */
  async pathForNewFile(name: string): Promise<string> {
    const path = await this.#requireAllowedPath(name);
    try {
      await this.#files.describe(path);
    } catch (error) {
      reportIfBug(error);
      return path;
    }
    throw sqlErrors.fileExists(name);
  }

  /** `path` must come from `pathForNewFile`. Throws error 1, and writes may throw error 3. */
  async create(path: string): Promise<WritableOutputFile> {
    const file = await mapFileError(path, sqlErrors.cannotCreateFile, this.#files.create(path));
    return {
      append: (bytes) => mapFileError(path, sqlErrors.cannotWriteFile, file.append(bytes)),
      close: () => mapFileError(path, sqlErrors.cannotWriteFile, file.close()),
    };
  }

  /** Whether a directory is inside the folder, or will be once it and its missing parents are created. */
  async containsDirectory(name: string): Promise<boolean> {
    if (this.#allowedDirectory === '') return true;
    // The system resolves `..` after following links, and `resolve` before.
    if (name.split(/[\\/]/).includes('..')) return false;
    for (let path = resolve(name); ; path = dirname(path)) {
      const real = await this.#files.realPath(path).catch(reportIfBug);
      if (real !== undefined) return `${real}${sep}`.startsWith(this.#allowedDirectory);
      if (path === dirname(path)) return false;
    }
  }

  /** Reads a whole file. Throws 1085 if it is not a regular file. */
  async load(name: string, maxBytes: number): Promise<FileContents> {
    const path = await this.#resolveAllowedPath(name);
    if (path === undefined) return null;
    try {
      const { kind, sizeBytes } = await this.#files.describe(path);
      if (kind !== 'regular') throw sqlErrors.textFileNotReadable(name);
      if (sizeBytes > maxBytes) return 'too long';
      return await this.#readContents(path, sizeBytes);
    } catch (error) {
      if (error instanceof OutsideFileError) return null;
      throw error;
    }
  }

  /** Reads at most `sizeBytes`, even if the file has grown. */
  async #readContents(path: string, sizeBytes: number): Promise<Uint8Array> {
    const file = await this.#files.open(path);
    const pieces: Uint8Array[] = [];
    try {
      let bytes = 0;
      for (let piece = await file.next(); piece !== undefined && bytes < sizeBytes; piece = await file.next()) {
        pieces.push(piece);
        bytes += piece.byteLength;
      }
    } finally {
      await file.close();
    }
    return Buffer.concat(pieces).subarray(0, sizeBytes);
  }

  async #requireAllowedPath(name: string): Promise<string> {
    const path = await this.#resolveAllowedPath(name);
    if (path === undefined) throw pathNotAllowedError();
    return path;
  }

  /** Resolves a name to a real path. Returns undefined if that is outside the allowed directory. */
  async #resolveAllowedPath(name: string): Promise<string | undefined> {
    // For the operating system and for MySQL, a name ends at the first NUL.
    const [visible = ''] = name.split('\0', 1);
    const path = resolve(this.#dataDirectory, visible);
    const real = await this.#realPath(path);
    if (this.#allowedDirectory === '') return real ?? path;
    return real !== undefined && `${real}${sep}`.startsWith(this.#allowedDirectory) ? real : undefined;
  }

  /** For a file that does not exist yet, resolves its directory instead. */
  async #realPath(path: string): Promise<string | undefined> {
    try {
      return await this.#files.realPath(path);
    } catch (error) {
      reportIfBug(error);
      const folder = await this.#files.realPath(dirname(path)).catch(reportIfBug);
      return folder && join(folder, basename(path));
    }
  }
}

/** Throws 1290 if file access is disabled. */
export function requireServerFiles({ files }: { readonly files?: ServerFiles | undefined }): ServerFiles {
  if (files === undefined) throw pathNotAllowedError();
  return files;
}

/** Implements LOAD_FILE(), which returns NULL without an error if access is not allowed. */
export async function loadFile(
  { files }: { readonly files?: ServerFiles | undefined },
  access: StatementAccess,
  name: string,
  maxBytes: number,
): Promise<FileContents> {
  return files === undefined || !access.hasGlobalPrivilege('FILE') ? null : files.load(name, maxBytes);
}

function pathNotAllowedError(): SqlError {
  return sqlErrors.optionPreventsStatement('--secure-file-priv');
}
