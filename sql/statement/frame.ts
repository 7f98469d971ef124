/**
 * The execution state (frame) of a running statement: its parameters, deadline, memory and scheduling. A statement
 * inside a trigger or function has the calling statement's frame as its parent. Its memory is charged to both, and it
 * is interrupted when the calling statement is.
 */

import { type Deadline, type Env, Task, type TaskOwner } from '../../base/index.ts';
import { type Datum, type MemoryTracker, sqlErrors } from '../../engine/index.ts';
import { requireHeap } from './heap-headroom.ts';
import type { SessionTransfers, TransferringStatement } from './transfer-memory.ts';

/**
 * The free heap is checked after this many bytes or time slices, because not all of a statement's memory is tracked.
 */
const HEAP_CHECK_BYTES = 1024 * 1024;
const TIME_SLICES_PER_HEAP_CHECK = 2;

/** Smaller pages are not worth counting. */
const MIN_PAGE_BYTES = 1024;
/** A statement that has read more than this multiple of what it holds keeps its data while it waits for memory. */
const MAX_REREAD_FACTOR = 4;

/** The maximum nesting depth of statements. Exceeding it gives error 1436. */
const MAX_NESTING_DEPTH = 128;
const DEPTH_BYTES = 8192;

/** The session, as far as a frame needs it. */
export interface FrameHost extends TaskOwner {
  readonly env: Env;
  /** Throws 1317 when the statement or its connection was killed. */
  checkKilled(): void;
  readonly transfers?: SessionTransfers | undefined;
  readonly server: { readonly memory: MemoryTracker; readonly statementMemoryBytes: number };
}

/** `atMs` is on the monotonic clock, or 0 for a statement without a time limit. */
export function statementDeadline(atMs: number): Deadline | undefined {
  return atMs === 0 ? undefined : { atMs, error: () => sqlErrors.queryTimeout() };
}

export class StatementFrame implements MemoryTracker, TransferringStatement {
  readonly parameters: readonly Datum[];
  readonly parent: StatementFrame | undefined;
  /** 0 for a statement that the client sent. */
  readonly depth: number;
  stage: string | undefined;
  /** The number of rows read, whether or not they passed the conditions. */
  rowsExamined = 0;
  /** The stored size of those rows. */
  bytesExamined = 0;
  /** The statement has had no effect yet, and its runner handles StatementSuspended. */
  isRestartable = false;
  readonly #host: FrameHost;
  /** Has this frame's deadline. Only the outermost frame's task yields. */
  readonly #task: Task;
  #memoryBytes = 0;
  /** A prefetch may complete after its statement. */
  #hasEnded = false;
  #timeSlicesAtLastHeapCheck = 0;

  /** Throws 1436. */
  constructor(host: FrameHost, parameters: readonly Datum[], deadlineMs: number, parent?: StatementFrame) {
    this.#host = host;
    this.parameters = parameters;
    this.#task = new Task(host.env, host, statementDeadline(deadlineMs));
    this.parent = parent;
    if (parent !== undefined) parent.isRestartable = false;
    this.depth = parent === undefined ? 0 : parent.depth + 1;
    if (this.depth > MAX_NESTING_DEPTH)
      throw sqlErrors.stackOverrunNeedMore(this.depth * DEPTH_BYTES, MAX_NESTING_DEPTH * DEPTH_BYTES, DEPTH_BYTES);
  }

  // ---- time -----------------------------------------------------------------------------------------------------------

  yieldIfDue(): Promise<void> | undefined {
    return this.#host.transfers?.wait ?? (this.parent ?? this.#task).yieldIfDue();
  }

  /** The number of times that the statement has yielded. */
  get timeSlices(): number {
    return this.parent?.timeSlices ?? this.#task.slices;
  }

  checkInterrupted(): void {
    this.#host.checkKilled();
    this.#host.transfers?.checkFailure();
    for (let frame: StatementFrame | undefined = this; frame !== undefined; frame = frame.parent) {
      frame.#task.checkDeadline();
      if (frame.#task.slices - frame.#timeSlicesAtLastHeapCheck >= TIME_SLICES_PER_HEAP_CHECK) frame.#checkHeap();
    }
  }

  #checkHeap(): void {
    this.#timeSlicesAtLastHeapCheck = this.#task.slices;
    requireHeap(this.#host.env.host, HEAP_CHECK_BYTES);
  }

  /** Marks the deadline as passed regardless of the clock, because timers may fire early. */
  expireDeadline(): void {
    this.#task.expire();
  }

  // ---- MemoryTracker --------------------------------------------------------------------------------------------------

  get memory(): MemoryTracker {
    return this;
  }

  get heldBytes(): number {
    return this.#memoryBytes;
  }

  /** Charges memory to this statement and to those that enclose it. Throws error 1037. */
  consume(bytes: number): void {
    if (this.parent === undefined) {
      const { memory, statementMemoryBytes } = this.#host.server;
      if (this.#memoryBytes + bytes > statementMemoryBytes) throw sqlErrors.outOfMemory(bytes);
      if ((this.#memoryBytes % HEAP_CHECK_BYTES) + bytes >= HEAP_CHECK_BYTES) requireHeap(this.#host.env.host, bytes);
      memory.consume(bytes);
    } else this.parent.consume(bytes);
    this.#memoryBytes += bytes;
  }

  release(bytes: number): void {
    this.#memoryBytes -= bytes;
    if (this.parent === undefined) this.#host.server.memory.release(bytes);
    else this.parent.release(bytes);
  }

  holdInTransit(owner: object, bytes: number): void {
    if (bytes >= MIN_PAGE_BYTES && !this.#hasEnded) this.#host.transfers?.hold(this, owner, bytes);
  }

  mayRestart(heldBytes: number): boolean {
    return this.isRestartable && this.bytesExamined <= MAX_REREAD_FACTOR * heldBytes;
  }

  /** Releases the memory that the operators of a finished statement still held. */
  releaseMemory(): void {
    this.#hasEnded = true;
    if (this.#memoryBytes !== 0) this.release(this.#memoryBytes);
  }
}
