/** Copies the rows and index entries of tables out of a backup or a scratch server, under new table ids. */

import { appendTo, bytesOfPairs, defined, type Key, type KeyRange, type KvPair, type TableId } from '../base/index.ts';
import {
  isRecordKey,
  keyRangeTableIds,
  partitionOfEntry,
  tableIdOfKey,
  tablePrefix,
  withEntryPartition,
  withTablePrefix,
} from '../engine/index.ts';
import { dataRanges, pagesOf, type RestoredTableMapping } from '../sql/index.ts';
import type { ClusterView, Reader, Storage } from '../tikv-lite/index.ts';
import { pairsInKeyRanges, rethrowAsDamagedBackup } from './copied-file.ts';
import type { Manifest } from './layout.ts';
import { rangeOf, rangesWithin } from './plan.ts';
import type { BackupTarget } from './target.ts';
import { type JobControl, WorkerPool } from './worker-pool.ts';
import { writeRows } from './write-rows.ts';

const KV_PAIRS_PER_PAGE = 4096;

/** The keys of a backup, or of a scratch server. */
export interface PairSource {
  /** Keys that divide the data into large parts. */
  readonly boundaries: readonly Key[];
  /** `ranges` must be disjoint and in key order. Each page is in key order, but `take` may be called concurrently. */
  read(ranges: readonly KeyRange[], take: (page: readonly KvPair[]) => Promise<void>): Promise<void>;
}

export interface SourceOptions extends Pick<JobControl, 'concurrency' | 'progress'> {
  /** Yields to other work, and throws if the restore was interrupted. */
  pace(): Promise<void> | undefined;
  /** Reads a backup's files from start to end, which is faster if nearly all their blocks are needed. */
  readonly readsWholeFile?: boolean;
}

export function backupSource(target: BackupTarget, manifest: Manifest, options: SourceOptions): PairSource {
  const { files } = manifest;
  return {
    boundaries: files.slice(1).map((file) => rangeOf(file).start),
    read: async (ranges, take) => {
      const workers = new WorkerPool();
      const needed = files.filter((file) => rangesWithin(rangeOf(file), ranges).length > 0);
      let [bytes, readFiles] = [0, 0];
      await workers
        .run(needed, options.concurrency, async (file) => {
          let counted = 0;
          for await (const { pairs, share } of pairsInKeyRanges(target, manifest, file, ranges, options)) {
            await take(pairs);
            bytes += bytesOfPairs(pairs);
            [readFiles, counted] = [readFiles + share - counted, share];
            options.progress(bytes, readFiles / needed.length);
            workers.throwIfFailed();
            await options.pace();
          }
          readFiles += 1 - counted;
        })
        .catch(rethrowAsDamagedBackup(manifest));
    },
  };
}

export function snapshotSource(snapshot: Reader, { pace }: SourceOptions): PairSource {
  return {
    boundaries: [],
    read: async (ranges, take) => {
      for (const range of ranges) {
        for await (const page of pagesOf(snapshot.scan(range, {}), KV_PAIRS_PER_PAGE)) {
          await take(page);
          await pace();
        }
      }
    },
  };
}

export async function readAll(source: PairSource, ranges: readonly KeyRange[]): Promise<readonly KvPair[]> {
  const pairs: KvPair[] = [];
  await source.read(ranges, async (page) => {
    for (const pair of page) pairs.push(pair);
  });
  return pairs;
}

/** Where the keys of a table or of one of its partitions go. */
interface Destination {
  readonly copy: RestoredTableMapping;
  readonly id: TableId;
  readonly prefix: Key;
  readonly oldPrefix: Key;
}

/** The new key ranges must never have been written. Returns the number of rows of each copy, by its id. */
export async function copyTables(
  source: PairSource,
  { storage, cluster }: { readonly storage: Storage; readonly cluster?: ClusterView },
  copies: readonly RestoredTableMapping[],
): Promise<ReadonlyMap<number, number>> {
  const destinations = new Map<number | undefined, Destination>();
  for (const copy of copies) {
    const oldIds = keyRangeTableIds(copy.from);
    for (const [at, id] of keyRangeTableIds(copy.to).entries())
      destinations.set(oldIds[at], {
        copy,
        id,
        prefix: tablePrefix(id),
        oldPrefix: tablePrefix(oldIds[at] as TableId),
      });
  }
  // The entries of a global index contain the ids of partitions, which can also change their order. Those of removed
  // partitions are left out.
  const withNewPartitions = ({ to }: RestoredTableMapping, entries: readonly KvPair[]): readonly KvPair[] =>
    entries
      .flatMap((entry) => {
        const partition = destinations.get(defined(partitionOfEntry(entry.value), 'an index entry has a partition'));
        return partition === undefined ? [] : [withEntryPartition(to, entry, partition.id)];
      })
      .sort((left, right) => (left.key < right.key ? -1 : 1));
  const boundaries = source.boundaries.flatMap((key) => {
    const destination = destinations.get(tableIdOfKey(key));
    return destination === undefined ? [] : [withTablePrefix(destination.prefix, key)];
  });
  if (cluster !== undefined) await splitAndScatterRegions(cluster, boundaries.sort());
  const counts = new Map<number, number>();
  const ranges = copies.flatMap(({ from }) => dataRanges(from));
  ranges.sort((left, right) => (left.start < right.start ? -1 : 1));
  await source.read(ranges, async (page) => {
    const groups = new Map<Destination, KvPair[]>();
    let destination: Destination | undefined;
    for (const { key, value } of page) {
      if (destination === undefined || !key.startsWith(destination.oldPrefix))
        destination = destinations.get(tableIdOfKey(key)) as Destination;
      appendTo(groups, destination, { key: withTablePrefix(destination.prefix, key), value });
    }
    for (const [{ copy, id }, pairs] of groups) {
      const isGlobal = id === copy.to.id && copy.to.partitioning !== undefined;
      await writeRows(storage, isGlobal ? withNewPartitions(copy, pairs) : pairs, copy.from.name);
      counts.set(copy.to.id, (counts.get(copy.to.id) ?? 0) + pairs.filter(({ key }) => isRecordKey(key)).length);
    }
  });
  return counts;
}

/** Pre-splits and scatters regions, so that all stores share the writes from the start. */
async function splitAndScatterRegions(cluster: ClusterView, boundaries: readonly Key[]): Promise<void> {
  if (boundaries.length === 0 || (await cluster.stores()).length < 2) return;
  const { regionIds } = await cluster.split(boundaries);
  await cluster.scatter(regionIds);
}
