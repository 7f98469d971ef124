/** One replica in the replica process: its table, its files, and when it is saved. */

import { assert, type Clock, type Disk, type Ts } from '../../../base/index.ts';
import type { Datum, TableInfo } from '../../../engine/index.ts';
import { pack, unpack } from '../../offload/packing.ts';
import { ColumnTable } from '../storage/column-table.ts';
import type { SavedTable, TableStorage } from '../storage/saved-table.ts';
import { type DecodedChunkCache, sharedMemory } from '../storage/segments/part-cache.ts';
import type { ValueCodec } from '../storage/segments/part-codec.ts';
import type { SegmentFile } from '../storage/segments/segment-file.ts';
import { filesIn } from './manifest.ts';
import type { DeferredFileDeletions } from './query-holds.ts';
import type { ReplicaFiles } from './replica-files.ts';
import type { ReplicaMemory } from './replica-memory.ts';

/** How soon a write that has failed is tried again. */
const WRITE_RETRY_MS = 1000;

export const VALUE_CODEC: ValueCodec = { pack: (values) => pack(values), unpack: (bytes) => unpack<Datum[]>(bytes) };

/** What all replicas of a process share. */
export interface ReplicaContext {
  readonly clock: Clock;
  readonly disk: Disk;
  readonly memory: ReplicaMemory;
  readonly holds: DeferredFileDeletions;
  readonly blockRows: number;
  /** How often a changing replica is saved. */
  readonly saveMs: number;
}

export class Replica implements TableStorage {
  readonly id: number;
  readonly table: ColumnTable;
  readonly hasIntegerKeys: boolean;
  /** Undefined if the segments are kept in memory. */
  readonly files: ReplicaFiles | undefined;
  readonly disk: Disk;
  readonly cache: DecodedChunkCache;
  readonly values = VALUE_CODEC;
  readonly blockRows: number;
  readonly partBytes: number;
  readonly #context: ReplicaContext;
  readonly #segmentFiles = new Set<SegmentFile>();
  /** The total size of the replica's files, wherever they are. */
  fileBytes = 0;
  /** The memory of the vector index that is being built. */
  indexBuildBytes = 0;
  /** The reason why the replica has to be rebuilt. The server learns it from the next acknowledgement. */
  failure: string | undefined;
  isClosed = false;
  #savedTs: Ts | undefined;
  #isSaving = false;
  /** Monotonic milliseconds. */
  #nextWriteMs = Number.NEGATIVE_INFINITY;

  /** `start` is the timestamp of a new replica's snapshot, or a saved state. Throws if that cannot be restored. */
  constructor(
    id: number,
    info: TableInfo,
    start: Ts | SavedTable,
    files: ReplicaFiles | undefined,
    context: ReplicaContext,
  ) {
    this.id = id;
    this.hasIntegerKeys = !info.isCommonHandle;
    this.files = files;
    this.disk = context.disk;
    this.cache = context.memory.cache;
    this.blockRows = context.blockRows;
    this.partBytes = context.memory.partBytes;
    this.#context = context;
    if (typeof start === 'bigint') {
      this.table = new ColumnTable(info, start, this);
      return;
    }
    for (const file of filesIn(start)) this.#trackSegmentFile(file);
    this.table = ColumnTable.restore(start, this);
    this.table.updateSchema(info);
  }

  #trackSegmentFile(file: SegmentFile): void {
    this.#segmentFiles.add(file);
    this.fileBytes += file.size;
  }

  dictionaryLimit(): number {
    return this.#context.memory.dictionaryLimit();
  }

  addSegmentFile(file: SegmentFile): void {
    this.#trackSegmentFile(file);
    if (this.files !== undefined) {
      this.files.addSegmentFile(file);
      return;
    }
    const shared = new Uint8Array(sharedMemory(file.size));
    shared.set(file.bytes!);
    file.bytes = shared;
  }

  releaseSegmentFile(file: SegmentFile): void {
    assert(this.#segmentFiles.has(file), 'a file is retired once, by the replica that keeps it');
    this.#segmentFiles.delete(file);
    this.fileBytes -= file.size;
    const { files } = this;
    if (files !== undefined) this.#context.holds.afterRunningQueries(() => files.discard(file));
  }

  markDamaged(reason: string): void {
    if (this.isClosed || this.failure !== undefined) return;
    this.failure = reason;
    this.files?.invalidate();
  }

  /** Saves the replica if that is due. If writing fails, as on a full disk, the replica continues in memory. */
  saveIfDue(): void {
    const { files, table } = this;
    const { clock } = this.#context;
    if (files === undefined || this.#isSaving || clock.monotonicMs() < this.#nextWriteMs) return;
    if (!files.isDurable) {
      this.#nextWriteMs = clock.monotonicMs() + WRITE_RETRY_MS;
      files.flush();
      return;
    }
    if (table.resolvedTs === this.#savedTs) return;
    const saved = table.save();
    this.#isSaving = true;
    void files.save(saved).then((isSaved) => {
      this.#isSaving = false;
      this.#nextWriteMs = clock.monotonicMs() + (isSaved ? this.#context.saveMs : WRITE_RETRY_MS);
      if (isSaved) this.#savedTs = saved.resolvedTs;
    });
  }

  /** Stops the replica, and leaves its files for the next process. */
  close(): void {
    this.isClosed = true;
    this.table.close();
  }

  /** Deletes the files of a closed replica, once the running queries have ended. */
  discardFiles(): void {
    this.files?.invalidate();
    for (const file of this.#segmentFiles) this.releaseSegmentFile(file);
  }
}
