/**
 * The directory layout of a backup target (a directory or an S3 prefix that stores backups), and its metadata files.
 * Each metadata file is JSON followed by a checksum line.
 *
 * In the code of `backup/`, a "copy" is one snapshot backup, full or incremental, as opposed to the binlog backup.
 */

import { crc32 } from 'node:zlib';
import { type Random, randomHex } from '../base/index.ts';
import type { Scope } from './scope.ts';
import { BackupError, type BackupTarget, ignoreBackupError, UnreadableFileError } from './target.ts';

/** The format version of all files in a target that have none of the others. */
export const FORMAT = 1;
/** The format version in the marker file of an encrypted target. Its other files have FORMAT once decrypted. */
export const ENCRYPTED_FORMAT = 2;
/** The format version of the plan and the manifest of a snapshot backup. */
export const SNAPSHOT_FORMAT = 7;
/** The format version of the records of a binlog backup that lists its gaps, and whose chunks are written once. */
export const CHAINED_LOG_FORMAT = 8;
export const BINLOG_FOLDER = 'log';
export const MARKER_FILE = 'shoal-backup.json';
const FULL_BACKUPS_FOLDER = 'copies';
/** The folder of incremental backups. */
const INCREMENTAL_BACKUPS_FOLDER = 'increments';
/** The folder of partial backups, both full and incremental. */
const PARTIAL_BACKUPS_FOLDER = 'partial';
/**
 * Snapshot backups of the formats 1 and 3 to 6 are read like those of format 7. Each number only kept the releases out that
 * would have misread a kind of content.
 */
const LATER_FORMATS = [3, 4, 5, 6, SNAPSHOT_FORMAT, CHAINED_LOG_FORMAT];
const CHECKSUM_TRAILER = /\n([0-9a-f]{8})\n$/;

export interface BackupMarkerFile {
  readonly format: number;
  /** A random id that distinguishes targets with the same path on different machines. It is empty if the file is lost. */
  readonly id: string;
}

/** A key range and the file that holds its pairs; keys in hexadecimal, '' for the end of the key space. */
export interface PlannedRange {
  readonly file: string;
  readonly start: string;
  readonly end: string;
}

/** The binlog position at the timestamp of the backup. */
export interface BackupLogPosition {
  /** Identifies the binlog, since a cluster may have had several: `BinlogStart.after`. */
  readonly start: string;
  readonly file: string;
  readonly position: number;
  readonly gtids: string;
}

export interface BackupPlan {
  readonly format: number;
  /** @@server_uuid of the cluster. */
  readonly serverUuid: string;
  readonly ts: string;
  readonly timeMs: number;
  /** How far `timeMs` was ahead of the wall clock; absent where that was within the normal range. */
  readonly clockSkewMs?: number | undefined;
  /** Absent if the binlog is disabled. */
  readonly log?: BackupLogPosition | undefined;
  /** The timestamp of the base backup, which stores the unchanged blocks. Absent for a full backup. */
  readonly base?: string | undefined;
  /** Present in a partial backup. */
  readonly scope?: Scope;
  readonly ranges: readonly PlannedRange[];
}

export interface BackupDataFile extends PlannedRange {
  /** The size of the data file. In an incremental backup it excludes unchanged blocks, which `pairs` still counts. */
  readonly bytes: number;
  readonly pairs: number;
  /** The CRC32 of the headers of the blocks in the file, in hexadecimal. */
  readonly checksum: string;
}

export interface Manifest extends Omit<BackupPlan, 'ranges'> {
  /** The version of Shoal that made the backup. */
  readonly version: string;
  /** Absent in the backups of earlier versions. */
  readonly systemTimeZone?: string | undefined;
  /** The UUID of the server from whose backup this one was restored. */
  readonly restoredFrom?: string | undefined;
  readonly bytes: number;
  readonly pairs: number;
  readonly files: readonly BackupDataFile[];
  /** The folders of the earlier backups that store unchanged blocks of this one. */
  readonly needs?: readonly string[] | undefined;
}

export function folderOf({ ts, base, scope }: Pick<BackupPlan, 'ts' | 'base' | 'scope'>): string {
  if (scope !== undefined) return `${PARTIAL_BACKUPS_FOLDER}/${ts}`;
  return `${base === undefined ? FULL_BACKUPS_FOLDER : INCREMENTAL_BACKUPS_FOLDER}/${ts}`;
}

export const planName = (folder: string): string => `${folder}/plan.json`;
export const manifestName = (folder: string): string => `${folder}/manifest.json`;
export const progressFileName = (start: string): string => `${BINLOG_FOLDER}/${start}/shipped.json`;

export function checksumText(checksum: number): string {
  return checksum.toString(16).padStart(8, '0');
}

/** Encodes a metadata file. Indentation is for files that people may read. */
export function encodeRecord(record: object, indent = 1): Buffer {
  const text = JSON.stringify(record, undefined, indent);
  return Buffer.from(`${text}\n${checksumText(crc32(text))}\n`);
}

/** Throws BackupError if the file is corrupt or has a format version other than FORMAT and `otherFormats`. */
export function decodeRecord<T extends { readonly format: number }>(
  bytes: Buffer,
  name: string,
  ...otherFormats: readonly number[]
): T {
  const text = bytes.toString();
  const [end = '', checksum] = CHECKSUM_TRAILER.exec(text) ?? [];
  const json = text.slice(0, text.length - end.length);
  if (checksum === undefined || Number.parseInt(checksum, 16) !== crc32(json))
    throw new UnreadableFileError(`${name} is damaged: use another backup`);
  const record = JSON.parse(json) as T;
  if (record.format !== FORMAT && !otherFormats.includes(record.format)) {
    const found = `${name} has format ${record.format}, and this version of Shoal reads ${[FORMAT, ...otherFormats].join(', ')}`;
    throw new BackupError(`${found}: use the version that made the backup, or a later one`);
  }
  return record;
}

export async function readRecord<T extends { readonly format: number }>(
  target: BackupTarget,
  name: string,
): Promise<T | undefined> {
  const bytes = await target.get(name);
  return bytes && decodeRecord<T>(bytes, `${target.url}/${name}`, ...LATER_FORMATS);
}

/**
 * Returns the marker file of a target, or undefined if the target is empty. Throws BackupError if it holds unrelated
 * files. The marker is the oldest file, which a bucket's lifecycle rule removes first, so a target works without it.
 */
export async function readMarker(target: BackupTarget): Promise<BackupMarkerFile | undefined> {
  const read = async (): Promise<BackupMarkerFile | undefined> => {
    const bytes = await target.get(MARKER_FILE);
    return bytes && decodeRecord<BackupMarkerFile>(bytes, `${target.url}/${MARKER_FILE}`, ENCRYPTED_FORMAT);
  };
  const mark = await read().catch(UnreadableFileError.ignore);
  if (mark?.format === ENCRYPTED_FORMAT)
    throw new BackupError(
      `the backups in ${target.url} are encrypted: give their key with --key-file or ENCRYPTION_KEYFILE`,
    );
  if (mark !== undefined) return mark;
  if (await holdsBackups(target)) return { format: FORMAT, id: '' };
  const names = (await target.list('')).filter((name) => name !== 'LOCK' && name !== 'lost+found');
  if (names.length === 0) return undefined;
  throw new BackupError(`${target.url} is not empty and holds no backups (${names[0]}): choose an empty directory`);
}

/** Throws BackupError if there are backups, but none is readable. Without the marker, that is all a wrong key shows. */
async function holdsBackups(target: BackupTarget): Promise<boolean> {
  const folders = await listBackupFolders(target);
  const logs = (await target.list(BINLOG_FOLDER)).filter((name) => /^\d+$/.test(name));
  const isReadable = async (name: string, bytes: Promise<Buffer | undefined>): Promise<boolean | undefined> =>
    bytes.then((found) => found && decodeRecord(found, name, ...LATER_FORMATS) !== undefined).catch(ignoreBackupError);
  for (const name of folders.toReversed().flatMap((folder) => [manifestName(folder), planName(folder)]))
    if (await isReadable(name, target.get(name))) return true;
  for (const name of logs.map(progressFileName)) if (await isReadable(name, target.getVersioned(name))) return true;
  if (folders.length + logs.length === 0) return false;
  throw new BackupError(
    `${target.url} has lost ${MARKER_FILE}, and none of its backups can be read: check whether they are encrypted, and with which key`,
  );
}

export async function requireMarker(target: BackupTarget): Promise<BackupMarkerFile> {
  const mark = await readMarker(target);
  if (mark === undefined) throw new BackupError(`there is no backup in ${target.url}`);
  return mark;
}

/** Returns the marker file of a target, and creates it if there is none. One that was lost gets `formerId` again. */
export async function createMarker(target: BackupTarget, random: Random, formerId?: string): Promise<BackupMarkerFile> {
  const found = await readMarker(target);
  if (found !== undefined && found.id !== '') return found;
  const mark: BackupMarkerFile = {
    format: FORMAT,
    id: (found && formerId) ?? randomHex(random, 8),
  };
  await target.put(MARKER_FILE, encodeRecord(mark));
  return mark;
}

/** Returns the folders of all backups, complete or not, oldest first. */
export async function listBackupFolders(target: BackupTarget): Promise<readonly string[]> {
  const found: { readonly ts: bigint; readonly folder: string }[] = [];
  for (const parent of [FULL_BACKUPS_FOLDER, INCREMENTAL_BACKUPS_FOLDER, PARTIAL_BACKUPS_FOLDER])
    for (const name of await target.list(parent))
      if (/^\d+$/.test(name)) found.push({ ts: BigInt(name), folder: `${parent}/${name}` });
  return found.sort((left, right) => Number(left.ts - right.ts)).map(({ folder }) => folder);
}

/** Returns the manifests of the complete backups, oldest first. Unlike `readHistory`, it throws if one is damaged. */
export async function manifestsIn(target: BackupTarget): Promise<readonly Manifest[]> {
  const manifests: Manifest[] = [];
  for (const folder of await listBackupFolders(target)) {
    const manifest = await readRecord<Manifest>(target, manifestName(folder));
    if (manifest !== undefined) manifests.push(manifest);
  }
  return manifests;
}
