/**
 * The file `journal-end` records how far a member's journal has been written. Without it, a journal that has lost its
 * last records or its newer file would look like one whose last write was interrupted.
 *
 * The position is written after the journal is durable up to it, and is not synced. It is therefore only a lower bound.
 * It stays true after a power cut, and after a version that does not know the file has extended the journal.
 */

import { crc32 } from 'node:zlib';
import { type Disk, DiskError, type DiskFile } from '../../base/index.ts';

export interface JournalPosition {
  /** The sequence number of the journal file. */
  readonly number: number;
  readonly end: number;
}

const POSITION_BYTES = 16;

export class JournalEndMarkerFile {
  readonly #disk: Disk;
  readonly #path: string;
  #file: DiskFile | undefined;

  constructor(disk: Disk, directory: string) {
    this.#disk = disk;
    this.#path = `${directory}/journal-end`;
  }

  /** Returns undefined if the file is missing or torn. */
  async read(): Promise<JournalPosition | undefined> {
    const bytes = Buffer.from((await this.#disk.readFile(this.#path)) ?? []);
    if (bytes.length < POSITION_BYTES) return undefined;
    const position = { number: bytes.readDoubleBE(0), end: bytes.readDoubleBE(8) };
    return encode(position).equals(bytes) ? position : undefined;
  }

  /** Ignores disk errors, because an older position is still true. */
  async write(position: JournalPosition): Promise<void> {
    try {
      this.#file ??= await this.#disk.open(this.#path, { create: true });
      await this.#file.write(0, [encode(position)]);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
    }
  }

  async close(): Promise<void> {
    await this.#file?.close();
    this.#file = undefined;
  }
}

function encode({ number, end }: JournalPosition): Buffer {
  const bytes = Buffer.alloc(POSITION_BYTES + 4);
  bytes.writeDoubleBE(number, 0);
  bytes.writeDoubleBE(end, 8);
  bytes.writeUInt32BE(crc32(bytes.subarray(0, POSITION_BYTES)), POSITION_BYTES);
  return bytes;
}
