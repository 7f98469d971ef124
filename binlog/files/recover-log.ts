/**
 * Recovers the existing binlog files at startup. They are used only if they belong to the current binlog, which is
 * identified by the `BinlogStart` record in the store. RESET BINARY LOGS, for example, replaces that record.
 *
 * Lost or damaged events are regenerated from the store. Nothing is truncated before it is known that the store still
 * has their history.
 */

import { composeTs, ExpectedError, type Ts } from '../../base/index.ts';
import { binlogBeginTs } from '../../sql/index.ts';
import { DamagedLog } from '../format/event-reader.ts';
import { type Checkpoint, readCheckpoint } from './checkpoint.ts';
import { removeConfirmation } from './confirmation.ts';
import { findCorruption, findEventNear } from './corruption-scan.ts';
import { type FileDamage, type ListedFile, listFiles, truncateToCheckpoint } from './listed-files.ts';
import { findCheckpoint } from './lost-checkpoint.ts';
import { keepRetiredEvents, type RetiredLog } from './retired-events.ts';

export interface RecoveredLog {
  readonly checkpoint: Checkpoint;
  /** There is at least one file. */
  readonly files: ListedFile[];
}

export interface RecoverOptions extends RetiredLog {
  /** Returns whether the store still has every change after `ts`, so that the binlog can be regenerated from there. */
  readonly reaches?: ((ts: Ts) => Promise<boolean>) | undefined;
}

/** The files have lost events that the store can no longer regenerate. They were left unchanged. */
export class IncompleteLog extends ExpectedError {
  override readonly name = 'IncompleteLog';
  /** Names the file and what is wrong with it. */
  readonly problem: string;

  constructor(problem: string, directory: string) {
    super(
      `${problem}, and garbage collection has removed the history from which the binlog could be regenerated. Nothing ` +
        `was changed. Put the intact file back if you have it. To do without old files, remove them and binlog.index. ` +
        `Otherwise, move ${directory} away, start again, and run RESET MASTER unless another binlog node has the files`,
    );
    this.problem = problem;
  }
}

/**
 * The amount of the current file, and of the older ones, that is verified before the binlog opens. The rest is verified in
 * the background.
 */
export const MAX_VERIFIED_BYTES = 16 << 20;

/**
 * Returns the recovered files and their checkpoint, or undefined if the binlog must be created from scratch. Rejects
 * with IncompleteLog.
 */
export async function recoverLog(options: RecoverOptions): Promise<RecoveredLog | undefined> {
  const { disk, directory, startTs } = options;
  let checkpoint: Checkpoint | undefined;
  try {
    checkpoint = await readCheckpoint(disk, directory);
  } catch (error) {
    if (!(error instanceof DamagedLog)) throw error;
    return regenerateDamagedLog(options, { error, file: Number.POSITIVE_INFINITY });
  }
  if (checkpoint === undefined) {
    const found = await findCheckpoint(options);
    if (found !== undefined && (await options.reaches?.(found.ts)) === false)
      throw new IncompleteLog(`${directory}/checkpoint.json is missing`, directory);
    return found && resumeAt(options, found);
  }
  if (checkpoint.startTs !== startTs) return undefined;
  const { files, damage } = await listFiles(options, checkpoint);
  if (damage !== undefined) return regenerateDamagedLog(options, damage);
  const newest = await newestCheckpoint(options, checkpoint);
  const intact = await checkpointBeforeCorruption(options, files, newest);
  return resumeAt(options, await keepRetiredEvents(options, intact));
}

async function resumeAt(options: RecoverOptions, checkpoint: Checkpoint): Promise<RecoveredLog> {
  const { files, damage } = await listFiles(options, checkpoint);
  if (damage !== undefined) throw new IncompleteLog(damage.error.message, options.directory);
  await truncateToCheckpoint(options, checkpoint);
  return { checkpoint, files };
}

async function regenerateDamagedLog(
  options: RecoverOptions,
  { error, file }: FileDamage,
): Promise<RecoveredLog | undefined> {
  const checkpoint = await findCheckpoint(options, file);
  if ((await options.reaches?.(checkpoint?.ts ?? binlogBeginTs(options.start))) === false)
    throw new IncompleteLog(error.message, options.directory);
  options.logger.error({ err: error }, 'the binlog is damaged; regenerating it from the last intact position');
  await removeConfirmation(options);
  return checkpoint && resumeAt(options, checkpoint);
}

/** A checkpoint that is older than the store's history may be an old copy. The events after it must then be kept. */
async function newestCheckpoint(options: RecoverOptions, saved: Checkpoint): Promise<Checkpoint> {
  if ((await options.reaches?.(saved.ts)) !== false) return saved;
  const found = await findCheckpoint({ ...options, settings: saved.settings });
  return found !== undefined && found.ts > saved.ts ? found : saved;
}

/**
 * Verifies the checksums of the newest files. Returns a checkpoint before the first wrong one if the store can
 * regenerate the events from there. Otherwise the files are kept, and readers get an error at that event.
 */
async function checkpointBeforeCorruption(
  options: RecoverOptions,
  files: readonly ListedFile[],
  checkpoint: Checkpoint,
): Promise<Checkpoint> {
  const { logger, reaches } = options;
  let resumed = checkpoint;
  let olderBytes = 0;
  for (const file of files.toReversed()) {
    const isLast = file === files.at(-1);
    if (!isLast) olderBytes += file.end;
    if (olderBytes > MAX_VERIFIED_BYTES) break;
    const err = await findCorruption(options, file, await firstVerifiedPosition(options, file));
    if (err === undefined) continue;
    const found = await findCheckpoint(options, file.number);
    if (found !== undefined && (await reaches?.(found.ts)) === true) {
      logger.error({ err }, 'the binlog is damaged; regenerating it from the last intact position');
      await removeConfirmation(options);
      resumed = found;
    } else if (isLast) logger.error({ err }, 'the binlog is damaged; the affected events cannot be served');
  }
  return resumed;
}

/** Returns undefined for the whole file, which is worth the wait if it is small or all of it could be regenerated. */
async function firstVerifiedPosition(options: RecoverOptions, file: ListedFile): Promise<number | undefined> {
  if (file.end <= MAX_VERIFIED_BYTES || (await options.reaches?.(composeTs(file.seconds * 1000, 0))) === true)
    return undefined;
  return findEventNear(options, file, file.end - MAX_VERIFIED_BYTES);
}
