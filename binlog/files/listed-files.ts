/** Lists the binlog files on disk at startup and truncates them to the last checkpoint. */

import type { Disk, Logger } from '../../base/index.ts';
import { GtidSet } from '../../engine/index.ts';
import { DamagedLog, readEvents } from '../format/event-reader.ts';
import { EVENT, EVENT_FLAG, HEADER_BYTES, MAGIC } from '../format/event-types.ts';
import { listsTaggedGtid } from '../format/events.ts';
import type { Checkpoint } from './checkpoint.ts';
import { logName, logNumber } from './log-names.ts';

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
  readonly directory: string;
  readonly logger: Logger;
}

/** The size of the first read, which covers the first two events of most files. */
const HEAD_BYTES = 4096;
/** The file offset of the flags of the first event. */
export const FLAGS_AT = MAGIC.length + HEADER_BYTES - 2;

export async function fileNumbers(disk: Disk, directory: string): Promise<readonly number[]> {
  const numbers = (await disk.list(directory)).map((name) => logNumber(name)).filter((number) => number !== undefined);
  return numbers.sort((left, right) => left - right);
}

/**
 * Truncates the files to the checkpoint and lists them, going back from the newest until one is missing or damaged.
 * Throws DamagedLog if the checkpoint's file is missing or shorter than the checkpoint.
 */
export async function truncateToCheckpoint(
  { disk, directory, logger }: LogDirectory,
  { file, position }: Checkpoint,
): Promise<ListedFile[]> {
  const numbers = new Set(await fileNumbers(disk, directory));
  if (!numbers.has(file)) throw new DamagedLog(`${directory}/${logName(file)} is gone`);
  for (const number of [...numbers].reverse()) {
    if (number > file) await disk.remove(`${directory}/${logName(number)}`);
  }
  await cutFile(disk, `${directory}/${logName(file)}`, position);
  const files = [await readHead(disk, directory, file)];
  try {
    for (let number = file - 1; numbers.has(number); number--) files.unshift(await readHead(disk, directory, number));
  } catch (error) {
    if (!(error instanceof DamagedLog)) throw error;
    logger.error({ err: error }, 'a binlog file is damaged; it and all earlier files will not be served');
  }
  return files;
}

async function cutFile(disk: Disk, path: string, position: number): Promise<void> {
  const file = await disk.open(path, { create: false });
  try {
    const size = await file.size();
    if (size < position) throw new DamagedLog(`${path} has ${size} bytes, but had ${position}`);
    await file.truncate(position);
    await file.write(FLAGS_AT, [Uint8Array.of(EVENT_FLAG.inUse, 0)]);
  } finally {
    await file.close();
  }
}

export async function readHead(disk: Disk, directory: string, number: number): Promise<ListedFile> {
  const file = await disk.open(`${directory}/${logName(number)}`, { create: false });
  try {
    const end = await file.size();
    for (let length = HEAD_BYTES; ; length *= 8) {
      const head = Buffer.from(await file.read(0, length));
      const facts = factsOf(head);
      if (facts !== undefined) return { number, end, ...facts };
      if (head.length < length) throw new DamagedLog(`${file.path} has no valid binlog file header`);
    }
  } finally {
    await file.close();
  }
}

/** Returns undefined if `head` does not contain the complete PREVIOUS_GTIDS event. */
function factsOf(head: Buffer): Omit<ListedFile, 'number' | 'end'> | undefined {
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
