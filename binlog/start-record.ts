/**
 * Writes the record that starts a binlog (`BinlogStart`). A binlog that follows one that was switched off has the same
 * server UUID, so it must not use any GTID that its predecessor may have assigned.
 */

import { assert, eventFormatAt, physicalMsOf, type Ts } from '../base/index.ts';
import { GtidSet } from '../engine/index.ts';
import {
  type BinlogSettings,
  type BinlogStart,
  binlogSettingsKey,
  binlogStartKey,
  databasesAt,
  decodeBinlogSettings,
  decodeBinlogStart,
  encodeBinlogRecord,
  inTransaction,
  type LogStatus,
  sideLogUuid,
} from '../sql/index.ts';
import type { Storage } from '../tikv-lite/index.ts';
import type { BinlogOptions } from './binlog-node.ts';
import { fileNumbers } from './files/listed-files.ts';
import { logNumber } from './files/log-names.ts';

type Numbering = Pick<BinlogStart, 'purged' | 'firstFile' | 'adopted'>;

/** No binlog gets this many GTIDs in a millisecond. */
const MAX_GTIDS_PER_MS = 1000;

export async function readBinlogStart(
  storage: Storage,
): Promise<{ readonly start: BinlogStart; readonly startTs: Ts }> {
  const record = await storage.getLatest(binlogStartKey);
  assert(record !== undefined, 'the binlog start record must exist');
  const start = decodeBinlogStart(record);
  return { start, startTs: BigInt(start.after) as Ts };
}

/** Starts a binlog, unless the store has one that is switched on. */
export async function beginLog(options: BinlogOptions, featureVersion: number): Promise<void> {
  const { storage, serverUuid: uuid, settings: defaults, logger } = options;
  const eventFormat = eventFormatAt(featureVersion);
  // Another node may start the binlog concurrently.
  const hasPredecessor = await inTransaction(storage, async (transaction) => {
    const record = await transaction.get(binlogStartKey);
    const ended = record && decodeBinlogStart(record);
    if (ended !== undefined && ended.hasEnded !== true) return false;
    const ts = transaction.startTs;
    const numbering = await (ended === undefined ? firstNumbering(options, ts) : numberingAfter(options, ended, ts));
    const set = await transaction.get(binlogSettingsKey);
    const stored = set && decodeBinlogSettings(set);
    const settings = stored === undefined ? { ...defaults, eventFormat } : withNewSideLogs(stored, uuid, ts);
    transaction.put(binlogStartKey, encodeBinlogRecord({ uuid, after: String(ts), ...numbering, settings }));
    if (settings !== stored) transaction.put(binlogSettingsKey, encodeBinlogRecord(settings));
    return ended !== undefined;
  });
  if (hasPredecessor) logger.warn('the binlog was switched off; starting a new one, so consumers need a new snapshot');
}

/** One purged GTID represents all data that existed before the binlog. */
async function firstNumbering({ storage, env }: BinlogOptions, ts: Ts): Promise<Numbering> {
  const databases = await databasesAt(storage, env.timers, ts);
  return { purged: databases?.size === 0 ? 0 : 1, firstFile: 1 };
}

/** One more purged GTID represents the transactions that were committed in between. */
async function numberingAfter(options: BinlogOptions, ended: BinlogStart, ts: Ts): Promise<Numbering> {
  const { env, directory } = options;
  if (ended.last !== undefined) {
    const executed = GtidSet.parse(ended.last.executed) ?? GtidSet.empty;
    const last = executed.lastTransactionNumber(ended.uuid);
    const adopted = executed.minus(GtidSet.of(ended.uuid, 1n, last)).toString();
    return { purged: Number(last) + 1, firstFile: ended.last.file + 1, adopted };
  }
  // The files do not show the end, because they may be gone, and consumers receive events before they are written.
  const lifeMs = Math.max(0, physicalMsOf(ts) - physicalMsOf(BigInt(ended.after) as Ts));
  await env.disk.makeDirectory(directory);
  const lastFile = Math.max(ended.firstFile, (await fileNumbers({ ...options, ...env })).at(-1) ?? 0);
  return { purged: ended.purged + lifeMs * MAX_GTIDS_PER_MS + 1, firstFile: lastFile + 1, adopted: ended.adopted };
}

/** The side logs cannot continue either, because the commits in between have no metadata records. */
function withNewSideLogs(settings: BinlogSettings, uuid: string, after: Ts): BinlogSettings {
  const uuidOf = (name: string): string => sideLogUuid({ uuid, after }, name);
  const sides = settings.sides?.map(({ start, syncUuid, ...side }) => ({
    ...side,
    start: { uuid: uuidOf(side.name), after: String(after), purged: 1, firstFile: 1, settings: start.settings },
    syncUuid: syncUuid && uuidOf('streams'),
  }));
  return sides === undefined ? settings : { ...settings, sides };
}

/** Marks the binlog as switched off. `end` is its status after the last commit, if that is known. */
export function endLog(storage: Storage, end?: LogStatus): Promise<void> {
  return inTransaction(storage, async (transaction) => {
    const record = await transaction.get(binlogStartKey);
    const start = record && decodeBinlogStart(record);
    if (start === undefined || start.hasEnded === true) return;
    const last = end && { file: logNumber(end.file) ?? start.firstFile, executed: end.executed.toString() };
    transaction.put(binlogStartKey, encodeBinlogRecord({ ...start, hasEnded: true, last }));
  });
}
