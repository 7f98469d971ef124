/**
 * Deletes what a target no longer needs in order to restore every moment from a cutoff time on. That is everything before
 * the newest whole backup at the cutoff, except the backups whose blocks are still in use.
 *
 * Only the whole backups of one cluster and their binlogs are deleted. After each step, every backup that still has a
 * manifest can be restored, and the next run finds what an interrupted one has left.
 */

import { logNumber } from '../binlog/index.ts';
import { folderOf, type Manifest, manifestName, manifestsIn } from './layout.ts';
import { logFolder, logsIn, progressFileName, readUploadProgress } from './shipped-log.ts';
import type { BackupTarget } from './target.ts';

/** A file or folder to delete. The `record` that declares it complete goes first. */
export interface ExpiredItem {
  readonly name: string;
  readonly record?: string;
}

export function ownWholeBackups(manifests: readonly Manifest[], serverUuid: string): readonly Manifest[] {
  return manifests.filter((manifest) => manifest.serverUuid === serverUuid && manifest.scope === undefined);
}

/** Returns the newest first, so that a backup goes before those that it depends on. */
function unneededBackups(manifests: readonly Manifest[], expired: ReadonlySet<Manifest>): readonly ExpiredItem[] {
  const needed = new Set<string>();
  const items: ExpiredItem[] = [];
  for (const manifest of manifests.toReversed()) {
    const name = folderOf(manifest);
    if (expired.has(manifest) && !needed.has(name)) items.push({ name, record: manifestName(name) });
    else for (const folder of manifest.needs ?? []) needed.add(folder);
  }
  return items;
}

/** Returns the binlogs that had been reset before the window began. */
async function endedLogs(
  target: BackupTarget,
  manifests: readonly Manifest[],
  expired: ReadonlySet<Manifest>,
): Promise<readonly ExpiredItem[]> {
  const starts = new Set([...expired].flatMap(({ log }) => log?.start ?? []));
  for (const manifest of manifests) if (!expired.has(manifest)) starts.delete(manifest.log?.start ?? '');
  const present = await logsIn(target);
  return present
    .filter((start) => starts.has(start))
    .map((start) => ({ name: logFolder(start), record: progressFileName(start) }));
}

/** Returns the oldest first, so that the binlog never has a gap. */
async function logFilesBefore(target: BackupTarget, { log }: Manifest): Promise<readonly ExpiredItem[]> {
  const progress = log && (await readUploadProgress(target, log.start));
  if (log === undefined || progress === undefined) return [];
  const first = Math.min(logNumber(log.file) ?? 0, logNumber(progress.file) ?? 0);
  const folder = logFolder(log.start);
  const files = (await target.list(folder)).filter((file) => (logNumber(file) ?? first) < first);
  return files.map((file) => ({ name: `${folder}/${file}` }));
}

/** Returns the items in the order in which they must be deleted. */
export async function findExpired(
  target: BackupTarget,
  serverUuid: string,
  cutoffMs: number,
): Promise<readonly ExpiredItem[]> {
  const manifests = await manifestsIn(target);
  const old = ownWholeBackups(manifests, serverUuid).filter(({ timeMs }) => timeMs <= cutoffMs);
  const atCutoff = old.pop();
  if (atCutoff === undefined) return [];
  const expired = new Set(old);
  return [
    ...(await endedLogs(target, manifests, expired)),
    ...(await logFilesBefore(target, atCutoff)),
    ...unneededBackups(manifests, expired),
  ];
}

/** The caller must hold the target's lock. `check` runs before each item, and stops the deletion by throwing. */
export async function deleteExpired(
  target: BackupTarget,
  items: readonly ExpiredItem[],
  check: () => Promise<void>,
): Promise<void> {
  for (const { name, record } of items) {
    await check();
    if (record !== undefined) await target.remove(record);
    await target.remove(name);
  }
}
