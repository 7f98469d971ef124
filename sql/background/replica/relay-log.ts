/**
 * The relay log between a channel's receiver and its applier. A chunk stays in it until its transaction has committed.
 * Chunks begin in memory, and are saved in the KV store only if they stay there for long or fill it. Its offsets are:
 *
 *     applied <= cursor <= end, and applied <= memoryStart <= end
 *
 * The applier has taken the chunks up to `cursor`. Those after `memoryStart` are in memory, and the others are saved.
 * Until all gateways support relay logs, nothing is saved, and a chunk is forgotten when the applier takes it.
 */

import { defined, type Key, PeriodicTask, reportIfBug, Task } from '../../../base/index.ts';
import { GtidSet, type SqlError, sqlErrors } from '../../../engine/index.ts';
import { encodeRecord } from '../../metadata/json-records.ts';
import { inTransaction } from '../../metadata/metadata-transaction.ts';
import { readProgress } from '../../schema/catalog/replica-progress.ts';
import { gtidsOf } from '../../session/replication/channels/channel-status.ts';
import {
  deleteSegments,
  type RelayHead,
  type RelaySource,
  readRelayHead,
  relayHeadKey,
  segmentKey,
  unappliedBytes,
} from '../../session/replication/channels/relay-records.ts';
import { MAX_QUEUED_BYTES, RELAY_SAVE_INTERVAL_MS } from '../../session/replication/limits.ts';
import type { ServerContext } from '../../session/state/server-context.ts';
import type { LogPosition } from '../../statement/binary-log.ts';
import type { ReplicaProgress } from '../../statement/replica-progress.ts';
import type { SourceChunk, SourceTransaction, StreamDecoder } from '../../statement/source-stream.ts';
import { sqlErrorOf } from './apply-failure.ts';
import { sizeOf } from './chunk-queue.ts';
import { putSegment, type RelayChunk, readSegment } from './relay-segments.ts';

export interface RelayLogOptions {
  readonly server: ServerContext;
  readonly channel: string;
  /** Packs and unpacks rows. It decodes no stream. */
  readonly decoder: StreamDecoder;
  /** Called with the error of a failed save, and with undefined after a successful one. */
  onSave(failure: SqlError | undefined): void;
}

/** The receiver, and not a limit on transactions, bounds the size of a save. */
const SAVE_OPTIONS = { maxMemoryBytes: Number.MAX_SAFE_INTEGER };

export class RelayLog {
  /** The source's position after the last whole transaction, and the GTIDs of the whole transactions. */
  received: LogPosition;
  gtids = GtidSet.empty;
  readonly #options: RelayLogOptions;
  readonly #epoch: string;
  readonly #saveTask: PeriodicTask;
  #source: RelaySource | undefined;
  #endsInTransaction = false;
  /** The head as last written. It is undefined until all gateways support relay logs. */
  #head: RelayHead | undefined;
  #applied: number;
  #cursor: number;
  #memoryStart: number;
  #end: number;
  /** The end of the last whole transaction that the applier has taken, and the last transaction that it has begun. */
  #takenEnd: number;
  #takenTransaction: SourceTransaction | undefined;
  readonly #memory: RelayChunk[] = [];
  #takenFromMemory = 0;
  /** The saved chunks that follow the cursor, in reverse order. */
  #loaded: RelayChunk[] = [];
  /** The next round saves the memory if the applier has not got this far by then. */
  #dueOffset = 0;
  /** The segments before this key are deleted. */
  #firstKey: Key;
  /** True from a failed save to the next successful one, so that retries keep to the interval. */
  #hasFailed = false;
  #lastSave: Promise<void> = Promise.resolve();
  #isClosed = false;
  #wakeApplier: (() => void) | undefined;
  #wakeReceiver: (() => void) | undefined;

  /** `progress` must have been read under the run's epoch, while no DDL job of the channel ran. */
  constructor(options: RelayLogOptions, { file, position, epoch, relayOffset = 0 }: ReplicaProgress) {
    this.#options = options;
    this.#epoch = epoch;
    this.received = { file, position };
    this.#applied = this.#cursor = this.#memoryStart = this.#end = this.#takenEnd = relayOffset;
    this.#firstKey = segmentKey(options.channel);
    this.#saveTask = new PeriodicTask({
      timers: options.server.env.timers,
      intervalMs: RELAY_SAVE_INTERVAL_MS,
      round: () => this.#maintain(),
      failed: (error) => options.onSave(sqlErrorOf(error)),
    });
  }

  /** Takes over what earlier runs have saved. */
  async open(progress: ReplicaProgress): Promise<void> {
    await this.#claim();
    const head = this.#head;
    const bytes = unappliedBytes(head, progress);
    if (head !== undefined) {
      this.#memoryStart = this.#end = Math.max(head.start, head.end, this.#end);
      this.#applied = this.#cursor = this.#takenEnd = this.#end - bytes;
    }
    if (head !== undefined && bytes > 0) {
      [this.received, this.gtids, this.source] = [head.received, gtidsOf(head.gtids), head.source];
      this.#endsInTransaction = head.endsInTransaction;
      this.endConnection();
    }
    this.#saveTask.start();
  }

  get source(): RelaySource | undefined {
    return this.#source;
  }

  set source(source: RelaySource | undefined) {
    this.#source = source;
    if (source !== undefined) [this.decoder.defaults, this.decoder.server] = [source.defaults, source.server];
  }

  get decoder(): StreamDecoder {
    return this.#options.decoder;
  }

  /** The size of what was received and is not applied. */
  get bytes(): number {
    return this.#end - this.#applied;
  }

  /** The first transaction that the applier has not taken, or the one before if that has yet to be loaded. */
  get oldestTransaction(): SourceTransaction | undefined {
    const { transaction } =
      this.#cursor < this.#memoryStart
        ? (this.#loaded.findLast((chunk) => chunk.transaction) ?? { transaction: this.#takenTransaction })
        : (this.#memory.find((chunk) => chunk.offset > this.#cursor && chunk.transaction) ?? {});
    return transaction;
  }

  /** Saves what is in memory. If that fails, the next run requests it from the source again. It never rejects. */
  async saveNow(): Promise<void> {
    await this.#save(true).catch(reportIfBug);
  }

  /** Saves like `saveNow`, and ends the applier's input. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#saveTask.close();
    this.#wakeApplier?.();
    await Promise.all([this.saveNow(), this.#saveTask.untilIdle()]);
  }

  // ---- receiving ------------------------------------------------------------------------------------------------------

  /** As in MySQL, the limit yields to an applier that waits for the rest of a transaction. */
  get isFull(): boolean {
    if (this.#end - this.#memoryStart >= MAX_QUEUED_BYTES) return true;
    const limit = this.#options.server.globals.number('relay_log_space_limit');
    return limit > 0 && this.bytes >= limit && this.#cursor < this.#end;
  }

  /** Resolves when `isFull` may have changed, or after `endConnection`. */
  waitForSpace(): Promise<void> {
    return new Promise((resolve) => {
      this.#wakeReceiver = resolve;
    });
  }

  append({ transaction, steps, bytes, end }: SourceChunk): void {
    const isSamePosition = end?.file === this.received.file && end.position === this.received.position;
    // A heartbeat of an idle source takes no space.
    if (this.#isClosed || (transaction === undefined && isSamePosition && !this.#endsInTransaction)) return;
    this.#end += sizeOf({ bytes });
    this.#memory.push({ transaction, steps, bytes, end: end && { ...end, relayOffset: this.#end }, offset: this.#end });
    this.#endsInTransaction = end === undefined;
    if (end !== undefined) this.received = { file: end.file, position: end.position };
    const gtid = end && transaction?.gtid;
    if (gtid !== undefined) this.gtids = this.gtids.union(GtidSet.of(gtid.source, gtid.number, gtid.number));
    if (this.#end - this.#memoryStart >= MAX_QUEUED_BYTES / 2) this.#saveSoon();
    this.#wakeApplier?.();
  }

  /**
   * Ends an unfinished transaction with a chunk that belongs to none, which makes the applier roll it back. The next
   * connection sends it again.
   */
  endConnection(): void {
    const end = { ...this.received, outcome: 'commit', eventCount: 0 } as const;
    this.append({ transaction: undefined, steps: [], bytes: 0, end });
    if (this.#memory.length > 0) this.#saveSoon();
    this.#wakeReceiver?.();
  }

  // ---- applying -------------------------------------------------------------------------------------------------------

  get first(): RelayChunk | undefined {
    return this.#cursor < this.#memoryStart ? this.#loaded.at(-1) : this.#memory[this.#takenFromMemory];
  }

  /** Waits for a chunk and returns it without taking it. Returns undefined after `close`. */
  async peek(): Promise<SourceChunk | undefined> {
    while (this.first === undefined && !this.#isClosed) {
      if (this.#cursor < this.#memoryStart) await this.#load();
      else {
        await new Promise<void>((resolve) => {
          this.#wakeApplier = resolve;
        });
      }
    }
    return this.#isClosed ? undefined : this.first;
  }

  shift(): void {
    const { offset, end, transaction } = defined(this.first, 'a chunk is taken only after it was seen');
    if (this.#loaded.pop() === undefined) this.#takenFromMemory++;
    this.#cursor = offset;
    if (end !== undefined) this.#takenEnd = offset;
    this.#takenTransaction = transaction ?? this.#takenTransaction;
    if (!this.#canSave) this.#forget(offset);
    this.#wakeReceiver?.();
  }

  /** Frees the whole transactions that the applier has taken, which must have committed. */
  release(): void {
    this.#applied = this.#takenEnd;
    this.#forget(this.#applied);
  }

  /** Prepares for a new applier, which continues at `progress`. Returns false if chunks that it needs are forgotten. */
  rewind({ relayOffset = 0 }: ReplicaProgress): boolean {
    this.#takenEnd = Math.max(this.#applied, relayOffset);
    this.release();
    [this.#cursor, this.#takenFromMemory, this.#loaded] = [this.#applied, 0, []];
    return this.#canSave || this.#memoryStart === this.#applied;
  }

  async #load(): Promise<void> {
    const { server, channel, decoder } = this.#options;
    const { id } = defined(this.#head, 'only a log with a head has saved chunks');
    const reader = server.storage.snapshot(await server.storage.currentTs());
    const chunks = await readSegment(reader, { channel, id, decoder }, this.#cursor);
    const [first] = chunks;
    // Another run may have deleted the segment. Then this one is fenced, and its error is not recorded.
    if (first === undefined || first.offset - sizeOf(first) !== this.#cursor)
      throw sqlErrors.unreadableSourceEvent('a segment is missing; run STOP REPLICA and RESET REPLICA');
    this.#loaded = chunks.reverse();
  }

  /** Removes the chunks up to `offset` from memory, and returns them. */
  #forget(offset: number): RelayChunk[] {
    const kept = this.#memory.findIndex((chunk) => chunk.offset > offset);
    const removed = this.#memory.splice(0, kept < 0 ? this.#memory.length : kept);
    this.#takenFromMemory = Math.max(0, this.#takenFromMemory - removed.length);
    this.#memoryStart = Math.max(this.#memoryStart, offset);
    this.#wakeReceiver?.();
    return removed;
  }

  // ---- saving ---------------------------------------------------------------------------------------------------------

  /** False while chunks are neither applied, saved nor in memory. */
  get #canSave(): boolean {
    return this.#head !== undefined && this.#memoryStart <= Math.max(this.#applied, this.#head.end);
  }

  /** A long deletion must not delay a save, or the end of the run. */
  get #mustYield(): boolean {
    return this.#isClosed || this.#end - this.#memoryStart >= MAX_QUEUED_BYTES / 2;
  }

  #saveSoon(): void {
    this.#dueOffset = this.#end;
    if (this.#canSave && !this.#hasFailed) this.#saveTask.wake();
  }

  async #maintain(): Promise<void> {
    // The space limit may have been raised.
    this.#wakeReceiver?.();
    const isDue = this.#memoryStart < this.#dueOffset;
    this.#dueOffset = this.#end;
    if (this.#head === undefined) return this.#claim();
    await this.#save(isDue);
    const end = segmentKey(this.#options.channel, this.#head.id, this.#head.start + 1);
    const range = { start: this.#firstKey, end };
    if (end > range.start && !(await deleteSegments(this.#options.server.storage, range, () => this.#mustYield)))
      return;
    this.#firstKey = end;
    this.#hasFailed = false;
    this.#options.onSave(undefined);
  }

  #headAt(id: string, start: number, end: number): RelayHead {
    const { received, gtids, source } = this;
    const endsInTransaction = this.#endsInTransaction;
    return { id, writer: this.#epoch, start, end, received, gtids: gtids.toString(), endsInTransaction, source };
  }

  /** Becomes the log's writer, unless the run is fenced. */
  async #claim(): Promise<void> {
    const { server, channel } = this.#options;
    this.#head = await inTransaction(server.storage, async (transaction) => {
      if ((await readProgress(transaction, channel))?.epoch !== this.#epoch) throw sqlErrors.queryInterrupted();
      const found = await readRelayHead(transaction, channel);
      const head = found ?? this.#headAt(String(transaction.startTs), this.#applied, this.#applied);
      transaction.put(relayHeadKey(channel), encodeRecord({ ...head, writer: this.#epoch }));
      return { ...head, writer: this.#epoch };
    });
  }

  /** Saves run one at a time. Throws 1317 if the run is fenced. */
  #save(includesMemory: boolean): Promise<void> {
    const saving = this.#lastSave.then(() => this.#write(includesMemory ? [...this.#memory] : []));
    this.#lastSave = saving.catch((error: unknown) => {
      reportIfBug(error);
      this.#hasFailed = true;
    });
    return saving;
  }

  /** Stores the chunks, and notes in the head which segments are applied. It can be repeated if its outcome is unknown. */
  async #write(chunks: readonly RelayChunk[]): Promise<void> {
    const { server, channel, decoder } = this.#options;
    const before = this.#head;
    if (before === undefined || !this.#canSave) return;
    if (chunks.length === 0 && before.start >= Math.min(before.end, this.#applied)) return;
    const { id } = before;
    const head = chunks.length > 0 ? this.#headAt(id, this.#applied, this.#end) : { ...before, start: this.#applied };
    const task = new Task(server.env, { priority: 'low' });
    const write: Parameters<typeof inTransaction>[1] = async (transaction) => {
      const stored = await readRelayHead(transaction, channel);
      if (stored?.writer !== this.#epoch) throw sqlErrors.queryInterrupted();
      transaction.put(relayHeadKey(channel), encodeRecord(head));
      for (let next = 0; next < chunks.length; await task.yieldIfDue())
        next = putSegment(transaction, { channel, id, decoder }, chunks, next);
    };
    await inTransaction(server.storage, write, { ...SAVE_OPTIONS, addsData: chunks.length > 0 });
    this.#head = head;
    // An applier that reads from memory keeps its next chunks, so that `first` does not change under it.
    const isInMemory = this.#cursor >= this.#memoryStart;
    const saved = this.#forget(head.end);
    if (isInMemory) this.#loaded = saved.filter(({ offset }) => offset > this.#cursor).reverse();
  }
}
