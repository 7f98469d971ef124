/** Helpers for reading the binlog files in a backup target. */

import { DamagedLog, EMPTY_PREFIX, EVENT_LENGTH_OFFSET, extendPrefix, HEADER_BYTES } from '../binlog/index.ts';
import { requireFile } from './copied-file.ts';
import { BackupError, type BackupTarget, type TargetReader } from './target.ts';

const CHUNK_BYTES = 1 << 20;
/** The first events of most files fit into this, and a small read fetches few objects. */
export const HEADER_READ_BYTES = 512;

/** Yields the events of a binlog file in chunks that contain only complete events. */
export async function* eventsOf(
  reader: TargetReader,
  from: number,
  end: number,
  name: string,
  chunkBytes = CHUNK_BYTES,
): AsyncGenerator<Buffer> {
  for (let at = from; at < end;) {
    let piece = await reader.read(at, Math.min(chunkBytes, end - at));
    const first = piece.length < HEADER_BYTES ? 0 : piece.readUInt32LE(EVENT_LENGTH_OFFSET);
    if (first > piece.length && at + first <= end) piece = await reader.read(at, first);
    let whole = 0;
    while (whole + HEADER_BYTES <= piece.length) {
      const length = piece.readUInt32LE(whole + EVENT_LENGTH_OFFSET);
      if (length < HEADER_BYTES || whole + length > piece.length) break;
      whole += length;
    }
    if (whole === 0) throw new BackupError(`${name} is damaged at byte ${at}: use another backup`);
    yield piece.subarray(0, whole);
    at += whole;
  }
}

/** Returns the checksum of the events before `end`. Throws BackupError if the file is missing or damaged. */
export async function readPrefixChecksum(target: BackupTarget, name: string, end: number): Promise<number> {
  let prefix = EMPTY_PREFIX;
  if (end <= prefix.position) return prefix.checksum;
  const reader = await requireFile(target, name);
  try {
    for await (const events of eventsOf(reader, prefix.position, end, `${target.url}/${name}`))
      prefix = extendPrefix(prefix, events);
  } finally {
    await reader.close();
  }
  return prefix.checksum;
}

/** Returns the names of the binlog files from `first` to `last`, inclusive. */
export function filesBetween(first: string, last: string): readonly string[] {
  const [log = '', digits = ''] = first.split('.');
  const to = Number(last.split('.')[1]);
  const names: string[] = [];
  for (let number = Number(digits); number <= to; number++)
    names.push(`${log}.${String(number).padStart(digits.length, '0')}`);
  return names;
}

/** Converts DamagedLog to a BackupError that names the file. Other errors are returned unchanged. */
export function describeDamage(error: unknown, name: string): unknown {
  if (!(error instanceof DamagedLog)) return error;
  return new BackupError(`${name} is damaged, ${error.message}: use another backup`);
}
