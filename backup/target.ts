/**
 * The storage interface for backups. It deals only in named files of bytes, so that both a directory and an object
 * store can implement it.
 */

import { ExpectedError } from '../base/index.ts';

/** A failure that the operator can fix. The message says how. */
export class BackupError extends ExpectedError {
  override readonly name = 'BackupError';
}

/** A file is damaged, incomplete or archived, although the target itself works. */
export class UnreadableFileError extends BackupError {
  /** A handler for `catch` that rethrows any other error. */
  static ignore(error: unknown): undefined {
    if (!(error instanceof UnreadableFileError)) throw error;
  }
}

export interface TargetReader {
  readonly bytes: number;
  /** Returns fewer bytes only at the end of the file or before a hole. With `into`, the result is a view of that buffer. */
  read(at: number, length: number, into?: Buffer): Promise<Buffer>;
  /** Returns the offset of the first hole at or after `from`, or the size. Absent if the file cannot have holes. */
  storedUntil?(from: number): number;
  close(): Promise<void>;
}

/** Writes a file that becomes visible only when it is committed. */
export interface TargetWriter {
  /** The caller may reuse `bytes` once the promise resolves. */
  append(bytes: Uint8Array): Promise<void>;
  /** Makes the file visible under its name and durable. */
  commit(): Promise<void>;
  /** Discards the file. */
  abandon(): Promise<void>;
}

/** The holder loses the lock if it stalls. Both methods throw BackupError if another process has taken it over. */
export interface TargetLock {
  /** Renews the lock. Call it before acting on what was read from the target earlier. */
  confirm(): Promise<void>;
  release(): Promise<void>;
}

/** Names are relative paths separated by `/`. Every method may reject with BackupError. */
export interface BackupTarget {
  /** The URL to show to users, such as local:///backup. */
  readonly url: string;
  /** Returns the sorted names directly inside a folder, or none if the folder does not exist. */
  list(folder: string): Promise<readonly string[]>;
  /** Reads a whole small file. Returns undefined if it does not exist. */
  get(name: string): Promise<Buffer | undefined>;
  /** Replaces a small file atomically and durably. */
  put(name: string, contents: Uint8Array): Promise<void>;
  /** Like `put`, for a file that changes often. A bucket gets a new object each time. Only `getVersioned` reads it. */
  putVersioned(name: string, contents: Uint8Array): Promise<void>;
  /** Also reads a file that `put` wrote. */
  getVersioned(name: string): Promise<Buffer | undefined>;
  /** Returns undefined if the file does not exist. */
  open(name: string): Promise<TargetReader | undefined>;
  create(name: string): Promise<TargetWriter>;
  /**
   * Durably writes `bytes` at offset `at` of an appendable file, without replacing an object. Bytes that the file already
   * has at these offsets must be the same, and need not be written again.
   */
  append(name: string, at: number, bytes: readonly Uint8Array[]): Promise<void>;
  /** Removes a file, or a folder with its contents. */
  remove(name: string): Promise<void>;
  /** Removes files that `put` wrote, with fewer requests than `remove`. */
  removeFiles(names: readonly string[]): Promise<void>;
  /**
   * Locks the target, so that only one process writes backups at a time. Throws BackupError if another process holds
   * the lock.
   */
  lock(): Promise<TargetLock>;
}

/** A handler for `catch` that ignores BackupError, and rethrows any other error. */
export function ignoreBackupError(error: unknown): undefined {
  if (!(error instanceof BackupError)) throw error;
}
