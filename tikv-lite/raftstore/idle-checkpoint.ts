/**
 * A checkpoint when much was written and then nothing comes any more: the next start has little to replay, and scans find
 * in tables, in order, what they would have to put in order first.
 */

import type { TimerHandle, Timers } from '../../base/index.ts';

/** As much in the log is worth it. */
const MIN_BYTES = 8 << 20;
/** Between two looks at the log: a large statement may read for some seconds before it writes on. */
const LOOK_MS = 5000;
/** Written from one look to the next at most. */
const QUIET_BYTES = 64 << 10;

export interface IdleCheckpointHost {
  readonly timers: Timers;
  /** Into the log since the start. */
  writtenBytes(): number;
  /** Begins one, if it can. */
  makeCheckpoint(): void;
}

export class IdleCheckpoint {
  readonly #host: IdleCheckpointHost;
  #checkpointedBytes: number;
  #seenBytes = 0;
  #timer: TimerHandle | undefined;

  constructor(host: IdleCheckpointHost) {
    this.#host = host;
    this.#checkpointedBytes = host.writtenBytes();
  }

  /** After every group. */
  noteWritten(): void {
    const writtenBytes = this.#host.writtenBytes();
    if (this.#timer !== undefined || writtenBytes - this.#checkpointedBytes < MIN_BYTES) return;
    this.#seenBytes = writtenBytes;
    this.#timer = this.#host.timers.after(LOOK_MS, () => this.#look());
  }

  /** One is being made, for whatever reason. */
  checkpointBegins(): void {
    this.#checkpointedBytes = this.#host.writtenBytes();
  }

  #look(): void {
    this.#timer = undefined;
    if (this.#host.writtenBytes() - this.#seenBytes > QUIET_BYTES) this.noteWritten();
    else if (this.#host.writtenBytes() - this.#checkpointedBytes >= MIN_BYTES) this.#host.makeCheckpoint();
  }

  close(): void {
    this.#timer?.cancel();
  }
}
