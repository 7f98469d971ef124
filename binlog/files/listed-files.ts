/** Lists the binlog files on disk at startup and truncates them to the last checkpoint. */

import { type Disk, DiskError, type Logger, type Timers, withResource } from '../../base/index.ts';
import { GtidSet } from '../../engine/index.ts';
import type { BinlogStart } from '../../sql/index.ts';
import { DamagedLog, readEvents } from '../format/event-reader.ts';
import { CHECKSUM_BYTES, EVENT, EVENT_FLAG, HEADER_BYTES, MAGIC } from '../format/event-types.ts';
import { listsTaggedGtid } from '../format/events.ts';
import type { Checkpoint } from './checkpoint.ts';
import { logName, logNumber, readIndex } from './log-names.ts';

/** The metadata of a binlog file that is available without reading its transactions. */
export interface ListedFile {
  readonly number: number;
  /** The creation time, in seconds since the Unix epoch. */
  readonly seconds: number;
  /** The GTIDs of all earlier files, including purged ones. */
  readonly previous: GtidSet;
  /** Whether the file may hold tagged GTID events. */
  readonly allowsTags: boolean;
  /** The position of the first transaction. */
  readonly head: number;
  /** The position after the last complete transaction. */
  end: number;
}

export interface LogDirectory {
  readonly disk: Disk;
  /** A directory that contains only this binlog. */
  readonly directory: string;
  readonly timers: Timers;
  readonly logger: Logger;
}

/** The size of the first read, which covers the first two events of most files. */
const HEAD_BYTES = 4096;
const ROTATE_TAIL_BYTES = 16;
/** The file offset of the flags of the first event. */
export const FILE_FLAGS_OFFSET = MAGIC.length + HEADER_BYTES - 2;

export function isDiskFull(error: unknown): boolean {
  return error instanceof DiskError && error.code === 'ENOSPC';
}

export async function fileNumbers({ disk, directory }: LogDirectory): Promise<readonly number[]> {
  const numbers = (await disk.list(directory)).map((name) => logNumber(name)).filter((number) => number !== undefined);
  return numbers.sort((left, right) => left - right);
}

/** A problem, and the number of the file that has it. */
export interface FileDamage {
  readonly error: DamagedLog;
  readonly file: number;
}

/**
 * Lists the files up to the checkpoint, without changing them. `damage` is the oldest file that should be there and is
 * missing, shortened or without a header. An older file that `binlog.index` does not name may have been purged.
 */
export async function listFiles(
  log: LogDirectory & { readonly start: BinlogStart },
  checkpoint: Checkpoint,
): Promise<{ readonly files: ListedFile[]; readonly damage: FileDamage | undefined }> {
  const { disk, directory, logger } = log;
  const present = new Set(await fileNumbers(log));
  const indexed = await readIndex(disk, directory);
  const files: ListedFile[] = [];
  let damage: FileDamage | undefined;
  const fileBefore = (next: number): number =>
    log.start.forks?.find(({ nextFile }) => nextFile === next)?.file ?? next - 1;
  for (let number = checkpoint.file, next = 0; ; next = number, number = fileBefore(next)) {
    const isRequired = number === checkpoint.file || indexed.has(number);
    if (!isRequired && !present.has(number)) break;
    try {
      if (!present.has(number)) throw new DamagedLog(`${directory}/${logName(number)} is missing`);
      files.push(await verifyFileComplete(log, number, next, checkpoint));
    } catch (error) {
      if (!(error instanceof DamagedLog)) throw error;
      if (!isRequired) {
        logger.error({ err: error }, 'a binlog file is damaged; it and all earlier files will not be served');
        break;
      }
      damage = { error, file: number };
    }
  }
  return { files: files.reverse(), damage };
}

/** Throws DamagedLog unless the file reaches the checkpoint or, if it is an older one, ends with its last event. */
async function verifyFileComplete(
  log: LogDirectory,
  number: number,
  next: number,
  last: Checkpoint,
): Promise<ListedFile> {
  const listed = await readHead(log, number);
  const path = `${log.directory}/${logName(number)}`;
  if (number === last.file) {
    if (listed.end < last.position) throw new DamagedLog(`${path} has ${listed.end} bytes, but had ${last.position}`);
    return { ...listed, end: last.position };
  }
  const file = await log.disk.open(path, { create: false });
  // The rotate event ends with the name of the next file and a checksum.
  const tail = await withResource(file, () =>
    file.read(Math.max(0, listed.end - ROTATE_TAIL_BYTES), ROTATE_TAIL_BYTES),
  );
  const nextName = Buffer.from(tail.subarray(0, -CHECKSUM_BYTES)).toString('latin1');
  if (!nextName.endsWith(logName(next, ''))) throw new DamagedLog(`${path} has lost its end`);
  return listed;
}

/** Removes everything after the checkpoint. `listFiles` must have found no damage. */
export async function truncateToCheckpoint(log: LogDirectory, { file, position }: Checkpoint): Promise<void> {
  const { disk, directory } = log;
  for (const number of (await fileNumbers(log)).toReversed()) {
    if (number <= file) break;
    await disk.remove(`${directory}/${logName(number)}`);
    // A file that came back after a power loss would make its removed or truncated predecessor look damaged.
    await disk.syncDirectory(directory);
  }
  await withResource(await disk.open(`${directory}/${logName(file)}`, { create: false }), async (last) => {
    await last.truncate(position);
    await last.write(FILE_FLAGS_OFFSET, [Uint8Array.of(EVENT_FLAG.inUse, 0)]);
  });
}

export async function readHead({ disk, directory }: LogDirectory, number: number): Promise<ListedFile> {
  return withResource(await disk.open(`${directory}/${logName(number)}`, { create: false }), async (file) => {
    const end = await file.size();
    for (let length = HEAD_BYTES; ; length *= 8) {
      const head = Buffer.from(await file.read(0, length));
      const facts = parseFileHead(head);
      if (facts !== undefined) return { number, end, ...facts };
      if (head.length < length) throw new DamagedLog(`${file.path} has no valid binlog file header`);
    }
  });
}

/** Returns undefined if `head` does not contain the complete PREVIOUS_GTIDS event. */
function parseFileHead(head: Buffer): Omit<ListedFile, 'number' | 'end'> | undefined {
  let allowsTags = false;
  try {
    for (const event of readEvents(head)) {
      const { type, seconds, body, nextPosition: head } = event;
      if (type === EVENT.formatDescription) allowsTags = listsTaggedGtid(body);
      if (type === EVENT.previousGtids) return { seconds, previous: GtidSet.fromBytes(body), allowsTags, head };
    }
  } catch (error) {
    if (!(error instanceof DamagedLog)) throw error;
  }
  return undefined;
}
