/**
 * The file DAMAGED lists the SSTables in which damage was found. A compaction copies damaged entries into new tables with valid
 * checksums, so without this file the damage could be invisible after a restart.
 */

import { type Disk, DiskError } from '../../../base/index.ts';
import { damageOf } from '../sstable/sstable.ts';

export type MarkerDisk = Pick<Disk, 'readFile' | 'replaceFile' | 'remove'>;

const MARKER = 'DAMAGED';

/** What an operator can do about any damaged file of a store. */
export const DAMAGE_REMEDY =
  'Put the intact file back if you have it. Otherwise, start a store of a cluster with an empty data directory, ' +
  'and restore a single server from a backup';

export function damageMessage(directory: string, name: string, problem: string): string {
  return `${directory}/${name} is damaged: ${problem}. ${DAMAGE_REMEDY}`;
}

export function writeDamageMarker(disk: MarkerDisk, directory: string, tables: Iterable<string>): Promise<void> {
  return disk.replaceFile(`${directory}/${MARKER}`, Buffer.from(`${[...tables].join('\n')}\n`));
}

/** Rejects with DiskError EIO unless every listed table still exists and is sound again. */
export async function requireNoDamage(disk: Pick<Disk, 'readFile'>, directory: string): Promise<void> {
  const marker = await disk.readFile(`${directory}/${MARKER}`);
  if (marker === undefined) return;
  for (const name of Buffer.from(marker).toString().split('\n').filter(Boolean)) {
    const table = await disk.readFile(`${directory}/${name}`);
    const problem = table === undefined ? 'a compaction has copied its entries into other tables' : findDamage(table);
    if (problem !== undefined) throw new DiskError('EIO', damageMessage(directory, name, problem));
  }
}

/** Removes the marker if its tables are sound again. Rejects as `requireNoDamage`. */
export async function clearDamageMarker(disk: MarkerDisk, directory: string): Promise<void> {
  await requireNoDamage(disk, directory);
  await disk.remove(`${directory}/${MARKER}`);
}

/** Returns a description of the first corruption in a table, or undefined. */
export function findDamage(table: Uint8Array): string | undefined {
  const steps = damageOf(table);
  for (let step = steps.next(); ; step = steps.next()) if (step.done === true) return step.value;
}
