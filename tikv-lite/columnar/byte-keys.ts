/** Row keys for tables with a common (non-integer) handle. The handles are stored as concatenated bytes. */

import { type Datum, HANDLE_START, type PackedRows } from '../../engine/index.ts';
import { ensureCapacity, largerBytes } from './array-growth.ts';
import { BLOCK_BITS, BLOCK_ROWS } from './limits.ts';
import { mixed, RowKeys } from './row-keys.ts';
import type { SavedKeys } from './saved-table.ts';

const PLACE = BLOCK_ROWS - 1;

/** Append-only, so readers that hold the arrays see stable data. */
interface BlockKeys {
  bytes: Buffer;
  /** Entry i + 1 is where key i ends, and the next one starts. */
  ends: Int32Array;
  hashes: Int32Array;
}

function hashOf(bytes: Buffer, start: number, end: number): number {
  let hash = 0x811c9dc5;
  for (let at = start; at < end; at++) hash = Math.imul(hash ^ bytes[at]!, 0x01000193);
  return mixed(hash);
}

export class ByteKeys extends RowKeys {
  readonly #blocks: BlockKeys[] = [];

  append(first: number, { bytes, places, count }: PackedRows): void {
    for (let i = 0; i < count; i++) this.#add(first + i, bytes, places[4 * i]! + HANDLE_START, places[4 * i + 1]!);
  }

  #add(row: number, source: Buffer, start: number, end: number): void {
    const place = row & PLACE;
    this.#blocks[row >>> BLOCK_BITS] ??= { bytes: Buffer.alloc(0), ends: new Int32Array(1), hashes: new Int32Array(1) };
    const keys = this.#keysOf(row);
    keys.ends = ensureCapacity(keys.ends, place + 2);
    keys.hashes = ensureCapacity(keys.hashes, place + 1);
    let to = keys.ends[place]!;
    if (to + end - start > keys.bytes.length) keys.bytes = largerBytes(keys.bytes, to, end - start);
    const { bytes } = keys;
    for (let at = start; at < end; at++) bytes[to++] = source[at]!;
    keys.ends[place + 1] = to;
    keys.hashes[place] = hashOf(source, start, end);
  }

  #keysOf(row: number): BlockKeys {
    return this.#blocks[row >>> BLOCK_BITS]!;
  }

  #hasKey(row: number, source: Buffer, start: number, end: number): boolean {
    const { bytes, ends } = this.#keysOf(row);
    return bytes.compare(source, start, end, ends[row & PLACE], ends[(row & PLACE) + 1]) === 0;
  }

  protected hashOfRow(row: number): number {
    return this.#keysOf(row).hashes[row & PLACE]!;
  }

  protected hashAt({ bytes, places }: PackedRows, at: number): number {
    return hashOf(bytes, places[4 * at]! + HANDLE_START, places[4 * at + 1]!);
  }

  protected hasKeyAt(row: number, { bytes, places }: PackedRows, at: number): boolean {
    return this.#hasKey(row, bytes, places[4 * at]! + HANDLE_START, places[4 * at + 1]!);
  }

  protected haveOneKey(row: number, other: number): boolean {
    if (this.hashOfRow(row) !== this.hashOfRow(other)) return false;
    const { bytes, ends } = this.#keysOf(other);
    return this.#hasKey(row, bytes, ends[other & PLACE]!, ends[(other & PLACE) + 1]!);
  }

  protected copy(row: number, to: number): void {
    const { bytes, ends } = this.#keysOf(row);
    this.#add(to, bytes, ends[row & PLACE]!, ends[(row & PLACE) + 1]!);
  }

  drop(block: number): void {
    delete this.#blocks[block];
  }

  handlesOf(): (place: number) => Datum {
    return () => null;
  }

  save(block: number): SavedKeys {
    const { bytes, ends } = this.#blocks[block]!;
    return { bytes, ends };
  }

  restore(block: number, keys: SavedKeys): void {
    if (!('ends' in keys)) throw new Error('the saved replica has integer handles, but the table does not');
    const { bytes, ends } = keys;
    const hashes = ends.subarray(1).map((end, place) => hashOf(bytes, ends[place]!, end));
    this.#blocks[block] = { bytes, ends, hashes };
  }
}
