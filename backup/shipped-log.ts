/**
 * The metadata of a binlog backup. It records the binlog position up to which the upload is complete. It also records
 * the changes of persisted global variables, because the binlog does not contain them.
 */

import { crc32 } from 'node:zlib';
import { type KvPair, keyFromHex, keyToHex } from '../base/index.ts';
import type { SkewedPeriod } from '../sql/index.ts';
import { checksumText, encodeRecord, FORMAT, readRecord } from './layout.ts';
import { BackupError, type BackupTarget } from './target.ts';

/** The binlog is in the target up to this position, which includes every transaction committed until `reachedMs`. */
export interface UploadProgress {
  readonly format: number;
  readonly file: string;
  readonly position: number;
  readonly reachedMs: number;
  /** Absent where there were none, and in records of earlier versions. */
  readonly skewedPeriods?: readonly SkewedPeriod[] | undefined;
  /** An unsafe recovery has abandoned this binlog. The cluster may lack its transactions after this time. */
  readonly forkedAtMs?: number | undefined;
}

/** The values of the persisted global variables from a point in time on. */
export interface SettingsSnapshot {
  readonly atMs: number;
  readonly pairs: readonly KvPair[];
}

const BINLOG_FOLDER = 'log';

/** `start` identifies the binlog, since a cluster may have had several. */
export function logFolder(start: string): string {
  return `${BINLOG_FOLDER}/${start}`;
}

export function logsIn(target: BackupTarget): Promise<readonly string[]> {
  return target.list(BINLOG_FOLDER);
}

export const progressFileName = (start: string): string => `${logFolder(start)}/shipped.json`;
const settingsName = (start: string): string => `${logFolder(start)}/settings`;

export function readUploadProgress(target: BackupTarget, start: string): Promise<UploadProgress | undefined> {
  return readRecord<UploadProgress>(target, progressFileName(start));
}

export function writeUploadProgress(
  target: BackupTarget,
  start: string,
  to: Omit<UploadProgress, 'format'>,
): Promise<void> {
  return target.put(progressFileName(start), encodeRecord({ format: FORMAT, ...to }));
}

/** Encodes one line: a CRC32, then JSON with the time and the pairs (keys in hexadecimal, values in base64). */
function encodeSettings({ atMs, pairs }: SettingsSnapshot): Buffer {
  const encoded = pairs.map(({ key, value }) => [keyToHex(key), Buffer.from(value).toString('base64')]);
  const text = JSON.stringify([atMs, encoded]);
  return Buffer.from(`${checksumText(crc32(text))} ${text}\n`);
}

function decodeSettings(line: string): SettingsSnapshot | undefined {
  const text = line.slice(9);
  if (Number.parseInt(line.slice(0, 8), 16) !== crc32(text)) return undefined;
  const [atMs, pairs] = JSON.parse(text) as [number, [string, string][]];
  return { atMs, pairs: pairs.map(([key, value]) => ({ key: keyFromHex(key), value: Buffer.from(value, 'base64') })) };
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
      throw new BackupError(`${target.url}/${settingsName(start)} is damaged at byte ${end}: use another backup`);
    all.push(settings);
    end = next + 1;
  }
  return { all, end };
}

/** Appends a line at offset `at` and returns the offset for the next one. */
export async function addSettings(
  target: BackupTarget,
  start: string,
  at: number,
  settings: SettingsSnapshot,
): Promise<number> {
  const line = encodeSettings(settings);
  await target.extend(settingsName(start), at, [line]);
  return at + line.length;
}

/** Returns `reachedMs` without the skew by which the timestamps of the cluster were ahead of its clock. */
export function uploadedUpToWallTime({ reachedMs, skewedPeriods = [] }: UploadProgress): number {
  const period = skewedPeriods.findLast(({ fromMs, untilMs }) => fromMs <= reachedMs && reachedMs <= untilMs);
  return reachedMs - Math.max(0, period?.skewMs ?? 0);
}
