/**
 * A gRPC channel to one address, and the clients of its services. It connects on first use and reconnects
 * automatically. Calls fail with 'unavailable' while the address is unreachable.
 */

import { Client, type ClientWritableStream, connectivityState, Metadata, type requestCallback } from '@grpc/grpc-js';
import type { Clock, Timers } from '../env/env.ts';
import { systemDeadline } from '../env/real/wall-clock.ts';
import type { Logger } from '../log.ts';
import { withResource } from '../resource-stack.ts';
import { ClientSecurity } from './client-security.ts';
import { DeferredStream } from './deferred-stream.ts';
import { DirectStreamsDefinition, openDirectStream } from './direct-handshake.ts';
import { DirectStream } from './direct-stream.ts';
import { deserializerOf, serializerOf } from './grpc-server.ts';
import { type GrpcCall, GrpcStream } from './grpc-stream.ts';
import { identityHeaders, type RpcIdentity } from './identity.ts';
import {
  CLIENT_KEEPALIVE_TIME_MS,
  CLIENT_KEEPALIVE_TIMEOUT_MS,
  FLOW_CONTROL_WINDOW_BYTES,
  HANDSHAKE_TIMEOUT_MS,
  MAX_MESSAGE_BYTES,
  MAX_RECONNECT_MS,
  MIN_DNS_REFRESH_MS,
  MIN_RECONNECT_MS,
  RECONNECT_ONLY_KEEPALIVE_MS,
} from './limits.ts';
import { RpcError, rpcErrorOf } from './rpc-error.ts';
import type { RpcSecurity } from './security.ts';
import {
  type CallOptions,
  type MessageStream,
  type MethodDefinition,
  pathOf,
  type RequestOf,
  type ResponseOf,
  type ServiceClient,
  type ServiceDefinition,
} from './service.ts';

/** What a component needs to call other processes of the cluster. */
export interface RpcContext {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly security?: RpcSecurity | undefined;
  readonly logger?: Logger | undefined;
}

export interface GrpcChannelOptions {
  /** host:port */
  readonly address: string;
  readonly clock: Clock;
  readonly security?: RpcSecurity | undefined;
  /** The caller has its own heartbeats or timeouts to detect a dead peer, so keepalive pings can be rare. */
  readonly isWatched?: boolean | undefined;
  /** The cluster and the store that the server must be. Any other refuses the calls with 'failed-precondition'. */
  readonly expects?: RpcIdentity | undefined;
  /** A larger response is dropped unread, and its call fails with 'resource-exhausted'. By default there is no limit. */
  readonly maxMessageBytes?: number | undefined;
}

type Message = object;

export class GrpcChannel {
  readonly address: string;
  readonly #clock: Clock;
  readonly #client: Client;
  readonly #security: ClientSecurity;
  readonly #identityHeaders: Readonly<Record<string, string>>;
  readonly #directCalls = new Set<DeferredStream<unknown, unknown>>();

  constructor(options: GrpcChannelOptions) {
    this.address = options.address;
    this.#clock = options.clock;
    this.#identityHeaders = identityHeaders(options.expects ?? {});
    this.#security = new ClientSecurity(options.security, options.address, options.clock);
    this.#client = new Client(options.address, this.#security, {
      'grpc.max_receive_message_length': options.maxMessageBytes ?? MAX_MESSAGE_BYTES,
      'grpc.max_send_message_length': -1,
      'grpc.keepalive_time_ms': options.isWatched === true ? RECONNECT_ONLY_KEEPALIVE_MS : CLIENT_KEEPALIVE_TIME_MS,
      'grpc.keepalive_timeout_ms': CLIENT_KEEPALIVE_TIMEOUT_MS,
      'grpc.initial_reconnect_backoff_ms': MIN_RECONNECT_MS,
      'grpc.max_reconnect_backoff_ms': MAX_RECONNECT_MS,
      'grpc.dns_min_time_between_resolutions_ms': MIN_DNS_REFRESH_MS,
      'grpc-node.flow_control_window': FLOW_CONTROL_WINDOW_BYTES,
      'grpc.use_local_subchannel_pool': 1,
      'grpc.enable_retries': 0,
      'grpc.enable_http_proxy': 0,
      'grpc.service_config_disable_resolution': 1,
      'grpc.enable_channelz': 0,
    });
  }

  /** Returns a client for a service of the server. */
  client<S extends ServiceDefinition>(service: S): ServiceClient<S> {
    const methods: Record<string, unknown> = {};
    for (const [name, method] of Object.entries(service.methods))
      methods[name] = this.#createMethodStub(service, method);
    return methods as ServiceClient<S>;
  }

  /**
   * Starts a call of a method with a request stream. It uses a direct stream if the server offers one, and gRPC
   * otherwise. The call has no headers.
   */
  directCall<S extends ServiceDefinition, Name extends keyof S['methods']>(
    service: S,
    name: Name,
    timers: Timers,
  ): MessageStream<ResponseOf<S['methods'][Name]>, RequestOf<S['methods'][Name]>> {
    const call = new DeferredStream<unknown, unknown>();
    this.#directCalls.add(call);
    call.onClose(() => this.#directCalls.delete(call));
    const method = service.methods[name as string] as MethodDefinition;
    this.#negotiateDirectStream(call, service, method, timers).catch((error: unknown) =>
      call.cancel(rpcErrorOf(error)),
    );
    return call as MessageStream<ResponseOf<S['methods'][Name]>, unknown>;
  }

  async #negotiateDirectStream(
    call: DeferredStream<unknown, unknown>,
    service: ServiceDefinition,
    method: MethodDefinition,
    timers: Timers,
  ): Promise<void> {
    const isOffered = await this.client(DirectStreamsDefinition)
      .check({ service: '' }, { timeoutMs: HANDSHAKE_TIMEOUT_MS })
      .then(
        () => true,
        (error: RpcError) => (error.code === 'unavailable' ? Promise.reject(error) : false),
      );
    const path = pathOf(service, method);
    const socket =
      isOffered && !call.isClosed ? await openDirectStream(this.address, path, this.#security, timers) : undefined;
    if (call.isClosed) socket?.destroy();
    else if (socket === undefined) call.attach(this.#bidirectionalCall(path, method));
    else call.attach(new DirectStream(socket, 'client', method, timers));
  }

  #bidirectionalCall(
    path: string,
    { requestType, responseType }: MethodDefinition,
    headers: Readonly<Record<string, string>> = {},
  ): MessageStream<unknown, unknown> {
    const call = this.#client.makeBidiStreamRequest(
      path,
      serializerOf(requestType),
      deserializerOf(responseType),
      this.#metadata(headers),
    );
    return streamOf(this.#security, call as unknown as GrpcCall, { readable: call, writable: call });
  }

  /** Resolves once the channel is connected. Rejects with 'unavailable' if the connection fails or times out. */
  ready(options: CallOptions): Promise<void> {
    const channel = this.#client.getChannel();
    // grpc-js compares this deadline with `new Date()`, and those of calls with `Date.now`, which a test may replace.
    const deadline = systemDeadline(options.timeoutMs);
    return new Promise((resolve, reject) => {
      const refuse = (reason: string): void =>
        reject(new RpcError('unavailable', `no connection to ${this.address}: ${reason}`));
      const poll = (error?: Error): void => {
        const state = channel.getConnectivityState(true);
        if (error !== undefined) refuse('timed out');
        else if (state === connectivityState.READY) resolve();
        else if (state === connectivityState.TRANSIENT_FAILURE) refuse('the connection attempt failed');
        else if (state === connectivityState.SHUTDOWN) refuse('closed');
        else channel.watchConnectivityState(state, deadline, poll);
      };
      poll();
    });
  }

  /** Ends every call with 'cancelled' or 'unavailable'. */
  close(): void {
    for (const call of this.#directCalls) call.cancel();
    this.#client.close();
  }

  #createMethodStub(service: ServiceDefinition, method: MethodDefinition): unknown {
    const path = pathOf(service, method);
    const serialize = serializerOf(method.requestType);
    const deserialize = deserializerOf(method.responseType);
    if (method.requestStream && method.responseStream)
      return (headers?: Readonly<Record<string, string>>) => this.#bidirectionalCall(path, method, headers);
    if (method.responseStream) {
      return (request: Message) => {
        const call = this.#client.makeServerStreamRequest(path, serialize, deserialize, request, this.#metadata());
        return streamOf(this.#security, call as unknown as GrpcCall, { readable: call });
      };
    }
    if (method.requestStream) {
      return (options?: CallOptions) => {
        let call!: ClientWritableStream<Message>;
        const response = this.#callForResponse(options, (...rest) => {
          call = this.#client.makeClientStreamRequest(path, serialize, deserialize, ...rest);
        });
        const stream = new GrpcStream(call as unknown as GrpcCall, { writable: call }, () => call.cancel());
        call.on('error', () => undefined);
        response.then(
          () => stream.markClosed(undefined),
          (error: unknown) => stream.markClosed(error),
        );
        return { stream, response };
      };
    }
    return (request: Message, options: CallOptions) =>
      this.#callForResponse(options, (...rest) =>
        this.#client.makeUnaryRequest(path, serialize, deserialize, request, ...rest),
      );
  }

  #metadata(headers: Readonly<Record<string, string>> = {}): Metadata {
    const metadata = new Metadata();
    for (const [name, value] of Object.entries({ ...this.#identityHeaders, ...headers })) metadata.set(name, value);
    return metadata;
  }

  /** Starts a call that has a single response. An exception of `start`, as on a closed channel, is thrown directly. */
  #callForResponse(
    options: CallOptions | undefined,
    start: (metadata: Metadata, deadline: { deadline?: number }, callback: requestCallback<Message>) => void,
  ): Promise<Message> {
    let callback!: requestCallback<Message>;
    const response = new Promise<Message>((resolve, reject) => {
      callback = (error, value) => (error === null ? resolve(value!) : reject(this.#security.toRpcError(error)));
    });
    const deadline = options === undefined ? {} : { deadline: this.#clock.nowMs() + options.timeoutMs };
    start(this.#metadata(), deadline, callback);
    return response;
  }
}

/** Makes a call on a connection of its own. */
export async function callOnce<S extends ServiceDefinition, T>(
  options: GrpcChannelOptions,
  service: S,
  call: (client: ServiceClient<S>) => Promise<T>,
): Promise<T> {
  return withResource(new GrpcChannel(options), (channel) => call(channel.client(service)));
}

function streamOf(
  security: ClientSecurity,
  call: GrpcCall,
  sides: ConstructorParameters<typeof GrpcStream>[1],
): GrpcStream<unknown, unknown> {
  let hasSucceeded = false;
  const stream = new GrpcStream<unknown, unknown>(call, sides, (error) =>
    hasSucceeded ? stream.markClosed(error) : call.cancel?.(),
  );
  call.on('error', (error) => stream.markClosed(security.toRpcError(error)));
  call.on('status', (result: { code: number }) => {
    if (result.code !== 0) return;
    hasSucceeded = true;
    // The status overtakes the messages that a paused stream has buffered.
    const { readable } = sides;
    if (readable === undefined || readable.readableLength === 0) stream.markClosed(undefined);
    else readable.once('end', () => stream.markClosed(undefined));
  });
  return stream;
}
