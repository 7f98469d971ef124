/**
 * A gRPC server with one handler per method. Unknown services and methods return UNIMPLEMENTED, and errors other than
 * RpcError return INTERNAL. Keepalive pings from clients are not rate-limited.
 */

import type { Http2SecureServer, Http2Server, Settings } from 'node:http2';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import {
  type ServiceDefinition as GrpcServiceDefinition,
  type handleUnaryCall,
  Server,
  type sendUnaryData,
  status,
  type UntypedHandleCall,
} from '@grpc/grpc-js';
import type { Address, Timers } from '../env/env.ts';
import type { Logger } from '../log.ts';
import { isPromise } from '../value-or-promise.ts';
import { DirectStreamAcceptor, DirectStreamsDefinition } from './direct-handshake.ts';
import { HealthCheckResponse_ServingStatus } from './generated/health.ts';
import { type GrpcCall, GrpcStream, headerOf } from './grpc-stream.ts';
import type { IdentityGuard } from './identity.ts';
import {
  FLOW_CONTROL_WINDOW_BYTES,
  MAX_MESSAGE_BYTES,
  SERVER_KEEPALIVE_TIME_MS,
  SERVER_KEEPALIVE_TIMEOUT_MS,
} from './limits.ts';
import { decodeMessage, encodeMessage } from './message-codec.ts';
import { RpcError, statusCodeOf } from './rpc-error.ts';
import { type RpcCertificate, RpcSecurity } from './security.ts';
import { admitClients, serverCredentials } from './server-security.ts';
import {
  type AnyMessageType,
  type Handlers,
  type MessageStream,
  type MessageType,
  type MethodDefinition,
  pathOf,
  type ServiceDefinition,
  type UnaryCall,
} from './service.ts';

type Message = object;
type Reply = sendUnaryData<Message>;
type AnyHandler = (...args: unknown[]) => unknown;

export class GrpcServer {
  /** Checks every call. A service also passes it the cluster ids that its messages carry. */
  readonly guard: IdentityGuard | undefined;
  readonly #security: RpcSecurity | RpcCertificate | undefined;
  readonly #logger: Logger | undefined;
  readonly #server: Server;
  readonly #directStreamAcceptor: DirectStreamAcceptor | undefined;
  readonly #serversWithoutClientCertificates: Http2SecureServer[] = [];
  readonly #services = new Set<string>();
  readonly #closeListeners: (() => void)[] = [];

  constructor(
    options: {
      readonly security?: RpcSecurity | RpcCertificate | undefined;
      readonly logger?: Logger | undefined;
      /** With these timers, the server also offers its methods with a request stream as direct streams. */
      readonly directStreams?: Timers | undefined;
      readonly guard?: IdentityGuard | undefined;
      /** A call that receives a larger message fails with 'resource-exhausted'. */
      readonly maxMessageBytes?: number | undefined;
    } = {},
  ) {
    this.guard = options.guard;
    this.#security = options.security;
    this.#logger = options.logger;
    // channelz stays enabled, because without it the server does not track its sessions and cannot close them.
    this.#server = new Server({
      'grpc.max_receive_message_length': options.maxMessageBytes ?? MAX_MESSAGE_BYTES,
      'grpc.max_send_message_length': -1,
      'grpc.keepalive_time_ms': SERVER_KEEPALIVE_TIME_MS,
      'grpc.keepalive_timeout_ms': SERVER_KEEPALIVE_TIMEOUT_MS,
    });
    widenFlowControlWindows(this.#server);
    const timers = options.directStreams;
    this.#directStreamAcceptor = timers && new DirectStreamAcceptor(timers);
    if (this.#directStreamAcceptor !== undefined) this.#offerDirectStreams(this.#directStreamAcceptor);
    // This comes last, so that its listener runs first.
    if (this.#security !== undefined)
      onHttp2Server(this.#server, (server) => this.#addTlsServer(server as Http2SecureServer));
  }

  #addTlsServer(server: Http2SecureServer): void {
    if (this.#security instanceof RpcSecurity) {
      const closeConnections = admitClients(server, this.#security);
      if (closeConnections !== undefined) this.onClose(closeConnections);
    } else this.#serversWithoutClientCertificates.push(server);
  }

  /** Applies to new connections of a listening server that does not use mutual TLS. */
  replaceCertificate({ cert, key }: RpcCertificate): void {
    for (const server of this.#serversWithoutClientCertificates)
      server.setSecureContext({ cert: Buffer.from(cert), key: Buffer.from(key) });
  }

  #offerDirectStreams(acceptor: DirectStreamAcceptor): void {
    const event = this.#security === undefined ? 'connection' : 'secureConnection';
    onHttp2Server(this.#server, (server) => acceptor.intercept(server, event));
    this.add(DirectStreamsDefinition, { check: () => ({ status: HealthCheckResponse_ServingStatus.SERVING }) });
    this.onClose(() => acceptor.close());
  }

  /** Returns whether the service with this full name has been added. */
  serves(name: string): boolean {
    return this.#services.has(name);
  }

  /**
   * Makes a service return UNAVAILABLE until it is added. Clients would take UNIMPLEMENTED for the sign of an older
   * version, and stop using the service. The methods in `meanwhile` are served all the same.
   */
  addPlaceholderService<S extends ServiceDefinition>(service: S, meanwhile?: Handlers<S>): void {
    const error = new RpcError('unavailable', `the service ${service.fullName} is not running on this node yet`);
    const refuse = (call: unknown): void => (call as MessageStream<unknown, unknown>).cancel(error);
    const handlers = Object.entries(service.methods).map(([name, { requestStream, responseStream }]) => [
      name,
      requestStream || responseStream ? refuse : () => Promise.reject(error),
    ]);
    this.#services.delete(service.fullName);
    this.add(service, { ...Object.fromEntries(handlers), ...meanwhile });
    this.#services.delete(service.fullName);
  }

  /** A service that is added after `listen` must have been reserved. */
  add<S extends ServiceDefinition>(service: S, handlers: Handlers<S>): void {
    if (!this.serves(service.fullName))
      for (const method of Object.values(service.methods)) this.#server.unregister(pathOf(service, method));
    this.#services.add(service.fullName);
    const definition: Record<string, GrpcServiceDefinition[string]> = {};
    const implementation: Record<string, UntypedHandleCall> = {};
    for (const [name, method] of Object.entries(service.methods)) {
      const handler = handlers[name] as AnyHandler | undefined;
      if (handler === undefined) continue;
      const path = pathOf(service, method);
      definition[name] = {
        path,
        requestStream: method.requestStream,
        responseStream: method.responseStream,
        requestSerialize: serializerOf(method.requestType),
        requestDeserialize: deserializerOf(method.requestType),
        responseSerialize: this.#responseSerializer(method.responseType, path),
        responseDeserialize: deserializerOf(method.responseType),
      };
      const isUnary = !method.requestStream && !method.responseStream;
      implementation[name] = isUnary ? this.#unary(handler, path) : this.#streaming(method, handler, path);
      if (method.requestStream) this.#directStreamAcceptor?.add(path, method, handler);
    }
    if (Object.keys(definition).length > 0) this.#server.addService(definition, implementation);
  }

  /** Returns the bound address, which has the chosen port if `address` has port 0. */
  async listen(address: Address): Promise<Address> {
    const port = await new Promise<number>((resolve, reject) => {
      this.#server.bindAsync(textOf(address), serverCredentials(this.#security), (error, chosen) =>
        error === null ? resolve(chosen) : reject(error),
      );
    });
    return { host: address.host, port };
  }

  /** Registers a listener for each TCP connection. Call it before `listen`. */
  onConnection(listener: (socket: Socket) => void): void {
    onHttp2Server(this.#server, (server) => server.prependListener('connection', listener));
  }

  /** Registers a listener for `close`, so that a service can release its own resources. */
  onClose(listener: () => void): void {
    this.#closeListeners.push(listener);
  }

  /** Ends every call. The clients see 'cancelled' or 'unavailable'. */
  close(): Promise<void> {
    this.#server.forceShutdown();
    for (const listener of this.#closeListeners) listener();
    return Promise.resolve();
  }

  /** Logs encoding errors, because grpc-js ends the call without reporting the cause. */
  #responseSerializer(type: AnyMessageType, path: string): (message: Message) => Buffer {
    const serialize = serializerOf(type);
    return (message) => {
      try {
        return serialize(message);
      } catch (error) {
        this.#logger?.error({ err: error, path }, 'failed to encode a gRPC response');
        throw error;
      }
    };
  }

  #streaming(method: MethodDefinition, handler: AnyHandler, path: string): UntypedHandleCall {
    return streamingHandler(method, (call, requestOrReply) => {
      const stream = call as MessageStream<unknown, unknown>;
      const refusal = this.guard?.checkCall(stream, path);
      return refusal === undefined ? handler(stream, requestOrReply) : stream.cancel(refusal);
    });
  }

  #unary(handler: AnyHandler, path: string): handleUnaryCall<Message, Message> {
    const fail = (error: unknown, callback: Reply) => {
      if (!(error instanceof RpcError)) this.#logger?.error({ err: error, path }, 'a gRPC handler failed');
      callback(statusOf(error));
    };
    return (call, callback) => {
      try {
        const caller: UnaryCall = { peer: call.getPeer(), header: (name) => headerOf(call.metadata, name) };
        const refusal = this.guard?.checkCall(caller, path);
        if (refusal !== undefined) throw refusal;
        const response = handler(call.request, caller) as Message | Promise<Message>;
        if (!isPromise(response)) callback(null, response);
        else
          response.then(
            (message) => callback(null, message),
            (error: unknown) => fail(error, callback),
          );
      } catch (error) {
        fail(error, callback);
      }
    };
  }
}

/** Private members of the grpc-js server. */
interface GrpcServerInternals {
  readonly commonServerOptions: { settings?: Settings };
  createHttp2Server(credentials: unknown): Http2Server;
}

/**
 * Raises the HTTP/2 flow control window of a server. Node's default of 64 KiB limits throughput to a few megabytes per
 * second if the network has a few milliseconds of latency. grpc-js offers this option only for clients.
 */
function widenFlowControlWindows(server: Server): void {
  const parts = server as unknown as GrpcServerInternals;
  const { settings } = parts.commonServerOptions;
  parts.commonServerOptions.settings = { ...settings, initialWindowSize: FLOW_CONTROL_WINDOW_BYTES };
  onHttp2Server(server, (created) =>
    created.on('session', (session) => session.setLocalWindowSize(FLOW_CONTROL_WINDOW_BYTES)),
  );
}

/** Calls `prepare` with each HTTP/2 server that grpc-js creates, before it listens. */
function onHttp2Server(server: Server, prepare: (created: Http2Server) => void): void {
  const parts = server as unknown as GrpcServerInternals;
  const create = parts.createHttp2Server.bind(server);
  parts.createHttp2Server = (credentials) => {
    const created = create(credentials);
    prepare(created);
    return created;
  };
}

function streamingHandler({ requestStream, responseStream }: MethodDefinition, handler: AnyHandler): UntypedHandleCall {
  return (untyped: unknown, callback?: Reply) => {
    const call = untyped as GrpcCall & Duplex & { readonly request?: Message };
    const sides = { readable: requestStream ? call : undefined, writable: responseStream ? call : undefined };
    // A response stream emits the error instead of being destroyed. A destroyed stream sends no status, and the client
    // would keep waiting for one.
    const stream = new GrpcStream(call, sides, (error) =>
      responseStream ? call.emit('error', statusOf(error)) : callback?.(statusOf(error)),
    );
    call.on('cancelled', () =>
      stream.markClosed(new RpcError('cancelled', 'the client cancelled the call or disconnected')),
    );
    call.on('error', (error) => stream.markClosed(error));
    call.on('finish', () => stream.markClosed(undefined));
    handler(stream, responseStream ? call.request : (response: Message) => callback?.(null, response));
  };
}

function statusOf(error: unknown): Error & { code: number; details: string } {
  const details = error instanceof Error ? error.message : String(error);
  const code = error instanceof RpcError ? statusCodeOf(error) : status.INTERNAL;
  return Object.assign(new Error(details), { code, details });
}

function textOf({ host, port }: Address): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}

export function serializerOf(type: AnyMessageType): (message: Message) => Buffer {
  return (message) => encodeMessage(type as MessageType<Message>, message);
}

export function deserializerOf(type: AnyMessageType): (bytes: Buffer) => Message {
  return (bytes) => decodeMessage(type as MessageType<Message>, bytes);
}
