/**
 * Whether single keys may be read on the event loop. From the memory of the operating system that costs a quarter of what
 * handing the read to a thread does; from the disk itself it holds everybody up. Nothing tells beforehand which it will be, so
 * reads are timed: after a few slow ones they go to threads for a while.
 */

import type { Clock } from '../../base/index.ts';

/** Ten times what a read from memory takes. */
const SLOW_READ_MS = 0.1;
/** A long value takes its time from there, too. */
const BYTES_PER_MS = 100_000;
/** So many slow ones of so many reads are the disk, not a collection of garbage or another process. */
const SLOW_READS = 4;
const OF_READS = 32;
/** The event loop tries again after so many times what it has lost, within these bounds. */
const PATIENCE = 200;
const SHORTEST_MS = 1000;
const LONGEST_MS = 60_000;
/** Of libuv's threads; the raft log needs some, too. */
const THREADS = 3;

export class ReadLatency {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  #beganMs = 0;
  #reads = 0;
  #slowReads = 0;
  #lostMs = 0;
  #slowUntilMs: number | undefined;
  /** Of each thread, the end of the last read that it was given. */
  readonly #threads: Promise<unknown>[] = Array.from({ length: THREADS }, () => Promise.resolve());

  constructor(clock: Pick<Clock, 'monotonicMs'> = { monotonicMs: () => 0 }) {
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
    this.#lostMs += tookMs;
    const isSlow = tookMs >= SLOW_READ_MS + bytes / BYTES_PER_MS && ++this.#slowReads === SLOW_READS;
    if (isSlow) this.#slowUntilMs = nowMs + Math.min(LONGEST_MS, Math.max(SHORTEST_MS, PATIENCE * this.#lostMs));
    if (isSlow || ++this.#reads === OF_READS) {
      this.#reads = 0;
      this.#slowReads = 0;
      this.#lostMs = 0;
    }
  }

  /** Runs a read that takes a thread once there is one for it. */
  forEachSequentially<T>(read: () => Promise<T>): Promise<T> {
    const result = this.#threads.shift()!.then(read);
    const ended = (): void => {};
    this.#threads.push(result.then(ended, ended));
    return result;
  }
}
