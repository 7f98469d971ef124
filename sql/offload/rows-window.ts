/**
 * Flow control for the result rows that a child process (helper) sends to the server. The query pauses when the server
 * falls behind.
 */

import { MAX_UNACKNOWLEDGED_ROW_BYTES } from './limits.ts';

export type SendRows = (kind: 'packets' | 'values', rows: number, bytes: Uint8Array) => void;

/** The consumer of a query's rows. */
export interface RowsSink<Batch> {
  /** Resolves when the sink can accept more. */
  take(batch: Batch): Promise<void>;
  /** Sends the buffered rows. */
  flush(): void;
}

export class FlowControlWindow {
  readonly #send: SendRows;
  #inFlightBytes = 0;
  #onAcknowledged: (() => void) | undefined;

  constructor(send: SendRows) {
    this.#send = send;
  }

  send(kind: 'packets' | 'values', rows: number, bytes: Uint8Array): void {
    this.#inFlightBytes += bytes.length;
    this.#send(kind, rows, bytes);
  }

  /** Called when the server has consumed this many bytes, or to unblock a cancelled statement. */
  acknowledge(bytes: number): void {
    this.#inFlightBytes -= bytes;
    this.#onAcknowledged?.();
  }

  async waitForCapacity(): Promise<void> {
    while (this.#inFlightBytes > MAX_UNACKNOWLEDGED_ROW_BYTES) {
      await new Promise<void>((resolve) => {
        this.#onAcknowledged = resolve;
      });
    }
  }
}
