/**
 * The file DAMAGED lists the SSTables in which damage was found. A compaction copies damaged entries into new tables with valid
 * checksums, so without this file the damage could be invisible after a restart.
 */

import { type Disk, DiskError } from '../../../base/index.ts';
import { damageOf } from '../sstable/sstable.ts';

export type MarkerDisk = Pick<Disk, 'readFile' | 'replaceFile' | 'remove'>;

const MARKER = 'DAMAGED';

export function damageMessage(directory: string, table: string, problem: string): string {
  return `${directory}/${table} is damaged: ${problem}. Restore this store from another replica or a backup`;
}

export function writeDamageMarker(disk: MarkerDisk, directory: string, tables: Iterable<string>): Promise<void> {
  return disk.replaceFile(`${directory}/${MARKER}`, Buffer.from(`${[...tables].join('\n')}\n`));
}

/** Rejects with DiskError EIO unless every listed table still exists and is sound again. In that case the marker is removed. */
export async function requireNoDamage(disk: MarkerDisk, directory: string): Promise<void> {
  const marker = await disk.readFile(`${directory}/${MARKER}`);
  if (marker === undefined) return;
  for (const name of Buffer.from(marker).toString().split('\n').filter(Boolean)) {
    const table = await disk.readFile(`${directory}/${name}`);
    const problem = table === undefined ? 'a compaction has copied its entries into other tables' : findDamage(table);
    if (problem !== undefined) throw new DiskError('EIO', damageMessage(directory, name, problem));
  }
  await disk.remove(`${directory}/${MARKER}`);
}

function findDamage(table: Uint8Array): string | undefined {
  const steps = damageOf(table);
  for (let step = steps.next(); ; step = steps.next()) if (step.done === true) return step.value;
}
