/** The log as a target has it: how far it is whole, and the settings that no binlog holds. */

import { crc32 } from 'node:zlib';
import { type Key, type KvPair, keyFromBytes, keyToBytes } from '../base/index.ts';
import type { SkewedPeriod } from '../sql/index.ts';
import { encodeRecord, FORMAT, readRecord } from './layout.ts';
import { BackupError, type BackupTarget } from './target.ts';

/** Everything in front of this place is in the target, and with it everything that was committed until then. */
export interface ShippedTo {
  readonly format: number;
  readonly file: string;
  readonly position: number;
  readonly reachedMs: number;
  /** Absent where there were none, and in records of earlier versions. */
  readonly skewedPeriods?: readonly SkewedPeriod[] | undefined;
}

/** Values that were set to last. */
export interface SettingsAt {
  readonly atMs: number;
  readonly pairs: readonly KvPair[];
}

const LOGS = 'log';

/** `start` names the log among those that the cluster had. */
export function logFolder(start: string): string {
  return `${LOGS}/${start}`;
}

export function logsIn(target: BackupTarget): Promise<readonly string[]> {
  return target.list(LOGS);
}

const placeName = (start: string): string => `${logFolder(start)}/shipped.json`;
const settingsName = (start: string): string => `${logFolder(start)}/settings`;

export function readShipped(target: BackupTarget, start: string): Promise<ShippedTo | undefined> {
  return readRecord<ShippedTo>(target, placeName(start));
}

export function writeShipped(target: BackupTarget, start: string, to: Omit<ShippedTo, 'format'>): Promise<void> {
  return target.put(placeName(start), encodeRecord({ format: FORMAT, ...to }));
}

/** A line: CRC32 of what follows, the time, and pairs of keys in hexadecimal and values in base64. */
function encodeSettings({ atMs, pairs }: SettingsAt): Buffer {
  const text = JSON.stringify([
    atMs,
    pairs.map(({ key, value }) => [keyToBytes(key).toString('hex'), Buffer.from(value).toString('base64')]),
  ]);
  return Buffer.from(`${crc32(text).toString(16).padStart(8, '0')} ${text}\n`);
}

function decodeSettings(line: string): SettingsAt | undefined {
  const text = line.slice(9);
  if (Number.parseInt(line.slice(0, 8), 16) !== crc32(text)) return undefined;
  const [atMs, pairs] = JSON.parse(text) as [number, [string, string][]];
  return {
    atMs,
    pairs: pairs.map(([key, value]) => ({
      key: keyFromBytes(Buffer.from(key, 'hex')) as Key,
      value: Buffer.from(value, 'base64'),
    })),
  };
}

export interface SettingsFile {
  readonly all: readonly SettingsAt[];
  /** Where the next line goes: a last one that is torn is written over. */
  readonly end: number;
}

/** Throws BackupError where a line in the middle is damaged. */
export async function readSettings(target: BackupTarget, start: string): Promise<SettingsFile> {
  const bytes = (await target.get(settingsName(start))) ?? Buffer.alloc(0);
  const all: SettingsAt[] = [];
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

/** Answers where the next one goes. */
export async function addSettings(
  target: BackupTarget,
  start: string,
  at: number,
  settings: SettingsAt,
): Promise<number> {
  const line = encodeSettings(settings);
  await target.extend(settingsName(start), at, [line]);
  return at + line.length;
}

/** Returns `reachedMs` without the skew by which the timestamps of the cluster were ahead of its clock. */
export function wallTimeReached({ reachedMs, skewedPeriods = [] }: ShippedTo): number {
  const period = skewedPeriods.findLast(({ fromMs, untilMs }) => fromMs <= reachedMs && reachedMs <= untilMs);
  return reachedMs - Math.max(0, period?.skewMs ?? 0);
}
