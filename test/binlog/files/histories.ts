/** Helpers that generate commit histories and write them to a binlog. */

import { createHash } from 'node:crypto';
import {
  type Clock,
  composeTs,
  createLogger,
  type Disk,
  physicalMsOf,
  type SeededRandom,
  type Timers,
  type Ts,
} from '../../../base/index.ts';
import { writeCheckpoint } from '../../../binlog/files/checkpoint.ts';
import { EventBuffer, LogFiles, type LogFilesOptions, query, xid } from '../../../binlog/index.ts';
import type { LogEntry } from '../../../binlog/translate/log-entry.ts';
import { GtidSet } from '../../../engine/index.ts';
import type { BinlogSettings } from '../../../sql/index.ts';
import { openClusterClock } from '../../../tikv-lite/index.ts';

export const UUID = '3e11fa47-71ca-11e1-9e33-c80aa9429562';
export const OTHER_UUID = '00000000-0000-0000-0000-000000000001';
export const START_MS = 1_766_000_000_000;
export const START_TS = composeTs(START_MS, 0);
export const SETTINGS: BinlogSettings = {
  serverId: 7,
  serverVersion: '8.0.44-Shoal',
  maxFileBytes: 4096,
  rowMetadata: 'full',
  eventFormat: 8,
};

/** An event at one timestamp: a transaction, a rotation, or merely the passing of time. */
export interface Commit {
  readonly ts: Ts;
  readonly settings: BinlogSettings;
  readonly pieces: readonly number[];
  readonly gtid?: LogEntry['gtid'];
  readonly rotates?: boolean;
  readonly writes?: readonly string[] | undefined;
}

/** Builds a transaction with one event of roughly each size in `pieces`. */
export function entryOf({ ts, pieces, gtid, writes }: Commit): LogEntry {
  const origin = { seconds: Math.floor(physicalMsOf(ts) / 1000), serverId: 7 };
  const events = pieces.map((bytes, i) => {
    const out = new EventBuffer();
    const text = i === 0 ? 'BEGIN' : `SAVEPOINT ${'s'.repeat(bytes)}`;
    query(out, origin, { threadId: 1, database: '', text, sqlMode: 0n, collations: [45, 45, 45] });
    if (i === pieces.length - 1) xid(out, origin, ts);
    return Buffer.from(out.view);
  });
  return {
    startTs: (ts - 1n) as Ts,
    commitTs: ts,
    writes: writes && new Set(writes),
    mayHoldStatements: false,
    gtid,
    serverId: 7,
    byteLength: events.reduce((sum, piece) => sum + piece.length, 0),
    next: () => events.shift() ?? Buffer.alloc(0),
    close: () => undefined,
  };
}

export function randomHistory(random: SeededRandom, length: number): readonly Commit[] {
  let ts: Ts = START_TS;
  let settings = SETTINGS;
  return Array.from({ length }, (_, i) => {
    // Some transactions share the commit timestamp of their predecessor.
    if (random.below(5) > 0) ts = composeTs(physicalMsOf(ts) + random.below(400), 1 + i);
    if (random.below(30) === 0) settings = { ...settings, maxFileBytes: 4096 + random.below(9000) };
    const pieces = Array.from({ length: 1 + random.below(3) }, () => random.below(random.below(8) === 0 ? 6000 : 300));
    const gtid = random.below(10) === 0 ? { source: OTHER_UUID, number: BigInt(1 + random.below(1000)) } : undefined;
    const writes =
      random.below(9) === 0 ? undefined : Array.from({ length: random.below(3) }, () => `${random.below(9)}`);
    return {
      ts,
      writes,
      settings,
      pieces: random.below(20) === 0 ? [] : pieces,
      gtid,
      rotates: random.below(25) === 0,
    };
  });
}

export interface Machine {
  readonly clock: Clock;
  readonly disk: Disk;
  readonly timers: Timers;
}

export async function openLog(
  { clock, disk, timers }: Machine,
  options: Partial<LogFilesOptions> = {},
): Promise<LogFiles> {
  return LogFiles.open({
    clusterClock: await openClusterClock(clock),
    disk,
    timers,
    logger: createLogger({ level: 'silent' }),
    directory: '/binlog',
    start: { uuid: UUID, after: String(START_TS), purged: 0, firstFile: 1 },
    startTs: START_TS,
    settings: SETTINGS,
    ...options,
  });
}

/** Appends the commits that the log does not contain yet. */
export async function writeHistory(
  log: LogFiles,
  history: readonly Commit[],
  between: () => Promise<void> | undefined = () => undefined,
): Promise<void> {
  const after = log.resumeAfter;
  for (const [i, commit] of history.entries()) {
    if (commit.ts <= after) continue;
    await between();
    log.applySettings(commit.settings);
    if (commit.pieces.length > 0) await log.append(entryOf(commit));
    if (commit.rotates === true) await log.rotate(commit.ts);
    if ((history[i + 1]?.ts ?? 0n) !== commit.ts) log.markResolved(commit.ts);
  }
}

/** Name, length and hash of all files. */
export async function filesOf(disk: Disk, directory = '/binlog'): Promise<readonly string[]> {
  const names = (await disk.list(directory)).filter((name) => /^binlog\.\d+$/.test(name));
  const files: string[] = [];
  for (const name of names) {
    const bytes = (await disk.readFile(`${directory}/${name}`)) ?? new Uint8Array(0);
    files.push(`${name} ${bytes.length} ${createHash('sha256').update(bytes).digest('hex')}`);
  }
  return files;
}

/** Opens a log that consists of the given files from another server, in order. */
export async function openFiles(machine: Machine, files: readonly Buffer[]): Promise<LogFiles> {
  const { disk } = machine;
  for (const [i, contents] of files.entries()) {
    const file = await disk.open(`/binlog/binlog.${String(i + 1).padStart(6, '0')}`, { create: true });
    await file.write(0, [contents]);
    await file.close();
  }
  const end = { file: files.length, position: files.at(-1)?.length ?? 0, sequence: 0 };
  await writeCheckpoint(disk, '/binlog', {
    startTs: START_TS,
    ts: START_TS,
    ...end,
    nextNumber: 1n,
    foreign: GtidSet.empty,
    settings: SETTINGS,
  });
  return openLog(machine);
}
