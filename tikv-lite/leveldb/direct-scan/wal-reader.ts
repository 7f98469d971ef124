/**
 * Reads LevelDB's write-ahead log (WAL) for scans that bypass LevelDB's iterator. It returns, in key order, the writes
 * that are not in SSTables yet. A reader covers the file up to the end of a write batch, and data appended later needs
 * another reader.
 *
 * https://github.com/google/leveldb/blob/main/doc/log_format.md
 */

import type { Key, KeyRange, YieldPoint } from '../../../base/index.ts';
import { readUvarint, uvarintLength } from '../../../base/index.ts';
import { crc32c, storedCrc32c } from '../../kv/crc32c.ts';
import { findEntry } from '../../kv/entries.ts';
import { endOf } from '../../kv/key-tree.ts';
import type { PackedPairs } from '../../kv/packed-pairs.ts';
import { EntriesSource, type Source, type Stretch } from './sources.ts';
import { WalKeys } from './wal-keys.ts';

const BLOCK_BYTES = 32 << 10;
const HEADER_BYTES = 7;
/** The batch header: the sequence number of the first write, and the number of writes. */
const BATCH_HEADER_BYTES = 12;
/** Keys are grouped by a prefix of this length, which for example covers the rows of one table. */
const GROUP_BYTES = 12;
const PUT = 1;
/** The number of operations between two yields. */
const SLICE = 8192;
/** Bytes that are verified between two yields. */
const SLICE_BYTES = 2 << 20;

export class WalReader {
  readonly #bytes: Buffer;
  readonly #yieldPoint: YieldPoint;
  readonly #groups = new Map<string, WalKeys>();
  /** The group prefixes, sorted after all are read. */
  #sorted: readonly string[] = [];

  /** `bytes` begin at a multiple of 32 KB of the file. */
  static async read(bytes: Buffer, from: number, yieldPoint: YieldPoint): Promise<WalReader> {
    const run = new WalReader(bytes, yieldPoint);
    const end = await joinFragments(bytes, from, yieldPoint);
    let left = 0;
    let operations = 0;
    for (let at = 0; at < end; ) {
      if (left === 0) {
        left = bytes.readUInt32LE(at + BATCH_HEADER_BYTES - 4);
        at += BATCH_HEADER_BYTES;
        continue;
      }
      at = run.#addOperation(at);
      left--;
      if (++operations % SLICE === 0) await yieldPoint();
    }
    if (left > 0) throw new RangeError('corrupt LevelDB WAL: truncated batch');
    run.#sorted = [...run.#groups.keys()].sort();
    return run;
  }

  private constructor(bytes: Buffer, yieldPoint: YieldPoint) {
    this.#bytes = bytes;
    this.#yieldPoint = yieldPoint;
  }

  #last: WalKeys | undefined;
  #lastButOne: WalKeys | undefined;

  #addOperation(at: number): number {
    const bytes = this.#bytes;
    const isPut = bytes[at] === PUT;
    const keyLength = readUvarint(bytes, at + 1);
    const keyStart = at + 1 + uvarintLength(keyLength);
    const keyEnd = keyStart + keyLength;
    let valueStart = -1;
    let end = keyEnd;
    if (isPut) {
      const valueLength = readUvarint(bytes, keyEnd);
      valueStart = keyEnd + uvarintLength(valueLength);
      end = valueStart + valueLength;
    }
    if (end > bytes.length) throw new RangeError('corrupt LevelDB WAL: truncated operation');
    this.#groupOf(keyStart, keyEnd).add(keyStart, keyEnd, valueStart, end);
    return end;
  }

  /** Checks the last two groups first, because rows and index entries alternate. */
  #groupOf(start: number, end: number): WalKeys {
    const prefixEnd = Math.min(end, start + GROUP_BYTES);
    const last = this.#last;
    if (last?.hasPrefix(start, prefixEnd) === true) return last;
    this.#last = this.#lastButOne;
    this.#lastButOne = last;
    if (this.#last?.hasPrefix(start, prefixEnd) === true) return this.#last;
    const prefix = this.#bytes.toString('latin1', start, prefixEnd);
    let group = this.#groups.get(prefix);
    if (group === undefined) {
      group = new WalKeys(this.#bytes, start, prefixEnd, this.#yieldPoint);
      this.#groups.set(prefix, group);
    }
    this.#last = group;
    return group;
  }

  /** Returns a source for the entries of a range, or undefined if there are none. */
  source(page: PackedPairs, range: KeyRange, stretch: Stretch): Source | undefined {
    const end = endOf(range);
    const from = range.start.slice(0, GROUP_BYTES);
    const groups = this.#sorted.filter((prefix) => prefix >= from && prefix < end);
    if (groups.length === 0) return undefined;
    return new LogSource(
      page,
      groups.map((prefix) => this.#groups.get(prefix as Key)!),
      stretch,
    );
  }
}

class LogSource extends EntriesSource {
  readonly #groups: readonly WalKeys[];
  #groupAt = 0;

  constructor(page: PackedPairs, groups: readonly WalKeys[], stretch: Stretch) {
    super(page, stretch);
    this.#groups = groups;
    this.goTo(0);
  }

  override async load(): Promise<void> {
    await this.#groups[this.#groupAt]!.sort();
    this.goTo(this.entry);
  }

  protected openNext(): boolean {
    const group = this.#groups[this.#groupAt];
    const entries = group?.entries;
    if (entries === undefined) {
      this.state = group === undefined ? 'end' : 'waiting';
      return false;
    }
    this.entries = entries;
    this.entry = this.#groupAt === 0 ? findEntry(entries, this.stretch.start) : 0;
    this.#groupAt++;
    return true;
  }
}

/**
 * Batches are split into fragments that each have a header and do not cross a 32 KB boundary. Concatenates the
 * fragments after `from` at the start of `bytes`, and returns their total length. Throws RangeError on a checksum
 * mismatch.
 */
async function joinFragments(bytes: Buffer, from: number, yieldPoint: YieldPoint): Promise<number> {
  let filled = 0;
  let yieldAt = SLICE_BYTES;
  for (let at = from; at + HEADER_BYTES <= bytes.length; ) {
    const room = BLOCK_BYTES - (at % BLOCK_BYTES);
    if (room < HEADER_BYTES) {
      at += room;
      continue;
    }
    const length = bytes[at + 4]! | (bytes[at + 5]! << 8);
    const start = at + HEADER_BYTES;
    at = start + length;
    if (at > bytes.length) throw new RangeError('corrupt LevelDB WAL: truncated record');
    // The checksum covers the last byte of the header, too.
    if (crc32c(bytes, start - 1, at) !== storedCrc32c(bytes, start - HEADER_BYTES))
      throw new RangeError('corrupt LevelDB WAL: wrong checksum');
    bytes.copyWithin(filled, start, at);
    filled += length;
    if (filled < yieldAt) continue;
    yieldAt = filled + SLICE_BYTES;
    await yieldPoint();
  }
  return filled;
}
