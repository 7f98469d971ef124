/**
 * The frame of a running statement: its parameters, its time, its memory, its turns of the event loop. A statement that runs
 * inside another one has that one's frame for a parent: what it takes counts for both, and what ends the outer one ends it.
 */

import { type Env, yieldNow } from '../../base/index.ts';
import { type Datum, type MemoryTracker, sqlErrors } from '../../engine/index.ts';
import { requireHeap } from './heap-headroom.ts';

/** How long a statement may hold the event loop before others get a turn. */
const SLICE_MS = 1;

/** The heap is asked for room each time a statement has taken so much more, or has run for so long: not all that it holds is charged. */
const HEAP_LOOK_BYTES = 1024 * 1024;
const HEAP_LOOK_SLICES = 2;

/** Statements inside statements; 1436 beyond. */
const MAX_DEPTH = 128;
const DEPTH_BYTES = 8192;

/** The session, as far as a frame needs it. */
export interface FrameHost {
  readonly env: Env;
  /** Throws 1317 when the statement or its connection was killed. */
  checkKilled(): void;
  /** Where groups of statements share the event loop: the turn of this one's. */
  nextTurn?(): Promise<void> | undefined;
  readonly server: { readonly memory: MemoryTracker; readonly statementMemoryBytes: number };
}

export class Frame implements MemoryTracker {
  readonly parameters: readonly Datum[];
  readonly parent: Frame | undefined;
  /** 0 for a statement of the client's. */
  readonly depth: number;
  stage: string | undefined;
  /** Rows that were read for it, whether they passed its conditions or not. */
  rowsExamined = 0;
  /** What these take, as they are stored. */
  bytesExamined = 0;
  readonly #host: FrameHost;
  /** Monotonic milliseconds; 0 for none. */
  #deadlineMs: number;
  #memoryBytes = 0;
  #sliceStartMs = 0;
  #slices = 0;
  #slicesAtHeapLook = 0;

  /** Throws 1436. */
  constructor(host: FrameHost, parameters: readonly Datum[], deadlineMs: number, parent?: Frame) {
    this.#host = host;
    this.parameters = parameters;
    this.#deadlineMs = deadlineMs;
    this.parent = parent;
    this.depth = parent === undefined ? 0 : parent.depth + 1;
    if (this.depth > MAX_DEPTH)
      throw sqlErrors.stackOverrunNeedMore(this.depth * DEPTH_BYTES, MAX_DEPTH * DEPTH_BYTES, DEPTH_BYTES);
  }

  // ---- time -----------------------------------------------------------------------------------------------------------

  yieldIfDue(): Promise<void> | undefined {
    if (this.parent !== undefined) return this.parent.yieldIfDue();
    const { clock, timers } = this.#host.env;
    const nowMs = clock.monotonicMs();
    if (this.#sliceStartMs === 0) this.#sliceStartMs = nowMs;
    if (nowMs - this.#sliceStartMs < SLICE_MS) return undefined;
    this.#slices++;
    return (this.#host.nextTurn?.() ?? yieldNow(timers)).then(() => {
      this.#sliceStartMs = clock.monotonicMs();
    });
  }

  checkInterrupted(): void {
    this.#host.checkKilled();
    for (let frame: Frame | undefined = this; frame !== undefined; frame = frame.parent) {
      frame.#checkTime();
      if (frame.#slices - frame.#slicesAtHeapLook >= HEAP_LOOK_SLICES) frame.#checkHeap();
    }
  }

  #checkHeap(): void {
    this.#slicesAtHeapLook = this.#slices;
    requireHeap(this.#host.env.host, HEAP_LOOK_BYTES);
  }

  #checkTime(): void {
    if (this.#deadlineMs !== 0 && this.#host.env.clock.monotonicMs() >= this.#deadlineMs)
      throw sqlErrors.queryTimeout();
  }

  /** The time is up, whatever the clock says: timers may be early. */
  expire(): void {
    if (this.#deadlineMs !== 0) this.#deadlineMs = Number.NEGATIVE_INFINITY;
  }

  // ---- MemoryTracker --------------------------------------------------------------------------------------------------

  get memory(): MemoryTracker {
    return this;
  }

  get heldBytes(): number {
    return this.#memoryBytes;
  }

  /** Of what runs inside the statement, too. Throws 1037. */
  consume(bytes: number): void {
    if (this.parent === undefined) {
      const { memory, statementMemoryBytes } = this.#host.server;
      if (this.#memoryBytes + bytes > statementMemoryBytes) throw sqlErrors.outOfMemory(bytes);
      if ((this.#memoryBytes % HEAP_LOOK_BYTES) + bytes >= HEAP_LOOK_BYTES) requireHeap(this.#host.env.host, bytes);
      memory.consume(bytes);
    } else this.parent.consume(bytes);
    this.#memoryBytes += bytes;
  }

  release(bytes: number): void {
    this.#memoryBytes -= bytes;
    if (this.parent === undefined) this.#host.server.memory.release(bytes);
    else this.parent.release(bytes);
  }

  /** Gives back what operators of a statement that is over still held. */
  releaseMemory(): void {
    if (this.#memoryBytes !== 0) this.release(this.#memoryBytes);
  }
}
