/**
 * A binlog dump client that writes a byte-identical copy of the binlog files to another location. The caller must
 * request the dump with event checksums enabled.
 */

import { withResolvers } from '../base/index.ts';
import type { DumpClient, LogPosition } from '../sql/index.ts';
import { EMPTY_PREFIX, extendPrefix } from './files/file-checksums.ts';
import { FILE_FLAGS_OFFSET } from './files/listed-files.ts';
import { logName, logNumber } from './files/log-names.ts';
import {
  CHECKSUM_BYTES,
  EVENT,
  EVENT_FLAG,
  EVENT_FLAGS_OFFSET,
  EVENT_POSITION_OFFSET,
  EVENT_TYPE_OFFSET,
  HEADER_BYTES,
  MAGIC,
} from './format/event-types.ts';

export interface LogCopyOptions {
  /** Durably writes `bytes` to a file at `position`. Calls never overlap. */
  write(file: string, position: number, bytes: readonly Uint8Array[]): Promise<void>;
  /** The name of the side log that is dumped. Its files get the names that they have on disk. */
  readonly name?: string | undefined;
  /** The checksum of the events that precede the dump in its first file. */
  readonly prefixChecksum?: number | undefined;
  /** The copy ends before the first event for which this returns true. */
  readonly isEnd?: ((event: Buffer) => boolean) | undefined;
}

const WRITE_BATCH_BYTES = 1 << 20;

export class LogCopy implements DumpClient {
  readonly #options: LogCopyOptions;
  #file = '';
  #position = 0;
  /** The checksum of the file's events before `#position`. */
  #checksum: number;
  /** The buffered events, which end at `#position`. */
  readonly #unwrittenBuffers: Buffer[] = [];
  #unwrittenBytes = 0;
  #writing: Promise<void> = Promise.resolve();
  #writtenPosition: LogPosition = { file: '', position: 0 };
  readonly #wakeCallbacks: (() => void)[] = [];
  /** The checksum of the file's events before `writtenPosition`, with which a later dump can continue the copy. */
  writtenChecksum: number;
  isGone = false;
  readonly #acceptance = withResolvers<void>();
  /** Resolves with the first event, which shows that the binlog has accepted the dump. */
  readonly accepted = this.#acceptance.promise;

  constructor(options: LogCopyOptions) {
    this.#options = options;
    this.#checksum = this.writtenChecksum = options.prefixChecksum ?? EMPTY_PREFIX.checksum;
  }

  /** The position up to which the copy is written. The file name is empty until the first write. */
  get writtenPosition(): LogPosition {
    return this.#writtenPosition;
  }

  onDisconnect(wake: () => void): void {
    this.#wakeCallbacks.push(wake);
  }

  /** Ends the dump. */
  disconnect(): void {
    this.isGone = true;
    for (const wake of this.#wakeCallbacks.splice(0)) wake();
  }

  send(event: Uint8Array): Promise<void> | undefined {
    if (this.isGone) return undefined;
    const bytes = Buffer.from(event);
    const type = bytes[EVENT_TYPE_OFFSET];
    if (type === EVENT.heartbeat) return undefined;
    if (type === EVENT.rotate && (bytes.readUInt16LE(EVENT_FLAGS_OFFSET) & EVENT_FLAG.artificial) !== 0)
      return this.#handleRotateEvent(bytes);
    // A dump that starts in the middle of a file repeats the format description, which must not be copied.
    if (type === EVENT.formatDescription && bytes.readUInt32LE(EVENT_POSITION_OFFSET) === 0) return undefined;
    if (this.#options.isEnd?.(bytes) === true) {
      this.disconnect();
      return undefined;
    }
    this.#checksum = extendPrefix({ position: this.#position, checksum: this.#checksum }, bytes).checksum;
    this.#bufferBytes(bytes);
    return this.#unwrittenBytes < WRITE_BATCH_BYTES ? undefined : this.flush();
  }

  /** Resolves when all events received so far are written. After a write has failed, it always rejects. */
  flush(): Promise<void> {
    this.#writing = this.#writing.then(() => this.#write());
    return this.#writing;
  }

  async #handleRotateEvent(rotate: Buffer): Promise<void> {
    this.#acceptance.resolve();
    await this.flush();
    const name = rotate.toString('latin1', HEADER_BYTES + 8, rotate.length - CHECKSUM_BYTES);
    const number = logNumber(name, this.#options.name);
    const next = number === undefined ? this.#file : logName(number);
    if (this.#file !== '' && next !== this.#file)
      await this.#options.write(this.#file, FILE_FLAGS_OFFSET, [Uint8Array.of(0, 0)]);
    this.#file = next;
    this.#position = Number(rotate.readBigUInt64LE(HEADER_BYTES));
    if (this.#position > MAGIC.length) return;
    [this.#position, this.#checksum] = [0, EMPTY_PREFIX.checksum];
    this.#bufferBytes(Buffer.from(MAGIC));
  }

  #bufferBytes(bytes: Buffer): void {
    this.#unwrittenBuffers.push(bytes);
    this.#unwrittenBytes += bytes.length;
    this.#position += bytes.length;
  }

  async #write(): Promise<void> {
    if (this.#unwrittenBytes === 0) return;
    const [end, checksum] = [{ file: this.#file, position: this.#position }, this.#checksum];
    const from = this.#position - this.#unwrittenBytes;
    this.#unwrittenBytes = 0;
    await this.#options.write(end.file, from, this.#unwrittenBuffers.splice(0));
    [this.#writtenPosition, this.writtenChecksum] = [end, checksum];
  }
}
