/**
 * Bounds the memory of data in transit between clients and stores, for all protocols. `MemoryAccount` has the rows that
 * operators keep, which can spill. This data cannot, so its holders wait instead.
 *
 * Each stage has a pool of its own, so that clients that stop reading do not block writes. The sizes are estimates from
 * the largest page, row or packet of a statement. Small statements are not counted, and therefore never wait.
 */

import { MEGABYTE, pause, recoverWith, suppressUnhandled, type Timers } from '../../base/index.ts';
import { StatementSuspended, sqlErrors, TARGET_BATCH_BYTES } from '../../engine/index.ts';
import { MemoryPool, Reservation } from './memory-pool.ts';

/** Less is not counted. */
const SMALL_BYTES = 128 * 1024;
/** A request exists as received, and as text or values. */
const REQUEST_COPIES = 2;
/** A commit exists as a Raft entry, and in the memtable and the change feed. A large one is sent in parts. */
const COMMIT_COPIES = 2;
const MAX_COMMIT_PART_BYTES = 4 * MEGABYTE;
/** The longest that a commit waits for the store to flush. A large transaction keeps the buffers full until it ends. */
const MAX_FLUSH_WAIT_MS = 3000;
const FLUSH_POLL_MS = 20;
/** A statement may exceed its pool to have this many of its largest page. */
const MIN_PAGES_PER_STATEMENT = 8;

/** How a protocol buffers rows that the client has not read. */
export interface OutputBuffering {
  /** The most that it collects or queues of small rows. */
  readonly bytes: number;
  /** The size of the encoded forms of a row, relative to the row. */
  readonly copies: number;
}

const SOCKET_BUFFERING: OutputBuffering = { bytes: 128 * 1024, copies: 1 };

/** A statement, as far as its reservations need it. */
export interface TransferringStatement {
  checkInterrupted(): void;
  /** Returns whether it has done so little that it had better drop its data, wait, and start again. */
  mayRestart(heldBytes: number): boolean;
}

export class TransferMemory {
  readonly limitBytes: number;
  /** Fetched pages, decoded rows, the buffers of spill files, and unsent output. */
  readonly results: MemoryPool;
  /** Packets and request bodies, until their command ends. */
  readonly requests: MemoryPool;
  readonly commits: MemoryPool;
  /** The values that open transactions have written. They spill instead of waiting. */
  readonly uncommitted: MemoryPool;
  readonly #timers: Timers;
  readonly #isStoreBehind: () => boolean;

  /** `isStoreBehind` returns whether unflushed writes take too much of this process's memory. */
  constructor(limitBytes: number, timers: Timers, isStoreBehind = (): boolean => false) {
    this.#timers = timers;
    this.#isStoreBehind = isStoreBehind;
    const pool = (sixteenths: number): MemoryPool => new MemoryPool(Math.floor((limitBytes * sixteenths) / 16), timers);
    this.limitBytes = limitBytes;
    this.results = pool(8);
    this.requests = pool(3);
    this.commits = pool(2);
    this.uncommitted = pool(3);
  }

  get usedBytes(): number {
    return this.results.usedBytes + this.requests.usedBytes + this.commits.usedBytes + this.uncommitted.usedBytes;
  }

  /** Returns a promise while the store is behind. */
  whenStoreHasRoom(checkKilled: () => void, leftMs = MAX_FLUSH_WAIT_MS): Promise<void> | undefined {
    if (leftMs <= 0 || !this.#isStoreBehind()) return undefined;
    return pause(this.#timers, FLUSH_POLL_MS).then(() => {
      checkKilled();
      return this.whenStoreHasRoom(checkKilled, leftMs - FLUSH_POLL_MS);
    });
  }

  openSession(checkKilled: () => void): SessionTransfers {
    return new SessionTransfers(this, checkKilled);
  }

  /** For a request that has no session yet. */
  openRequest(checkInterrupted: () => void): RequestMemory {
    return new RequestMemory(this.requests, checkInterrupted);
  }
}

/** The memory of the request that a client is sending, or whose command is running. */
export class RequestMemory {
  readonly #pool: MemoryPool;
  readonly #reservation = new Reservation();
  readonly #checkInterrupted: () => void;

  constructor(pool: MemoryPool, checkInterrupted: () => void) {
    this.#pool = pool;
    this.#checkInterrupted = checkInterrupted;
  }

  get isWaiting(): boolean {
    return this.#reservation.waiter !== undefined;
  }

  /**
   * Call it before reading a request of `bytes`. `keptBytes` remain from earlier requests. Returns a promise if the
   * reading must wait, which may reject with error 1037.
   */
  reserve(bytes: number, keptBytes = 0): Promise<void> | undefined {
    const wantedBytes = REQUEST_COPIES * bytes + keptBytes;
    if (wantedBytes < SMALL_BYTES) return undefined;
    const options = { allocatedBytes: 0, checkInterrupted: this.#checkInterrupted };
    return this.#pool.reserve(this.#reservation, wantedBytes, options);
  }

  release(keptBytes = 0): void {
    this.#pool.release(this.#reservation, keptBytes);
  }
}

/** The reservations of one session. */
export class SessionTransfers {
  readonly request: RequestMemory;
  readonly #memory: TransferMemory;
  readonly #checkKilled: () => void;
  readonly #result = new Reservation();
  readonly #commit = new Reservation();
  readonly #uncommitted = new Reservation();
  /** The largest size that each owner has reported in this statement, and the sum and the maximum of those. */
  readonly #bytesByOwner = new Map<object, number>();
  #heldBytes = 0;
  #largestBytes = 0;
  #outputBytes = 0;
  #sentBytes = 0;
  /** Resolves when the statement may continue, or has a `#failure`. */
  #wait: Promise<void> | undefined;
  #failure: unknown;

  constructor(memory: TransferMemory, checkKilled: () => void) {
    this.request = memory.openRequest(() => undefined);
    this.#memory = memory;
    this.#checkKilled = checkKilled;
  }

  get isWaiting(): boolean {
    return this.request.isWaiting || (this.#result.waiter ?? this.#commit.waiter) !== undefined;
  }

  /** A promise while the statement holds more than it has reserved. Call `checkFailure` after it. */
  get wait(): Promise<void> | undefined {
    return this.#result.waiter && this.#wait;
  }

  /** Throws the error with which a wait has ended. */
  checkFailure(): void {
    if (this.#failure !== undefined) throw this.#failure;
  }

  /** See `MemoryTracker.holdInTransit`. */
  hold(statement: TransferringStatement, owner: object, bytes: number): void {
    const addedBytes = bytes - (this.#bytesByOwner.get(owner) ?? 0);
    if (addedBytes <= 0) return;
    this.#bytesByOwner.set(owner, bytes);
    this.#heldBytes += addedBytes;
    this.#largestBytes = Math.max(this.#largestBytes, bytes);
    if (this.#heldBytes > Math.max(this.#memory.results.limitBytes, MIN_PAGES_PER_STATEMENT * this.#largestBytes))
      throw sqlErrors.outOfMemory(bytes);
    this.#reserveResult(statement, this.#heldBytes);
  }

  /**
   * Call it before passing `rows` of `bytes` to a protocol. If it returns a promise, wait for it and call `checkFailure`.
   * It throws like `hold`.
   */
  holdOutput(
    statement: TransferringStatement,
    rows: number,
    bytes: number,
    buffering = SOCKET_BUFFERING,
  ): Promise<void> | undefined {
    this.#sentBytes += bytes;
    if (this.#sentBytes + this.#heldBytes < SMALL_BYTES / 4) return undefined;
    const rowBytes = Math.ceil(bytes / Math.max(1, rows));
    // A larger batch refers to values that an operator has charged, such as those of a hash table.
    const batchBytes = Math.max(rowBytes, Math.min(bytes, TARGET_BATCH_BYTES));
    const computedBytes = Math.max(0, batchBytes - this.#heldBytes);
    const encodedBytes = buffering.copies * rowBytes + Math.min(this.#sentBytes, buffering.bytes);
    this.#outputBytes = Math.max(this.#outputBytes, computedBytes + encodedBytes);
    this.#reserveResult(statement, this.#heldBytes + computedBytes);
    return this.wait;
  }

  #reserveResult(statement: TransferringStatement, allocatedBytes: number): void {
    const { results } = this.#memory;
    const wantedBytes = this.#heldBytes + this.#outputBytes;
    this.checkFailure();
    if (wantedBytes < SMALL_BYTES || results.tryReserve(this.#result, wantedBytes)) return;
    const checkInterrupted = (): void => statement.checkInterrupted();
    if (statement.mayRestart(wantedBytes)) {
      // It will also need memory for its output.
      const expectedBytes = this.#outputBytes > 0 ? wantedBytes : 2 * wantedBytes + SOCKET_BUFFERING.bytes;
      this.endStatement();
      const granted = results.reserve(this.#result, expectedBytes, { allocatedBytes: 0, checkInterrupted });
      throw new StatementSuspended(Promise.resolve(suppressUnhandled(granted)));
    }
    this.#wait = results.reserve(this.#result, wantedBytes, { allocatedBytes, checkInterrupted })?.catch((error) => {
      this.#failure = error;
    });
  }

  /** Reserves memory for sending rows of up to `rowBytes` outside of a statement, until `endStatement`. */
  reserveOutput(rowBytes: number): Promise<void> | undefined {
    const wantedBytes = 2 * rowBytes + SOCKET_BUFFERING.bytes;
    if (rowBytes < SMALL_BYTES) return undefined;
    const options = { allocatedBytes: 0, checkInterrupted: () => undefined };
    return this.#memory.results.reserve(this.#result, wantedBytes, options);
  }

  /** Counts output that cannot wait until its client has read it. Throws error 1037. */
  holdUntilSent(bytes: number, sent: Promise<void>): Promise<void> {
    return sent.finally(this.#memory.results.holdWithoutWaiting(bytes));
  }

  endStatement(): void {
    if (this.#heldBytes > 0) this.#bytesByOwner.clear();
    this.#heldBytes = 0;
    this.#largestBytes = 0;
    this.#outputBytes = 0;
    this.#sentBytes = 0;
    this.#failure = undefined;
    this.#memory.results.release(this.#result);
  }

  /** See `WriteSpillOptions.mayKeep`. */
  mayKeepWrites(bytes: number): boolean {
    return this.#memory.uncommitted.tryReserve(this.#uncommitted, bytes);
  }

  /** Returns a promise if a commit of this size must wait. It rejects only if the session is killed. */
  reserveCommit(bytes: number): Promise<void> | undefined {
    const wantedBytes = COMMIT_COPIES * Math.min(bytes, MAX_COMMIT_PART_BYTES);
    if (wantedBytes < SMALL_BYTES) return undefined;
    const options = { allocatedBytes: 0, checkInterrupted: this.#checkKilled };
    // Failing would free nothing that committing does not.
    const reserved = this.#memory.commits
      .reserve(this.#commit, wantedBytes, options)
      ?.catch(recoverWith(this.#checkKilled));
    const hasRoom = (): Promise<void> | undefined => this.#memory.whenStoreHasRoom(this.#checkKilled);
    return reserved === undefined ? hasRoom() : reserved.then(hasRoom);
  }

  endTransaction(): void {
    this.#memory.commits.release(this.#commit);
    this.#memory.uncommitted.release(this.#uncommitted);
  }

  close(): void {
    this.endStatement();
    this.endTransaction();
    this.request.release();
  }
}
