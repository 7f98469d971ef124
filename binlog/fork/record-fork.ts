/**
 * Decides where the main binlog and the side logs fork, from this node's files, and commits their new start records. The
 * first node to commit decides for all.
 *
 * Only transactions that are in the files keep their GTIDs. Later ones that have survived get new GTIDs, because a lost
 * transaction between them would shift the old numbers.
 */

import { ResourceStack, type Ts, withResource } from '../../base/index.ts';
import {
  type BinlogSettings,
  type BinlogStart,
  binlogBeginTs,
  binlogSettingsKey,
  binlogStartKey,
  decodeBinlogSettings,
  decodeBinlogStart,
  encodeBinlogRecord,
  inTransaction,
  sideLogUuid,
} from '../../sql/index.ts';
import type { BinlogOptions } from '../binlog-node.ts';
import type { BinlogCoordinates, LogFiles } from '../files/log-files.ts';
import { logName } from '../files/log-names.ts';
import { CHECKSUM_BYTES, HEADER_BYTES } from '../format/event-types.ts';
import { openLogFiles } from '../pipeline.ts';
import { sideLogDirectory } from '../side-logs.ts';
import { earliestTs, latestTs, settingsAt, sharedHistoryEnd } from './shared-history.ts';

/** More files than the lost nodes can have begun. A position in one of them must not be valid in the new log. */
const SKIPPED_FILE_NUMBERS = 10_000;
const MAX_RECORDED_FORKS = 64;
/** The size of a rotate event without the file name. */
const ROTATE_BYTES = HEADER_BYTES + 8 + CHECKSUM_BYTES;

export interface ForkRequest {
  readonly start: BinlogStart;
  /** The new server UUID. */
  readonly uuid: string;
  /** The GC safe point. Without it, the store has lost data of any age, so no consumer can continue. */
  readonly safePoint: Ts | undefined;
}

interface ForkPoint {
  readonly lastFile: number;
  readonly shared?: BinlogCoordinates & { readonly ts: Ts; readonly settings: BinlogSettings };
}

/** Does nothing if the start record has changed. */
export async function recordFork(options: BinlogOptions, request: ForkRequest): Promise<void> {
  const { storage, logger } = options;
  const { start, uuid } = request;
  const points = await withResource(new ResourceStack(), (opened) => findForkPoints(options, request, opened));
  const recorded = await inTransaction(storage, async (transaction) => {
    const [record, set] = [await transaction.get(binlogStartKey), await transaction.get(binlogSettingsKey)];
    if (record === undefined || decodeBinlogStart(record).after !== start.after) return undefined;
    const current = set === undefined ? options.settings : decodeBinlogSettings(set);
    const origin = { uuid, after: transaction.startTs };
    const forked = (old: BinlogStart, newUuid: string, sides?: BinlogSettings['sides']): BinlogStart => {
      const { lastFile = old.firstFile, shared } = points.get(old.uuid) ?? {};
      const { ts = origin.after, file = 0, position = 0, settings = current } = shared ?? {};
      const nextFile = lastFile + SKIPPED_FILE_NUMBERS;
      const fork = { uuid: old.uuid, after: old.after, ts: String(ts), file, position, nextFile };
      return {
        uuid: newUuid,
        after: String(origin.after),
        purged: shared === undefined ? 1 : 0,
        firstFile: nextFile,
        adopted: shared?.executed.toString(),
        settings: { ...settings, sides },
        forks: [...(old.forks ?? []), fork].slice(-MAX_RECORDED_FORKS),
      };
    };
    const sides = current.sides?.map((side) => ({
      ...side,
      start: forked(side.start, sideLogUuid(origin, side.name)),
      syncUuid: side.syncUuid && sideLogUuid(origin, 'streams'),
    }));
    const next = forked(start, uuid, sides);
    transaction.put(binlogStartKey, encodeBinlogRecord(next));
    transaction.put(binlogSettingsKey, encodeBinlogRecord({ ...current, sides }));
    return next;
  });
  if (recorded === undefined) return;
  storage.notices?.publish('settings');
  logger.warn(
    { serverUuid: uuid, file: logName(recorded.firstFile), sharedGtids: recorded.adopted ?? '' },
    'the binlog starts a new history after an unsafe recovery; consumers beyond the shared GTIDs need a new snapshot',
  );
}

/** Returns the fork points by the UUID of each log. */
async function findForkPoints(
  options: BinlogOptions,
  { start, safePoint }: ForkRequest,
  opened: ResourceStack,
): Promise<ReadonlyMap<string, ForkPoint>> {
  const open = async (of: BinlogStart, name?: string): Promise<{ start: BinlogStart; files: LogFiles }> => {
    const own = name === undefined ? options : { ...options, name, directory: sideLogDirectory(options, name) };
    return { start: of, files: opened.add(await openLogFiles(own, of, of.settings ?? options.settings)) };
  };
  const main = await open(start);
  const logs = [main];
  const { sides = [] } = await settingsAt(options, start, await options.storage.currentTs());
  for (const side of sides) logs.push(await open(side.start, side.name));
  const lastFileOf = (files: LogFiles): ForkPoint => ({ lastFile: files.endCoordinates.file });
  const points = new Map(logs.map((log) => [log.start.uuid, lastFileOf(log.files)]));
  if (safePoint === undefined || main.files.resumeAfter < safePoint) return points;
  opened.add(options.storage.snapshot(safePoint).hold(), (release) => release());
  const mainTs = await sharedHistoryEnd(options, main.files, start, safePoint);
  const continued = logs.filter(({ files }) => files.resumeAfter >= safePoint);
  // The streams fork at one timestamp, so that their new sync points get the same numbers.
  const sideTs = earliestTs(mainTs, ...continued.map(({ files }) => files.resumeAfter));
  for (const log of continued) {
    // The consumers of a log that began after the fork have a snapshot of the abandoned history.
    if (binlogBeginTs(log.start) > mainTs) continue;
    const ts = log === main ? mainTs : latestTs(sideTs, binlogBeginTs(log.start));
    const shared = { ...(await lastPositionAt(log.files, ts)), ts, settings: await settingsAt(options, log.start, ts) };
    points.set(log.start.uuid, { ...lastFileOf(log.files), shared });
  }
  return points;
}

/** Returns the position just before the first transaction after `ts`, which a consumer may have reached by rotations. */
async function lastPositionAt(files: LogFiles, ts: Ts): Promise<BinlogCoordinates> {
  let { file, position, executed } = await files.coordinatesAt(ts);
  for (const [at, { number, head, end }] of files.files.entries()) {
    if (number !== file) continue;
    position = Math.max(position, head);
    const next = files.files[at + 1];
    if (next === undefined || end - position > ROTATE_BYTES + logName(next.number, files.name).length) break;
    [file, position] = [next.number, next.head];
  }
  return { file, position, executed };
}
