/**
 * The server side of one binlog dump connection. It tracks the client's position for the process list and error
 * messages, and can stop the dump.
 */

import { SqlError, sqlErrors } from '../../../engine/index.ts';
import type { BinaryLog, DumpClient, DumpRequest, LogPosition } from '../../statement/binary-log.ts';
import type { SessionTransfers } from '../../statement/transfer-memory.ts';

/** Offsets of the event fields that this class reads. */
const EVENT_TYPE_OFFSET = 4;
const END_POSITION_OFFSET = 13;
const HEADER_BYTES = 19;
const ROTATE_EVENT_TYPE = 4;
const ROTATE_FILE_NAME_OFFSET = HEADER_BYTES + 8;
const CHECKSUM_BYTES = 4;
/** About what a dump has read ahead and queued, besides its current event. */
const DUMP_BUFFER_BYTES = 1 << 20;

export const DUPLICATE_REPLICA_MESSAGE =
  'A replica with the same server_uuid/server_id as this replica has connected to the source';

export class BinlogDumpReader implements DumpClient {
  readonly #client: DumpClient;
  readonly #request: DumpRequest;
  readonly #transfers: SessionTransfers | undefined;
  #wake: (() => void) | undefined;
  /** Aborts a wait for a slow client. */
  #abortClientWait: (() => void) | undefined;
  #endReason: 'killed' | 'taken over' | undefined;
  #firstFile: string | undefined;
  #file = '';
  #position = 0;
  /** The commit time of the last event sent, in Unix seconds. */
  seconds = 0;

  constructor(client: DumpClient, request: DumpRequest, transfers?: SessionTransfers) {
    this.#transfers = transfers;
    this.#client = client;
    this.#request = request;
  }

  /** Streams the log until the client disconnects, the log ends or `stop` is called. Throws SqlError 1236. */
  async read(log: BinaryLog): Promise<void> {
    try {
      await log.dump(this.#request, this);
    } catch (error) {
      throw error instanceof SqlError && error.errno === 1236 ? this.#error(error.message) : error;
    }
    if (this.#endReason === 'taken over') throw this.#error(DUPLICATE_REPLICA_MESSAGE);
  }

  /** Builds error 1236. If events have been sent, the message includes the position. */
  #error(reason: string): SqlError {
    const place = this.#firstFile === undefined ? '' : `; ${this.#positionText(this.#firstFile)}.`;
    return sqlErrors.sourceFatalErrorReadingBinlog(`${reason}${place}`);
  }

  #positionText(firstFile: string): string {
    const last = `'./${this.#file}' at ${this.#position}`;
    return `the first event '${firstFile}' at ${this.#request.position}, the last event read from ${last}, the last byte read from ${last}`;
  }

  /** Stops the dump, after KILL or because another client with the same identity has connected. */
  stop(reason: 'killed' | 'taken over'): void {
    this.#endReason ??= reason;
    this.#abortClientWait?.();
    this.#notifyGone();
  }

  #notifyGone(): void {
    const wake = this.#wake;
    this.#wake = undefined;
    wake?.();
  }

  get position(): LogPosition {
    return { file: this.#file, position: this.#position };
  }

  /** Returns whether the client has been sent the whole log. */
  isAtEnd({ written }: BinaryLog): boolean {
    return written.file === this.#file && written.position <= this.#position;
  }

  /** Returns the age of the last event sent, or 0 if the client has caught up. */
  secondsBehind(binlog: BinaryLog, nowMs: number): number {
    return this.isAtEnd(binlog) || this.seconds === 0 ? 0 : Math.max(0, Math.floor(nowMs / 1000) - this.seconds);
  }

  /** Returns the process list state, in MySQL's wording. */
  stage(binlog: BinaryLog): string {
    return this.isAtEnd(binlog)
      ? 'Source has sent all binlog to replica; waiting for more updates'
      : 'Sending binlog event to replica';
  }

  // ---- DumpClient -----------------------------------------------------------------------------------------------------

  get isGone(): boolean {
    return this.#endReason !== undefined || this.#client.isGone;
  }

  onDisconnect(wake: () => void): void {
    if (this.isGone) {
      wake();
      return;
    }
    this.#wake = wake;
    this.#client.onDisconnect(() => this.#notifyGone());
  }

  /** Sends an event. `stop` ends any wait for the client. Throws error 1037 if too many clients are behind. */
  send(event: Uint8Array): Promise<void> | undefined {
    this.#trackPosition(Buffer.from(event.buffer, event.byteOffset, event.byteLength));
    const sent = this.#client.send(event);
    if (sent === undefined) return undefined;
    const wait = new Promise<void>((resolve, reject) => {
      this.#abortClientWait = resolve;
      sent.then(resolve, reject);
    });
    // A replica must not fall behind because other clients are slow, so it never waits for memory.
    return this.#transfers?.holdUntilSent(DUMP_BUFFER_BYTES + 2 * event.length, wait) ?? wait;
  }

  #trackPosition(event: Buffer): void {
    if (event[EVENT_TYPE_OFFSET] !== ROTATE_EVENT_TYPE) {
      this.seconds = event.readUInt32LE(0) || this.seconds;
      this.#position = event.readUInt32LE(END_POSITION_OFFSET) || this.#position;
      return;
    }
    // Until the first file's format is known, an event has a checksum only if the client asked for CRC32.
    const { checksum } = this.#request;
    const hasChecksum = this.#firstFile === undefined ? checksum === 'CRC32' : checksum !== undefined;
    const end = event.length - (hasChecksum ? CHECKSUM_BYTES : 0);
    this.#file = event.toString('utf8', ROTATE_FILE_NAME_OFFSET, end);
    this.#position = Number(event.readBigUInt64LE(HEADER_BYTES));
    this.#firstFile ??= this.#file;
  }
}
