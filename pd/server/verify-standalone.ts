/** Verifies the files of a standalone PD without changing them. */

import { type Disk, DiskError } from '../../base/index.ts';
import { type DurableState, isCorruptionError, readStandaloneState } from '../state/durable-state.ts';
import { readTsoUpperBound } from './local-oracle.ts';

/** The clock may have been set back between the creation of the cluster and its first timestamp. */
const CLOCK_TOLERANCE_MS = 24 * 3_600_000;

/**
 * Returns the stored state, or undefined if there is none. Rejects with DiskError EIO, which names the file and the
 * remedy, if the state or the bound of the timestamps is damaged.
 */
export async function verifyStandaloneDirectory(disk: Disk, directory: string): Promise<DurableState | undefined> {
  try {
    const state = await readStandaloneState(disk, `${directory}/cluster`);
    const boundMs = await readTsoUpperBound(disk, `${directory}/tso`);
    if (state?.bootstrapRegion !== undefined && boundMs <= Math.max(0, state.createdAtMs - CLOCK_TOLERANCE_MS))
      throw new DiskError('EIO', `${directory}/tso is missing or damaged, so timestamps could be issued twice`);
    return state;
  } catch (error) {
    if (!isCorruptionError(error)) throw error;
    throw new DiskError(
      'EIO',
      `${error.message}. Nothing was changed. Put the intact file back if you have it. Otherwise, check the clock and ` +
        `remove ${directory}: a single server then rebuilds it, without the settings of \`shoal ctl\``,
    );
  }
}
