/**
 * Recovers the existing binlog files at startup. They are used only if they belong to the current binlog, which is
 * identified by the `BinlogStart` record in the store. RESET BINARY LOGS, for example, replaces that record.
 */

import type { Logger, Ts } from '../../base/index.ts';
import { DamagedLog } from '../format/event-reader.ts';
import { type Checkpoint, readCheckpoint } from './checkpoint.ts';
import { findDamage } from './corruption-scan.ts';
import { type ListedFile, truncateToCheckpoint } from './listed-files.ts';
import { findCheckpoint, type LostLog } from './lost-checkpoint.ts';

export interface RecoveredLog {
  readonly checkpoint: Checkpoint;
  /** There is at least one file. */
  readonly files: ListedFile[];
}

export interface RecoverOptions extends LostLog {
  readonly logger: Logger;
  /** Returns whether the store still has every change after `ts`. */
  readonly reaches?: ((ts: Ts) => Promise<boolean>) | undefined;
}

/**
 * Returns the recovered files and their checkpoint, or undefined if the binlog must be created from scratch. Corruption
 * is logged, and the intact files before it are kept.
 */
export async function recoverLog(options: RecoverOptions): Promise<RecoveredLog | undefined> {
  const { disk, directory, startTs, logger } = options;
  try {
    const checkpoint = await readCheckpoint(disk, directory);
    if (checkpoint !== undefined && checkpoint.startTs !== startTs) return undefined;
    if (checkpoint !== undefined)
      return await withoutDamage({ checkpoint, files: await truncateToCheckpoint(options, checkpoint) }, options);
  } catch (error) {
    if (!(error instanceof DamagedLog)) throw error;
    logger.error({ err: error }, 'the binlog is damaged; regenerating it from the last intact position');
  }
  const checkpoint = await findCheckpoint(options);
  return checkpoint && { checkpoint, files: await truncateToCheckpoint(options, checkpoint) };
}

/** Checks the last file for corruption, and regenerates the damaged part if the store still has its history. */
async function withoutDamage(kept: RecoveredLog, options: RecoverOptions): Promise<RecoveredLog> {
  const { logger, reaches } = options;
  const damage = await findDamage(options, kept.files.at(-1) as ListedFile);
  if (damage === undefined) return kept;
  const checkpoint = await findCheckpoint(options);
  if (checkpoint !== undefined && (await reaches?.(checkpoint.ts)) === true) {
    logger.error({ err: damage }, 'the binlog is damaged; regenerating the end of the last file');
    return { checkpoint, files: await truncateToCheckpoint(options, checkpoint) };
  }
  logger.error({ err: damage }, 'the binlog is damaged; the affected events cannot be served');
  return kept;
}
