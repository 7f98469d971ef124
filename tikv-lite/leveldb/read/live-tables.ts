/**
 * Follows LevelDB's MANIFEST, and keeps its SSTables open for reading.
 *
 * A compaction does not verify checksums, so it would copy damaged entries into tables with valid ones. Reads therefore
 * stay on its inputs until those have been verified in full, and only then move to its outputs.
 */

import { assert, type Disk, DiskError, type TimerHandle, type Timers } from '../../../base/index.ts';
import type { LevelSize } from '../../kv/kv-engine.ts';
import { levelSizes } from '../compaction-debt.ts';
import {
  levelsOf,
  type Manifest,
  type ManifestTable,
  ManifestTailer,
  type WrittenBytes,
} from '../recovery/manifest.ts';
import { DamagedTableError } from '../sstable/damage.ts';
import { forEachTable, OpenTables, type OpenTablesOptions } from './open-tables.ts';
import { type TableDisk, TableFiles } from './table-files.ts';
import type { Version } from './version.ts';

export interface LiveTablesOptions extends OpenTablesOptions {
  readonly directory: string;
  readonly disk: TableDisk & Pick<Disk, 'readFile'>;
  /** The number of tables that may be open at a time. */
  readonly descriptors: number;
  readonly timers: Timers;
  /** Called with each new version. It has all writes of the WAL files below `walNumber`. */
  readonly onVersion: (version: Version, walNumber: number) => void;
  /** Called when a refresh that nobody waits for has failed. */
  readonly onFailure: (error: unknown) => void;
}

/** The MANIFEST is polled often while compactions follow each other, and rarely after that. */
const BUSY_POLL_MS = 250;
const POLLS_BEFORE_IDLE = 120;
const IDLE_POLL_MS = 10_000;
/** Building a version takes time in proportion to its tables. */
const POLL_MS_PER_TABLE = 0.1;

export class LiveTables extends OpenTables {
  /** LevelDB's levels at the last look at the MANIFEST. The current version may be older. */
  levelSizes: readonly LevelSize[] = levelSizes([]);
  readonly #files: TableFiles;
  readonly #options: LiveTablesOptions;
  readonly #manifest: ManifestTailer;
  #current: Version;
  /** The state of the MANIFEST that the current version has. */
  #installedManifest: Manifest | undefined;
  #pollTimer: TimerHandle | undefined;
  #idlePolls = 0;
  #isClosed = false;

  constructor(options: LiveTablesOptions) {
    super(options);
    this.#options = options;
    this.#files = new TableFiles(options.disk, options.directory, options.descriptors);
    this.#manifest = new ManifestTailer(options.disk, options.directory);
    this.#current = this.newVersion([]);
  }

  get current(): Version {
    return this.#current;
  }

  get written(): Readonly<WrittenBytes> {
    return this.#installedManifest?.written ?? { flushedBytes: 0, compactedBytes: 0 };
  }

  /** See `TableFiles.removeStaleLinks`. */
  removeStaleLinks(): Promise<void> {
    return this.runSerially(() => this.#files.removeStaleLinks());
  }

  /** Moves to the tables that LevelDB has now. After DiskError or DamagedTableError, the current version stays valid. */
  refresh(): Promise<void> {
    return this.runSerially(() => this.#reloadManifest());
  }

  /** Starts polling, or polls often again, because LevelDB may be about to compact. */
  restartPolling(): void {
    this.#pollTimer?.cancel();
    this.#idlePolls = 0;
    this.#pollLater();
  }

  override close(): Promise<void> {
    this.#pollTimer?.cancel();
    this.#isClosed = true;
    return super.close();
  }

  #pollLater(): void {
    if (this.#isClosed) return;
    const busyMs = Math.max(BUSY_POLL_MS, POLL_MS_PER_TABLE * this.openSstables.size);
    const poll = this.#options.timers.after(this.#idlePolls++ < POLLS_BEFORE_IDLE ? busyMs : IDLE_POLL_MS, () => {
      void this.refresh()
        .catch(this.#options.onFailure)
        .then(() => this.#pollTimer === poll && this.#pollLater());
    });
    this.#pollTimer = poll;
  }

  async #reloadManifest(): Promise<void> {
    if (this.#isClosed) return;
    let manifest = await this.#manifest.read();
    if (manifest === this.#installedManifest) return;
    this.#idlePolls = 0;
    // A compaction may delete a table between the reading of the MANIFEST and the opening of the table.
    for (let missing = await this.#openAll(manifest); missing !== undefined; missing = await this.#openAll(manifest)) {
      const newer = await this.#manifest.read();
      if (newer === manifest) throw new DamagedTableError('the file is missing', missing.name);
      manifest = newer;
    }
    const flushedWal = this.#installedManifest?.walNumber ?? 0;
    assert(manifest.walNumber >= flushedWal, 'a new MANIFEST has the flushes of the one before it');
    this.levelSizes = levelSizes(manifest.tables);
    const levels = levelsOf(manifest.tables).map((level) => level.map(({ name }) => this.openSstables.get(name)!));
    const listed = new Set(levels.flat());
    const used = this.usedTables();
    const inputs = [
      ...this.#current.levels.flat(),
      ...[...this.openSstables.values()].filter((table) => !used.has(table)),
    ];
    await forEachTable(
      inputs.filter((table) => !listed.has(table)),
      (table) => table.verify(),
    );
    await this.divideCacheBudget([...listed]);
    const former = this.#current;
    this.#current = this.newVersion(levels);
    this.#installedManifest = manifest;
    this.#options.onVersion(this.#current, manifest.walNumber);
    former.release();
  }

  /** Returns a table whose file does not exist. */
  async #openAll({ tables }: Manifest): Promise<ManifestTable | undefined> {
    let missing: ManifestTable | undefined;
    const unopened = tables.filter(({ name }) => !this.openSstables.has(name));
    await forEachTable(unopened, async (table) => {
      try {
        await this.open(await this.#files.open(table.name), table);
      } catch (error) {
        if (error instanceof DiskError && error.code === 'ENOENT') missing ??= table;
        else throw error;
      }
    });
    return missing;
  }
}
