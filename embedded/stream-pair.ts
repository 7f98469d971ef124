/**
 * A pair of connected in-process duplex streams with backpressure, which replaces a socket. Destroying one end closes
 * the other, as with sockets. Node's own `duplexPair` would leave it open.
 */

import { Duplex } from 'node:stream';

class StreamEndpoint extends Duplex {
  other: StreamEndpoint | undefined;
  /** The callback of the pending write, which is called when this end reads again. */
  #resumeWriter: (() => void) | undefined;

  constructor() {
    super({ allowHalfOpen: false });
  }

  /** Drivers call these methods of a socket. A stream has no handle that could keep the process alive. */
  ref(): this {
    return this;
  }

  unref(): this {
    return this;
  }

  override _read(): void {
    const goOn = this.#resumeWriter;
    this.#resumeWriter = undefined;
    goOn?.();
  }

  override _write(chunk: Uint8Array, _encoding: string, done: () => void): void {
    const { other } = this;
    // Deliver asynchronously, like a socket, because a writer does not expect a response during its write call.
    void Promise.resolve().then(() => {
      if (other === undefined || other.destroyed) done();
      else other.#receiveChunk(chunk, done);
    });
  }

  override _final(done: () => void): void {
    this.other?.push(null);
    done();
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    const { other } = this;
    this.other = undefined;
    this._read();
    if (other !== undefined && !other.destroyed) other.push(null);
    done(error);
  }

  /** Copies the chunk, because the writer may reuse its buffer after `done`. */
  #receiveChunk(chunk: Uint8Array, done: () => void): void {
    if (this.push(Buffer.from(chunk))) done();
    else this.#resumeWriter = done;
  }
}

export function streamPair(): [Duplex, Duplex] {
  const [one, other] = [new StreamEndpoint(), new StreamEndpoint()];
  one.other = other;
  other.other = one;
  return [one, other];
}
