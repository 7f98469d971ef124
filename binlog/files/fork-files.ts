/**
 * Cuts the files of a binlog at the point where an unsafe recovery has forked it. The events after that point may be the
 * only copy of lost transactions, so they are kept in another directory. Every step can be repeated after a crash.
 */

import { withResource } from '../../base/index.ts';
import { ignoreDamage } from '../format/event-reader.ts';
import { readCheckpoint, writeCheckpoint } from './checkpoint.ts';
import { fileNumbers, type ListedFile, type LogDirectory, listFiles, truncateToCheckpoint } from './listed-files.ts';
import { logName } from './log-names.ts';
import type { LogWithoutCheckpoint } from './lost-checkpoint.ts';

const COPY_BYTES = 1 << 20;

/**
 * Returns the files that the log shares with the one from which it forked. Returns none if the directory has no abandoned
 * log, or one that does not reach the fork, which is then moved away.
 */
export async function cutFilesAtFork(log: LogWithoutCheckpoint): Promise<ListedFile[]> {
  const { disk, directory, logger } = log;
  const { forks } = log.start;
  const saved = forks && (await readCheckpoint(disk, directory).catch(ignoreDamage));
  const fork = forks?.find(({ after }) => BigInt(after) === saved?.startTs);
  if (saved === undefined || fork === undefined) return [];
  const abandoned = `${directory}-abandoned-${fork.after}`;
  const end = { ...saved, file: fork.file, position: fork.position };
  const excess = saved.file - end.file || saved.position - end.position;
  const { files, damage } = await listFiles(log, end);
  const last = files.at(-1);
  if (fork !== forks?.at(-1) || excess < 0 || damage !== undefined || last === undefined) {
    await disk.remove(abandoned);
    await disk.rename(directory, abandoned);
    await disk.makeDirectory(directory);
    logger.warn({ directory: abandoned }, 'moved away binlog files that the recovered cluster cannot continue');
    return [];
  }
  if (excess > 0) {
    await disk.makeDirectory(abandoned);
    await copyEventsAfterEnd(log, last, abandoned);
    for (const name of (await fileNumbers(log)).filter((number) => number > end.file).map((number) => logName(number)))
      await disk.rename(`${directory}/${name}`, `${abandoned}/${name}`);
    await disk.syncDirectory(abandoned);
    await writeCheckpoint(disk, directory, end);
    logger.warn({ directory: abandoned }, 'saved the binlog events that the recovered cluster may lack');
  }
  await truncateToCheckpoint(log, end);
  return files;
}

/** The copy begins with the header of the file, so that `mysqlbinlog` can read it. */
async function copyEventsAfterEnd({ disk, directory }: LogDirectory, file: ListedFile, target: string): Promise<void> {
  const { number, head, end } = file;
  await withResource(await disk.open(`${directory}/${logName(number)}`, { create: false }), async (from) =>
    withResource(await disk.open(`${target}/${logName(number)}`, { create: true }), async (to) => {
      await to.write(0, [await from.read(0, head)]);
      const bytes = (await from.size()) - end;
      for (let at = 0; at < bytes; at += COPY_BYTES) await to.write(head + at, [await from.read(end + at, COPY_BYTES)]);
      await to.sync();
    }),
  );
}
