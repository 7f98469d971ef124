/** The real disk and the real LevelDB of one engine, with injected errors and delays, and a crash at any moment. */

import { readdirSync, statSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { DiskError, type DiskFile, type Random, realEnv } from '../../../../base/index.ts';
import { openDatabase } from '../../../../tikv-lite/leveldb/database.ts';
import type { Database, DatabaseOptions, LevelIo } from '../../../../tikv-lite/leveldb/level-io.ts';

export const FAULTS = [
  'open',
  'list',
  'size',
  'read',
  'link',
  'remove',
  'sync',
  /** A read of an SSTable returns a wrong bit, which is not in the file. */
  'wrong-bit',
  'open-database',
  'batch',
  /** A batch is written, and an error is reported all the same. */
  'after-batch',
  'compaction',
  /** A flush or a compaction does nothing and reports no error, as LevelDB's do on a full disk. */
  'silent-compaction',
] as const;

export type Fault = (typeof FAULTS)[number];

const INJECTED = 'an injected error';
const DELAYED_SHARE = 0.03;
const MAX_DELAY_MS = 8;

export function isInjected(error: unknown): boolean {
  return error instanceof DiskError && error.message.includes(INJECTED);
}

export class FaultyIo implements LevelIo {
  readonly #directory: string;
  readonly #random: Random;
  readonly #onFault: (fault: Fault) => void;
  /** For each armed fault, the number of calls that succeed before it. */
  readonly #armed = new Map<Fault, number>();
  /** A second wrong read of a file would rightly count as damage. */
  readonly #misreadPaths = new Set<string>();
  #syncedWalBytes = new Map<string, number>();
  #batchesBeforeCrash = Number.POSITIVE_INFINITY;
  #hasCrashed = false;

  constructor(directory: string, random: Random, onFault: (fault: Fault) => void) {
    this.#directory = directory;
    this.#random = random;
    this.#onFault = onFault;
  }

  readonly disk: LevelIo['disk'] = {
    open: async (path, options) => this.#faultyFile(await this.#call('open', () => realEnv.disk.open(path, options))),
    readFile: (path) => this.#call('open', () => realEnv.disk.readFile(path)),
    readRangeNow: (path, offset, into) => {
      this.#check('read');
      const length = realEnv.disk.readRangeNow(path, offset, into);
      this.#misread(path, into.subarray(0, length));
      return length;
    },
    replaceFile: (path, contents) => this.#call('open', () => realEnv.disk.replaceFile(path, contents)),
    list: (directory) => this.#call('list', () => realEnv.disk.list(directory)),
    makeDirectory: (path, options) => this.#call('open', () => realEnv.disk.makeDirectory(path, options)),
    link: (from, to) => this.#call('link', () => realEnv.disk.link!(from, to)),
    remove: (path) => this.#call('remove', () => realEnv.disk.remove(path)),
  };

  readonly openDatabase = async (options: DatabaseOptions): Promise<Database> => {
    const database = await this.#call('open-database', () => openDatabase(options));
    return {
      newBatch: () => {
        const batch = database.newBatch();
        return {
          put: (key, value) => batch.put(key, value),
          delete: (key) => batch.delete(key),
          write: async ({ sync }) => {
            if (this.#batchesBeforeCrash-- === 0) this.crash();
            await this.#call('batch', () => batch.write({ sync }));
            if (sync) this.#syncedWalBytes = this.#walSizes();
            await this.#call('after-batch', async () => {});
          },
        };
      },
      compactRange: (start, end) =>
        this.#call('compaction', async () => {
          if (!this.#isDue('silent-compaction')) await database.compactRange(start, end);
        }),
      close: () => database.close(),
    };
  };

  /** Makes one call fail, after `successes` calls of its kind. */
  arm(fault: Fault, successes: number): void {
    this.#armed.set(fault, successes);
  }

  disarm(): void {
    this.#armed.clear();
  }

  /** From now on, nothing reaches the files. Only closing works, and LevelDB then abandons its running compaction. */
  crash(): void {
    this.#hasCrashed = true;
  }

  crashAfterBatches(count: number): void {
    this.#batchesBeforeCrash = count;
  }

  /** Cuts the newest WAL somewhere in its unsynced part, as a power cut does. LevelDB must be closed. */
  loseUnsyncedWrites(): void {
    const [name, sizeBytes] = [...this.#walSizes()].at(-1)!;
    const syncedBytes = this.#syncedWalBytes.get(name) ?? 0;
    truncateSync(join(this.#directory, name), syncedBytes + this.#random.below(sizeBytes - syncedBytes + 1));
  }

  #walSizes(): Map<string, number> {
    const names = readdirSync(this.#directory).filter((name) => name.endsWith('.log'));
    const sizeOf = (name: string): number =>
      statSync(join(this.#directory, name), { throwIfNoEntry: false })?.size ?? 0;
    return new Map(names.sort().map((name) => [name, sizeOf(name)]));
  }

  #faultyFile(file: DiskFile): DiskFile {
    const { path } = file;
    const refuse = (): never => {
      throw new Error(`the engine has written to ${path}, which belongs to LevelDB`);
    };
    return {
      path,
      size: () => this.#call('size', () => file.size()),
      read: async (...range) => this.#misread(path, await this.#call('read', () => file.read(...range))),
      readNow: (...range) => {
        this.#check('read');
        return this.#misread(path, file.readNow(...range));
      },
      sync: () => this.#call('sync', () => file.sync()),
      truncate: (size) => this.#call('sync', () => file.truncate(size)),
      close: () => file.close(),
      write: refuse,
      writeDurably: refuse,
      allocate: refuse,
    };
  }

  #misread(path: string, bytes: Uint8Array): Uint8Array {
    const table = /\d+\.ldb/.exec(path)?.[0];
    if (table === undefined || bytes.length === 0 || this.#misreadPaths.has(table)) return bytes;
    if (!this.#isDue('wrong-bit')) return bytes;
    this.#misreadPaths.add(table);
    bytes[this.#random.below(bytes.length)]! ^= 1 << this.#random.below(8);
    return bytes;
  }

  async #call<T>(fault: Fault, call: () => Promise<T>): Promise<T> {
    if (this.#random.float() < DELAYED_SHARE) await sleep(this.#random.below(MAX_DELAY_MS));
    this.#check(fault);
    return call();
  }

  #check(fault: Fault): void {
    if (this.#hasCrashed || this.#isDue(fault))
      throw new DiskError(fault === 'batch' ? 'ENOSPC' : 'EIO', `${INJECTED} (${fault})`);
  }

  #isDue(fault: Fault): boolean {
    const successes = this.#armed.get(fault);
    if (successes === undefined) return false;
    if (successes > 0) {
      this.#armed.set(fault, successes - 1);
      return false;
    }
    this.#armed.delete(fault);
    this.#onFault(fault);
    return true;
  }
}
