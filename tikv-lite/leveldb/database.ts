/** The `Database` on classic-level, and the translation of its errors. */

import type { ClassicLevel } from 'classic-level';
import { DiskError, loadInstalled } from '../../base/index.ts';
import type { Database, DatabaseBatch, DatabaseOptions } from './level-io.ts';

type NativeDatabase = ClassicLevel<Buffer, Buffer>;

/**
 * `put` and `del` spend a third of their time on options and encodings before they call `_put` and `_del`. These do not
 * increment `length`, and a batch of length 0 is not written.
 */
type ChainedBatch = ReturnType<NativeDatabase['batch']> & {
  _put(key: Buffer, value: Buffer): void;
  _del(key: Buffer): void;
};

/** LevelDB lets a table overlap ten times this size in the next level, all of which its compaction rewrites. */
const MAX_FILE_BYTES = 4 << 20;
/** LevelDB reads tables only to compact them, so it needs no block cache, and few open files. */
const MAX_OPEN_FILES = 74;

export function toDiskError(error: unknown, directory: string): DiskError {
  if (error instanceof DiskError) return error;
  // `instanceof Error` would be false for the native module's errors inside Jest's VM context.
  const cause = (error as Error | undefined)?.cause ?? error;
  const { message = String(cause), code } = (cause ?? {}) as Partial<NodeJS.ErrnoException>;
  if (code === 'LEVEL_LOCKED') return new DiskError('ELOCKED', `${directory} is in use by another process: ${message}`);
  const isFull = /no space left|quota exceeded|file too large/i.test(message);
  return new DiskError(isFull ? 'ENOSPC' : 'EIO', message.includes(directory) ? message : `${directory}: ${message}`);
}

/** Returns whether LevelDB has refused to open its files. It has then held its lock, so no other process is using them. */
export function isCorruption(error: unknown): boolean {
  return error instanceof DiskError && error.message.includes('Corruption: ');
}

/** Loads the native module lazily, because in-memory stores do not need it. */
async function importClassicLevel(): Promise<typeof import('classic-level')> {
  try {
    return await import('classic-level');
  } catch (cause) {
    // An application's bundler may have copied the module without its binary, or jsdom may lack a global that it needs.
    const installed = loadInstalled<typeof import('classic-level')>('classic-level');
    if (installed !== undefined) return installed;
    const remedy =
      'Install shoal with its optional dependencies, and keep it installed next to a bundle that contains it';
    throw new Error(`a data directory needs the native package classic-level, which failed to load. ${remedy}.`, {
      cause,
    });
  }
}

/** A chained batch costs a third less than an array of operations, which abstract-level clones one by one. */
class NativeBatch implements DatabaseBatch {
  readonly #batch: ChainedBatch;
  #isEmpty = true;

  constructor(database: NativeDatabase) {
    this.#batch = database.batch() as unknown as ChainedBatch;
  }

  put(key: Buffer, value: Buffer): void {
    if (this.#isEmpty) this.#batch.put(key, value);
    else this.#batch._put(key, value);
    this.#isEmpty = false;
  }

  delete(key: Buffer): void {
    if (this.#isEmpty) this.#batch.del(key);
    else this.#batch._del(key);
    this.#isEmpty = false;
  }

  write(options: { readonly sync: boolean }): Promise<void> {
    return this.#batch.write(options);
  }
}

export async function openDatabase({ directory, isNew, writeBufferBytes }: DatabaseOptions): Promise<Database> {
  const { ClassicLevel } = await importClassicLevel();
  const database: NativeDatabase = new ClassicLevel(directory, { keyEncoding: 'buffer', valueEncoding: 'buffer' });
  try {
    await database.open({
      createIfMissing: isNew,
      cacheSize: 0,
      maxOpenFiles: MAX_OPEN_FILES,
      writeBufferSize: writeBufferBytes,
      maxFileSize: MAX_FILE_BYTES,
    });
  } catch (error) {
    throw toDiskError(error, directory);
  }
  return {
    newBatch: () => new NativeBatch(database),
    compactRange: (start, end) => database.compactRange(start, end),
    close: () => database.close(),
  };
}
