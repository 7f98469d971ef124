/**
 * Verifies the checksums of the SSTable blocks that LevelDB reads. classic-level offers neither `verify_checksums` nor
 * `paranoid_checks`, so the engine calls this after each read and before it returns the result.
 *
 * Compactions do not verify checksums either, and cannot be intercepted, so they could copy corrupt data into new
 * tables. Every table is therefore held open, and is verified in full after a compaction has removed it. Until that
 * check ends, reads also verify the blocks of the removed table.
 */

import {
  type Disk,
  DiskError,
  type DiskFile,
  openFilesLimit,
  type TimerHandle,
  type Timers,
} from '../../../base/index.ts';
import { DamagedTableError } from '../sstable/sstable.ts';
import type { ListedTable } from '../sstable/table-list.ts';
import { bloomHash } from './block-map.ts';
import { HeldTable, type MapBudget } from './held-table.ts';
import { type Level, type ScannedKeys, type VisitBlocks, visitKeyBlocks, visitScannedBlocks } from './read-blocks.ts';

export interface ReadVerifierOptions {
  readonly directory: string;
  readonly disk: Pick<Disk, 'list' | 'open' | 'readFile'>;
  readonly timers: Timers;
  /** Returns LevelDB's tables by level, or undefined while it is not open. */
  readonly levels: () => readonly (readonly ListedTable[])[] | undefined;
  /** Reports damage in a table that a compaction has read. Reads throw DamagedTableError instead. */
  readonly onDamage: (error: DamagedTableError) => void;
  readonly onWarning: ((message: string) => void) | undefined;
  readonly mapBytes: number | undefined;
}

/** This covers about 4 GB of tables with dense maps. */
const MAP_BYTES = 128 << 20;
const REFRESH_MS = 1000;
/** LevelDB's list takes longer to build the more tables there are, so it is requested less often. */
const REFRESH_MS_PER_TABLE = 1;
/** After so many refreshes without a read, a write or a new table, the timer stops. */
const QUIET_REFRESHES = 30;
/** Tables may take an eighth of the process's file descriptors. */
const FILES_PER_TABLE = 8;
const ASSUMED_FILES_LIMIT = 10_240;

type Span = Parameters<VisitBlocks>;

export class ReadVerifier {
  readonly #options: ReadVerifierOptions;
  readonly #budget: MapBudget;
  readonly #held = new Map<string, HeldTable>();
  /** Files that were opened before LevelDB, which may start a compaction as soon as it is open. */
  readonly #openedEarly = new Map<string, DiskFile>();
  #levels: readonly Level[] = [];
  #maxTables = 0;
  #refreshed: Promise<void> = Promise.resolve();
  #timer: TimerHandle | undefined;
  #quietRefreshes = 0;
  #hasWarned = false;

  constructor(options: ReadVerifierOptions) {
    this.#options = options;
    this.#budget = { bytes: options.mapBytes ?? MAP_BYTES };
  }

  /** Call this before LevelDB is opened, and `refresh` right afterwards. */
  async prepare(): Promise<void> {
    const { disk, directory } = this.#options;
    this.#maxTables = Math.floor(((await openFilesLimit(disk)) ?? ASSUMED_FILES_LIMIT) / FILES_PER_TABLE);
    const names = (await disk.list(directory).catch(ignoreDiskError)) ?? [];
    for (const name of names.filter((each) => each.endsWith('.ldb')).slice(0, this.#maxTables)) {
      const file = await this.#open(name);
      if (file !== undefined) this.#openedEarly.set(name, file);
    }
  }

  /** Throws DamagedTableError, as do `verifyKeys` and `verifyScan`. `value` is what LevelDB has returned. */
  verifyKey(key: Uint8Array, value: Uint8Array | undefined): void {
    for (const [table, first, end] of this.#lookUp(key, value)) table.verifyNow(first, end);
  }

  /** Reads the data blocks in the thread pool, for slow disks. */
  async verifyKeys(keys: readonly Uint8Array[], values: readonly (Uint8Array | undefined)[]): Promise<void> {
    const spans = keys.flatMap((key, at) => this.#lookUp(key, values[at]));
    for (const [table, first, end] of spans) await table.verify(first, end, { isSlow: true });
  }

  async verifyScan(keys: ScannedKeys, returnedBytes: number, disk: { readonly isSlow: boolean }): Promise<void> {
    this.noteActivity();
    const spans: Span[] = [];
    for (const level of this.#levels) visitScannedBlocks(level, keys, (...span) => spans.push(span));
    for (const [table] of spans) table.verifyIndex('scan');
    for (const [table, first, end] of dueOf(spans, returnedBytes)) await table.verify(first, end, disk);
  }

  /** Both writes and reads can make LevelDB start a compaction. */
  noteActivity(): void {
    this.#quietRefreshes = 0;
    if (this.#timer === undefined) this.#refreshLater();
  }

  /** Resolves when all current tables are held, and the inputs of all finished compactions are verified. */
  refresh(): Promise<void> {
    const update = (): Promise<void> => this.#update(this.#options.levels());
    this.#refreshed = this.#refreshed.then(update, update);
    return this.#refreshed;
  }

  /** Call this after LevelDB was closed: a last compaction may have finished meanwhile. */
  async close(): Promise<void> {
    const { disk, directory } = this.#options;
    await this.#refreshed;
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#levels = [];
    const remaining = new Set(await disk.list(directory).catch(ignoreDiskError));
    for (const table of this.#held.values()) {
      if (!remaining.has(table.name)) await this.#verifyInput(table);
      await table.close();
    }
    this.#held.clear();
    await this.#closeUnlisted();
  }

  /** Returns the data blocks that may hold the key, and verifies what has led LevelDB to them. */
  #lookUp(key: Uint8Array, value: Uint8Array | undefined): readonly Span[] {
    this.noteActivity();
    const spans: Span[] = [];
    const visit: VisitBlocks = (...span) => spans.push(span);
    const hash = bloomHash(key);
    for (const level of this.#levels) visitKeyBlocks(level, key, hash, visit);
    // A damaged index or filter can only hide an entry. Nothing was hidden if the only candidate has a value.
    if (value === undefined || spans.length > 1)
      for (const [table, first] of spans) table.verifyLookup(first, value === undefined ? 'miss' : 'hit');
    return spans.length === 0 ? spans : dueOf(spans, value?.length ?? 0);
  }

  #refreshLater(): void {
    const timer = this.#options.timers.after(Math.max(REFRESH_MS, this.#held.size * REFRESH_MS_PER_TABLE), () => {
      void this.refresh().then(() => {
        if (this.#timer !== timer) return;
        this.#timer = undefined;
        if (++this.#quietRefreshes < QUIET_REFRESHES) this.#refreshLater();
      });
    });
    this.#timer = timer;
  }

  async #update(listed: readonly (readonly ListedTable[])[] | undefined): Promise<void> {
    if (listed === undefined) return;
    for (const table of this.#held.values()) table.forgetVerified();
    const tables = listed.flat();
    for (const table of tables) if (!this.#held.has(table.name)) await this.#hold(table);
    await this.#closeUnlisted();
    const names = new Set(tables.map(({ name }) => name));
    const current = listed
      .map((level) => level.flatMap(({ name }) => this.#held.get(name) ?? []))
      .filter((level) => level.length > 0);
    const inputs = this.#levels
      .map((level) => level.filter(({ name }) => !names.has(name)))
      .filter((level) => level.length > 0);
    this.#levels = [...current, ...inputs];
    for (const table of inputs.flat()) await this.#verifyInput(table);
    this.#levels = current;
    for (const table of inputs.flat()) {
      this.#held.delete(table.name);
      await table.close();
    }
  }

  async #hold({ name, sizeBytes }: ListedTable): Promise<void> {
    const file = this.#openedEarly.get(name) ?? (await this.#open(name));
    if (file === undefined) return;
    this.#openedEarly.delete(name);
    this.#held.set(name, new HeldTable(name, file, sizeBytes, this.#budget));
    this.#quietRefreshes = 0;
  }

  /** Returns undefined if the table is gone or cannot be opened now. The next refresh tries again. */
  async #open(name: string): Promise<DiskFile | undefined> {
    const { disk, directory } = this.#options;
    try {
      if (this.#held.size < this.#maxTables) return await disk.open(`${directory}/${name}`, READ_ONLY);
      this.#warn(name, `${this.#maxTables} tables are open already; raise the limit on open files`);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      if (error.code !== 'ENOENT') this.#warn(name, error.message);
    }
    return undefined;
  }

  #warn(name: string, reason: string): void {
    if (this.#hasWarned) return;
    this.#hasWarned = true;
    const path = `${this.#options.directory}/${name}`;
    this.#options.onWarning?.(
      `failed to open ${path} (${reason}); reads do not verify its checksums until a retry succeeds`,
    );
  }

  async #verifyInput(table: HeldTable): Promise<void> {
    try {
      await table.verifyAll(this.#options.timers);
    } catch (error) {
      if (error instanceof DamagedTableError) this.#options.onDamage(error);
      else if (error instanceof DiskError) this.#options.onDamage(new DamagedTableError(error.message, table.name));
      else throw error;
    }
  }

  async #closeUnlisted(): Promise<void> {
    for (const file of this.#openedEarly.values()) await file.close().catch(ignoreDiskError);
    this.#openedEarly.clear();
  }
}

function dueOf(spans: readonly Span[], returnedBytes: number): readonly Span[] {
  const due: Span[] = [];
  for (const [table, first, end] of spans)
    table.visitDue(first, end, returnedBytes, (from, to) => due.push([table, from, to]));
  return due;
}

const READ_ONLY = { create: false, isReadOnly: true } as const;

function ignoreDiskError(error: unknown): undefined {
  if (!(error instanceof DiskError)) throw error;
  return undefined;
}
