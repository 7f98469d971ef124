/** A byte-level MySQL client, for testing protocol details that drivers hide. */

import assert from 'node:assert/strict';
import { connect, type Socket } from 'node:net';

export function packet(sequence: number, payload: Buffer): Buffer {
  const header = Buffer.alloc(4);
  header.writeUIntLE(payload.length, 0, 3);
  header[3] = sequence;
  return Buffer.concat([header, payload]);
}

/** A raw client: sends bytes, reads packets. */
export class RawClient {
  readonly #socket: Socket;
  /** Joined only when they are wanted: a large packet comes in many. */
  #pieces: Buffer[] = [];
  #received = 0;
  #wake: () => void = () => undefined;
  #closed = false;
  /** The sequence id of the last packet received. */
  sequence = -1;

  constructor(port: number) {
    this.#socket = connect({ host: '127.0.0.1', port, noDelay: true });
    this.#socket.on('data', (chunk) => {
      this.#pieces.push(chunk);
      this.#received += chunk.length;
      this.#wake();
    });
    this.#socket.on('error', () => undefined);
    this.#socket.on('close', () => {
      this.#closed = true;
      this.#wake();
    });
  }

  send(...bytes: Buffer[]): void {
    this.#socket.write(Buffer.concat(bytes));
  }

  /** Reads nothing more. */
  pause(): void {
    this.#socket.pause();
  }

  resume(): void {
    this.#socket.resume();
  }

  /** The next packet's payload; undefined when the server closed. */
  async receive(): Promise<Buffer | undefined> {
    const header = await this.receiveBytes(4);
    if (header.length < 4) return undefined;
    this.sequence = header[3] as number;
    const length = header.readUIntLE(0, 3);
    const payload = await this.receiveBytes(length);
    return payload.length < length ? undefined : payload;
  }

  /** Reads `count` bytes regardless of packet boundaries, or fewer if the server closes. */
  async receiveBytes(count: number): Promise<Buffer> {
    while (this.#received < count && !this.#closed) await this.#more();
    const input = this.#pieces.length === 1 ? (this.#pieces[0] as Buffer) : Buffer.concat(this.#pieces);
    const bytes = input.subarray(0, count);
    this.#pieces = [input.subarray(bytes.length)];
    this.#received -= bytes.length;
    return bytes;
  }

  #more(): Promise<void> {
    return new Promise<void>((resolve) => {
      this.#wake = resolve;
    });
  }

  async errorNumber(): Promise<number | undefined> {
    const payload = await this.receive();
    return payload?.[0] === 0xff ? payload.readUInt16LE(1) : undefined;
  }

  destroy(): void {
    this.#socket.destroy();
  }
}

const PROTOCOL_41 = 0x200;
const SECURE_CONNECTION = 0x8000;
const PLUGIN_AUTH = 0x80000;

export function handshakeResponse(user: string, capabilities = 0): Buffer {
  const head = Buffer.alloc(32);
  head.writeUInt32LE(PROTOCOL_41 | SECURE_CONNECTION | PLUGIN_AUTH | capabilities, 0);
  head[8] = 255;
  return Buffer.concat([head, Buffer.from(`${user}\0\0caching_sha2_password\0`)]);
}

/** A connection of root, which has no password; `capabilities` are added to those that every client has. */
export async function loggedIn(port: number, capabilities = 0): Promise<RawClient> {
  const client = new RawClient(port);
  await client.receive();
  client.send(packet(1, handshakeResponse('root', capabilities)));
  assert.equal((await client.receive())?.[0], 0);
  return client;
}
