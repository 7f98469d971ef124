/** Where backups lie: names and bytes, so that a directory and an object store can both be one. */

import { ExpectedError } from '../base/index.ts';

/** What a person can do something about; the message says what. */
export class BackupError extends ExpectedError {
  override readonly name = 'BackupError';
}

export interface TargetReader {
  readonly bytes: number;
  /** Shorter only at the end. Given a buffer, the answer is a part of it. */
  read(at: number, length: number, into?: Buffer): Promise<Buffer>;
  close(): Promise<void>;
}

/** A file that is not there until it is whole. */
export interface TargetWriter {
  /** The bytes are the caller's again when it resolves. */
  append(bytes: Uint8Array): Promise<void>;
  /** From now on it has its name, and outlives a power cut. */
  commit(): Promise<void>;
  /** Leaves nothing behind. */
  abandon(): Promise<void>;
}

/** Names are relative, with `/` between their parts. Every call may reject with BackupError. */
export interface BackupTarget {
  /** As users name it: local:///backup. */
  readonly url: string;
  /** Parts of names directly below a folder, in their order; none where there is no such folder. */
  list(folder: string): Promise<readonly string[]>;
  /** A small file as a whole; undefined where there is none. */
  get(name: string): Promise<Buffer | undefined>;
  /** Replaces a small file as a whole, durably. */
  put(name: string, contents: Uint8Array): Promise<void>;
  /** Undefined where there is none. */
  open(name: string): Promise<TargetReader | undefined>;
  create(name: string): Promise<TargetWriter>;
  /** Makes `bytes` those of a growing file from `at` on, durably. What lies before is there already. */
  extend(name: string, at: number, bytes: readonly Uint8Array[]): Promise<void>;
  /** A file, or a folder with all that is in it. */
  remove(name: string): Promise<void>;
  /** Only one process writes copies at a time; BackupError names the other one. */
  lock(): Promise<{ release(): Promise<void> }>;
}
