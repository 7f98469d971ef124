/**
 * The binlog checkpoint: the position up to which the binlog files are durable, and the commit timestamp that this
 * position corresponds to. After a restart, the files are truncated at the checkpoint. The later events are then
 * regenerated, byte for byte, from the MVCC versions in the store.
 */

import { crc32 } from 'node:zlib';
import { type Disk, physicalMsOf, type Ts, tryOr } from '../../base/index.ts';
import { GtidSet } from '../../engine/index.ts';
import type { BinlogSettings } from '../../sql/index.ts';
import { DamagedLog } from '../format/event-reader.ts';
import type { DependencyState } from './dependencies.ts';

export interface Checkpoint {
  /** The timestamp of the `BinlogStart` record that these files belong to. */
  readonly startTs: Ts;
  /** The files contain exactly the transactions committed up to this timestamp. */
  readonly ts: Ts;
  readonly file: number;
  readonly position: number;
  /** The next GTID number that Shoal assigns. */
  readonly nextNumber: bigint;
  /** The GTIDs that other servers assigned. */
  readonly foreign: GtidSet;
  /** The number of transactions in the current file. */
  readonly sequence: number;
  /** The second of the last sync point; see `sync-points.ts`. */
  readonly syncSecond?: number | undefined;
  readonly dependencies?: DependencyState | undefined;
  /** The settings in effect at `ts`. */
  readonly settings: BinlogSettings;
  /** The files also have this many transactions of the commits at `ts + 1`, in a retired format (`retired-events.ts`). */
  readonly writtenAhead?: number | undefined;
  /** The last file has the current event format, although the settings still have a retired one. */
  readonly hasLeftRetiredFormat?: true | undefined;
}

const NAME = 'checkpoint.json';
/**
 * Format 1 has no checksum. Format 3 has the fields of format 2, and keeps releases up to 0.8.0 from continuing a log with
 * events that they cannot write.
 */
export const FORMAT = 3;

/** The fields that JSON cannot hold are stored as strings. */
type StringEncodedField = 'startTs' | 'ts' | 'nextNumber' | 'foreign';

interface StoredCheckpoint extends Omit<Checkpoint, StringEncodedField>, Readonly<Record<StringEncodedField, string>> {
  readonly format: number;
  /** The CRC-32 of all other fields. */
  readonly checksum?: number | undefined;
}

export function writeCheckpoint(disk: Disk, directory: string, checkpoint: Checkpoint): Promise<void> {
  const { startTs, ts, nextNumber, foreign } = checkpoint;
  const stored: StoredCheckpoint = {
    format: FORMAT,
    ...checkpoint,
    startTs: String(startTs),
    ts: String(ts),
    nextNumber: String(nextNumber),
    foreign: String(foreign),
  };
  const signed: StoredCheckpoint = { ...stored, checksum: checksumOf(stored) };
  return disk.replaceFile(`${directory}/${NAME}`, Buffer.from(`${JSON.stringify(signed)}\n`));
}

function checksumOf(stored: StoredCheckpoint): number {
  return crc32(JSON.stringify({ ...stored, checksum: undefined }));
}

function parseCheckpoint(text: string, path: string): StoredCheckpoint {
  const stored = tryOr(undefined, () => JSON.parse(text) as StoredCheckpoint);
  if (stored === undefined) throw new DamagedLog(`${path} cannot be read`);
  if (stored.format >= 2 && stored.checksum !== checksumOf(stored))
    throw new DamagedLog(`${path} does not match its checksum`);
  return stored;
}

/** Returns undefined if there is no checkpoint. Throws DamagedLog if it is corrupt. */
export async function readCheckpoint(disk: Disk, directory: string): Promise<Checkpoint | undefined> {
  const path = `${directory}/${NAME}`;
  const bytes = await disk.readFile(path);
  if (bytes === undefined) return undefined;
  const { format, checksum: _, ...stored } = parseCheckpoint(Buffer.from(bytes).toString(), path);
  if (format > FORMAT) {
    throw new Error(`${path} has format ${format}; this version of Shoal reads only formats up to ${FORMAT}`);
  }
  return {
    ...stored,
    startTs: BigInt(stored.startTs) as Ts,
    ts: BigInt(stored.ts) as Ts,
    nextNumber: BigInt(stored.nextNumber),
    foreign: GtidSet.parse(stored.foreign) ?? GtidSet.empty,
  };
}

export function secondsOf(ts: Ts): number {
  return Math.floor(physicalMsOf(ts) / 1000);
}
