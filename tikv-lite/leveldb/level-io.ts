/**
 * Everything that the engine does outside of its own memory: its file access, and its calls of the native LevelDB. Tests
 * replace both to inject errors, delays and crashes.
 */

import type { Disk } from '../../base/index.ts';

export interface LevelIo {
  readonly disk: Pick<
    Disk,
    'open' | 'readFile' | 'readRangeNow' | 'replaceFile' | 'list' | 'makeDirectory' | 'link' | 'remove'
  >;
  /**
   * Moves the contents of the write-ahead log (WAL) into SSTables, and starts a new MANIFEST. Rejects with DiskError. The
   * default is that of `database.ts`.
   */
  readonly openDatabase?: ((options: DatabaseOptions) => Promise<Database>) | undefined;
}

export interface DatabaseOptions {
  readonly directory: string;
  readonly isNew: boolean;
  readonly writeBufferBytes: number;
}

/** An open LevelDB. It has no reads, because the engine reads the files itself. */
export interface Database {
  newBatch(): DatabaseBatch;
  /** Flushes LevelDB's memtable, and compacts the range with both of its ends. It also resolves if that has failed. */
  compactRange(start: Buffer, end: Buffer): Promise<void>;
  close(): Promise<void>;
}

/** An atomic write. It copies keys and values at once, so the caller may reuse their buffers. */
export interface DatabaseBatch {
  put(key: Buffer, value: Buffer): void;
  delete(key: Buffer): void;
  /** Resolves when the operating system has the batch, or with `sync` the disk. After a rejection, it may be in the WAL. */
  write(options: { readonly sync: boolean }): Promise<void>;
}
