/**
 * Access to files that do not belong to the database and that SQL statements name, as LOAD DATA INFILE and SELECT …
 * INTO OUTFILE do. Paths are absolute.
 */

/** An operating system error with its errno and text, both of which appear in MySQL's error messages. */
export class OutsideFileError extends Error {
  override readonly name = 'OutsideFileError';
  readonly errno: number;
  /** The text that strerror() returns. */
  readonly reason: string;
  constructor(errno: number, reason: string) {
    super(reason);
    this.errno = errno;
    this.reason = reason;
  }
}

export interface ExternalFileInfo {
  readonly kind: 'regular' | 'pipe' | 'other';
  readonly sizeBytes: number;
}

/** A file that is read sequentially. */
export interface SourceFile {
  /** Returns the next chunk, or undefined at the end. */
  next(): Promise<Uint8Array | undefined>;
  /** May be called while `next` is waiting for data from a pipe. */
  close(): Promise<void>;
}

/** A regular file that is opened for random-access reads. */
export interface RandomAccessFile {
  readonly sizeBytes: number;
  /** Returns fewer bytes if the file has been truncated. */
  read(offset: number, length: number): Promise<Uint8Array>;
  close(): Promise<void>;
}

/** A new file that is written sequentially. */
export interface WritableOutputFile {
  append(bytes: Uint8Array): Promise<void>;
  close(): Promise<void>;
}

/** All methods reject with OutsideFileError on failure. */
export interface OutsideFiles {
  /** Resolves all symbolic links in a path. */
  realPath(path: string): Promise<string>;
  describe(path: string): Promise<ExternalFileInfo>;
  /** Returns the names in a directory, or undefined if the path is something else. */
  list(path: string): Promise<readonly string[] | undefined>;
  /** Refuses a symbolic link as the last path component, so that one cannot be swapped in after `realPath`. */
  open(path: string): Promise<SourceFile>;
  /** Like `open`, but for random access to a regular file. */
  openRandomAccess(path: string): Promise<RandomAccessFile>;
  /** Fails if the path already exists, even as a dangling symbolic link. */
  create(path: string): Promise<WritableOutputFile>;
}
