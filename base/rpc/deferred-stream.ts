/** The client side of a call whose transport is still being negotiated. It can be used at once. */

import { RpcError } from './rpc-error.ts';
import type { MessageStream } from './service.ts';

export class DeferredStream<In, Out> implements MessageStream<In, Out> {
  #stream: MessageStream<In, Out> | undefined;
  /** What was asked of the stream before it existed, in order. */
  #deferredActions: ((stream: MessageStream<In, Out>) => void)[] = [];
  #unsentMessages = 0;
  readonly #drainListeners: (() => void)[] = [];
  readonly #closeListeners: ((error: RpcError | undefined) => void)[] = [];
  #outcome: { readonly error: RpcError | undefined } | undefined;

  /** Returns whether the call has ended, so that it needs no transport any more. */
  get isClosed(): boolean {
    return this.#outcome !== undefined;
  }

  /** Continues the call on `stream`. */
  attach(stream: MessageStream<In, Out>): void {
    this.#stream = stream;
    stream.onClose((error) => this.#handleClose(error));
    stream.onDrain(() => this.#notifyDrained());
    for (const action of this.#deferredActions.splice(0)) action(stream);
    if (this.#unsentMessages > 0) this.#notifyDrained();
  }

  get peer(): string {
    return this.#stream?.peer ?? 'unknown';
  }

  header(): undefined {
    return undefined;
  }

  sendHeader(): void {
    throw new Error('only a server sends headers');
  }

  get unsentMessages(): number {
    return this.#stream?.unsentMessages ?? this.#unsentMessages;
  }

  send(message: Out): boolean {
    if (this.#stream !== undefined) return this.#stream.send(message);
    this.#unsentMessages++;
    this.#runOrDefer((stream) => stream.send(message));
    return false;
  }

  onMessage(listener: (message: In) => void): void {
    this.#runOrDefer((stream) => stream.onMessage(listener));
  }

  onEnd(listener: () => void): void {
    this.#runOrDefer((stream) => stream.onEnd(listener));
  }

  onClose(listener: (error: RpcError | undefined) => void): void {
    if (this.#outcome === undefined) this.#closeListeners.push(listener);
    else listener(this.#outcome.error);
  }

  onDrain(listener: () => void): void {
    this.#drainListeners.push(listener);
  }

  pause(): void {
    this.#runOrDefer((stream) => stream.pause());
  }

  resume(): void {
    this.#runOrDefer((stream) => stream.resume());
  }

  end(): void {
    this.#runOrDefer((stream) => stream.end());
  }

  cancel(error: RpcError = new RpcError('cancelled', 'cancelled')): void {
    if (this.#stream !== undefined) this.#stream.cancel(error);
    else queueMicrotask(() => (this.#stream === undefined ? this.#handleClose(error) : this.#stream.cancel(error)));
  }

  #runOrDefer(action: (stream: MessageStream<In, Out>) => void): void {
    if (this.#stream !== undefined) action(this.#stream);
    else if (this.#outcome === undefined) this.#deferredActions.push(action);
  }

  #notifyDrained(): void {
    for (const listener of this.#drainListeners) listener();
  }

  #handleClose(error: RpcError | undefined): void {
    if (this.#outcome !== undefined) return;
    this.#outcome = { error };
    this.#deferredActions = [];
    for (const listener of this.#closeListeners) listener(error);
  }
}
