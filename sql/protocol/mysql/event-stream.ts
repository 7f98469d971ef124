/**
 * Sends binlog events to a client, one packet per event, until the log ends or the client disconnects. Events from one
 * event-loop iteration are written together.
 */

import { isPromise, recoverWith, reportIfBug, type Timers } from '../../../base/index.ts';
import type { DumpClient } from '../../statement/binary-log.ts';
import { STREAM_FLUSH_BYTES } from './limits.ts';
import type { ResponseOutput } from './messages/result-writer.ts';

export class EventStream implements DumpClient {
  readonly #output: Pick<ResponseOutput, 'out' | 'flush'>;
  readonly #timers: Pick<Timers, 'nextTurn'>;
  #wakeWaiter: (() => void) | undefined;
  #isDisconnected = false;
  #isFlushDue = false;
  /** The last write was full, so the next one starts with a large buffer. */
  #needsLargeBuffer = false;
  /** Resolves when the client has drained the output. */
  #backpressure: Promise<void> | undefined;

  constructor(output: Pick<ResponseOutput, 'out' | 'flush'>, timers: Pick<Timers, 'nextTurn'>) {
    this.#output = output;
    this.#timers = timers;
  }

  get isGone(): boolean {
    return this.#isDisconnected;
  }

  onDisconnect(wake: () => void): void {
    if (this.#isDisconnected) wake();
    else this.#wakeWaiter = wake;
  }

  send(event: Uint8Array): Promise<void> | undefined {
    if (this.#isDisconnected) return undefined;
    const { out } = this.#output;
    if (this.#needsLargeBuffer && out.position === 0) out.ensureStreamBuffer();
    out.begin();
    out.u8(0);
    out.bytes(event);
    out.end();
    this.#needsLargeBuffer = out.position >= STREAM_FLUSH_BYTES;
    if (this.#needsLargeBuffer) this.#flush();
    else if (!this.#isFlushDue) {
      this.#isFlushDue = true;
      this.#timers.nextTurn(() => {
        this.#isFlushDue = false;
        this.#flush();
      });
    }
    return this.#backpressure;
  }

  /** A write error only ends the stream. The sender detects that through `isGone`. */
  #flush(): void {
    if (this.#isDisconnected) return;
    try {
      const done = this.#output.flush();
      if (!isPromise(done)) return;
      const behind = done.catch(recoverWith(() => this.end())).then(() => {
        if (this.#backpressure === behind) this.#backpressure = undefined;
      });
      this.#backpressure = behind;
    } catch (error) {
      reportIfBug(error);
      this.end();
    }
  }

  /** Called when the client has disconnected. */
  end(): void {
    if (this.#isDisconnected) return;
    this.#isDisconnected = true;
    const wake = this.#wakeWaiter;
    this.#wakeWaiter = undefined;
    wake?.();
  }
}
