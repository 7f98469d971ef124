/**
 * Finds how much of a binlog the store still has after an unsafe recovery. The files were written from the leaders of the
 * regions, so they can be ahead of the surviving replicas. The log is generated once more from the store, as far back as
 * garbage collection allows, and the first transaction in which the two differ ends their shared history.
 */

import { composeTs, type Ts, withCleanup, withResource } from '../../base/index.ts';
import {
  type BinlogSettings,
  type BinlogStart,
  binlogBeginTs,
  binlogSettingsKey,
  decodeBinlogSettings,
} from '../../sql/index.ts';
import type { BinlogOptions } from '../binlog-node.ts';
import type { LogFiles } from '../files/log-files.ts';
import { type LoggedTransaction, readTransactions } from '../files/logged-transactions.ts';
import { Pipeline } from '../pipeline.ts';

export function earliestTs(first: Ts, ...others: readonly Ts[]): Ts {
  return others.reduce((least, ts) => (ts < least ? ts : least), first);
}

export function latestTs(first: Ts, ...others: readonly Ts[]): Ts {
  return others.reduce((most, ts) => (ts > most ? ts : most), first);
}

/** Returns the settings with which a log continues after `ts`. */
export async function settingsAt(options: BinlogOptions, start: BinlogStart, ts: Ts): Promise<BinlogSettings> {
  const record = ts > binlogBeginTs(start) ? await options.storage.snapshot(ts).get(binlogSettingsKey) : undefined;
  return record === undefined ? (start.settings ?? options.settings) : decodeBinlogSettings(record);
}

/** Returns the timestamp up to which the files and the store agree. The files must reach `safePoint`. */
export async function sharedHistoryEnd(
  options: BinlogOptions,
  files: LogFiles,
  start: BinlogStart,
  safePoint: Ts,
): Promise<Ts> {
  const { number = 0, seconds = 0 } = files.files[0] ?? {};
  const purgedUpTo = number > start.firstFile ? [composeTs((seconds + 1) * 1000, 0)] : [];
  const [from, to] = [latestTs(binlogBeginTs(start), safePoint, ...purgedUpTo), files.resumeAfter];
  if (from >= to) return to;
  const { disk } = options.env;
  const directory = `${options.directory}-comparison`;
  await disk.remove(directory);
  const forks = [{ uuid: start.uuid, after: '0', ts: String(from), file: 0, position: 0, nextFile: start.firstFile }];
  const settings = { ...(await settingsAt(options, start, from)), keepsExpired: true };
  const pipeline = await Pipeline.open({ ...options, directory, isForComparison: true }, { ...start, forks }, settings);
  const compared = withResource(pipeline, async () => {
    // The pipeline ends if another node records its fork first. The result is then not used.
    await Promise.race([pipeline.catchUpTo(to), pipeline.ended]);
    const differing = await firstDifference(transactionsAfter(files, from), transactionsAfter(pipeline.files, from));
    return differing === undefined ? to : earliestTs(to, (differing - 1n) as Ts);
  });
  return withCleanup(compared, () => disk.remove(directory));
}

type Transactions = AsyncGenerator<LoggedTransaction, undefined>;

async function* transactionsAfter(files: LogFiles, ts: Ts): Transactions {
  const from = await files.coordinatesAt(ts);
  for (const { number, head } of files.files.filter((file) => file.number >= from.file))
    yield* readTransactions(files.read(number, number === from.file ? from.position : head));
}

/** Returns the commit timestamp of the first transaction that one log lacks, wholly or in part. */
async function firstDifference(written: Transactions, regenerated: Transactions): Promise<Ts | undefined> {
  try {
    for await (const { commitTs, bodyBytes } of written) {
      const { value: other } = await regenerated.next();
      if (other?.commitTs !== commitTs || other.bodyBytes !== bodyBytes)
        return earliestTs(commitTs, other?.commitTs ?? commitTs);
    }
    return (await regenerated.next()).value?.commitTs;
  } finally {
    await regenerated.return(undefined);
  }
}
