/**
 * A packet-level MySQL client. It sends and receives payloads with their sequence ids, which a driver would hide. It
 * logs in as root without a password.
 */

import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { Capability } from '../../../../sql/protocol/mysql/wire/constants.ts';
import { type Greeting, greetingOf } from './packet-text.ts';

const MAX_FRAME_BYTES = 0xff_ffff;

export const BASIC_CAPABILITIES =
  Capability.PROTOCOL_41 |
  Capability.SECURE_CONNECTION |
  Capability.PLUGIN_AUTH |
  Capability.TRANSACTIONS |
  Capability.LONG_FLAG |
  Capability.MULTI_RESULTS |
  Capability.PS_MULTI_RESULTS |
  Capability.LOCAL_FILES;

export interface Packet {
  /** The sequence id of the last frame, if the payload was split into several. */
  readonly sequence: number;
  readonly payload: Buffer;
}

export interface SignIn {
  readonly port: number;
  readonly database: string;
  readonly capabilities: number;
  readonly collationId: number;
}

export class ProtocolClient {
  readonly #socket: Socket;
  #chunks: Buffer[] = [];
  #bytes = 0;
  #closed = false;
  #wake: () => void = () => undefined;
  capabilities = 0;
  greeting: Greeting | undefined;

  private constructor(port: number) {
    this.#socket = connect({ host: '127.0.0.1', port, noDelay: true });
    this.#socket.on('data', (chunk) => {
      this.#chunks.push(chunk);
      this.#bytes += chunk.length;
      this.#wake();
    });
    this.#socket.on('error', () => undefined);
    this.#socket.on('close', () => {
      this.#closed = true;
      this.#wake();
    });
  }

  /** Connects and returns the server's reply to the handshake response, usually OK. */
  static async open({ port, database, capabilities, collationId }: SignIn): Promise<[ProtocolClient, Packet]> {
    const client = new ProtocolClient(port);
    const greeting = greetingOf((await client.receive()).payload);
    client.greeting = greeting;
    client.capabilities = (capabilities | (database === '' ? 0 : Capability.CONNECT_WITH_DB)) & greeting.capabilities;
    const head = Buffer.alloc(32);
    head.writeUInt32LE(client.capabilities >>> 0, 0);
    head.writeUInt32LE(MAX_FRAME_BYTES, 4);
    head.writeUInt8(collationId, 8);
    const databaseName = database === '' ? '' : `${database}\0`;
    client.send(Buffer.concat([head, Buffer.from(`root\0\0${databaseName}caching_sha2_password\0`)]), 1);
    return [client, await client.receive()];
  }

  /** Sends one packet, in as many frames as it needs, the first of them numbered `sequence`. */
  send(payload: Buffer, sequence = 0): void {
    for (let at = 0, frame = sequence; ; at += MAX_FRAME_BYTES, frame++) {
      const part = payload.subarray(at, at + MAX_FRAME_BYTES);
      const header = Buffer.alloc(4);
      header.writeUIntLE(part.length, 0, 3);
      header[3] = frame & 0xff;
      this.#socket.write(header);
      this.#socket.write(part);
      if (part.length < MAX_FRAME_BYTES) return;
    }
  }

  /** The next packet. Throws when the server has closed the connection. */
  async receive(): Promise<Packet> {
    const parts: Buffer[] = [];
    for (;;) {
      const header = await this.#take(4);
      const part = await this.#take(header.readUIntLE(0, 3));
      parts.push(part);
      if (part.length < MAX_FRAME_BYTES) return { sequence: header[3] as number, payload: Buffer.concat(parts) };
    }
  }

  async #take(count: number): Promise<Buffer> {
    while (this.#bytes < count) {
      if (this.#closed) throw new Error('the server closed the connection');
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
    const all = this.#chunks.length === 1 ? (this.#chunks[0] as Buffer) : Buffer.concat(this.#chunks);
    this.#chunks = [all.subarray(count)];
    this.#bytes -= count;
    return all.subarray(0, count);
  }

  async close(): Promise<void> {
    this.#socket.end();
    if (!this.#closed) await once(this.#socket, 'close');
  }
}
