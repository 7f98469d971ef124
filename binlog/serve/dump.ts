/**
 * Streams the binlog to one client (COM_BINLOG_DUMP), in MySQL's order: for each file an artificial ROTATE, the format
 * description, and then the file's events. A slow client delays only its own dump.
 */

import {
  isPromise,
  reportIfBug,
  type TimerHandle,
  type Timers,
  type ValueOrPromise,
  withTimeout,
} from '../../base/index.ts';
import { type GtidSet, sqlErrors } from '../../engine/index.ts';
import type { DumpClient, DumpRequest } from '../../sql/index.ts';
import type { LogFiles } from '../files/log-files.ts';
import { logName } from '../files/log-names.ts';
import type { LogReader } from '../files/log-reader.ts';
import { DamagedLog } from '../format/event-reader.ts';
import {
  EVENT_LENGTH_OFFSET,
  EVENT_TYPE_OFFSET,
  HEADER_BYTES,
  isGtidEvent,
  MAGIC,
  POSITION_WRAP,
  SERVER_ID_OFFSET,
} from '../format/event-types.ts';
import { readGtid, readGtidHead } from '../format/statement-reader.ts';
import type { DumpStart } from './dump-start.ts';
import { behindLogError, stalledLogError } from './lag-errors.ts';
import {
  artificialRotate,
  formatDescriptionToSend,
  heartbeatAt,
  withChecksumAlgorithmOff,
  withoutChecksum,
} from './stream-events.ts';

export interface DumpOptions {
  readonly files: LogFiles;
  readonly timers: Timers;
  readonly request: DumpRequest;
  readonly client: DumpClient;
  readonly start: DumpStart;
  isBehind(): boolean;
}

/** A read that takes longer ends a dump that can continue elsewhere. */
const READ_TIMEOUT_MS = 10_000;

export class Dump {
  readonly #options: DumpOptions;
  readonly #reader: LogReader;
  /** The server id of the current file, and whether the events are sent with checksums. */
  #serverId = 0;
  #hasChecksums: boolean;
  /**
   * True until the first transaction of the file is skipped, when the position index may allow skipping many at once.
   */
  #isFirstSkipInFile = true;
  /** The position after the transactions skipped since the last sent event, or 0 if there are none. */
  #skippedToPosition = 0;
  /** True if the binlog has grown or the client has disconnected since the last read. */
  #hasPendingWakeUp = false;
  #wake: (() => void) | undefined;
  /** The heartbeat timer, which runs while nothing is sent. */
  #heartbeatTimer: TimerHandle | undefined;
  /** True if a heartbeat is due. */
  #isHeartbeatDue = false;
  #endsIfBehind: boolean;
  /** The read that has timed out. */
  #hungRead: Promise<unknown> | undefined;

  constructor(options: DumpOptions) {
    this.#options = options;
    this.#hasChecksums = options.request.checksum === 'CRC32';
    this.#reader = options.files.read(options.start.file, MAGIC.length);
    this.#endsIfBehind = options.request.onLag === 'fail';
  }

  /** Makes the dump fail once it has sent all events, if the log is still behind then. */
  endIfBehind(): void {
    this.#endsIfBehind = true;
    this.#wakeUp();
  }

  #wakeUp(): void {
    this.#hasPendingWakeUp = true;
    this.#wake?.();
  }

  /** Runs until the client disconnects or, for a non-blocking dump, until the end of the binlog. */
  async run(): Promise<void> {
    const { files, client, start } = this.#options;
    const wake = (): void => this.#wakeUp();
    const forget = files.onEventsAppended(wake);
    client.onDisconnect(wake);
    try {
      for (let { file, position } = start; !client.isGone; file = files.fileAfter(file), position = MAGIC.length) {
        await this.#beginFile(file, position);
        if (!(await this.#sendFile())) return;
      }
    } catch (error) {
      if (!(error instanceof DamagedLog)) throw error;
      files.logger.error({ err: error }, 'a binlog dump was aborted because a file is damaged');
      throw sqlErrors.sourceFatalErrorReadingBinlog('event read from binlog did not pass crc check');
    } finally {
      forget();
      this.#stopHeartbeatTimer();
      if (this.#hungRead === undefined) await this.#reader.close();
      else
        Promise.allSettled([this.#hungRead])
          .then(() => this.#reader.close())
          .catch(reportIfBug);
    }
  }

  /** A dump that waits for a hung disk sends nothing, so that a replica would report no lag. */
  #inTime<T>(read: ValueOrPromise<T>): ValueOrPromise<T> {
    const { timers, request } = this.#options;
    if (!isPromise(read) || request.onLag === undefined) return read;
    const done = read.then((value) => ({ value }));
    return withTimeout(timers, READ_TIMEOUT_MS, done).then((result) => {
      if (result !== undefined) return result.value;
      this.#hungRead = done;
      throw stalledLogError();
    });
  }

  async #beginFile(file: number, position: number): Promise<void> {
    const { files, client, request } = this.#options;
    await this.#reader.moveTo(file, MAGIC.length);
    const head = await this.#inTime(this.#reader.next());
    if (head === undefined) throw new DamagedLog(`${logName(file)} is empty`);
    const description = head.subarray(0, head.readUInt32LE(EVENT_LENGTH_OFFSET));
    this.#serverId = description.readUInt32LE(SERVER_ID_OFFSET);
    await this.#sendArtificialEvent(artificialRotate(this.#serverId, logName(file, files.name), position));
    const isFromMiddle = position > MAGIC.length;
    const sent = formatDescriptionToSend(description, isFromMiddle);
    const knowsChecksums = request.checksum !== undefined;
    await client.send(knowsChecksums ? sent : withChecksumAlgorithmOff(sent));
    this.#hasChecksums = knowsChecksums;
    if (isFromMiddle && !(await this.#inTime(files.hasEventAt(file, position)))) {
      // MySQL would read a garbage event length there and report a truncated event.
      throw sqlErrors.sourceFatalErrorReadingBinlog(
        'binlog truncated in the middle of event; consider out of disk space on source',
      );
    }
    this.#isFirstSkipInFile = true;
    await this.#reader.moveTo(file, isFromMiddle ? position : MAGIC.length + description.length);
  }

  /** Sends the current file. Returns true if the next file follows, and false if the dump is over. */
  async #sendFile(): Promise<boolean> {
    const { files, client, request } = this.#options;
    while (!client.isGone) {
      const from = this.#reader.position;
      this.#hasPendingWakeUp = false;
      // A file can still grow until it is rotated, so only a read that starts after the rotation sees its real end.
      const isRotated = (files.files.at(-1)?.number ?? 0) > this.#reader.file;
      const events = await this.#inTime(this.#reader.next());
      if (events !== undefined) {
        await this.#sendEvents(events, from);
        continue;
      }
      if (this.#skippedToPosition > 0) await this.#sendHeartbeat(this.#skippedToPosition);
      if (isRotated) return true;
      if ((files.files.at(-1)?.number ?? 0) > this.#reader.file) continue;
      if (!request.waits) return false;
      // Clients reconnect after this error, whereas they give up after error 1236.
      if (files.isClosed) throw sqlErrors.serverShutdown();
      // Heartbeats would tell a replica that it has all commits.
      if (files.isStalled) throw stalledLogError();
      if (this.#endsIfBehind && this.#options.isBehind()) throw behindLogError();
      await this.#waitForEvents();
    }
    return false;
  }

  async #sendEvents(events: Buffer, position: number): Promise<void> {
    const { files, client, request } = this.#options;
    const { gtids } = request;
    for (let at = 0; at < events.length && !client.isGone;) {
      const event = events.subarray(at, at + events.readUInt32LE(at + EVENT_LENGTH_OFFSET));
      const knownBytes = gtids === undefined ? 0 : skippableTransactionBytes(event, gtids);
      if (gtids !== undefined && knownBytes > 0) {
        const known = this.#isFirstSkipInFile ? files.positionCoveredBy(this.#reader.file, gtids) : undefined;
        this.#isFirstSkipInFile = false;
        at += knownBytes;
        if (known !== undefined) at = Math.max(at, known - position);
        await this.#skipTo(position + at);
        continue;
      }
      at += event.length;
      // A replica needs a heartbeat with the position after the skipped transactions.
      if (this.#skippedToPosition > 0) await this.#sendHeartbeat(this.#skippedToPosition);
      if (this.#heartbeatTimer !== undefined) this.#stopHeartbeatTimer();
      const behind = client.send(this.#hasChecksums ? event : withoutChecksum(event));
      if (behind !== undefined) await behind;
    }
  }

  /** Skips to `position`, the end of a transaction that the client already has. */
  async #skipTo(position: number): Promise<void> {
    this.#skippedToPosition = position;
    if (position > this.#reader.position) await this.#reader.moveTo(this.#reader.file, position);
    this.#startHeartbeatTimer();
    if (this.#isHeartbeatDue) await this.#sendHeartbeat(position);
  }

  async #sendHeartbeat(position: number): Promise<void> {
    this.#skippedToPosition = 0;
    this.#stopHeartbeatTimer();
    // A position that does not fit in 32 bits would appear to go backward.
    if (position >= POSITION_WRAP) return;
    const name = logName(this.#reader.file, this.#options.files.name);
    await this.#sendArtificialEvent(heartbeatAt(this.#serverId, name, position));
  }

  async #sendArtificialEvent(event: Buffer): Promise<void> {
    await this.#options.client.send(this.#hasChecksums ? event : withoutChecksum(event));
  }

  /** Waits until the binlog grows, the client disconnects, or a heartbeat is due, which it then sends. */
  async #waitForEvents(): Promise<void> {
    this.#startHeartbeatTimer();
    if (!this.#hasPendingWakeUp && !this.#isHeartbeatDue) {
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
      this.#wake = undefined;
    }
    if (this.#isHeartbeatDue) await this.#sendHeartbeat(this.#reader.position);
  }

  #startHeartbeatTimer(): void {
    const { timers, request } = this.#options;
    if (request.heartbeatMs === 0 || this.#heartbeatTimer !== undefined || this.#isHeartbeatDue) return;
    this.#heartbeatTimer = timers.after(request.heartbeatMs, () => {
      this.#heartbeatTimer = undefined;
      this.#isHeartbeatDue = true;
      this.#wake?.();
    });
  }

  #stopHeartbeatTimer(): void {
    this.#heartbeatTimer?.cancel();
    this.#heartbeatTimer = undefined;
    this.#isHeartbeatDue = false;
  }
}

/** Returns the length of the transaction that the event starts if its GTID is in the set, and otherwise 0. */
function skippableTransactionBytes(event: Buffer, known: GtidSet): number {
  const type = event.readUInt8(EVENT_TYPE_OFFSET);
  if (!isGtidEvent(type)) return 0;
  const body = event.subarray(HEADER_BYTES);
  const { source, number } = readGtidHead(type, body);
  return known.has(source, number) ? readGtid(type, body).transactionBytes : 0;
}
