/**
 * A view of LevelDB's files: its SSTables by level, and the part of its WAL that is not in an SSTable yet. Large scans
 * read these files directly ("direct scans"), because LevelDB's iterator allocates separate buffers for each key-value
 * pair.
 *
 * A view is taken between two write batches. It stays valid as long as the reader also applies the writes made since
 * then. SSTables are immutable. One that a compaction has deleted can still be read if it is already open; otherwise
 * the read fails.
 */

import {
  type Disk,
  DiskError,
  type DiskFile,
  LruCache,
  recoverWith,
  reportIfBug,
  type TimerHandle,
  type Timers,
  yieldNow,
} from '../../../base/index.ts';
import { forgetSpareMemory } from '../../kv/buffer-pool.ts';
import { type ListedTable, levelsIn } from '../sstable/table-list.ts';
import { Segments } from './segment-cache.ts';
import { type OpenTable, Table } from './table-segments.ts';
import { WalReader } from './wal-reader.ts';

/** Both lists: the newest first. */
export interface LevelView {
  readonly logs: readonly WalReader[];
  /** The tables of a level are sorted and disjoint. Those of level 0 overlap, so each counts as its own level. */
  readonly levels: readonly (readonly OpenTable[])[];
}

export interface LevelFilesOptions {
  readonly directory: string;
  readonly disk: Pick<Disk, 'list' | 'open'>;
  readonly timers: Timers;
  /** LevelDB's property `sstables`. */
  readonly listing: () => string;
  /** Runs the function while no batch is in flight, and retains later writes for readers. */
  readonly betweenBatches: (look: () => Promise<void>) => Promise<void>;
  /** Resolves when the tables from which the listed ones were compacted have been verified. */
  readonly verifyInputs: () => Promise<void>;
  /** Called when there are no readers any more. */
  readonly onIdle: () => void;
}

interface LogFile {
  readonly name: string;
  readonly file: DiskFile;
  size: number;
}

interface OpenLog {
  /** Bytes that `runs` cover. */
  size: number;
  /** The newest first. */
  runs: readonly WalReader[];
}

/** After this time without readers, writes are no longer retained for them. */
const IDLE_MS = 2000;
/** After this many idle periods, the open files and cached data are released too. */
const IDLE_TIMES = 15;
const MAX_OPEN_TABLES = 256;
/** The size of the segment cache. */
const SEGMENTS_BYTES = 64 << 20;
const LOG_ALIGNMENT = 32 << 10;
const READ_ONLY = { create: false, isReadOnly: true } as const;

export class LevelFiles {
  readonly #options: LevelFilesOptions;
  #view: Promise<LevelView> | undefined;
  readonly #segments = new Segments(SEGMENTS_BYTES);
  /** An LRU cache of open tables, by file number. */
  readonly #tables = new LruCache<number, Promise<Table>>(MAX_OPEN_TABLES, {
    onEvict: (table) => void closed(table).catch(reportIfBug),
  });
  #logs = new Map<string, OpenLog>();
  #idle: TimerHandle | undefined;
  #isUsed = false;
  #idleTimes = 0;

  constructor(options: LevelFilesOptions) {
    this.#options = options;
  }

  /** Whether the WAL was read recently, so that a view is cheap. */
  get isAtHand(): boolean {
    return this.#view !== undefined || this.#logs.size > 0;
  }

  /** Rejects with DiskError when it cannot be taken. */
  view(): Promise<LevelView> {
    this.#isUsed = true;
    this.#idle ??= this.#options.timers.after(IDLE_MS, () => this.#lookForReaders());
    this.#view ??= this.#take();
    return this.#view;
  }

  /** Discards the view, so that the next reader takes a new one. */
  renew(): void {
    this.#view = undefined;
  }

  /** Closes all files. Reads under way fail. */
  async close(): Promise<void> {
    this.#idle?.cancel();
    this.#idle = undefined;
    this.#view = undefined;
    this.#logs.clear();
    this.#segments.clear();
    forgetSpareMemory();
    const tables = [...this.#tables.entries.values()];
    this.#tables.clear();
    for (const table of tables) await closed(table);
  }

  #lookForReaders(): void {
    this.#idle = undefined;
    this.#segments.growOlder();
    this.#idleTimes = this.#isUsed ? 0 : this.#idleTimes + 1;
    this.#isUsed = false;
    if (this.#idleTimes > IDLE_TIMES) {
      this.close().catch(reportIfBug);
      return;
    }
    if (this.#idleTimes === 1) {
      this.#view = undefined;
      this.#options.onIdle();
    }
    this.#idle = this.#options.timers.after(IDLE_MS, () => this.#lookForReaders());
  }

  async #take(): Promise<LevelView> {
    const logs: LogFile[] = [];
    try {
      const listing = await this.#openLogs(logs);
      await this.#options.verifyInputs();
      const known = this.#logs;
      this.#logs = new Map();
      const runs: WalReader[] = [];
      logs.sort((a, b) => Number.parseInt(b.name, 10) - Number.parseInt(a.name, 10));
      for (const { name, file, size } of logs) {
        const log = await this.#readOn(file, known.get(name) ?? { size: 0, runs: [] }, size);
        this.#logs.set(name, log);
        runs.push(...log.runs);
      }
      return { logs: runs, levels: levelsIn(listing).map((level) => level.map((table) => () => this.#open(table))) };
    } finally {
      for (const { file } of logs) await file.close();
    }
  }

  /** Adds the log files to `logs`, and returns the listing of the tables that belongs to them. */
  async #openLogs(logs: LogFile[]): Promise<string> {
    const { disk, directory, listing, betweenBatches } = this.#options;
    let tables: string | undefined;
    let failure: unknown = new DiskError('EIO', `${directory} is not open`);
    await betweenBatches(async () => {
      try {
        // Open the WAL files first: the contents of any that has just been removed are then in a listed table.
        for (const name of await disk.list(directory)) {
          const file = name.endsWith('.log') ? await openIfThere(disk, `${directory}/${name}`) : undefined;
          if (file !== undefined) logs.push({ name, file, size: 0 });
        }
        for (const log of logs) log.size = await log.file.size();
        tables = listing();
      } catch (error) {
        // A failure to read, such as EMFILE, fails this view only. If it escaped, the engine would refuse writes.
        failure = error;
      }
    });
    if (tables === undefined) throw failure;
    return tables;
  }

  async #readOn(file: DiskFile, { size: from, runs }: OpenLog, size: number): Promise<OpenLog> {
    if (size === from) return { size, runs };
    const start = from - (from % LOG_ALIGNMENT);
    const bytes = await file.read(start, size - start);
    const run = await WalReader.read(bytes as Buffer, from - start, () => yieldNow(this.#options.timers));
    return { size, runs: [run, ...runs] };
  }

  #open({ number, name }: ListedTable): Promise<Table> {
    const known = this.#tables.get(number);
    if (known !== undefined) return known;
    const { disk, directory } = this.#options;
    const table = disk.open(`${directory}/${name}`, READ_ONLY).then((file) =>
      Table.open(file, this.#segments).catch(async (error: unknown) => {
        await file.close();
        throw error;
      }),
    );
    this.#tables.set(number, table);
    table.catch(recoverWith(() => this.#tables.entries.get(number) === table && this.#tables.delete(number)));
    return table;
  }
}

async function openIfThere(disk: Pick<Disk, 'open'>, path: string): Promise<DiskFile | undefined> {
  try {
    return await disk.open(path, READ_ONLY);
  } catch (error) {
    if (error instanceof DiskError && error.code === 'ENOENT') return undefined;
    throw error;
  }
}

async function closed(table: Promise<Table>): Promise<void> {
  await table.then((open) => open.close(), reportIfBug);
}
