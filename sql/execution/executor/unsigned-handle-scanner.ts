/**
 * Scans a non-unique index in the order of a BIGINT UNSIGNED primary key. An entry ends with its handle, which is stored
 * as a signed number, so in a group of entries with equal index columns the handles from 2^63 on come first. Few tables
 * have such handles. Pages are therefore passed on as they are until one is met, and only then is each further group
 * read in two halves.
 */

import { type Key, type KeyRange, type KvPair, prefixNextKey } from '../../../base/index.ts';
import type { Reader, Scanner } from '../../../tikv-lite/index.ts';
import { firstPair } from '../../metadata/range-scans.ts';
import { clampRanges } from './key-limits.ts';

const HANDLE_BYTES = 8;
/** The first byte of the handle 0. */
const ZERO_HANDLE_FIRST_BYTE = '\x80';

function keyWithoutHandle({ key }: KvPair): Key {
  return key.slice(0, -HANDLE_BYTES) as Key;
}

function isAboveSignedMax({ key }: KvPair): boolean {
  return key.charAt(key.length - HANDLE_BYTES) < ZERO_HANDLE_FIRST_BYTE;
}

/** Returns bytes that compare as the entries do if their handles are read as unsigned numbers. */
export function withHandleInValueOrder(key: Key): string {
  const at = key.length - HANDLE_BYTES;
  return key.slice(0, at) + String.fromCharCode(key.charCodeAt(at) ^ 0x80) + key.slice(at + 1);
}

function rangeUpToSignedMax(group: Key): KeyRange {
  return { start: (group + ZERO_HANDLE_FIRST_BYTE) as Key, end: prefixNextKey(group) };
}

function rangeAboveSignedMax(group: Key): KeyRange {
  return { start: group, end: (group + ZERO_HANDLE_FIRST_BYTE) as Key };
}

export class UnsignedHandleScanner implements Scanner {
  readonly #reader: Pick<Reader, 'scan'>;
  readonly #reverse: boolean;
  readonly #pages: AsyncGenerator<readonly KvPair[], void>;
  #scanner: Scanner | undefined;
  #maxPairs = 1;

  constructor(reader: Pick<Reader, 'scan'>, range: KeyRange, reverse: boolean) {
    this.#reader = reader;
    this.#reverse = reverse;
    this.#pages = this.#scanInUnsignedOrder(range);
  }

  async next(maxPairs: number): Promise<readonly KvPair[]> {
    this.#maxPairs = maxPairs;
    return (await this.#pages.next()).value ?? [];
  }

  close(): void {
    this.#scanner?.close();
    this.#scanner = undefined;
  }

  async *#scanInUnsignedOrder(range: KeyRange): AsyncGenerator<readonly KvPair[], void> {
    let checked: Key | undefined;
    for await (const page of this.#read(range)) {
      const group = keyWithoutHandle(page.at(-1) as KvPair);
      // A backward scan meets the high handles of a group last, so they may lie beyond the page.
      const [unread] = this.#reverse && group !== checked ? clampRanges([rangeAboveSignedMax(group)], range) : [];
      checked = group;
      if (
        page.some(isAboveSignedMax) ||
        (unread !== undefined && (await firstPair(this.#reader, unread, this.#reverse)) !== undefined)
      ) {
        this.close();
        const { key } = page[0] as KvPair;
        yield* this.#scanByKeyPrefix(this.#reverse ? { ...range, end: `${key}\0` as Key } : { ...range, start: key });
        return;
      }
      yield page;
    }
  }

  async *#scanByKeyPrefix(range: KeyRange): AsyncGenerator<readonly KvPair[], void> {
    for (let rest: KeyRange | undefined = range; rest !== undefined;) {
      const first = await firstPair(this.#reader, rest, this.#reverse);
      if (first === undefined) return;
      const group = keyWithoutHandle(first);
      const halves = clampRanges([rangeUpToSignedMax(group), rangeAboveSignedMax(group)], rest);
      for (const half of this.#reverse ? halves.toReversed() : halves) yield* this.#read(half);
      const beyond = this.#reverse ? { ...range, end: group } : { ...range, start: prefixNextKey(group) as Key };
      [rest] = clampRanges([beyond], range);
    }
  }

  async *#read(range: KeyRange): AsyncGenerator<readonly KvPair[], void> {
    const scanner = this.#reader.scan(range, { reverse: this.#reverse, limit: this.#maxPairs });
    this.#scanner = scanner;
    for (let page = await scanner.next(this.#maxPairs); page.length > 0; page = await scanner.next(this.#maxPairs))
      yield page;
    this.close();
  }
}
