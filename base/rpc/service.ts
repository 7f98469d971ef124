/**
 * The types of the generated gRPC service definitions, and the handler and client types derived from them. A hot path
 * can use its own codec by replacing a method's message types in a copy of the definition.
 */

import type { BinaryReader, BinaryWriter } from '@bufbuild/protobuf/wire';
import type { ValueOrPromise } from '../value-or-promise.ts';
import type { RpcError } from './rpc-error.ts';

export interface MessageType<T> {
  encode(message: T, writer?: BinaryWriter): BinaryWriter;
  /** The result may contain views of `bytes`. */
  decode(bytes: Uint8Array | BinaryReader): T;
}

/** A message type with unknown contents. */
export interface AnyMessageType {
  encode(message: never, writer?: BinaryWriter): BinaryWriter;
  decode(bytes: Uint8Array): unknown;
}

export interface MethodDefinition {
  /** The name as it appears in the path of a call. */
  readonly name: string;
  readonly requestType: AnyMessageType;
  readonly requestStream: boolean;
  readonly responseType: AnyMessageType;
  readonly responseStream: boolean;
}

export interface ServiceDefinition {
  readonly fullName: string;
  readonly methods: Readonly<Record<string, MethodDefinition>>;
}

type MessageOf<Type> = Type extends { decode(bytes: Uint8Array): infer T } ? T : never;
export type RequestOf<M extends MethodDefinition> = MessageOf<M['requestType']>;
export type ResponseOf<M extends MethodDefinition> = MessageOf<M['responseType']>;

/** The peer of a call and, on the server side, its request headers. A streaming call has them too. */
export interface UnaryCall {
  /** The peer's host:port, or 'unknown'. */
  readonly peer: string;
  /** Returns a value from the client's metadata. `name` must be in lower case. */
  header(name: string): string | undefined;
}

/** One side of a streaming call, which receives `In` and sends `Out`. */
export interface MessageStream<In, Out> extends UnaryCall {
  /** Only on the server side, and only before the first message. */
  sendHeader(name: string, value: string): void;
  /** The number of messages that were passed to `send` and are still buffered. */
  readonly unsentMessages: number;
  onMessage(listener: (message: In) => void): void;
  /** The listener is called when the peer has finished sending. The peer may still receive. */
  onEnd(listener: () => void): void;
  /**
   * Every listener is called exactly once, after all other events, however the call ended. There is no error if both
   * sides ended it normally.
   */
  onClose(listener: (error: RpcError | undefined) => void): void;
  /**
   * Returns false if the peer reads too slowly; the caller should then wait for `onDrain`. Never throws, and does
   * nothing once the call is closed. A gRPC stream calls `onSent` when it has passed the message to the network.
   */
  send(message: Out, onSent?: () => void): boolean;
  onDrain(listener: () => void): void;
  /** Pauses and resumes reading. A paused stream applies backpressure to the sender. */
  pause(): void;
  resume(): void;
  /** Finishes sending on this side. */
  end(): void;
  /** Ends the call immediately. A server sends the status of `error`. */
  cancel(error?: RpcError): void;
}

/**
 * The handler of a method. For a unary call it takes the request, and rejects with RpcError to return a status other
 * than OK. For a streaming call it takes the stream.
 */
export type Handler<M extends MethodDefinition> = M extends { requestStream: false; responseStream: false }
  ? (request: RequestOf<M>, call: UnaryCall) => ValueOrPromise<ResponseOf<M>>
  : M extends { requestStream: false }
    ? (stream: MessageStream<never, ResponseOf<M>>, request: RequestOf<M>) => void
    : M extends { responseStream: false }
      ? (stream: MessageStream<RequestOf<M>, never>, reply: (response: ResponseOf<M>) => void) => void
      : (stream: MessageStream<RequestOf<M>, ResponseOf<M>>) => void;

/** Methods without a handler return UNIMPLEMENTED. */
export type Handlers<S extends ServiceDefinition> = {
  readonly [Name in keyof S['methods']]?: Handler<S['methods'][Name]>;
};

export interface CallOptions {
  /** The call fails with 'deadline-exceeded' after this time. It is required, so that no call waits forever. */
  readonly timeoutMs: number;
}

type ClientMethod<M extends MethodDefinition> = M extends { requestStream: false; responseStream: false }
  ? (request: RequestOf<M>, options: CallOptions) => Promise<ResponseOf<M>>
  : M extends { requestStream: false }
    ? (request: RequestOf<M>) => MessageStream<ResponseOf<M>, never>
    : M extends { responseStream: false }
      ? (options?: CallOptions) => {
          readonly stream: MessageStream<never, RequestOf<M>>;
          readonly response: Promise<ResponseOf<M>>;
        }
      : (headers?: Readonly<Record<string, string>>) => MessageStream<ResponseOf<M>, RequestOf<M>>;

/** The client-side methods of a service. Unary calls reject with RpcError. */
export type ServiceClient<S extends ServiceDefinition> = {
  readonly [Name in keyof S['methods']]: ClientMethod<S['methods'][Name]>;
};

export function pathOf(service: ServiceDefinition, method: MethodDefinition): string {
  return `/${service.fullName}/${method.name}`;
}
