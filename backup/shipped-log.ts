/**
 * The metadata of a binlog backup: the position up to which the upload is complete, and the known gaps. It also records
 * the changes of persisted global variables, because the binlog does not contain them.
 */

import { crc32 } from 'node:zlib';
import { type KvPair, keyFromHex, keyToHex } from '../base/index.ts';
import type { LogPosition, SkewedPeriod, UnloggedPeriod } from '../sql/index.ts';
import {
  BINLOG_FOLDER,
  CHAINED_LOG_FORMAT,
  checksumText,
  decodeRecord,
  encodeRecord,
  progressFileName,
} from './layout.ts';
import { type BackupTarget, UnreadableFileError } from './target.ts';

/** The binlog is in the target up to this position, which includes every transaction committed until `reachedMs`. */
export interface UploadProgress {
  readonly format: number;
  readonly file: string;
  readonly position: number;
  /** The checksum of the file's events before the position. Absent before 0.20.0. */
  readonly prefixChecksum?: number | undefined;
  readonly reachedMs: number;
  /** Absent where there were none, and in records of earlier versions. */
  readonly skewedPeriods?: readonly SkewedPeriod[] | undefined;
  /** An unsafe recovery has abandoned this binlog. The cluster may lack its transactions after this time. */
  readonly forkedAtMs?: number | undefined;
  /** The version of `LogGaps` that covers the position. Absent before 0.19.0. */
  readonly gaps?: number | undefined;
}

/** The server had purged the binlog after this position when the upload continued. It was complete until `reachedMs`. */
export interface Interruption extends LogPosition {
  readonly reachedMs: number;
}

/** What a binlog backup lacks. It is written before the progress that it covers. */
export interface LogGaps {
  readonly format: number;
  readonly version: number;
  readonly serverUuid: string;
  readonly unlogged: readonly UnloggedPeriod[];
  readonly interruptions: readonly Interruption[];
}

/** The values of the persisted global variables from a point in time on. */
export interface SettingsSnapshot {
  readonly atMs: number;
  readonly pairs: readonly KvPair[];
  /** The keys of `definitionRanges` that changed at that time. A deleted one has an empty value. */
  readonly changes: readonly KvPair[];
}

/** `start` identifies the binlog, since a cluster may have had several. */
export function logFolder(start: string): string {
  return `${BINLOG_FOLDER}/${start}`;
}

/** Returns the starts of the binlogs, oldest first. */
export async function logsIn(target: BackupTarget): Promise<readonly string[]> {
  const starts = (await target.list(BINLOG_FOLDER)).filter((name) => /^\d+$/.test(name));
  return starts.sort((left, right) => Number(BigInt(left) - BigInt(right)));
}

export const settingsName = (start: string): string => `${logFolder(start)}/settings`;
const gapsName = (start: string): string => `${logFolder(start)}/gaps.json`;

async function readVersioned<T extends { readonly format: number }>(
  target: BackupTarget,
  name: string,
): Promise<T | undefined> {
  const bytes = await target.getVersioned(name);
  return bytes && decodeRecord<T>(bytes, `${target.url}/${name}`, CHAINED_LOG_FORMAT);
}

export function readUploadProgress(target: BackupTarget, start: string): Promise<UploadProgress | undefined> {
  return readVersioned(target, progressFileName(start));
}

export function writeUploadProgress(
  target: BackupTarget,
  start: string,
  to: Omit<UploadProgress, 'format'>,
): Promise<void> {
  return target.putVersioned(progressFileName(start), encodeRecord({ ...to, format: CHAINED_LOG_FORMAT }, 0));
}

/** Throws UnreadableFileError if the record is damaged, or older than `progress` requires. */
export async function readLogGaps(
  target: BackupTarget,
  start: string,
  progress?: UploadProgress,
): Promise<LogGaps | undefined> {
  const gaps = await readVersioned<LogGaps>(target, gapsName(start));
  if ((gaps?.version ?? 0) >= (progress?.gaps ?? 0)) return gaps;
  throw new UnreadableFileError(`${target.url}/${gapsName(start)} is missing or outdated`);
}

export function writeLogGaps(target: BackupTarget, start: string, gaps: LogGaps): Promise<void> {
  return target.putVersioned(gapsName(start), encodeRecord(gaps, 0));
}

type EncodedPairs = readonly (readonly [string, string])[];

/** Encodes one line: a CRC32, then JSON with the time, the pairs and the changes (keys in hexadecimal, values in base64). */
export function encodeSettings({ atMs, pairs, changes }: SettingsSnapshot): Buffer {
  const encode = (list: readonly KvPair[]): EncodedPairs =>
    list.map(({ key, value }) => [keyToHex(key), Buffer.from(value).toString('base64')]);
  const text = JSON.stringify([atMs, encode(pairs), encode(changes)]);
  return Buffer.from(`${checksumText(crc32(text))} ${text}\n`);
}

function decodeSettings(line: string): SettingsSnapshot | undefined {
  const text = line.slice(9);
  if (Number.parseInt(line.slice(0, 8), 16) !== crc32(text)) return undefined;
  const [atMs, pairs, changes = []] = JSON.parse(text) as [number, EncodedPairs, EncodedPairs?];
  const decode = (list: EncodedPairs): readonly KvPair[] =>
    list.map(([key, value]) => ({ key: keyFromHex(key), value: Buffer.from(value, 'base64') }));
  return { atMs, pairs: decode(pairs), changes: decode(changes) };
}

export interface SettingsFile {
  readonly all: readonly SettingsSnapshot[];
  /** The offset for the next line. A torn last line is overwritten. */
  readonly end: number;
}

/** Throws BackupError if a complete line is corrupt. */
export async function readSettings(target: BackupTarget, start: string): Promise<SettingsFile> {
  const bytes = (await target.get(settingsName(start))) ?? Buffer.alloc(0);
  const all: SettingsSnapshot[] = [];
  let end = 0;
  for (let next = bytes.indexOf('\n'); next >= 0; next = bytes.indexOf('\n', end)) {
    const settings = decodeSettings(bytes.toString('utf8', end, next));
    if (settings === undefined)
      throw new UnreadableFileError(
        `${target.url}/${settingsName(start)} is damaged at byte ${end}: use another backup`,
      );
    all.push(settings);
    end = next + 1;
  }
  return { all, end };
}

/** Returns `reachedMs` without the skew by which the timestamps of the cluster were ahead of its clock. */
export function uploadedUpToWallTime({ reachedMs, skewedPeriods = [] }: UploadProgress): number {
  const period = skewedPeriods.findLast(({ fromMs, untilMs }) => fromMs <= reachedMs && reachedMs <= untilMs);
  return reachedMs - Math.max(0, period?.skewMs ?? 0);
}
