/** A dump client that stands for one in another thread or process. Events that are sent together travel in one message. */

import type { DumpClient } from '../../sql/index.ts';

const MESSAGE_BYTES = 256 * 1024;

export interface EventReceiver extends Omit<DumpClient, 'send'> {
  /** Returns a promise to wait for if the receiver is lagging. */
  sendEvents(events: Uint8Array[]): Promise<void> | undefined;
}

export class BatchingClient implements DumpClient {
  readonly #receiver: EventReceiver;
  readonly #events: Uint8Array[] = [];
  #bytes = 0;
  /** Returned by the last batch, which may have been sent in the background. */
  #behind: Promise<void> | undefined;

  constructor(receiver: EventReceiver) {
    this.#receiver = receiver;
  }

  get isGone(): boolean {
    return this.#receiver.isGone;
  }

  onDisconnect(wake: () => void): void {
    this.#receiver.onDisconnect(wake);
  }

  send(event: Uint8Array): Promise<void> | undefined {
    if (this.#events.length === 0)
      queueMicrotask(() => {
        this.#behind = this.flush() ?? this.#behind;
      });
    // Copy the event, because the message may be encoded after the reader has reused its buffer.
    this.#events.push(Buffer.from(event));
    this.#bytes += event.length;
    const behind = this.#bytes < MESSAGE_BYTES ? this.#behind : this.flush();
    this.#behind = undefined;
    return behind;
  }

  flush(): Promise<void> | undefined {
    if (this.#events.length === 0) return undefined;
    this.#bytes = 0;
    return this.#receiver.sendEvents(this.#events.splice(0));
  }
}
