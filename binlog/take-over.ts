/**
 * Lets a lagging binlog node catch up after garbage collection has removed the MVCC versions that it still needs. All
 * binlog nodes write identical files, so the node copies the missing events from another node. It copies up to a recent
 * timestamp, and generates the events after that itself.
 */

import { composeTs, DiskError, pause, type Ts, withResource } from '../base/index.ts';
import { sqlErrors } from '../engine/index.ts';
import {
  type BinaryLog,
  binlogSettingsKey,
  decodeBinlogSettings,
  type LogFile,
  type LogPosition,
} from '../sql/index.ts';
import type { Storage } from '../tikv-lite/index.ts';
import { readCheckpoint, secondsOf, writeCheckpoint } from './files/checkpoint.ts';
import type { LogFilesOptions } from './files/log-files.ts';
import { logName, logNumber } from './files/log-names.ts';
import { stateAtPosition } from './files/lost-checkpoint.ts';
import { setFilesAside } from './files/rebuilt-files.ts';
import { ignoreDamage } from './format/event-reader.ts';
import { EVENT, isGtidEvent, MAGIC } from './format/event-types.ts';
import { LogCopy } from './log-copy.ts';

const POLL_MS = 50;

/** The other binlog nodes of the cluster. */
export interface PeerBinlogNodes {
  /** A client that uses any reachable node. */
  readonly log: Pick<BinaryLog, 'files' | 'dump'>;
  /** Returns whether another node is running, or may return before GC removes the history that it needs. */
  areExpected(): Promise<boolean>;
}

export interface LocalBinlog extends Omit<LogFilesOptions, 'clusterClock'> {
  readonly storage: Storage;
  /** True if the local files have lost events, so that the copy cannot continue them. */
  readonly isIncomplete?: boolean;
}

/**
 * Copies the missing files and writes a checkpoint, after which they can be opened. Rejects with SqlError if no other
 * node has the binlog.
 */
export async function copyLogFromPeer(own: LocalBinlog, others: PeerBinlogNodes['log']): Promise<void> {
  const { disk, directory, storage, start, startTs, settings } = own;
  const files = await others.files(own.name);
  if (files.some(({ name }) => logNumber(name, own.name) === undefined))
    throw sqlErrors.binlogLoggingImpossible(`the other binlog node does not offer ${own.name}`);
  // Copy up to a second boundary, because later transactions then need no dependency state from these files. The
  // previous boundary may precede the start of the log.
  const second = secondsOf(await storage.currentTs()) + 1;
  while (secondsOf(await storage.currentTs()) < second) await pause(own.timers, POLL_MS);
  const ts = (composeTs(second * 1000, 0) - 1n) as Ts;
  const from = await firstMissingPosition(own, files);
  const copy = copyInto(own, second);
  await others.dump({ ...from, gtids: undefined, waits: false, checksum: 'CRC32', heartbeatMs: 0 }, copy);
  await copy.flush();
  const { file, position } = copy.writtenPosition;
  const end = { file: logNumber(file) ?? 0, position };
  const set = await storage.snapshot(ts).get(binlogSettingsKey);
  await writeCheckpoint(disk, directory, {
    ...(await stateAtPosition(own, end, start.uuid)),
    startTs,
    ts,
    settings: set === undefined ? settings : decodeBinlogSettings(set),
  });
}

/**
 * Returns the position of the local checkpoint if the other nodes can continue from it. Otherwise, removes the local
 * files and returns the start of their binlog.
 */
async function firstMissingPosition(own: LocalBinlog, files: readonly LogFile[]): Promise<LogPosition> {
  const { disk, directory, startTs, isIncomplete = false } = own;
  const checkpoint = await readCheckpoint(disk, directory).catch(ignoreDamage);
  const file = checkpoint && files.find(({ name }) => logNumber(name, own.name) === checkpoint.file);
  if (!isIncomplete && checkpoint?.startTs === startTs && file !== undefined && file.bytes >= checkpoint.position)
    return { file: file.name, position: checkpoint.position };
  // A longer copy differs from theirs, and may be the right one.
  if (checkpoint?.startTs === startTs && file !== undefined && file.bytes < checkpoint.position)
    await setFilesAside(own);
  else await disk.remove(directory);
  await disk.makeDirectory(directory);
  return { file: files[0]?.name ?? logName(1, own.name), position: MAGIC.length };
}

/** Returns a dump client that copies events up to the first transaction of `endSecond`. */
function copyInto({ disk, directory, name: log, reserveBytes = 0 }: LocalBinlog, endSecond: number): LogCopy {
  return new LogCopy({
    name: log,
    isEnd: (event) => {
      const type = event[4];
      return (isGtidEvent(type ?? 0) || type === EVENT.rotate) && event.readUInt32LE(0) >= endSecond;
    },
    write: async (name, position, bytes) => {
      if (reserveBytes > 0 && (await disk.freeBytes(directory)) < reserveBytes)
        throw new DiskError('ENOSPC', `${directory}: not enough disk space to copy the binlog from another node`);
      const file = await disk.open(`${directory}/${name}`, { create: true });
      await withResource(file, () => file.writeDurably(position, bytes));
    },
  });
}
