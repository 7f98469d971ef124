/**
 * Opens direct streams (`direct-stream.ts`) on the port of a gRPC server. A client first asks over gRPC whether the
 * server offers them, so that TiKV and earlier versions of Shoal receive only gRPC. The first byte of a connection tells
 * the server which protocol it speaks. With TLS, that byte is read after the client's certificate has been accepted.
 */

import { connect, type Server, type Socket } from 'node:net';
import { reportIfBug } from '../bugs.ts';
import type { Address, Timers } from '../env/env.ts';
import { readFromSocket, takeListeners, unread } from '../env/real/tls-detection.ts';
import type { ClientSecurity } from './client-security.ts';
import { DirectStream, frameOf, HEADER_BYTES, KEEPALIVE_FRAME, OPEN_FRAME } from './direct-stream.ts';
import { HealthDefinition } from './generated/health.ts';
import { HANDSHAKE_TIMEOUT_MS } from './limits.ts';
import { rpcErrorOf } from './rpc-error.ts';
import type { MessageStream, MethodDefinition } from './service.ts';

/** A server implements this service if it accepts direct streams. The messages are empty. */
export const DirectStreamsDefinition = {
  fullName: 'shoal.DirectStreams',
  methods: { check: HealthDefinition.methods.check },
} as const;

const MAX_PATH_BYTES = 256;

/** Returns undefined unless the address has the form host:port. */
export function tcpEndpointOf(address: string): Address | undefined {
  const [, host = '', port] = /^\[?(.*?)\]?:(\d+)$/.exec(address) ?? [];
  return port === undefined || Number(port) > 65_535 ? undefined : { host, port: Number(port) };
}

/** Returns the connected socket, or undefined if the server cannot be reached this way, as behind a gRPC proxy. */
export async function openDirectStream(
  address: string,
  path: string,
  security: ClientSecurity,
  timers: Timers,
): Promise<Socket | undefined> {
  const endpoint = tcpEndpointOf(address);
  if (endpoint === undefined) return undefined;
  const plain = connect(endpoint).on('error', () => undefined);
  const timeout = timers.after(HANDSHAKE_TIMEOUT_MS, () => plain.destroy());
  const socket = await security.secureSocket(plain).catch(reportIfBug);
  socket?.write(frameOf(OPEN_FRAME, Buffer.from(path)));
  const answer = socket && (await readFromSocket(socket, HEADER_BYTES));
  timeout.cancel();
  if (answer?.equals(frameOf(KEEPALIVE_FRAME)) === true) return socket;
  plain.destroy();
  return undefined;
}

/** The handler of a method with a request stream. It gets `reply` only if the method has a single response. */
type StreamHandler = (stream: MessageStream<unknown, unknown>, reply?: (response: unknown) => void) => unknown;

export class DirectStreamAcceptor {
  /** For each method path, the function that takes over the socket of a call. */
  readonly #handlers = new Map<string, (socket: Socket) => void>();
  readonly #timers: Timers;
  readonly #sockets = new Set<Socket>();

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  add(path: string, method: MethodDefinition, handler: StreamHandler): void {
    this.#handlers.set(path, (socket) => {
      const stream = new DirectStream(socket, 'server', method, this.#timers);
      const reply = (response: unknown): void => {
        stream.send(response);
        stream.end();
      };
      try {
        handler(stream, method.responseStream ? undefined : reply);
      } catch (error) {
        stream.cancel(rpcErrorOf(error));
      }
    });
  }

  /** Intercepts the connections that `event` delivers, and passes those of gRPC on to its present listeners. */
  intercept(server: Server, event: 'connection' | 'secureConnection'): void {
    const acceptGrpc = takeListeners(server, event);
    server.on(event, (socket: Socket) => {
      void this.#isGrpc(socket).then((isGrpc) => {
        if (isGrpc) acceptGrpc(socket);
      });
    });
  }

  close(): void {
    for (const socket of this.#sockets) socket.destroy();
  }

  /** Serves or closes the connection unless it speaks gRPC. */
  async #isGrpc(socket: Socket): Promise<boolean> {
    this.#sockets.add(socket);
    socket.on('error', () => undefined).once('close', () => this.#sockets.delete(socket));
    const timeout = this.#timers.after(HANDSHAKE_TIMEOUT_MS, () => socket.destroy());
    const header = await readFromSocket(socket, HEADER_BYTES);
    const isGrpc = header !== undefined && header[0] !== OPEN_FRAME;
    const length = isGrpc ? 0 : (header?.readUInt32BE(1) ?? 0);
    const path = length > 0 && length <= MAX_PATH_BYTES ? await readFromSocket(socket, length) : undefined;
    timeout.cancel();
    const handler = path && this.#handlers.get(path.toString());
    if (isGrpc) {
      this.#sockets.delete(socket);
      unread(socket, header);
    } else if (handler === undefined) socket.destroy();
    else {
      socket.write(frameOf(KEEPALIVE_FRAME));
      handler(socket);
    }
    return isGrpc;
  }
}
