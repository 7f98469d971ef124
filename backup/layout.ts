/** What a target holds and under which names; small files are JSON with a checksum behind it. */

import { crc32 } from 'node:zlib';
import type { Random } from '../base/index.ts';
import { BackupError, type BackupTarget } from './target.ts';

/** Of everything in a target; another one gets another number. */
export const FORMAT = 1;
const MARK = 'shoal-backup.json';
const COPIES = 'copies';
/** Copies that hold only what others do not have. */
const INCREMENTS = 'increments';
const CHECKSUM = /\n([0-9a-f]{8})\n$/;

export interface TargetMark {
  readonly format: number;
  /** Tells targets apart that have the same path on different machines. */
  readonly id: string;
}

/** A key range and the file that holds its pairs; keys in hexadecimal, '' for the end of the key space. */
export interface PlannedRange {
  readonly file: string;
  readonly start: string;
  readonly end: string;
}

/** Where the log stood at the copy's timestamp. */
export interface LogPlace {
  /** Names the log among those that the cluster had: `BinlogStart.after`. */
  readonly start: string;
  readonly file: string;
  readonly position: number;
  readonly gtids: string;
}

export interface CopyPlan {
  readonly format: number;
  /** @@server_uuid of the cluster. */
  readonly serverUuid: string;
  readonly ts: string;
  readonly timeMs: number;
  /** How far `timeMs` was ahead of the wall clock; absent where that was within the normal range. */
  readonly clockSkewMs?: number | undefined;
  /** Absent where the cluster writes no log. */
  readonly log?: LogPlace | undefined;
  /** Timestamp of the copy before: what has not changed since stays where that one has it. Absent: the copy is whole by itself. */
  readonly base?: string | undefined;
  readonly ranges: readonly PlannedRange[];
}

export interface CopiedFile extends PlannedRange {
  /** What was written; pairs and checksum are of all that the range has. */
  readonly bytes: number;
  readonly pairs: number;
  /** Of its blocks' checksums, in hexadecimal. */
  readonly checksum: string;
}

export interface Manifest extends Omit<CopyPlan, 'ranges'> {
  /** Of the program that made it. */
  readonly version: string;
  readonly bytes: number;
  readonly pairs: number;
  readonly files: readonly CopiedFile[];
  /** Folders of the copies in which unchanged blocks lie. */
  readonly needs?: readonly string[] | undefined;
}

export function folderOf({ ts, base }: Pick<CopyPlan, 'ts' | 'base'>): string {
  return `${base === undefined ? COPIES : INCREMENTS}/${ts}`;
}

export const isIncrement = (folder: string): boolean => folder.startsWith(INCREMENTS);
export const planName = (folder: string): string => `${folder}/plan.json`;
export const manifestName = (folder: string): string => `${folder}/manifest.json`;

/** `indent`: for those that people may want to read. */
export function encodeRecord(record: object, indent = 1): Buffer {
  const text = JSON.stringify(record, undefined, indent);
  return Buffer.from(`${text}\n${crc32(text).toString(16).padStart(8, '0')}\n`);
}

/** Throws BackupError for one that is damaged, or of a later version. */
export function decodeRecord<T extends { readonly format: number }>(bytes: Buffer, name: string): T {
  const text = bytes.toString();
  const [end = '', checksum] = CHECKSUM.exec(text) ?? [];
  const json = text.slice(0, text.length - end.length);
  if (checksum === undefined || Number.parseInt(checksum, 16) !== crc32(json))
    throw new BackupError(`${name} is damaged: use another backup`);
  const record = JSON.parse(json) as T;
  if (record.format !== FORMAT) {
    const found = `${name} has format ${record.format}, and this version of Shoal reads ${FORMAT}`;
    throw new BackupError(`${found}: use the version that made the backup, or a later one`);
  }
  return record;
}

export async function readRecord<T extends { readonly format: number }>(
  target: BackupTarget,
  name: string,
): Promise<T | undefined> {
  const bytes = await target.get(name);
  return bytes && decodeRecord<T>(bytes, `${target.url}/${name}`);
}

/** Undefined where nothing is, not even something else. Throws BackupError for a place that holds something else. */
export async function readMark(target: BackupTarget): Promise<TargetMark | undefined> {
  const mark = await readRecord<TargetMark>(target, MARK);
  if (mark !== undefined) return mark;
  const names = (await target.list('')).filter((name) => name !== 'LOCK' && name !== 'lost+found');
  if (names.length === 0) return undefined;
  throw new BackupError(`${target.url} is not empty and holds no backups (${names[0]}): choose an empty directory`);
}

export async function requireMark(target: BackupTarget): Promise<TargetMark> {
  const mark = await readMark(target);
  if (mark === undefined) throw new BackupError(`there is no backup in ${target.url}`);
  return mark;
}

/** Makes an empty place a target. */
export async function makeMark(target: BackupTarget, random: Random): Promise<TargetMark> {
  const found = await readMark(target);
  if (found !== undefined) return found;
  const mark: TargetMark = { format: FORMAT, id: Buffer.from(random.bytes(8)).toString('hex') };
  await target.put(MARK, encodeRecord(mark));
  return mark;
}

/** Folders of the copies that are there, complete or not; the oldest first. */
export async function copiesIn(target: BackupTarget): Promise<readonly string[]> {
  const found: { readonly ts: bigint; readonly folder: string }[] = [];
  for (const parent of [COPIES, INCREMENTS])
    for (const name of await target.list(parent))
      if (/^\d+$/.test(name)) found.push({ ts: BigInt(name), folder: `${parent}/${name}` });
  return found.sort((left, right) => Number(left.ts - right.ts)).map(({ folder }) => folder);
}

/** The complete ones; the oldest first. */
export async function manifestsIn(target: BackupTarget): Promise<readonly Manifest[]> {
  const manifests: Manifest[] = [];
  for (const folder of await copiesIn(target)) {
    const manifest = await readRecord<Manifest>(target, manifestName(folder));
    if (manifest !== undefined) manifests.push(manifest);
  }
  return manifests;
}
