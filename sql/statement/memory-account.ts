/**
 * Tracks the memory of all statements of a server. A statement that would exceed the limit fails, and the others
 * continue.
 */

import { type Host, isHeapTight, SPILL_BLOCK_BYTES, type TemporaryFiles } from '../../base/index.ts';
import { type BufferContext, type MemoryTracker, type SpillPurpose, sqlErrors } from '../../engine/index.ts';

/** Above this share of the limit, operators that can spill to disk do so. */
const HEAP_PRESSURE_RATIO = 0.6;

/** The heap usage is checked again after this many bytes were charged. */
const HEAP_CHECK_INTERVAL_BYTES = 1024 * 1024;

/** The bytes of a cursor's rows that are kept in memory. */
const CURSOR_MEMORY_BYTES = 256 * 1024;

export interface MemoryAccountOptions {
  /** Spill files. Without them, statements fail when memory runs out. */
  readonly files?: TemporaryFiles | undefined;
  readonly host?: Host | undefined;
  /** The statements of other threads count against the same limit. */
  readonly threads?: { readonly statementBytesElsewhere: number; noteStatementBytes(bytes: number): void } | undefined;
}

export class MemoryAccount implements MemoryTracker {
  readonly limitBytes: number;
  readonly files: TemporaryFiles | undefined;
  readonly #host: Host | undefined;
  readonly #threads: MemoryAccountOptions['threads'];
  #usedBytes = 0;
  #bytesSinceHeapCheck = 0;
  #isHeapFull = false;

  constructor(limitBytes: number, { files, host, threads }: MemoryAccountOptions = {}) {
    this.limitBytes = limitBytes;
    this.files = files;
    this.#host = host;
    this.#threads = threads;
  }

  /** The context for rows that outlive their statement. All but a small amount is spilled to disk. */
  get cursorBufferContext(): BufferContext {
    const { files } = this;
    const isDue = (_use: SpillPurpose, heldBytes: number, moreBytes: number): boolean =>
      heldBytes + moreBytes > CURSOR_MEMORY_BYTES;
    const spill = files && { shouldSpill: isDue, create: () => files.create() };
    return { memory: this, spill, readerBytes: SPILL_BLOCK_BYTES };
  }

  get usedBytes(): number {
    return this.#usedBytes + (this.#threads?.statementBytesElsewhere ?? 0);
  }

  /** Throws 1037 and takes nothing when the limit would be exceeded. */
  consume(bytes: number): void {
    if (this.usedBytes + bytes > this.limitBytes) throw sqlErrors.outOfMemory(bytes);
    this.#usedBytes += bytes;
    this.#bytesSinceHeapCheck += bytes;
    this.#threads?.noteStatementBytes(this.#usedBytes);
  }

  release(bytes: number): void {
    this.#usedBytes -= bytes;
    this.#threads?.noteStatementBytes(this.#usedBytes);
  }

  /** Returns whether an operator that can spill should do so instead of allocating `bytes` more. */
  isUnderPressure(bytes: number): boolean {
    if (this.usedBytes + bytes > this.limitBytes * HEAP_PRESSURE_RATIO) return true;
    if (this.#host !== undefined && this.#bytesSinceHeapCheck + bytes > HEAP_CHECK_INTERVAL_BYTES) {
      this.#bytesSinceHeapCheck = 0;
      this.#isHeapFull = isHeapTight(this.#host);
    }
    return this.#isHeapFull;
  }
}
