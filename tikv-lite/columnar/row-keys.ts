/**
 * The primary key index of a columnar replica: an open-addressing hash table from each key to the row with its newest
 * version. Keys are stored in typed arrays per block, so millions of them add no work for the garbage collector.
 */

import type { Datum, PackedRows } from '../../engine/index.ts';
import type { SavedKeys } from './saved-table.ts';

export const NO_ROW = -1;
const FIRST_SLOTS = 1024;
const EMPTY = 0;

export abstract class RowKeys {
  /** Each slot holds a row number + 1. */
  #slots = new Uint32Array(FIRST_SLOTS);
  #count = 0;

  /** Stores the handles of new rows, starting at row `first`. All belong to one block. */
  abstract append(first: number, rows: PackedRows): void;
  /** Frees the keys of a block that has been removed. */
  abstract drop(block: number): void;
  /**
   * Returns a function from a row index to its handle, or to null for non-integer handles. It is valid for the current
   * rows.
   */
  abstract handlesOf(block: number): (place: number) => Datum;
  /** Returns the keys of a block's current rows. */
  abstract save(block: number): SavedKeys;
  /** The inverse of `save`. The rows are not indexed until `put` is called. */
  abstract restore(block: number, keys: SavedKeys): void;

  protected abstract hashOfRow(row: number): number;
  /** Hashes the key at index `at` of `rows`. */
  protected abstract hashAt(rows: PackedRows, at: number): number;
  protected abstract hasKeyAt(row: number, rows: PackedRows, at: number): boolean;
  protected abstract haveOneKey(row: number, other: number): boolean;
  /** Copies the key of `row` to `to`, which must be the next row of its block. */
  protected abstract copy(row: number, to: number): void;

  /** The number of distinct keys. */
  get count(): number {
    return this.#count;
  }

  /** Returns the row that has the key at index `at` of `rows`, or NO_ROW. */
  find(rows: PackedRows, at: number): number {
    const slots = this.#slots;
    const mask = slots.length - 1;
    let slot = this.hashAt(rows, at) & mask;
    while (slots[slot] !== EMPTY && !this.hasKeyAt(slots[slot]! - 1, rows, at)) slot = (slot + 1) & mask;
    return slots[slot]! - 1;
  }

  /** Makes `row` the newest version of its key. */
  put(row: number): void {
    const slot = this.#slotOf(row);
    if (this.#slots[slot] === EMPTY) this.#count++;
    this.#slots[slot] = row + 1;
    if (this.#count * 2 > this.#slots.length) this.#grow();
  }

  /** Moves `row` to `to`, which must be the next row of its block. */
  move(row: number, to: number): void {
    this.copy(row, to);
    const slot = this.#slotOf(row);
    if (this.#slots[slot] === row + 1) this.#slots[slot] = to + 1;
  }

  /** Removes a row from the index, with backward-shift deletion. */
  forget(row: number): void {
    const slots = this.#slots;
    const mask = slots.length - 1;
    let hole = this.#slotOf(row);
    if (slots[hole] !== row + 1) return;
    this.#count--;
    for (let next = (hole + 1) & mask; slots[next] !== EMPTY; next = (next + 1) & mask) {
      const home = this.hashOfRow(slots[next]! - 1) & mask;
      if (((next - home) & mask) < ((next - hole) & mask)) continue;
      slots[hole] = slots[next]!;
      hole = next;
    }
    slots[hole] = EMPTY;
  }

  /** Returns the slot of the row's key, or the free slot where it belongs. */
  #slotOf(row: number): number {
    const slots = this.#slots;
    const mask = slots.length - 1;
    let slot = this.hashOfRow(row) & mask;
    while (slots[slot] !== EMPTY && !this.haveOneKey(slots[slot]! - 1, row)) slot = (slot + 1) & mask;
    return slot;
  }

  #grow(): void {
    const old = this.#slots;
    const slots = new Uint32Array(old.length * 2);
    const mask = slots.length - 1;
    for (let i = 0; i < old.length; i++) {
      const entry = old[i]!;
      if (entry === EMPTY) continue;
      let slot = this.hashOfRow(entry - 1) & mask;
      while (slots[slot] !== EMPTY) slot = (slot + 1) & mask;
      slots[slot] = entry;
    }
    this.#slots = slots;
  }
}

/** Spreads all bits of a number over the low ones. */
export function mixed(number: number): number {
  let hash = Math.imul(number, 0x85ebca6b);
  hash ^= hash >>> 15;
  return Math.imul(hash, 0xc2b2ae35) ^ (hash >>> 13);
}
