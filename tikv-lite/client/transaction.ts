/**
 * The client side of a read-write transaction. It reads through its write buffer, takes locks as statements request them
 * (`locks/transaction-locks.ts`), and passes its writes to the committer. With local regions and no lock
 * conflicts, reads and locks are synchronous.
 */

import {
  assert,
  chain,
  isPromise,
  type Key,
  type KeyRange,
  NO_TS,
  type Ts,
  type ValueOrPromise,
  withCleanup,
  yieldNow,
} from '../../base/index.ts';
import { MAX_STATEMENT_ORDER, nextStatement, type StatementOrder, settingsIdOf } from '../mvcc/statement-order.ts';
import { contextForReads } from './client-context.ts';
import type { CommitResult, CommitState, CommittingTransaction } from './commit/commit-state.ts';
import { commitTransaction } from './commit/committer.ts';
import { keepAlive } from './heart-beats.ts';
import { TransactionLocks } from './locks/transaction-locks.ts';
import { Membuffer } from './membuffer.ts';
import { writeOrderRecords } from './order-records.ts';
import { coveringRanges } from './prepared-transactions.ts';
import { batchesLocks } from './region-router.ts';
import { SnapshotReader } from './snapshot.ts';
import {
  type Checkpoint,
  type CommitTsUpperBound,
  type LockOptions,
  type LockPrefetcher,
  type LockResult,
  type PreparedLocks,
  type PriorBufferedWrite,
  type Reader,
  type Transaction,
  type TransactionActivity,
  TransactionError,
  type TransactionOptions,
  type TransactionRangeLocks,
} from './storage.ts';
import type { ForeignKeyChecks } from './tikv-locks/references.ts';
import type { TransactionContext } from './traits/transaction-traits.ts';
import { UnionReader } from './union-reader.ts';

const NO_TRANSACTIONS: readonly Transaction[] = [];

export class ClientTransaction extends UnionReader implements Transaction {
  readonly startTs: Ts;
  readonly startedMs: number;
  readonly mode: 'pessimistic' | 'optimistic';
  readonly #context: TransactionContext;
  /** Releases the hold that protects its snapshot from garbage collection. */
  readonly #release: () => void;
  readonly #locks: TransactionLocks;
  #commitState: CommitState | undefined;
  readonly #commitTsBound: CommitTsUpperBound | undefined;
  readonly #writesNewKeys: boolean;
  readonly #addsData: boolean;
  #predecessors: readonly Transaction[];
  /** Once set, it stays so, because a statement that has locked ahead relies on it. */
  #prefetchesLocks = false;
  #isFinished = false;
  #hasUnlockedInserts = false;
  /** It is prepared with a record of its range locks, from which any process renews them and finally releases them. */
  #hasRecordedRanges = false;
  #needsOrderRecords: boolean;
  readonly #checkInterrupted: (() => void) | undefined;
  #lastWriteSequence: StatementOrder = 0;
  /** The first order number of the newest statement, and the buffer position at its start. */
  #firstOrder: StatementOrder = 0;
  #statementStartBufferPosition = 0;
  #foreignKeyChecks: ForeignKeyChecks | undefined;
  /** A separate object, because a session distinguishes a transaction from its readers by identity. */
  #readerAtStartTs: Reader | undefined;

  constructor(context: TransactionContext, startTs: Ts, options: TransactionOptions) {
    const snapshot = new SnapshotReader(
      contextForReads(context, startTs, options.reads),
      startTs,
      options.checkInterrupted,
    );
    super(snapshot, new Membuffer(options.maxMemoryBytes, options.spill));
    this.#context = context;
    this.startTs = startTs;
    this.startedMs = context.clock.monotonicMs();
    this.mode = options.mode;
    this.#commitTsBound = options.commitBound;
    this.#writesNewKeys = options.writesNewKeys === true;
    // Each batch of new keys is a commit of its own, which would release the locks and spilled values of the others.
    assert(
      !this.#writesNewKeys || (this.mode === 'optimistic' && options.spill === undefined),
      'new keys are neither locked nor spilled',
    );
    this.#addsData = options.addsData === true;
    // New keys belong to a table that is not visible yet, so the binlog does not log their writes.
    this.#needsOrderRecords = context.recordsOrder && !this.#writesNewKeys;
    this.#predecessors = options.behind ?? NO_TRANSACTIONS;
    this.#checkInterrupted = options.checkInterrupted;
    this.#locks = new TransactionLocks(context, this, this.buffer, options);
    this.#release = context.active.pinTs(startTs);
  }

  get isDirty(): boolean {
    return this.buffer.size > 0 || (this.#locks.locked?.size ?? 0) > 0;
  }

  get isFinished(): boolean {
    return this.#isFinished;
  }

  get activity(): TransactionActivity {
    return this.#locks.activity;
  }

  get commitProgress(): string | undefined {
    return this.#commitState?.progress;
  }

  get sizeBytes(): number {
    return this.buffer.sizeBytes;
  }

  /** The primary key of the transaction, which the first pessimistic lock sets. */
  get primary(): Key | undefined {
    return this.#locks.keyLocks?.primary;
  }

  currentReader(forUpdateTs: Ts): Reader {
    if (forUpdateTs === this.startTs) return (this.#readerAtStartTs ??= new UnionReader(this.snapshot, this.buffer));
    return new UnionReader(new SnapshotReader(this.#context, forUpdateTs, this.#checkInterrupted), this.buffer);
  }

  beginStatement(sessionKind = 0): StatementOrder {
    if (
      this.#firstOrder > 0 &&
      this.#lastWriteSequence === this.#firstOrder &&
      settingsIdOf(this.#firstOrder) === sessionKind
    )
      return this.#firstOrder;
    this.#lastWriteSequence = nextStatement(this.#lastWriteSequence, sessionKind);
    this.#firstOrder = this.#lastWriteSequence;
    this.#statementStartBufferPosition = this.buffer.position;
    return this.#firstOrder;
  }

  nextWriteSequence(): StatementOrder {
    if (this.#lastWriteSequence < MAX_STATEMENT_ORDER) this.#lastWriteSequence++;
    return this.#lastWriteSequence;
  }

  put(key: Key, value: Uint8Array, order?: StatementOrder): PriorBufferedWrite | undefined {
    return this.#write(key, value, order, false);
  }

  insert(key: Key, value: Uint8Array, order?: StatementOrder): void {
    this.#write(key, value, order, true);
  }

  get insertUnlocked(): Transaction['insertUnlocked'] {
    return this.#context.traits.checksUnlockedInserts ? this.#insertUnlocked : undefined;
  }

  #insertUnlocked(key: Key, value: Uint8Array, order?: StatementOrder): PriorBufferedWrite | undefined {
    this.checkActive();
    if (!this.#hasUnlockedInserts) this.buffer.expectNewKeys();
    this.#hasUnlockedInserts = true;
    return this.buffer.write(key, value, order, true);
  }

  allowConcurrentWriters(): void {
    this.#locks.sharesKeys = true;
  }

  delete(key: Key, order?: StatementOrder): PriorBufferedWrite | undefined {
    return this.#write(key, null, order, false);
  }

  #write(
    key: Key,
    value: Uint8Array | null,
    order: StatementOrder | undefined,
    isInsert: boolean,
  ): PriorBufferedWrite | undefined {
    this.checkActive();
    const earlier = this.buffer.write(key, value, order, isInsert);
    if (earlier === undefined) this.#locks.noteFirstWrite(key);
    return earlier;
  }

  buffered(key: Key): Uint8Array | null | undefined {
    let value = this.buffer.get(key)?.value;
    for (let i = this.#predecessors.length - 1; i >= 0 && value === undefined; i--)
      value = this.#predecessors[i]!.buffered(key);
    return value;
  }

  *writes(range: KeyRange): Iterable<readonly [Key, PriorBufferedWrite]> {
    const writes = this.buffer.view(range, false);
    for (let next = writes.next(); next.done !== true; next = writes.next()) yield next.value;
  }

  checkpoint(isOnly = false): Checkpoint {
    const checkpoint = this.buffer.checkpoint(isOnly);
    this.#foreignKeyChecks?.checkpointTaken(checkpoint);
    return checkpoint;
  }

  rollbackTo(checkpoint: Checkpoint): void {
    const { size } = this.buffer;
    this.buffer.rollbackTo(checkpoint);
    this.#foreignKeyChecks?.rolledBackTo(checkpoint);
    if (this.buffer.size < size) this.#locks.rangeLocks?.onWritesRolledBack?.();
    if (checkpoint > this.#statementStartBufferPosition) return;
    this.#statementStartBufferPosition = checkpoint;
    this.#lastWriteSequence = this.#firstOrder;
  }

  lockKeys(keys: readonly Key[], options: LockOptions): ValueOrPromise<LockResult> {
    this.checkActive();
    return this.#locks.openKeyLocks().lockKeys(keys, options);
  }

  directReaderAt(ts: Ts): Reader | undefined {
    if (this.#context.router.sharesMemory !== true) return undefined;
    return new SnapshotReader(this.#context, ts, this.#checkInterrupted);
  }

  get lockAhead(): LockPrefetcher | undefined {
    this.#prefetchesLocks ||= batchesLocks(this.#context.router);
    return this.#prefetchesLocks && this.mode === 'pessimistic' ? this.#locks.openKeyLocks() : undefined;
  }

  holdsLock(key: Key): boolean {
    return this.#locks.keyLocks?.holdsLock(key) === true;
  }

  unlockLast(keys: readonly Key[]): ValueOrPromise<void> {
    return this.#locks.keyLocks?.unlockLast(keys);
  }

  async yieldPoint(): Promise<void> {
    await this.buffer.whenWritten();
    await yieldNow(this.#context.timers);
    this.#checkInterrupted?.();
    this.checkActive();
  }

  get ranges(): TransactionRangeLocks | undefined {
    return this.mode === 'pessimistic' ? this.#locks : undefined;
  }

  get references(): ForeignKeyChecks | undefined {
    this.#foreignKeyChecks ??= this.#context.traits.openForeignKeyChecks?.({
      context: this.#context,
      startTs: this.startTs,
      buffer: this.buffer,
      checkInterrupted: this.#checkInterrupted,
      lockedAt: (key) => this.#locks.locked?.get(key),
    });
    return this.#foreignKeyChecks;
  }

  /** Extends the TTL of the primary lock and of the range locks, also during the commit. A lost lock is detected at commit. */
  async heartBeat(): Promise<void> {
    const { primary } = this;
    await Promise.all([primary && keepAlive(this.#context, primary, this), this.#locks.rangeLocks?.keepAlive?.()]);
  }

  commit(): ValueOrPromise<CommitResult> {
    this.checkActive();
    if (this.#locks.keyLocks?.hasTentative === true)
      return chain(this.#locks.keyLocks.releaseTentative(), () => this.commit());
    if (this.buffer.size === 0) return chain(this.#endWithoutWrites(), () => ({ commitTs: this.startTs }));
    if (this.#needsOrderRecords) return this.#writeStatementOrderRecords().then(() => this.commit());
    this.#isFinished = true;
    this.#predecessors = NO_TRANSACTIONS;
    this.#release();
    let done: ValueOrPromise<CommitResult>;
    try {
      done = commitTransaction(this.#buildCommitInput());
    } catch (error) {
      this.#onTransactionEnded(NO_TS);
      throw error;
    }
    const ended = (committed: CommitResult): CommitResult => {
      this.#onTransactionEnded(committed.commitTs === this.startTs ? NO_TS : committed.commitTs);
      return committed;
    };
    if (!isPromise(done)) return ended(done);
    return done.then(ended, (error: unknown) => {
      this.#onTransactionEnded(NO_TS);
      throw error;
    });
  }

  /** Rolls the transaction back if it fails, as a failed commit does. */
  async #writeStatementOrderRecords(): Promise<void> {
    this.#needsOrderRecords = false;
    try {
      await writeOrderRecords(this.buffer, this.startTs, () => this.yieldPoint());
    } catch (error) {
      await this.rollback();
      throw error;
    }
  }

  /** A holder of locks relies on them even if it writes nothing, so it is told if it has lost one. */
  #endWithoutWrites(): ValueOrPromise<void> {
    const mayHaveLost = this.#locks.keyLocks?.mayHaveLostLocks === true;
    if (!mayHaveLost && this.#locks.rangeLocks?.needsValidation !== true) return this.rollback();
    return withCleanup(this.#locks.validate({ withKeys: mayHaveLost }), () => this.rollback());
  }

  /** Releases the range locks in the background, and stops the heartbeats. */
  #onTransactionEnded(commitTs: Ts): void {
    this.#context.heartBeats.delete(this);
    const released = this.#locks.rangeLocks?.release?.(commitTs);
    if (isPromise(released)) void this.#context.background.run(() => released);
  }

  async prepare(record: (locks: PreparedLocks) => Promise<void>): Promise<void> {
    if (this.#needsOrderRecords) await this.#writeStatementOrderRecords();
    this.checkActive();
    this.#isFinished = true;
    this.#release();
    try {
      const held = this.#locks.rangeLocks?.rangesToPrepare;
      const committing = this.#buildCommitInput((locks) => {
        this.#hasRecordedRanges = held !== undefined;
        return record(held === undefined ? locks : { ...locks, readRanges: coveringRanges(held) });
      });
      await commitTransaction(committing);
      // A prepared transaction cannot fail any more, so its references and ranges are checked now.
      await committing.references?.validate();
      await this.#locks.validate({ prepares: this.#hasRecordedRanges });
    } catch (error) {
      this.#onTransactionEnded(NO_TS);
      throw error;
    }
  }

  endPrepared(): void {
    if (this.#hasRecordedRanges) this.#context.heartBeats.delete(this);
    else this.#onTransactionEnded(NO_TS);
    this.buffer.clear();
    this.#locks.keyLocks?.forget();
  }

  #buildCommitInput(recordPrepared?: CommittingTransaction['recordPrepared']): CommittingTransaction {
    assert(this.#isFinished, 'a transaction accepts no writes once its commit has begun');
    const isPrepared = recordPrepared !== undefined;
    return {
      context: this.#context,
      startTs: this.startTs,
      startedMs: this.startedMs,
      isPessimistic: this.mode === 'pessimistic',
      forUpdateTs: this.#locks.keyLocks?.forUpdateTs ?? this.startTs,
      sizeBytes: this.buffer.sizeBytes,
      buffer: this.buffer,
      locked: this.#locks.locked,
      primary: this.primary,
      bound: this.#commitTsBound,
      writesNewKeys: this.#writesNewKeys,
      addsData: this.#addsData,
      hasUnlockedInserts: this.#hasUnlockedInserts,
      wasOvertaken: this.#context.timers.scheduler.hasOvertaken(this.startedMs),
      isPrepared,
      recordPrepared,
      movesNotes: !isPrepared && this.#context.traits.movesNotes,
      sharesKeys: this.#locks.sharesKeys,
      requiresLocks: this.primary !== undefined && this.#locks.checksHeldLocks,
      checkInterrupted: this.#checkInterrupted,
      ranges: this.#locks.rangeLocks,
      references: this.#foreignKeyChecks?.needsValidation === true ? this.#foreignKeyChecks : undefined,
      onAttempt: (state) => {
        this.#commitState = state;
      },
      untilWritable: (key) => this.#locks.registerWriteIntents([key]),
    };
  }

  rollback(): ValueOrPromise<void> {
    if (this.#isFinished) return undefined;
    this.#isFinished = true;
    this.#release();
    this.buffer.clear();
    this.#context.heartBeats.delete(this);
    const ranges = this.#locks.rangeLocks?.release?.(NO_TS);
    const keys = this.#locks.keyLocks?.releaseAll();
    return isPromise(ranges) ? Promise.all([ranges, keys]).then(() => undefined) : keys;
  }

  checkActive(): void {
    if (this.#isFinished) throw new TransactionError('aborted', 'the transaction has ended');
  }
}
