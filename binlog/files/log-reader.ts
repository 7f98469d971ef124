/**
 * A cursor that reads complete binlog events in large chunks. Recent events come from a memory buffer that all readers
 * share. Older ones come from disk and have their checksums verified.
 */

import { type Disk, type DiskFile, isPromise, type ValueOrPromise } from '../../base/index.ts';
import { DamagedLog } from '../format/event-reader.ts';
import {
  CHECKSUM_BYTES,
  EVENT_LENGTH_OFFSET,
  EVENT_POSITION_OFFSET,
  HEADER_BYTES,
  POSITION_WRAP,
} from '../format/event-types.ts';
import { checksumOf } from '../format/place-events.ts';
import { logName } from './log-names.ts';

/** The operations that a reader needs from the files. */
export interface LogContents {
  readonly disk: Disk;
  readonly directory: string;
  /** Returns the position after the file's last complete transaction, or undefined if there is no such file. */
  endOf(file: number): number | undefined;
  /** Returns the events from `position` on if they are still in memory. */
  recent?(file: number, position: number, end: number): Buffer | undefined;
  /** Called when the reader is closed. */
  left?(reader: LogReader): void;
}

const CHUNK_BYTES = 1 << 20;

export class LogReader {
  readonly #contents: LogContents;
  #fileNumber: number;
  #position: number;
  #openFile: DiskFile | undefined;
  /** The read buffer is reused, because allocating one per read would trigger full garbage collections. */
  #buffer: Buffer | undefined;

  constructor(contents: LogContents, file: number, position: number) {
    this.#contents = contents;
    this.#fileNumber = file;
    this.#position = position;
  }

  get file(): number {
    return this.#fileNumber;
  }

  /** The position of the next chunk. */
  get position(): number {
    return this.#position;
  }

  /** Moves to another position, which must be the start of an event. */
  async moveTo(file: number, position: number): Promise<void> {
    if (file !== this.#fileNumber) await this.#closeFile();
    this.#fileNumber = file;
    this.#position = position;
  }

  /**
   * Returns the next complete events, or undefined at the end of the file. The buffer is read-only and valid until the
   * next call. Throws DamagedLog.
   */
  next(): ValueOrPromise<Buffer | undefined> {
    const end = this.#contents.endOf(this.#fileNumber);
    if (end === undefined) throw new DamagedLog(`${logName(this.#fileNumber)} is gone`);
    if (this.#position >= end) return undefined;
    const events = this.#contents.recent?.(this.#fileNumber, this.#position, end) ?? this.#read(end);
    if (isPromise(events)) return events;
    this.#position += events.length;
    return events;
  }

  async close(): Promise<void> {
    this.#contents.left?.(this);
    await this.#closeFile();
  }

  async #closeFile(): Promise<void> {
    const open = this.#openFile;
    this.#openFile = undefined;
    await open?.close();
  }

  async #read(end: number): Promise<Buffer> {
    const { disk, directory } = this.#contents;
    this.#openFile ??= await disk.open(`${directory}/${logName(this.#fileNumber)}`, { create: false });
    const position = this.#position;
    let bytes = await this.#readBytes(position, Math.min(CHUNK_BYTES, end - position));
    const first = bytes.length < HEADER_BYTES ? 0 : bytes.readUInt32LE(EVENT_LENGTH_OFFSET);
    if (first > bytes.length && first <= end - position) bytes = await this.#readBytes(position, first);
    const length = completeEventsLength(bytes, position, logName(this.#fileNumber));
    this.#position = position + length;
    return bytes.subarray(0, length);
  }

  async #readBytes(position: number, length: number): Promise<Buffer> {
    this.#buffer ??= Buffer.allocUnsafeSlow(CHUNK_BYTES);
    const into = length <= CHUNK_BYTES ? this.#buffer : undefined;
    const bytes = await (this.#openFile as DiskFile).read(position, length, into);
    return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  }
}

/** Returns the length of the complete, intact events at the start of `bytes`. Throws DamagedLog if there are none. */
function completeEventsLength(bytes: Buffer, position: number, name: string): number {
  let at = 0;
  while (isIntactEvent(bytes, at, position + at)) at += bytes.readUInt32LE(at + EVENT_LENGTH_OFFSET);
  if (at === 0) throw new DamagedLog(`${name} is damaged at ${position}`);
  return at;
}

/** Returns whether a complete, intact event starts at offset `at`, which was read from `position` of its file. */
export function isIntactEvent(bytes: Buffer, at: number, position: number): boolean {
  if (at + HEADER_BYTES > bytes.length) return false;
  const length = bytes.readUInt32LE(at + EVENT_LENGTH_OFFSET);
  if (length < HEADER_BYTES + CHECKSUM_BYTES || at + length > bytes.length) return false;
  if (bytes.readUInt32LE(at + EVENT_POSITION_OFFSET) !== (position + length) % POSITION_WRAP) return false;
  const end = at + length;
  return bytes.readUInt32LE(end - CHECKSUM_BYTES) === checksumOf(bytes, at, end);
}
