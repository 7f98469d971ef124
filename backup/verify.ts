/** Verifies all checksums in a backup target, for `shoal verify`. It needs no server. */

import { MAGIC, readEvents } from '../binlog/index.ts';
import { blocksStoredInFile, indexedBlocks } from './copied-file.ts';
import {
  type BackupDataFile,
  folderOf,
  listBackupFolders,
  type Manifest,
  manifestName,
  readRecord,
  requireMarker,
} from './layout.ts';
import { describeDamage, eventsOf, filesBetween } from './log-events.ts';
import { logFolder, logsIn, readSettings, readUploadProgress, type UploadProgress } from './shipped-log.ts';
import { BackupError, type BackupTarget } from './target.ts';

export interface VerifyResult {
  /** The backups that are complete and intact. */
  readonly copies: readonly Manifest[];
  /** One message for each problem found. */
  readonly faults: readonly string[];
  /** The folders of backups that were interrupted or are still running. */
  readonly unfinished: readonly string[];
  /** The binlogs that are intact as far as they were uploaded. */
  readonly logs: readonly { readonly first: string; readonly to: UploadProgress }[];
}

/** Throws BackupError if the target contains no backups. */
export async function verifyTarget(target: BackupTarget): Promise<VerifyResult> {
  await requireMarker(target);
  const [copies, faults, unfinished]: [Manifest[], string[], string[]] = [[], [], []];
  const sound: VerifiedBlocks = new Map();
  const addFault = (error: unknown): undefined => {
    if (!(error instanceof BackupError)) throw error;
    faults.push(error.message);
  };
  for (const folder of await listBackupFolders(target)) {
    const before = faults.length;
    const manifest = await readRecord<Manifest>(target, manifestName(folder)).catch(addFault);
    if (manifest !== undefined)
      for (const file of manifest.files) await verifyFile(target, manifest, file, sound).catch(addFault);
    if (faults.length > before) continue;
    if (manifest === undefined) unfinished.push(folder);
    else copies.push(manifest);
  }
  const logs: VerifyResult['logs'][number][] = [];
  for (const start of await logsIn(target)) {
    const log = await verifyLog(target, start).catch(addFault);
    if (log !== undefined) logs.push(log);
  }
  return { copies, faults, unfinished, logs };
}

/** Verifies every binlog event up to the uploaded position. */
async function verifyLog(target: BackupTarget, start: string): Promise<VerifyResult['logs'][number] | undefined> {
  const to = await readUploadProgress(target, start);
  if (to === undefined) return undefined;
  await readSettings(target, start);
  const names = (await target.list(logFolder(start))).filter((name) => /\.\d+$/.test(name) && name <= to.file);
  for (const file of names) {
    const name = `${logFolder(start)}/${file}`;
    const reader = await target.open(name);
    if (reader === undefined) continue;
    const shown = `${target.url}/${name}`;
    const end = file === to.file ? to.position : reader.bytes;
    try {
      if (reader.bytes < end)
        throw new BackupError(`${shown} is truncated at byte ${reader.bytes}: use another backup`);
      for await (const events of eventsOf(reader, MAGIC.length, end, shown)) for (const _ of readEvents(events, 0));
    } catch (error) {
      throw describeDamage(error, shown);
    } finally {
      await reader.close();
    }
  }
  const [first = to.file] = names;
  const missing = filesBetween(first, to.file).find((name) => !names.includes(name));
  if (missing !== undefined) throw new BackupError(`${target.url}/${logFolder(start)}/${missing} is missing`);
  return { first, to };
}

/** The offsets and checksums of the verified blocks, by data file. */
type VerifiedBlocks = Map<string, Map<number, number>>;

/**
 * Verifies one data file. Older backups must be verified first, because an incremental backup refers to their blocks.
 */
async function verifyFile(
  target: BackupTarget,
  manifest: Manifest,
  file: BackupDataFile,
  sound: VerifiedBlocks,
): Promise<void> {
  const name = `${folderOf(manifest)}/${file.file}`;
  const own = new Map<number, number>();
  sound.set(name, own);
  for await (const _ of blocksStoredInFile(target, name, file, ({ at, checksum }) => own.set(at, checksum)));
  if (manifest.base === undefined) return;
  const blocks = await indexedBlocks(target, name);
  const lost = blocks.find((block) => sound.get(block.file)?.get(block.at) !== block.checksum);
  if (lost === undefined) return;
  const what = sound.has(lost.file) ? 'damaged' : 'missing';
  throw new BackupError(`${target.url}/${name} depends on ${lost.file}, which is ${what}: use another backup`);
}
