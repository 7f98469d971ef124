/**
 * Keeps the events that a killed release has written after its last checkpoint, if this release cannot write them again
 * (`../format-change.ts`). Consumers may have read them.
 */

import { type Ts, withResource } from '../../base/index.ts';
import { hasRetiredEventFormat } from '../../sql/index.ts';
import { ignoreDamage } from '../format/event-reader.ts';
import { type Checkpoint, secondsOf, writeCheckpoint } from './checkpoint.ts';
import { fileNumbers, listFiles, readHead } from './listed-files.ts';
import { logName } from './log-names.ts';
import { LogReader } from './log-reader.ts';
import { visitTransactions } from './logged-transactions.ts';
import { type LogWithoutCheckpoint, stateAtPosition } from './lost-checkpoint.ts';

export interface RetiredLog extends LogWithoutCheckpoint {
  /** The source UUID of the GTIDs that all streams share; see `sync-points.ts`. */
  readonly syncUuid?: string | undefined;
}

type FilesEnd = Pick<Checkpoint, 'ts' | 'file' | 'position'> & { readonly writtenAhead: number };

/** The files do not show whether they have all transactions of their last commit, so those are counted. */
async function findEnd(log: RetiredLog, saved: Checkpoint): Promise<FilesEnd> {
  let end: FilesEnd = { ...saved, writtenAhead: saved.writtenAhead ?? 0 };
  const present = new Set(await fileNumbers(log));
  const scan = async (): Promise<void> => {
    for (let file = saved.file; present.has(file); file++) {
      const { head, end: bytes } = await readHead(log, file);
      const reader = new LogReader({ ...log, endOf: () => bytes }, file, file === saved.file ? saved.position : head);
      await visitTransactions(reader, ({ commitTs, source, end: position }) => {
        if (position > bytes) return false;
        const ts = (commitTs - 1n) as Ts;
        const writtenAhead = (ts === end.ts ? end.writtenAhead : 0) + (source === log.syncUuid ? 0 : 1);
        end = { ts, file, position, writtenAhead };
        return true;
      });
    }
  };
  await scan().catch(ignoreDamage);
  return end;
}

/** Returns `saved`, or saves and returns a checkpoint after the last intact transaction. */
export async function keepRetiredEvents(log: RetiredLog, saved: Checkpoint): Promise<Checkpoint> {
  if (!hasRetiredEventFormat(saved.settings) || saved.hasLeftRetiredFormat === true) return saved;
  const { disk, directory } = log;
  const end = await findEnd(log, saved);
  if (end.file === saved.file && end.position === saved.position) return saved;
  const settings = (await log.settingsAt?.(end.ts)) ?? saved.settings;
  if (!hasRetiredEventFormat(settings)) return saved;
  const kept: Checkpoint = {
    ...(await stateAtPosition(log, end, log.start.uuid)),
    startTs: saved.startTs,
    ts: end.ts,
    writtenAhead: end.writtenAhead,
    syncSecond: log.syncUuid === undefined ? undefined : secondsOf((end.ts + 1n) as Ts),
    settings,
  };
  if ((await listFiles(log, kept)).damage !== undefined) return saved;
  for (let file = saved.file; file <= kept.file; file++)
    await withResource(await disk.open(`${directory}/${logName(file)}`, { create: false }), (open) => open.sync());
  await writeCheckpoint(disk, directory, kept);
  return kept;
}
