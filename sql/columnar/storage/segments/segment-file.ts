/**
 * The file of a segment: chunks without any framing. The position and the checksum of each chunk are kept elsewhere, in
 * the manifest or in another chunk, so a file that was swapped or truncated is detected too.
 */

import type { Disk } from '../../../../base/index.ts';
import { ColumnarUnavailableError } from '../../../offload/failure.ts';
import { ChunkReader } from './chunk-reader.ts';
import type { DecodedChunkCache } from './part-cache.ts';
import type { ValueCodec } from './part-codec.ts';
import { WordWriter } from './word-writer.ts';

/** A file of a replica cannot be read. The query has to use the row store, and the replica has to be rebuilt. */
export class SegmentDamaged extends ColumnarUnavailableError {
  override readonly name = 'SegmentDamaged';
}

export interface Extent {
  readonly offset: number;
  readonly length: number;
  readonly checksum: number;
}

/** Reads from a list that has the offset, length and checksum of each chunk. */
export function extentAt(extents: Int32Array, chunk: number): Extent {
  return { offset: extents[3 * chunk]!, length: extents[3 * chunk + 1]!, checksum: extents[3 * chunk + 2]! };
}

/** A file is in memory until it has been written. Without a disk, it stays there. */
export interface SegmentFile {
  readonly size: number;
  bytes: Uint8Array | undefined;
  path: string | undefined;
}

/** What a thread needs to read the segments of one replica. */
export interface SegmentAccess {
  readonly disk: Pick<Disk, 'readRangeNow'>;
  readonly cache: DecodedChunkCache;
  readonly values: ValueCodec;
  /** Called before SegmentDamaged is thrown. */
  markDamaged(reason: string): void;
}

export class ChunkWriter {
  readonly #words = new WordWriter();

  add(encode: (writer: WordWriter) => void): Extent {
    const from = this.#words.length;
    encode(this.#words);
    const bytes = this.#words.bytesFrom(from);
    return { offset: 4 * from, length: bytes.length, checksum: ChunkReader.of(bytes).checksum() };
  }

  finish(): SegmentFile {
    const bytes = this.#words.bytesFrom(0).slice();
    return { size: bytes.length, bytes, path: undefined };
  }
}

/** Returns a reader that is valid until the next chunk is read or written. Throws SegmentDamaged. */
export function readChunk(file: SegmentFile, { offset, length, checksum }: Extent, access: SegmentAccess): ChunkReader {
  if (file.bytes !== undefined) return ChunkReader.of(file.bytes.subarray(offset, offset + length));
  const reader = new ChunkReader(length);
  let problem: string;
  try {
    const count = access.disk.readRangeNow(file.path!, offset, reader.input);
    if (count === length && reader.checksum() === checksum) return reader;
    problem = `${file.path}: ${count === length ? 'checksum mismatch' : 'unexpected end of file'} at offset ${offset}`;
  } catch (error) {
    problem = error instanceof Error ? error.message : String(error);
  }
  const reason = `a file of a columnar replica is damaged (${problem})`;
  access.markDamaged(reason);
  throw new SegmentDamaged(reason);
}
