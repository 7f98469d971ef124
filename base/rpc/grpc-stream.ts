/** Implements `MessageStream` on the four kinds of grpc-js streams. */

import type { Duplex, Readable, Writable } from 'node:stream';
import { Metadata } from '@grpc/grpc-js';
import { type RpcError, RpcError as RpcFailure, rpcErrorOf } from './rpc-error.ts';
import type { MessageStream } from './service.ts';

/**
 * A grpc-js call, which is readable, writable or both. A server-side call is an event emitter even if it is not
 * writable.
 */
export type GrpcCall = Partial<Duplex> & {
  getPeer(): string;
  cancel?(): void;
  /** Present only on the server side. */
  readonly metadata?: Metadata;
  sendMetadata?(headers: Metadata): void;
  on: Duplex['on'];
};

export function headerOf(headers: Metadata | undefined, name: string): string | undefined {
  const value = headers?.get(name)[0];
  return value === undefined ? undefined : String(value);
}

export class GrpcStream<In, Out> implements MessageStream<In, Out> {
  readonly #readable: Readable | undefined;
  readonly #writable: Writable | undefined;
  readonly #call: GrpcCall;
  readonly #fail: (error: RpcError) => void;
  readonly #closeListeners: ((error: RpcError | undefined) => void)[] = [];
  #closedWith: { readonly error: RpcError | undefined } | undefined;

  /** `fail` cancels the call. On the server side, it does so by ending the call with an error status. */
  constructor(
    call: GrpcCall,
    sides: { readonly readable?: Readable | undefined; readonly writable?: Writable | undefined },
    fail: (error: RpcError) => void,
  ) {
    this.#call = call;
    this.#readable = sides.readable;
    this.#writable = sides.writable;
    this.#fail = fail;
  }

  get peer(): string {
    return this.#call.getPeer();
  }

  header(name: string): string | undefined {
    return headerOf(this.#call.metadata, name);
  }

  sendHeader(name: string, value: string): void {
    const headers = new Metadata();
    headers.set(name, value);
    this.#call.sendMetadata?.(headers);
  }

  get unsentMessages(): number {
    return this.#writable?.writableLength ?? 0;
  }

  onMessage(listener: (message: In) => void): void {
    this.#readable?.on('data', listener);
  }

  onEnd(listener: () => void): void {
    this.#readable?.on('end', listener);
  }

  onClose(listener: (error: RpcError | undefined) => void): void {
    if (this.#closedWith === undefined) this.#closeListeners.push(listener);
    else listener(this.#closedWith.error);
  }

  send(message: Out, onSent?: () => void): boolean {
    const writable = this.#writable;
    if (writable === undefined || this.#closedWith !== undefined || writable.destroyed || writable.writableEnded)
      return false;
    return writable.write(message, onSent);
  }

  onDrain(listener: () => void): void {
    this.#writable?.on('drain', listener);
  }

  pause(): void {
    this.#readable?.pause();
  }

  resume(): void {
    this.#readable?.resume();
  }

  end(): void {
    if (this.#closedWith === undefined) this.#writable?.end();
  }

  cancel(error: RpcError = new RpcFailure('cancelled', 'cancelled')): void {
    if (this.#closedWith === undefined) this.#fail(error);
  }

  /** Marks the stream as closed and notifies the listeners. Later calls do nothing. */
  markClosed(error: unknown): void {
    if (this.#closedWith !== undefined) return;
    this.#closedWith = { error: error === undefined ? undefined : rpcErrorOf(error) };
    for (const listener of this.#closeListeners) listener(this.#closedWith.error);
  }
}
