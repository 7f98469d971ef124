/** The client side of MySQL's protocol, as far as a replica needs it: packets, small queries and commands. */

import { type Connection, type Env, type TlsClientOptions, withTimeout } from '../../../../base/index.ts';
import { type SqlError, sqlErrors } from '../../../../engine/index.ts';
import { Command } from '../../../protocol/mysql/wire/constants.ts';
import { PacketSplitter } from '../../../protocol/mysql/wire/packet-splitter.ts';
import { PayloadReader } from '../../../protocol/mysql/wire/payload-reader.ts';
import { MAX_SOCKET_BYTES } from '../limits.ts';

/** MySQL's client error numbers. */
export const CLIENT_ERROR = {
  connect: 2003,
  lost: 2013,
  tls: 2026,
  malformed: 2027,
  plugin: 2059,
  login: 2061,
} as const;
export const PACKET = { ok: 0x00, eof: 0xfe, error: 0xff } as const;

const MAX_FRAME_BYTES = 0xff_ffff;
const NULL_VALUE = 0xfb;
/** An EOF packet is shorter than any row that starts with the same byte. */
const MAX_EOF_BYTES = 8;

export interface SourceAddress {
  readonly host: string;
  readonly port: number;
  /** The longest wait for a connection or for any bytes: replica_net_timeout. */
  readonly timeoutMs: number;
  readonly maxPacketBytes: number;
}

export class SourceConnection {
  readonly #env: Env;
  readonly #address: SourceAddress;
  readonly #packets: PacketSplitter;
  #socket: Connection | undefined;
  #packetSequenceId = 0;
  #isPaused = false;
  #failure: SqlError | undefined;
  #wakeReader: (() => void) | undefined;

  constructor(env: Env, address: SourceAddress) {
    this.#env = env;
    this.#address = address;
    this.#packets = new PacketSplitter(address.maxPacketBytes);
  }

  /** Throws error 2003. */
  async connect(): Promise<void> {
    const { host, port } = this.#address;
    await this.#attachSocket(this.#env.network.connect({ host, port }), (reason) =>
      sqlErrors.sourceConnection(
        CLIENT_ERROR.connect,
        `Can't connect to MySQL server on '${host}:${port}' (${reason})`,
      ),
    );
  }

  /** Throws error 2026. */
  async startTls(options: TlsClientOptions): Promise<void> {
    // Bytes that arrived before the handshake are not authenticated.
    this.#packets.takeRest();
    const secure = this.#socket?.startTls?.(options) ?? Promise.reject(new Error('TLS is not available'));
    await this.#attachSocket(secure, (reason) =>
      sqlErrors.sourceConnection(CLIENT_ERROR.tls, `SSL connection error: ${reason}`),
    );
  }

  async #attachSocket(opening: Promise<Connection>, failure: (reason: string) => SqlError): Promise<void> {
    const before = this.#socket;
    opening.then(
      (socket) => this.#listen(socket),
      (error: Error) => {
        this.#failure = failure(error.message);
        this.close();
      },
    );
    while (this.#socket === before) {
      if (this.#failure !== undefined) throw this.#failure;
      if (!(await this.#waitForData())) this.#fail(failure('timed out'));
    }
  }

  #listen(socket: Connection): void {
    if (this.#failure !== undefined) {
      socket.close();
      return;
    }
    this.#socket = socket;
    socket.onClose((error) => this.#fail(connectionLostError(error?.message ?? 'the source closed the connection')));
    socket.onData((bytes) => {
      this.#packets.push(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength));
      if (this.#wakeReader === undefined && this.#packets.bufferedBytes > MAX_SOCKET_BYTES) this.#setPaused(true);
      this.#wakeReader?.();
    });
    this.#wakeReader?.();
  }

  #setPaused(isPaused: boolean): void {
    if (isPaused !== this.#isPaused) this.#socket?.setPaused?.(isPaused);
    this.#isPaused = isPaused;
  }

  /** Waits for bytes or a change of state. Returns false after the timeout. */
  async #waitForData(): Promise<boolean> {
    const woken = new Promise<true>((resolve) => {
      this.#wakeReader = () => resolve(true);
    });
    const isWoken = await withTimeout(this.#env.timers, this.#address.timeoutMs, woken);
    this.#wakeReader = undefined;
    return isWoken === true;
  }

  #fail(error: SqlError): void {
    this.#failure ??= error;
    this.#socket?.close();
    this.#wakeReader?.();
  }

  /** Makes a pending read fail. */
  close(): void {
    this.#fail(connectionLostError('the replica closed the connection'));
  }

  /** Returns the next packet if it has arrived. Throws the source's error if it is an ERR packet. */
  poll(): Buffer | undefined {
    const result = this.#packets.next();
    if (result === undefined) return undefined;
    if (result.kind === 'too-large')
      throw sqlErrors.replicaFatal("Got a packet bigger than 'replica_max_allowed_packet' bytes");
    if (result.kind === 'broken') throw sqlErrors.sourceConnection(CLIENT_ERROR.malformed, 'Malformed packet');
    const { payload, lastSequence } = result;
    this.#packetSequenceId = lastSequence + 1;
    if (payload[0] !== PACKET.error) return payload;
    throw sqlErrors.sourceConnection(payload.readUInt16LE(1), payload.toString('utf8', 3).replace(/^#.{5}/, ''));
  }

  /** Like `poll`, but waits. Throws error 2013 if the connection is lost or stays silent. */
  async read(): Promise<Buffer> {
    for (;;) {
      const packet = this.poll();
      if (packet !== undefined) return packet;
      if (this.#failure !== undefined) throw this.#failure;
      this.#setPaused(false);
      if (!(await this.#waitForData()))
        this.#fail(connectionLostError('nothing was received within replica_net_timeout'));
    }
  }

  /** Sends the next packet of the current exchange. */
  write(payload: Uint8Array): void {
    for (let at = 0; at <= payload.length; at += MAX_FRAME_BYTES) {
      const frame = payload.subarray(at, at + MAX_FRAME_BYTES);
      const header = Buffer.of(frame.length, frame.length >> 8, frame.length >> 16, this.#packetSequenceId++);
      this.#socket?.write(Buffer.concat([header, frame]));
    }
  }

  command(code: number, body: Uint8Array): void {
    this.#packetSequenceId = 0;
    this.write(Buffer.concat([Buffer.of(code), body]));
  }

  /** Runs a statement and returns its first row, which is empty if there is none. */
  async query(sql: string): Promise<readonly (string | null)[]> {
    this.command(Command.QUERY, Buffer.from(sql));
    if ((await this.read())[0] === PACKET.ok) return [];
    while (!isEof(await this.read()));
    let first: Buffer | undefined;
    for (let row = await this.read(); !isEof(row); row = await this.read()) first ??= row;
    const reader = new PayloadReader(first ?? Buffer.alloc(0));
    const values: (string | null)[] = [];
    while (reader.remaining > 0) {
      if (reader.peek() !== NULL_VALUE) values.push(reader.lenencBytes().toString());
      else {
        reader.skip(1);
        values.push(null);
      }
    }
    return values;
  }
}

export function isEof(packet: Buffer): boolean {
  return packet[0] === PACKET.eof && packet.length <= MAX_EOF_BYTES;
}

export function connectionLostError(reason: string): SqlError {
  return sqlErrors.sourceConnection(CLIENT_ERROR.lost, `Lost connection to MySQL server during query (${reason})`);
}
