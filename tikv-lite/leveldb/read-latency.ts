/**
 * Decides whether small file reads may run synchronously on the event loop. If the data is in the OS page cache, a
 * synchronous read costs a tenth of a read on the thread pool. If it has to come from disk, a synchronous read blocks
 * all sessions. Which case applies cannot be predicted, so reads are timed. After a few slow ones, reads use the thread
 * pool for a while, and for longer each time that the disk is still slow afterwards.
 *
 * Reads in the thread pool share one FIFO queue, whose depth leaves threads for the Raft log.
 */

import { type Clock, threadBudget } from '../../base/index.ts';

/** A local SSD is faster. Waiting for it takes no longer than handing the read to a thread. */
const SLOW_READ_MS = 0.3;
/** An allowance for long values, which take time even from memory. */
const EXPECTED_READ_BYTES_PER_MS = 100_000;
/** SLOW_READ_COUNT_THRESHOLD slow reads out of READS_PER_WINDOW indicate the disk, not a GC pause or another process. */
const SLOW_READ_COUNT_THRESHOLD = 4;
const READS_PER_WINDOW = 32;
/** About what READS_PER_WINDOW reads in the thread pool cost the event loop. A disk that blocks it for less is not worth avoiding. */
const MIN_EVENT_LOOP_BLOCKED_MS = 2;
/** Synchronous reads resume after a multiple of the lost time, which grows from the first value to the second. */
const MIN_BACK_OFF_FACTOR = 16;
const MAX_BACK_OFF_FACTOR = 256;
const MAX_SLOW_PERIOD_MS = 60_000;

export class ReadLatency {
  /** The number and the time of all reads so far. */
  readonly totals = { reads: 0, readMs: 0 };
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  #beganMs = 0;
  #reads = 0;
  #slowReads = 0;
  #blockedMs = 0;
  #backOffFactor = MIN_BACK_OFF_FACTOR;
  #slowUntilMs: number | undefined;
  #freeThreads: number;
  /** Each running lookup or scan adds a bounded number of reads. */
  readonly #queuedReads: (() => void)[] = [];

  constructor(clock: Pick<Clock, 'monotonicMs'> = { monotonicMs: () => 0 }, threads = threadBudget().reads) {
    this.#freeThreads = threads;
    this.#clock = clock;
  }

  get isSlow(): boolean {
    if (this.#slowUntilMs === undefined) return false;
    if (this.#clock.monotonicMs() < this.#slowUntilMs) return true;
    this.#slowUntilMs = undefined;
    return false;
  }

  beginRead(): void {
    this.#beganMs = this.#clock.monotonicMs();
  }

  endRead(bytes: number): void {
    const nowMs = this.#clock.monotonicMs();
    const tookMs = nowMs - this.#beganMs;
    this.#count(tookMs);
    this.#blockedMs += tookMs;
    if (tookMs >= SLOW_READ_MS + bytes / EXPECTED_READ_BYTES_PER_MS) this.#slowReads++;
    const isSlow = this.#slowReads >= SLOW_READ_COUNT_THRESHOLD && this.#blockedMs >= MIN_EVENT_LOOP_BLOCKED_MS;
    if (isSlow) this.#slowUntilMs = nowMs + Math.min(MAX_SLOW_PERIOD_MS, this.#backOffFactor * this.#blockedMs);
    if (isSlow || ++this.#reads === READS_PER_WINDOW) {
      const factor = isSlow ? 4 * this.#backOffFactor : this.#backOffFactor / 2;
      this.#backOffFactor = Math.min(MAX_BACK_OFF_FACTOR, Math.max(MIN_BACK_OFF_FACTOR, factor));
      this.#reads = 0;
      this.#slowReads = 0;
      this.#blockedMs = 0;
    }
  }

  nowMs(): number {
    return this.#clock.monotonicMs();
  }

  /** Reserves a thread for a read, and returns a promise if the read has to wait for one. */
  takeThread(): Promise<void> | undefined {
    if (this.#freeThreads === 0) return new Promise((start) => this.#queuedReads.push(start));
    this.#freeThreads--;
    return undefined;
  }

  /** Ends a read that asked for its thread at `queuedMs`. */
  releaseThread(queuedMs: number): void {
    this.#count(this.nowMs() - queuedMs);
    const startNext = this.#queuedReads.shift();
    if (startNext === undefined) this.#freeThreads++;
    else startNext();
  }

  #count(tookMs: number): void {
    this.totals.reads++;
    this.totals.readMs += tookMs;
  }
}
