/**
 * A bidirectional call on a connection of its own, without HTTP/2. Shoal's processes use it for their frequent messages,
 * where gRPC's framing costs more CPU than the messages themselves.
 *
 * A frame is a type byte, the length of the payload as a big-endian uint32, and the payload. The client begins with OPEN,
 * and the server accepts with ALIVE. A server that has received data sends some frame within a second, so a client can
 * detect a dead connection without any traffic on an idle one.
 */

import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import { partOf } from '../codec/bytes.ts';
import type { TimerHandle, Timers } from '../env/env.ts';
import { readDirectly, writeDirectly } from '../env/real/direct-socket.ts';
import { CLIENT_KEEPALIVE_TIME_MS, CLIENT_KEEPALIVE_TIMEOUT_MS, TCP_KEEPALIVE_MS } from './limits.ts';
import { decodeMessage, encodeMessage } from './message-codec.ts';
import { RpcError, rpcErrorOf, statusCodeOf } from './rpc-error.ts';
import type { MessageStream, MessageType, MethodDefinition } from './service.ts';

/** The payload is the path of the method. Neither HTTP nor TLS begins with this byte. */
export const OPEN_FRAME = 0xd1;
const MESSAGE_FRAME = 1;
/** The client has finished sending. */
const END_FRAME = 2;
/** The server has ended the call. The payload is a gRPC status code in one byte, and its message. */
const STATUS_FRAME = 3;
export const KEEPALIVE_FRAME = 4;
export const HEADER_BYTES = 5;
const MAX_MISSED_KEEPALIVES = 1 + CLIENT_KEEPALIVE_TIMEOUT_MS / CLIENT_KEEPALIVE_TIME_MS;
const NO_BYTES: Buffer = Buffer.alloc(0);

export function frameOf(type: number, payload: Uint8Array = NO_BYTES): Buffer {
  return withHeader(type, Buffer.concat([Buffer.alloc(HEADER_BYTES), payload]));
}

function withHeader(type: number, frame: Buffer): Buffer {
  frame[0] = type;
  frame.writeUInt32BE(frame.length - HEADER_BYTES, 1);
  return frame;
}

export class DirectStream<In, Out> implements MessageStream<In, Out> {
  readonly peer: string;
  readonly #socket: Socket;
  readonly #isPlaintext: boolean;
  readonly #isClient: boolean;
  readonly #incoming: MessageType<In>;
  readonly #outgoing: MessageType<Out>;
  readonly #timers: Timers;
  readonly #messageListeners: ((message: In) => void)[] = [];
  readonly #endListeners: (() => void)[] = [];
  readonly #closeListeners: ((error: RpcError | undefined) => void)[] = [];
  /** The received data that is not delivered yet. It begins with a frame header. */
  #chunks: Buffer[] = [];
  #bufferedBytes = 0;
  /** The size of the first frame, or of its header if that is incomplete. */
  #neededBytes = HEADER_BYTES;
  #isPaused = false;
  #isDelivering = false;
  #hasEnded = false;
  /** Set once the call is over on this side. The close listeners are called when the socket has closed. */
  #outcome: { readonly error: RpcError | undefined } | undefined;
  #isClosed = false;
  /** The client has sent data after the server's last frame. */
  #isResponseDue = false;
  #missedKeepalives = 0;
  #keepaliveTimer: TimerHandle | undefined;

  /** The handshake on `socket` must be complete. */
  constructor(
    socket: Socket,
    side: 'client' | 'server',
    { requestType, responseType }: MethodDefinition,
    timers: Timers,
  ) {
    this.peer = `${socket.remoteAddress ?? 'unknown'}:${socket.remotePort ?? 0}`;
    this.#socket = socket;
    this.#isClient = side === 'client';
    this.#incoming = (this.#isClient ? responseType : requestType) as MessageType<In>;
    this.#outgoing = (this.#isClient ? requestType : responseType) as MessageType<Out>;
    this.#timers = timers;
    socket.setNoDelay(true).setKeepAlive(true, TCP_KEEPALIVE_MS);
    this.#isPlaintext = !(socket instanceof TLSSocket);
    // TLS can deliver data while the socket is paused, and that must not overtake what the socket has buffered.
    if (this.#isPlaintext || socket.readableLength === 0) readDirectly(socket, (chunk) => this.#receive(chunk));
    socket.on('data', (chunk: Buffer) => this.#receive(chunk)).resume();
    socket.once('close', () => this.#handleClose());
  }

  header(): undefined {
    return undefined;
  }

  sendHeader(): void {
    throw new Error('a direct stream has no headers');
  }

  get unsentMessages(): number {
    return this.#socket.writableNeedDrain ? Number.POSITIVE_INFINITY : 0;
  }

  onMessage(listener: (message: In) => void): void {
    this.#messageListeners.push(listener);
  }

  onEnd(listener: () => void): void {
    this.#endListeners.push(listener);
  }

  onClose(listener: (error: RpcError | undefined) => void): void {
    if (this.#isClosed) listener(this.#outcome?.error);
    else this.#closeListeners.push(listener);
  }

  onDrain(listener: () => void): void {
    this.#socket.on('drain', listener);
  }

  send(message: Out): boolean {
    if (this.#hasEnded || this.#outcome !== undefined) return false;
    let frame: Buffer;
    try {
      frame = withHeader(MESSAGE_FRAME, encodeMessage(this.#outgoing, message, HEADER_BYTES));
    } catch (error) {
      this.cancel(new RpcError('internal', `failed to encode a message: ${String(error)}`));
      return false;
    }
    return this.#write(frame);
  }

  pause(): void {
    this.#isPaused = true;
    this.#socket.pause();
    if (!this.#isClient && this.#outcome === undefined) this.#expectResponse();
  }

  resume(): void {
    this.#isPaused = false;
    this.#socket.resume();
    if (!this.#isDelivering && this.#bufferedBytes >= this.#neededBytes)
      queueMicrotask(() => this.#deliverBufferedFrames());
  }

  end(): void {
    if (this.#hasEnded || this.#outcome !== undefined) return;
    this.#hasEnded = true;
    if (this.#isClient) this.#write(frameOf(END_FRAME));
    else this.#endWithStatus(undefined);
  }

  cancel(error: RpcError = new RpcError('cancelled', 'cancelled')): void {
    if (this.#outcome !== undefined) return;
    if (this.#isClient) this.#destroySocket(error);
    else this.#endWithStatus(error);
  }

  #write(frame: Buffer): boolean {
    if (this.#isClient) this.#expectResponse();
    else this.#isResponseDue = false;
    const taken = this.#isPlaintext ? writeDirectly(this.#socket, frame, frame.length) : 0;
    return taken === frame.length || this.#socket.write(frame.subarray(taken));
  }

  /** Sends the status after all earlier messages. The client closes the connection when it has read it. */
  #endWithStatus(error: RpcError | undefined): void {
    this.#outcome = { error };
    const code = Buffer.of(error === undefined ? 0 : statusCodeOf(error));
    this.#socket.end(frameOf(STATUS_FRAME, Buffer.concat([code, Buffer.from(error?.message ?? '')])));
    this.#socket.resume();
    queueMicrotask(() => this.#handleClose());
  }

  #destroySocket(error: RpcError | undefined): void {
    this.#outcome ??= { error };
    this.#socket.destroy();
  }

  #handleClose(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#keepaliveTimer?.cancel();
    const code = this.#isClient ? 'unavailable' : 'cancelled';
    this.#outcome ??= { error: new RpcError(code, `the connection to ${this.peer} was closed`) };
    this.#chunks = [];
    for (const listener of this.#closeListeners) listener(this.#outcome.error);
  }

  #receive(chunk: Buffer): void {
    if (this.#outcome !== undefined) return;
    if (this.#isClient) {
      this.#isResponseDue = false;
      this.#missedKeepalives = 0;
    } else this.#expectResponse();
    this.#chunks.push(chunk);
    this.#bufferedBytes += chunk.length;
    this.#deliverBufferedFrames();
  }

  #deliverBufferedFrames(): void {
    if (this.#bufferedBytes < this.#neededBytes || this.#outcome !== undefined) return;
    const data = this.#chunks.length === 1 ? (this.#chunks[0] as Buffer) : Buffer.concat(this.#chunks);
    let start = 0;
    this.#isDelivering = true;
    for (;;) {
      const left = data.length - start;
      this.#neededBytes = HEADER_BYTES + (left < HEADER_BYTES ? 0 : data.readUInt32BE(start + 1));
      if (left < this.#neededBytes || this.#isPaused || this.#outcome !== undefined) break;
      const end = start + this.#neededBytes;
      this.#handleFrame(data[start] as number, partOf(data, start + HEADER_BYTES, end));
      start = end;
    }
    this.#isDelivering = false;
    this.#bufferedBytes = data.length - start;
    this.#chunks = start === data.length ? [] : [data.subarray(start)];
  }

  #handleFrame(type: number, payload: Buffer): void {
    if (type === MESSAGE_FRAME) this.#handleMessage(payload);
    else if (type === END_FRAME && !this.#isClient) for (const listener of this.#endListeners) listener();
    else if (type === STATUS_FRAME && this.#isClient) this.#handleStatus(payload);
    else if (type !== KEEPALIVE_FRAME) this.cancel(new RpcError('internal', `unexpected frame type ${type}`));
  }

  #handleMessage(payload: Buffer): void {
    let message: In;
    try {
      message = decodeMessage(this.#incoming, payload);
    } catch (error) {
      this.cancel(new RpcError('internal', `failed to decode a message: ${String(error)}`));
      return;
    }
    for (const listener of this.#messageListeners) listener(message);
  }

  #handleStatus(payload: Buffer): void {
    const [code] = payload;
    if (code === 0) for (const listener of this.#endListeners) listener();
    const failure = (): Error => Object.assign(new Error(payload.toString('utf8', 1)), { code });
    this.#destroySocket(code === 0 ? undefined : rpcErrorOf(failure()));
  }

  #expectResponse(): void {
    this.#isResponseDue = true;
    this.#keepaliveTimer ??= this.#timers.after(CLIENT_KEEPALIVE_TIME_MS, () => this.#checkKeepalive());
  }

  /** A client counts checks, not time, so that a process that was stalled reads what has arrived before it gives up. */
  #checkKeepalive(): void {
    this.#keepaliveTimer = undefined;
    if (this.#outcome !== undefined) return;
    if (!this.#isClient) {
      if (this.#isResponseDue && !this.#socket.writableNeedDrain) this.#write(frameOf(KEEPALIVE_FRAME));
      // A paused server does not notice that the client sends more.
      if (this.#isPaused) this.#expectResponse();
    } else if (this.#isResponseDue) {
      if (!this.#isPaused) this.#missedKeepalives++;
      if (this.#missedKeepalives < MAX_MISSED_KEEPALIVES) this.#expectResponse();
      else this.#destroySocket(new RpcError('unavailable', `${this.peer} does not respond`));
    }
  }
}
