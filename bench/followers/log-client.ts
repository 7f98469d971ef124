/** A binlog client that reads events as fast as they arrive and parses very little of them. */

import { handshakeResponse, packet, RawClient } from '../../test/sql/server/raw-client.ts';

const HEADER_BYTES = 19;
const GTID = 33;
/** It has the same layout, and starts the transactions of a server that runs without GTIDs. */
const ANONYMOUS_GTID = 34;
/**
 * The offset of the commit time in a GTID event body. It follows the flags, source UUID, transaction number, clock type
 * and two logical clocks.
 */
const COMMIT_TIME_AT = 1 + 16 + 8 + 1 + 8 + 8;
const END_OF_LOG = 0xfe;
const FAILED = 0xff;

export class LogClient {
  readonly #client: RawClient;
  bytes = 0;
  transactions = 0;
  /** The delay from each commit to its arrival here, assuming that both clocks agree. */
  readonly delaysMs: number[] = [];

  private constructor(client: RawClient) {
    this.#client = client;
  }

  /** Starts at the given binlog position. With `waits`, it waits for new events at the end of the log. */
  static async open(
    { host, port }: { readonly host: string; readonly port: number },
    from: { readonly file: string; readonly position: number },
    serverId: number,
    waits: boolean,
  ): Promise<LogClient> {
    if (host !== '127.0.0.1') throw new Error('readers of the log connect to this machine');
    const client = new RawClient(port);
    await client.receive();
    client.send(packet(1, handshakeResponse('root')));
    for (let answer = await client.receive(); answer?.[0] !== 0; answer = await client.receive())
      if (answer === undefined || answer[0] === FAILED) throw new Error('root cannot log in without a password');
    client.send(packet(0, Buffer.from("\x03SET @master_binlog_checksum = 'CRC32', @source_binlog_checksum = 'CRC32'")));
    await client.receive();
    const command = Buffer.alloc(11);
    command[0] = 0x12;
    command.writeUInt32LE(from.position, 1);
    command.writeUInt16LE(waits ? 0 : 1, 5);
    command.writeUInt32LE(serverId, 7);
    client.send(packet(0, Buffer.concat([command, Buffer.from(from.file)])));
    return new LogClient(client);
  }

  /** Ends at the end of the log, or when it is closed. */
  async read(): Promise<void> {
    for (let event = await this.#client.receive(); event !== undefined; event = await this.#client.receive()) {
      if (event[0] === FAILED) throw new Error(event.subarray(9).toString());
      if (event[0] === END_OF_LOG) return;
      this.bytes += event.length - 1;
      if (event[5] !== GTID && event[5] !== ANONYMOUS_GTID) continue;
      this.transactions++;
      const micros =
        event.readUIntLE(1 + HEADER_BYTES + COMMIT_TIME_AT, 6) +
        (event[1 + HEADER_BYTES + COMMIT_TIME_AT + 6]! & 0x7f) * 2 ** 48;
      this.delaysMs.push(Date.now() - micros / 1000);
    }
  }

  /** Stops reading but stays connected. */
  stall(): void {
    this.#client.pause();
  }

  close(): void {
    this.#client.destroy();
  }
}
