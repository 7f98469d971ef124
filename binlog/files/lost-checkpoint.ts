/**
 * Reconstructs the binlog checkpoint (the position at which writing resumes) by reading the binlog files. This is
 * needed if the checkpoint file or already synced data was lost.
 *
 * The transactions of the last second found in the files are discarded and written again, because the files do not show
 * whether other transactions were committed in that second too.
 */

import type { Ts } from '../../base/index.ts';
import { GtidSet } from '../../engine/index.ts';
import { type BinlogSettings, type BinlogStart, binlogBeginTs } from '../../sql/index.ts';
import { ignoreDamage } from '../format/event-reader.ts';
import { type Checkpoint, secondsOf } from './checkpoint.ts';
import { fileNumbers, type ListedFile, type LogDirectory, readHead } from './listed-files.ts';
import { LogReader } from './log-reader.ts';
import { GtidSetBuilder, visitTransactions } from './logged-transactions.ts';

export interface LogWithoutCheckpoint extends LogDirectory {
  /** The record that starts the binlog, and its timestamp. Files that belong to another start record are removed. */
  readonly start: BinlogStart;
  readonly startTs: Ts;
  /** The settings in effect at `startTs`. They are ignored if a checkpoint exists. */
  readonly settings: BinlogSettings;
  /** Returns the settings in effect at a later time, if they are known. The files do not show them. */
  readonly settingsAt?: ((ts: Ts) => Promise<BinlogSettings | undefined>) | undefined;
}

/** Returns undefined if no file up to `lastFile` contains a transaction committed since the binlog started. */
export async function findCheckpoint(
  log: LogWithoutCheckpoint,
  lastFile = Number.POSITIVE_INFINITY,
): Promise<Checkpoint | undefined> {
  let found: Checkpoint | undefined;
  for (const number of (await fileNumbers(log)).toReversed()) {
    if (number > lastFile || number < log.start.firstFile) continue;
    const file = await readHead(log, number).catch(ignoreDamage);
    const last = file === undefined ? undefined : await findLastPosition(log, file);
    if (last === undefined) continue;
    // One commit may have many transactions in the binlog, and those may begin in an earlier file.
    if (found !== undefined && last.commitTs <= found.ts) break;
    found = last.checkpoint;
    if (found.sequence > 0) break;
  }
  if (found === undefined || found.ts < binlogBeginTs(log.start)) return undefined;
  return { ...found, settings: (await log.settingsAt?.(found.ts)) ?? found.settings };
}

interface LastPosition {
  readonly checkpoint: Checkpoint;
  /** The commit timestamp of the file's last transaction. */
  readonly commitTs: Ts;
}

/**
 * Returns a checkpoint just before the last second in which a transaction was committed, or undefined for a file
 * without transactions.
 */
async function findLastPosition(log: LogWithoutCheckpoint, file: ListedFile): Promise<LastPosition | undefined> {
  const { start, startTs, settings } = log;
  const executed = new GtidSetBuilder(file.previous);
  let [sequence, position, lastTs] = [0, file.head, 0n as Ts];
  let place: Pick<Checkpoint, 'ts' | 'position' | 'sequence'> | undefined;
  let gtidsBefore = file.previous;
  const reader = new LogReader({ ...log, endOf: () => file.end }, file.number, file.head);
  const visited = visitTransactions(reader, (transaction) => {
    const { commitTs, end } = transaction;
    if (secondsOf(commitTs) > secondsOf(lastTs)) {
      place = { ts: (commitTs - 1n) as Ts, position, sequence };
      gtidsBefore = executed.all;
    }
    executed.add(transaction);
    [sequence, position, lastTs] = [sequence + 1, end, commitTs];
    return true;
  });
  await visited.catch(ignoreDamage);
  if (place === undefined) return undefined;
  const checkpoint = { ...place, ...gtidStateOf(gtidsBefore, start.uuid), startTs, file: file.number, settings };
  return { checkpoint, commitTs: lastTs };
}

/** Returns the GTID state with which to continue after `executed`. */
function gtidStateOf(executed: GtidSet, uuid: string): Pick<Checkpoint, 'nextNumber' | 'foreign'> {
  const nextNumber = executed.lastTransactionNumber(uuid) + 1n;
  return { nextNumber, foreign: executed.minus(GtidSet.of(uuid, 1n, nextNumber - 1n)) };
}

/** Returns the state with which to continue at a position, which must be a transaction boundary. */
export async function stateAtPosition(
  log: LogDirectory,
  { file: number, position }: Pick<Checkpoint, 'file' | 'position'>,
  uuid: string,
): Promise<Pick<Checkpoint, 'file' | 'position' | 'sequence' | 'nextNumber' | 'foreign'>> {
  const { head, previous } = await readHead(log, number);
  const executed = new GtidSetBuilder(previous);
  let sequence = 0;
  const reader = new LogReader({ ...log, endOf: () => position }, number, head);
  await visitTransactions(reader, (transaction) => {
    executed.add(transaction);
    sequence++;
    return true;
  });
  return { file: number, position, sequence, ...gtidStateOf(executed.all, uuid) };
}
