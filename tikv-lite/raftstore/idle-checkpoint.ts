/**
 * Makes a checkpoint when the store goes idle after many writes. The next start then has little to replay, and scans
 * read sorted SSTables instead of sorting the WAL.
 */

import type { TimerHandle, Timers } from '../../base/index.ts';

/** The amount of log that justifies a checkpoint. */
const MIN_LOG_GROWTH_BYTES = 8 << 20;
/** The interval between idle checks. A large statement may read for some seconds between its writes. */
const CHECK_INTERVAL_MS = 5000;
/** The store counts as idle if it wrote at most this much between two checks. */
const IDLE_WRITE_THRESHOLD_BYTES = 64 << 10;

export interface IdleCheckpointHost {
  readonly timers: Timers;
  /** Returns the bytes written to the log since startup. */
  writtenBytes(): number;
  /** Starts a checkpoint if possible. */
  makeCheckpoint(): void;
}

export class IdleCheckpoint {
  readonly #host: IdleCheckpointHost;
  #checkpointedBytes: number;
  #bytesAtLastCheck = 0;
  #timer: TimerHandle | undefined;

  constructor(host: IdleCheckpointHost) {
    this.#host = host;
    this.#checkpointedBytes = host.writtenBytes();
  }

  /** Called after every log write. */
  noteWritten(): void {
    const writtenBytes = this.#host.writtenBytes();
    if (this.#timer !== undefined || writtenBytes - this.#checkpointedBytes < MIN_LOG_GROWTH_BYTES) return;
    this.#bytesAtLastCheck = writtenBytes;
    this.#timer = this.#host.timers.after(CHECK_INTERVAL_MS, () => this.#checkIdle());
  }

  /** Called when any checkpoint starts. */
  checkpointBegins(): void {
    this.#checkpointedBytes = this.#host.writtenBytes();
  }

  #checkIdle(): void {
    this.#timer = undefined;
    if (this.#host.writtenBytes() - this.#bytesAtLastCheck > IDLE_WRITE_THRESHOLD_BYTES) this.noteWritten();
    else if (this.#host.writtenBytes() - this.#checkpointedBytes >= MIN_LOG_GROWTH_BYTES) this.#host.makeCheckpoint();
  }

  close(): void {
    this.#timer?.cancel();
  }
}
