/**
 * Tracks the position up to which a client has received the binlog, so that a dump can resume there on another node. It
 * also filters out the ROTATE and FORMAT_DESCRIPTION events with which the resumed dump starts.
 */

import type { GtidSet } from '../../engine/index.ts';
import type { DumpRequest } from '../../sql/index.ts';
import { EMPTY_PREFIX, extendPrefix } from '../files/file-checksums.ts';
import {
  CHECKSUM_BYTES,
  EVENT,
  EVENT_POSITION_OFFSET,
  EVENT_TYPE_OFFSET,
  HEADER_BYTES,
  MAGIC,
  POSITION_WRAP,
} from '../format/event-types.ts';

const ROTATE_FILE_NAME_OFFSET = HEADER_BYTES + 8;

export class DumpPosition {
  readonly #request: DumpRequest;
  #file = '';
  #position = 0;
  /** It is tracked only for a request that has one. */
  #prefixChecksum: number | undefined;
  #eventCount = 0;
  /** True while a resumed dump is sending its initial events, which the client already has. */
  #isResendingInitialEvents = false;
  #hasFormatDescription = false;

  constructor(request: DumpRequest) {
    this.#request = request;
    this.#prefixChecksum = request.prefixChecksum;
  }

  /** The number of events received, including repeated ones and heartbeats. */
  get eventCount(): number {
    return this.#eventCount;
  }

  /** It changes with every event of a file that the client receives. */
  get place(): string {
    return `${this.#file}:${this.#position}`;
  }

  /**
   * Returns the request for the next node. All `purged` GTIDs precede the current position, so they count as received.
   */
  next(purged: GtidSet): DumpRequest {
    const { gtids } = this.#request;
    this.#isResendingInitialEvents = this.#hasFormatDescription && this.#position > MAGIC.length;
    const place = { file: this.#file, position: this.#position, gtids: gtids?.union(purged) };
    return { ...this.#request, ...place, checksum: this.#checksumAlgorithm, prefixChecksum: this.#prefixChecksum };
  }

  /** A client that asked for NONE expects checksums once a format description has announced them. */
  get #checksumAlgorithm(): DumpRequest['checksum'] {
    const { checksum } = this.#request;
    return checksum !== undefined && this.#hasFormatDescription ? 'CRC32' : checksum;
  }

  /** Records an event as sent and returns true, unless the client already has it. */
  recordIfNew(event: Buffer): boolean {
    this.#eventCount++;
    const type = event[EVENT_TYPE_OFFSET];
    if (this.#isResendingInitialEvents && (type === EVENT.rotate || type === EVENT.formatDescription)) {
      this.#isResendingInitialEvents = type === EVENT.rotate;
      return false;
    }
    if (type === EVENT.formatDescription) this.#hasFormatDescription = true;
    if (type === EVENT.rotate) this.#rotate(event);
    else this.#pass(event);
    return true;
  }

  #rotate(event: Buffer): void {
    const hasChecksum = this.#checksumAlgorithm === 'CRC32';
    this.#file = event.toString('latin1', ROTATE_FILE_NAME_OFFSET, event.length - (hasChecksum ? CHECKSUM_BYTES : 0));
    this.#position = Number(event.readBigUInt64LE(HEADER_BYTES));
    if (this.#prefixChecksum !== undefined && this.#position <= MAGIC.length)
      this.#prefixChecksum = EMPTY_PREFIX.checksum;
  }

  #pass(event: Buffer): void {
    const [position, checksum] = [this.#position, this.#prefixChecksum];
    this.#moveTo(event.readUInt32LE(EVENT_POSITION_OFFSET));
    if (checksum !== undefined && this.#position > position)
      this.#prefixChecksum = extendPrefix({ position, checksum }, event).checksum;
  }

  /**
   * Advances to an event's end position. The header has only the low 32 bits, or 0 for an event that is not in a file.
   */
  #moveTo(end: number): void {
    if (end === 0) return;
    const position = this.#position - (this.#position % POSITION_WRAP) + end;
    this.#position = position < this.#position ? position + POSITION_WRAP : position;
  }
}
