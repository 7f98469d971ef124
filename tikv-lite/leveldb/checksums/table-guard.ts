/**
 * Combines all checksum verification of LevelDB's SSTables: the checks after each read and compaction, the periodic
 * scrub, and the marker file that records any corruption found.
 */

import { type Disk, DiskError, type Timers } from '../../../base/index.ts';
import { DamagedTableError } from '../sstable/sstable.ts';
import { levelsIn } from '../sstable/table-list.ts';
import { clearDamageMarker, damageMessage, type MarkerDisk, writeDamageMarker } from './damage-marker.ts';
import { ReadVerifier } from './read-verifier.ts';
import { TableChecks } from './table-checks.ts';

export interface TableGuardOptions {
  readonly directory: string;
  readonly timers: Timers;
  readonly disk: Pick<Disk, 'list' | 'open' | 'makeDirectory'> & MarkerDisk;
  /** The memory for dense copies of the tables' indexes and Bloom filters. Default 128 MB. */
  readonly blockMapBytes?: number;
  readonly onWarning?: (message: string) => void;
}

export interface GuardedEngine {
  /** Returns LevelDB's property `sstables`, or undefined while it is not open. */
  listing(): string | undefined;
  /** Is called for the first damage that is found. */
  damaged(error: DiskError): void;
}

export class TableGuard {
  readonly reads: ReadVerifier;
  readonly scrub: TableChecks;
  readonly #options: TableGuardOptions;
  readonly #engine: GuardedEngine;
  readonly #damagedTables = new Set<string>();
  #damage: DiskError | undefined;
  #recorded: Promise<void> = Promise.resolve();

  constructor(options: TableGuardOptions, engine: GuardedEngine) {
    this.#options = options;
    this.#engine = engine;
    const { directory, disk, timers, onWarning, blockMapBytes: mapBytes } = options;
    const levels = (): ReturnType<typeof levelsIn> | undefined => {
      const listing = engine.listing();
      return listing === undefined ? undefined : levelsIn(listing);
    };
    const onDamage = (error: DamagedTableError): void => void this.explain(error);
    const tables = (): readonly string[] | undefined => levels()?.flatMap((level) => level.map(({ name }) => name));
    this.reads = new ReadVerifier({ directory, disk, timers, levels, onDamage, onWarning, mapBytes });
    this.scrub = new TableChecks({ directory, disk, timers, tables, onDamage });
  }

  /** Call this before LevelDB is opened. Rejects with DiskError EIO if damage was found in an earlier run. */
  async prepare(): Promise<void> {
    await clearDamageMarker(this.#options.disk, this.#options.directory);
    await this.reads.prepare();
  }

  /** Throws DiskError EIO once any damage was found, because a compaction may have spread it to sound tables. */
  requireSound(): void {
    if (this.#damage !== undefined) throw this.#damage;
  }

  /** Returns what a read that failed with `error` should throw. Damage is recorded and reported. */
  explain(error: unknown): unknown {
    const { directory, disk, onWarning } = this.#options;
    const { code, message } = error as { readonly code?: string; readonly message?: string };
    // LevelDB notices some damage by itself, such as a block that cannot be uncompressed, but does not name the table.
    if (code === 'LEVEL_CORRUPTION') return this.#report(damageMessage(directory, '*.ldb', String(message)));
    if (!(error instanceof DamagedTableError)) return error;
    if (!this.#damagedTables.has(error.table)) {
      this.#damagedTables.add(error.table);
      this.#recorded = this.#recorded
        .then(() => writeDamageMarker(disk, directory, this.#damagedTables))
        .catch((failure: unknown) =>
          onWarning?.(`failed to record the damage (${failure}); do not restart this store`),
        );
    }
    return this.#report(damageMessage(directory, error.table, error.message));
  }

  /** Call this after LevelDB was closed. */
  async release(): Promise<void> {
    await this.reads.close();
    await this.#recorded;
  }

  #report(message: string): DiskError {
    if (this.#damage === undefined) {
      this.#damage = new DiskError('EIO', message);
      this.#engine.damaged(this.#damage);
    }
    return this.#damage;
  }
}
