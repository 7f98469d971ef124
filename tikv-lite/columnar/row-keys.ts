/**
 * Which row holds the newest version of a key: a hash table with open addressing has the rows' numbers. The keys lie by block
 * in arrays, so that millions of them are no work for the garbage collector.
 */

import type { Datum, PackedRows } from '../../engine/index.ts';
import type { SavedKeys } from './saved-table.ts';

export const NO_ROW = -1;
const FIRST_SLOTS = 1024;
const EMPTY = 0;

export abstract class RowKeys {
  /** Rows + 1. */
  #slots = new Uint32Array(FIRST_SLOTS);
  #count = 0;

  /** Reads the handles of the next rows, the first of which is `first`; all of one block. */
  abstract append(first: number, rows: PackedRows): void;
  /** All rows of a block are gone. */
  abstract drop(block: number): void;
  /** The handles of a block as values, by place; null where they are no integers. Holds for the rows that are there now. */
  abstract handlesOf(block: number): (place: number) => Datum;
  /** Those of a block, as far as it has rows; more may follow. */
  abstract save(block: number): SavedKeys;
  /** The opposite; nobody finds the rows yet. */
  abstract restore(block: number, keys: SavedKeys): void;

  protected abstract hashOfRow(row: number): number;
  /** Of the key at `at` of `rows`. */
  protected abstract hashAt(rows: PackedRows, at: number): number;
  protected abstract hasKeyAt(row: number, rows: PackedRows, at: number): boolean;
  protected abstract haveOneKey(row: number, other: number): boolean;
  /** `to` is the next row of its block. */
  protected abstract copy(row: number, to: number): void;

  /** Of different keys. */
  get count(): number {
    return this.#count;
  }

  /** The row that has the key at `at` of `rows`; NO_ROW for none. */
  find(rows: PackedRows, at: number): number {
    const slots = this.#slots;
    const mask = slots.length - 1;
    let slot = this.hashAt(rows, at) & mask;
    while (slots[slot] !== EMPTY && !this.hasKeyAt(slots[slot]! - 1, rows, at)) slot = (slot + 1) & mask;
    return slots[slot]! - 1;
  }

  /** `row` is the newest of its key from now on. */
  put(row: number): void {
    const slot = this.#slotOf(row);
    if (this.#slots[slot] === EMPTY) this.#count++;
    this.#slots[slot] = row + 1;
    if (this.#count * 2 > this.#slots.length) this.#grow();
  }

  /** What was `row` is `to` from now on, the next row of its block. */
  move(row: number, to: number): void {
    this.copy(row, to);
    const slot = this.#slotOf(row);
    if (this.#slots[slot] === row + 1) this.#slots[slot] = to + 1;
  }

  /** Nobody asks for this row any more. Entries behind it that would not be found then move up. */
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

  /** Where the row's key is, or would be. */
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
