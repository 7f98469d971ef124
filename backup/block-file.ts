/**
 * The backup data file format: key-value pairs in checksummed blocks.
 *
 * A file begins with `SHOALKV1`. Each block has a kind (1 byte), a length (4), a CRC32 of kind and contents (4), and
 * the contents. A pair is the length of its key and of its value (4 bytes each), followed by both. The last block holds
 * the total counts, so that truncation is detected. Numbers are big-endian. A block of pairs is stored in the
 * DEFLATE format if that makes it smaller.
 */

import { createHash } from 'node:crypto';
import { promisify } from 'node:util';
import { crc32, deflateRaw, inflateRaw } from 'node:zlib';
import { copyBytes, type Key, type KvPair, keyFromBytes, partitionPoint, viewOf } from '../base/index.ts';
import type { PackedRows } from '../engine/index.ts';
import type { BaseBackupBlocks, FileIndex, IndexedBlock } from './block-index.ts';
import { checksumText } from './layout.ts';
import { type TargetReader, type TargetWriter, UnreadableFileError } from './target.ts';

const MAGIC = Buffer.from('SHOALKV1');
const BLOCK_KIND = { pairs: 1, end: 2, compressedPairs: 3 } as const;
const HEADER_BYTES = 9;
const PAIR_HEADER_BYTES = 8;
const END_BLOCK_BYTES = 16;
/** The offset of the first key in a block of pairs. */
const FIRST_KEY_OFFSET = HEADER_BYTES + PAIR_HEADER_BYTES;
const DIGEST_DIGITS = 32;
const BLOCK_BYTES = 1 << 20;
const ZLIB_CHUNK_BYTES = 256 << 10;
/**
 * A sanity limit for reading. Only a single large value makes a block exceed BLOCK_BYTES, and no value is this large.
 */
const MAX_BLOCK_BYTES = 1 << 30;

export interface FileSummary {
  readonly bytes: number;
  readonly pairs: number;
  readonly checksum: string;
}

/**
 * Computes the CRC32 and SHA-256 of a block as it fills. Hashing a whole block at once would block the event loop for a
 * millisecond.
 */
class BlockChecksums {
  checksum: number;
  readonly #hash = createHash('sha256');
  #hashedBytes = HEADER_BYTES;

  constructor(kind: number) {
    this.checksum = crc32(Buffer.of(kind));
  }

  hashUpTo(block: Buffer, end: number): void {
    if (end === this.#hashedBytes) return;
    const bytes = block.subarray(this.#hashedBytes, end);
    this.checksum = crc32(bytes, this.checksum);
    this.#hash.update(bytes);
    this.#hashedBytes = end;
  }

  digest(): string {
    return this.#hash.digest('hex').slice(0, DIGEST_DIGITS);
  }
}

/** Returns the block in its compressed form, unless that is larger. The work is done in the thread pool. */
async function compressBlock(block: Buffer, level: number): Promise<Buffer> {
  const contents = await promisify(deflateRaw)(block.subarray(HEADER_BYTES), { level, chunkSize: ZLIB_CHUNK_BYTES });
  if (HEADER_BYTES + contents.length >= block.length) return block;
  const header = Buffer.alloc(HEADER_BYTES);
  header[0] = BLOCK_KIND.compressedPairs;
  header.writeUInt32BE(contents.length, 1);
  header.writeUInt32BE(crc32(contents, crc32(header.subarray(0, 1))), 5);
  return Buffer.concat([header, contents]);
}

async function uncompressedContents(header: Buffer, contents: Buffer): Promise<Buffer> {
  if (header[0] !== BLOCK_KIND.compressedPairs) return contents;
  return promisify(inflateRaw)(contents, { chunkSize: ZLIB_CHUNK_BYTES, maxOutputLength: MAX_BLOCK_BYTES });
}

export class BlockWriter {
  readonly #compressionLevel: number;
  readonly #writer: Pick<TargetWriter, 'append' | 'commit'>;
  readonly #name: string;
  readonly #baseBackupBlocks: BaseBackupBlocks | undefined;
  readonly #blocks: IndexedBlock[] = [];
  #block = Buffer.allocUnsafeSlow(BLOCK_BYTES);
  #view = viewOf(this.#block);
  #usedBytes = HEADER_BYTES;
  #blockChecksums = new BlockChecksums(BLOCK_KIND.pairs);
  #writtenBytes = 0;
  #pairCount = 0;
  #newlyAddedBytes = 0;
  #checksum = 0;

  /** `name` is that of the file in the target. A block that `base` has unchanged is referenced instead of written again. */
  constructor(
    writer: Pick<TargetWriter, 'append' | 'commit'>,
    name: string,
    base: BaseBackupBlocks | undefined,
    compressionLevel = 0,
  ) {
    this.#compressionLevel = compressionLevel;
    this.#writer = writer;
    this.#name = name;
    this.#baseBackupBlocks = base;
  }

  get writtenBytes(): number {
    return this.#writtenBytes;
  }

  /** Returns the number of bytes added since the last call. */
  takeAddedByteCount(): number {
    const added = this.#newlyAddedBytes;
    this.#newlyAddedBytes = 0;
    return added;
  }

  async addPackedRows(rows: PackedRows): Promise<void> {
    const base = this.#baseBackupBlocks;
    for (let from = 0; from < rows.count;) {
      if (base !== undefined && rowCrossesBlockBoundary(rows, from, base)) await this.#flush(BLOCK_KIND.pairs);
      const to =
        base?.nextBoundary === undefined ? rows.count : firstRowAtOrAfterKey(rows, from, base.nextBoundary.bytes);
      await this.#addRows(rows, from, to);
      from = to;
    }
    this.#blockChecksums.hashUpTo(this.#block, this.#usedBytes);
  }

  async #addRows({ bytes, places }: PackedRows, from: number, to: number): Promise<void> {
    const view = viewOf(bytes);
    for (let row = 4 * from; row < 4 * to; row += 4) {
      const key = places[row]!;
      const keyEnd = places[row + 1]!;
      const value = places[row + 2]!;
      const valueEnd = places[row + 3]!;
      const length = keyEnd - key + valueEnd - value;
      if (this.#usedBytes + PAIR_HEADER_BYTES + length > this.#block.length) await this.#ensureBlockCapacity(length);
      const at = this.#beginPair(keyEnd - key, valueEnd - value);
      copyBytes(view, key, this.#view, at, keyEnd - key);
      copyBytes(view, value, this.#view, at + keyEnd - key, valueEnd - value);
    }
  }

  async addPairs(pairs: readonly KvPair[]): Promise<void> {
    for (const { key, value } of pairs) {
      if (this.#baseBackupBlocks !== undefined && keyCrossesBlockBoundary(key, this.#baseBackupBlocks))
        await this.#flush(BLOCK_KIND.pairs);
      const length = key.length + value.length;
      if (this.#usedBytes + PAIR_HEADER_BYTES + length > this.#block.length) await this.#ensureBlockCapacity(length);
      const at = this.#beginPair(key.length, value.length);
      this.#block.write(key, at, 'latin1');
      this.#block.set(value, at + key.length);
    }
  }

  /** Writes the header of a pair and returns the offset for its key. */
  #beginPair(keyLength: number, valueLength: number): number {
    const at = this.#usedBytes;
    this.#view.setUint32(at, keyLength);
    this.#view.setUint32(at + 4, valueLength);
    this.#usedBytes = at + PAIR_HEADER_BYTES + keyLength + valueLength;
    this.#pairCount++;
    this.#newlyAddedBytes += PAIR_HEADER_BYTES + keyLength + valueLength;
    return at + PAIR_HEADER_BYTES;
  }

  async #ensureBlockCapacity(length: number): Promise<void> {
    await this.#flush(BLOCK_KIND.pairs);
    const size = Math.max(BLOCK_BYTES, HEADER_BYTES + PAIR_HEADER_BYTES + length);
    if (size !== this.#block.length) this.#block = Buffer.allocUnsafeSlow(size);
    this.#view = viewOf(this.#block);
  }

  async #flush(kind: number): Promise<void> {
    if (this.#writtenBytes === 0) await this.#append(MAGIC);
    if (this.#usedBytes === HEADER_BYTES) return;
    const block = this.#block.subarray(0, this.#usedBytes);
    block[0] = kind;
    block.writeUInt32BE(this.#usedBytes - HEADER_BYTES, 1);
    const sums = kind === BLOCK_KIND.pairs ? this.#blockChecksums : new BlockChecksums(kind);
    sums.hashUpTo(block, block.length);
    block.writeUInt32BE(sums.checksum, 5);
    this.#usedBytes = HEADER_BYTES;
    this.#blockChecksums = new BlockChecksums(BLOCK_KIND.pairs);
    const stored = kind === BLOCK_KIND.pairs ? await this.#indexBlock(block, sums.digest()) : block;
    if (stored === undefined) return;
    this.#checksum = crc32(stored.subarray(0, HEADER_BYTES), this.#checksum);
    await this.#append(stored);
  }

  /** Returns the bytes to write, or undefined if the base has the same block. */
  async #indexBlock(block: Buffer, digest: string): Promise<Buffer | undefined> {
    const key = block.toString('hex', FIRST_KEY_OFFSET, FIRST_KEY_OFFSET + block.readUInt32BE(HEADER_BYTES));
    const same = this.#baseBackupBlocks?.findIdentical(key, digest, block.length);
    if (same !== undefined) {
      this.#blocks.push(same);
      return undefined;
    }
    const stored = this.#compressionLevel === 0 ? block : await compressBlock(block, this.#compressionLevel);
    const checksum = stored.readUInt32BE(5);
    this.#blocks.push({ key, digest, file: this.#name, at: this.#writtenBytes, bytes: block.length, checksum });
    return stored;
  }

  async #append(bytes: Buffer): Promise<void> {
    await this.#writer.append(bytes);
    this.#writtenBytes += bytes.length;
  }

  /** Writes the end block and commits the file, which is then durable and visible. */
  async finish(): Promise<FileIndex> {
    await this.#flush(BLOCK_KIND.pairs);
    this.#block.writeBigUInt64BE(BigInt(this.#pairCount), HEADER_BYTES);
    this.#block.writeBigUInt64BE(BigInt(this.#writtenBytes), HEADER_BYTES + 8);
    this.#usedBytes = HEADER_BYTES + END_BLOCK_BYTES;
    await this.#flush(BLOCK_KIND.end);
    await this.#writer.commit();
    return {
      bytes: this.#writtenBytes,
      pairs: this.#pairCount,
      checksum: checksumText(this.#checksum),
      blocks: this.#blocks,
    };
  }
}

function isRowAtOrAfterKey({ bytes, places }: PackedRows, row: number, cut: Buffer): boolean {
  return bytes.compare(cut, 0, cut.length, places[4 * row], places[4 * row + 1]) >= 0;
}

/** Returns the first row after `from` whose key is at or after `cut`, or the row count if there is none. */
function firstRowAtOrAfterKey(rows: PackedRows, from: number, cut: Buffer): number {
  if (!isRowAtOrAfterKey(rows, rows.count - 1, cut)) return rows.count;
  return partitionPoint(from + 1, rows.count - 1, (row) => !isRowAtOrAfterKey(rows, row, cut));
}

/**
 * Advances past every block boundary at or before the row, and returns whether there was one. There are several if
 * whole blocks were deleted.
 */
function rowCrossesBlockBoundary(rows: PackedRows, row: number, base: BaseBackupBlocks): boolean {
  const first = base.nextBoundary;
  while (base.nextBoundary !== undefined && isRowAtOrAfterKey(rows, row, base.nextBoundary.bytes))
    base.advanceBoundary();
  return base.nextBoundary !== first;
}

function keyCrossesBlockBoundary(key: Key, base: BaseBackupBlocks): boolean {
  let isPassed = false;
  for (; base.nextBoundary !== undefined && key >= base.nextBoundary.key; base.advanceBoundary()) isPassed = true;
  return isPassed;
}

/** Reads the blocks of a data file and verifies their checksums. `name` is used in error messages. */
export class BlockReader {
  readonly #reader: TargetReader;
  readonly #name: string;
  #readOffset = 0;
  #pairCount = 0;
  #checksum = 0;
  #buffer = Buffer.allocUnsafeSlow(BLOCK_BYTES);
  /** The offset and checksum of the last block read. */
  last = { at: 0, checksum: 0 };

  constructor(reader: TargetReader, name: string) {
    this.#reader = reader;
    this.#name = name;
  }

  #corruptionError(what: string): UnreadableFileError {
    return new UnreadableFileError(
      `${this.#name} is damaged (${what} at byte ${this.#readOffset}): use another backup`,
    );
  }

  /**
   * Returns the contents of the next block, valid until the next call, or undefined after the last one. Throws
   * BackupError if the file is corrupt.
   */
  async next(): Promise<Buffer | undefined> {
    if (this.#readOffset === 0) {
      const magic = await this.#reader.read(0, MAGIC.length);
      if (!magic.equals(MAGIC)) throw this.#corruptionError('invalid file header');
      this.#readOffset = MAGIC.length;
    }
    const { header, contents } = await this.#read();
    this.#checksum = crc32(header, this.#checksum);
    if (header[0] === BLOCK_KIND.end) return this.#verifyEndBlock(contents);
    this.last = { at: this.#readOffset, checksum: header.readUInt32BE(5) };
    this.#readOffset += HEADER_BYTES + contents.length;
    return uncompressedContents(header, contents);
  }

  /** Returns the block at an offset. Throws BackupError if it does not have the given checksum. */
  async blockAt(at: number, checksum: number): Promise<Buffer> {
    this.#readOffset = at;
    const { header, contents } = await this.#read();
    if (header.readUInt32BE(5) !== checksum) throw this.#corruptionError('a block does not match the index');
    return uncompressedContents(header, contents);
  }

  async #read(): Promise<{ readonly header: Buffer; readonly contents: Buffer }> {
    const header = await this.#reader.read(this.#readOffset, HEADER_BYTES);
    if (header.length < HEADER_BYTES) throw this.#corruptionError('unexpected end of file');
    const length = header.readUInt32BE(1);
    if (length > MAX_BLOCK_BYTES || this.#readOffset + HEADER_BYTES + length > this.#reader.bytes)
      throw this.#corruptionError('unexpected end of file');
    if (length > this.#buffer.length) this.#buffer = Buffer.allocUnsafeSlow(length);
    const contents = await this.#reader.read(this.#readOffset + HEADER_BYTES, length, this.#buffer);
    if (contents.length < length) throw this.#corruptionError('unexpected end of file');
    if (header.readUInt32BE(5) !== crc32(contents, crc32(header.subarray(0, 1))))
      throw this.#corruptionError('a block does not match its checksum');
    return { header, contents };
  }

  #verifyEndBlock(contents: Buffer): undefined {
    const isWhole =
      contents.length === END_BLOCK_BYTES &&
      contents.readBigUInt64BE(8) === BigInt(this.#readOffset) &&
      this.#readOffset + HEADER_BYTES + END_BLOCK_BYTES === this.#reader.bytes;
    if (!isWhole) throw this.#corruptionError('blocks are missing');
    this.#pairCount = Number(contents.readBigUInt64BE(0));
    return undefined;
  }

  /** Valid after `next` has returned undefined. */
  get summary(): FileSummary {
    return { bytes: this.#reader.bytes, pairs: this.#pairCount, checksum: checksumText(this.#checksum) };
  }
}

/** Decodes the pairs of a block. The values are copied. */
export function pairsOf(contents: Buffer): KvPair[] {
  const pairs: KvPair[] = [];
  for (let at = 0; at < contents.length;) {
    const key = at + PAIR_HEADER_BYTES;
    const value = key + contents.readUInt32BE(at);
    const end = value + contents.readUInt32BE(at + 4);
    pairs.push({
      key: keyFromBytes(contents.subarray(key, value)) as Key,
      value: Uint8Array.prototype.slice.call(contents, value, end),
    });
    at = end;
  }
  return pairs;
}
