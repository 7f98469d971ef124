/**
 * The file DAMAGED lists the SSTables in which damage was found. A compaction copies damaged entries into new tables with valid
 * checksums, so without this file the damage could be invisible after a restart.
 */

import { type Disk, DiskError, reportIfBug } from '../../../base/index.ts';
import type { DamagedTableError } from '../sstable/damage.ts';
import { findCorruption } from '../sstable/table-file.ts';

export type MarkerDisk = Pick<Disk, 'open' | 'readFile' | 'replaceFile' | 'remove'>;

const MARKER_FILE_NAME = 'DAMAGED';

/** What an operator can do about any damaged file of a store. */
export const DAMAGE_REMEDY =
  'Put the intact file back if you have it. Otherwise, start a store of a cluster with an empty data directory, ' +
  'and restore a single server from a backup';

export function damagedFileError(directory: string, name: string, problem: string): DiskError {
  return new DiskError('EIO', `${directory}/${name} is damaged: ${problem}. ${DAMAGE_REMEDY}`);
}

export class DamageMarker {
  readonly #disk: MarkerDisk;
  readonly #path: string;
  readonly #damagedSstables = new Set<string>();
  #markerWrite: Promise<void> = Promise.resolve();

  constructor(disk: MarkerDisk, directory: string) {
    this.#disk = disk;
    this.#path = `${directory}/${MARKER_FILE_NAME}`;
  }

  async clear(): Promise<void> {
    await this.#disk.remove(this.#path);
  }

  record({ table }: DamagedTableError, onWarning: ((message: string) => void) | undefined): void {
    if (this.#damagedSstables.has(table)) return;
    this.#damagedSstables.add(table);
    this.#markerWrite = this.#markerWrite
      .then(() => this.#disk.replaceFile(this.#path, Buffer.from(`${[...this.#damagedSstables].join('\n')}\n`)))
      .catch((failure: unknown) => onWarning?.(`failed to record the damage (${failure}); do not restart this store`));
  }

  untilWritten(): Promise<void> {
    return this.#markerWrite;
  }
}

/** Rejects with DiskError EIO unless every listed table still exists and is sound again. */
export async function requireNoDamage(disk: Pick<Disk, 'open' | 'readFile'>, directory: string): Promise<void> {
  const marker = await disk.readFile(`${directory}/${MARKER_FILE_NAME}`);
  if (marker === undefined) return;
  for (const name of Buffer.from(marker).toString().split('\n').filter(Boolean)) {
    await requireIntactSstable(disk, directory, name).catch((error: unknown) => {
      const isGone = error instanceof DiskError && error.code === 'ENOENT';
      throw isGone ? damagedFileError(directory, name, 'a compaction has copied its entries into other tables') : error;
    });
  }
}

/** Verifies every block of a table. Rejects with DiskError, which is EIO if the table is damaged. */
export async function requireIntactSstable(disk: Pick<Disk, 'open'>, directory: string, name: string): Promise<void> {
  const file = await disk.open(`${directory}/${name}`, { create: false, isReadOnly: true });
  try {
    const problem = await findCorruption(file, await file.size());
    if (problem !== undefined) throw damagedFileError(directory, name, problem);
  } finally {
    await file.close().catch(reportIfBug);
  }
}
