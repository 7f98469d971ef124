/**
 * Finds equal values in an index with legacy keys, in which they may have different keys and be in different partitions.
 * See `engine/encoding/legacy-keys.ts`.
 */

import { type Key, type KeyRange, type KvPair, prefixRange } from '../../../base/index.ts';
import {
  type FieldType,
  hasTwoKeyFormats,
  type IndexInfo,
  inCurrentKeyFormat,
  indexPrefix,
  isClusteredKey,
  isGlobalIndex,
  keyVariantRange,
  physicalIds,
  recordPrefix,
  skipKeyPart,
  type TableInfo,
  tablePrefix,
  withTablePrefix,
} from '../../../engine/index.ts';
import type { Reader, Scanner } from '../../../tikv-lite/index.ts';
import { pagesOf } from '../../metadata/range-scans.ts';
import { partitionFunction } from '../partition/partition-function.ts';
import { lockAndRead } from './unique-key-locks.ts';
import type { WriteSession } from './write-session.ts';

interface IndexPart {
  readonly type: FieldType;
  readonly descending: boolean;
  readonly hasVariants: boolean;
}

export class LegacyIndex {
  readonly #parts: readonly IndexPart[];
  readonly #prefix: Key;
  /** The prefixes of all partitions, if equal values may be in any of them. */
  readonly #partitionPrefixes: readonly Key[] | undefined;

  /** Only the first `partCount` columns are compared. The keys of a clustered primary key are those of the records. */
  constructor(table: TableInfo, index: IndexInfo, partCount = index.columns.length) {
    const isClustered = isClusteredKey(index) && table.isCommonHandle;
    this.#parts = index.columns.slice(0, partCount).map(({ columnOffset, descending }) => {
      const { type } = table.columns[columnOffset]!;
      return { type, descending: descending && !isClustered, hasVariants: hasTwoKeyFormats(type) };
    });
    this.#prefix = isClustered ? recordPrefix(table.id) : indexPrefix(table.id, index.id);
    const isScattered =
      table.partitioning !== undefined && !isGlobalIndex(index) && partitionFunction(table).hasLegacyKeys;
    this.#partitionPrefixes = isScattered ? physicalIds(table).map(tablePrefix) : undefined;
  }

  /** Returns the compared parts of a key in the current format. */
  #partsOf(key: Key): readonly string[] {
    let end = this.#prefix.length;
    return this.#parts.map((part) => {
      const start = end;
      end = skipKeyPart(key, start, part.descending);
      return part.hasVariants ? inCurrentKeyFormat(key.slice(start, end), part) : key.slice(start, end);
    });
  }

  /** Returns the key prefix that stands for all keys whose values equal those of `key`. */
  representativeOf(key: Key): Key {
    const prefix = this.#partitionPrefixes === undefined ? key.slice(0, this.#prefix.length) : this.#prefix;
    return (prefix + this.#partsOf(key).join('')) as Key;
  }

  /** Returns disjoint ranges that have all keys whose values equal those of `key`, and possibly a few others. */
  #rangesOf(key: Key): readonly KeyRange[] {
    const variants: KeyRange[] = [];
    let prefix = key.slice(0, this.#prefix.length);
    for (const [position, encoded] of this.#partsOf(key).entries()) {
      const part = this.#parts[position]!;
      const range = part.hasVariants ? keyVariantRange(encoded, part) : undefined;
      if (range !== undefined)
        variants.push({ start: (prefix + range.start) as Key, end: (prefix + range.end) as Key });
      prefix += encoded;
    }
    const ranges = [prefixRange(prefix as Key), ...variants];
    const inPartition = (partition: Key): KeyRange[] =>
      ranges.map(({ start, end }) => ({
        start: withTablePrefix(partition, start),
        end: end && withTablePrefix(partition, end),
      }));
    return this.#partitionPrefixes?.flatMap(inPartition) ?? ranges;
  }

  /** Scans the pairs whose values equal those of `key`. */
  scanEqual(reader: Pick<Reader, 'scan'>, key: Key): Scanner {
    const representative = this.representativeOf(key);
    const ranges = [...this.#rangesOf(key)];
    let scanner: Scanner | undefined;
    const next = async (maxPairs: number): Promise<readonly KvPair[]> => {
      while (ranges[0] !== undefined) {
        scanner ??= reader.scan(ranges[0], {});
        const page = await scanner.next(maxPairs);
        const equal = page.filter((pair) => this.representativeOf(pair.key) === representative);
        if (equal.length > 0) return equal;
        if (page.length > 0) continue;
        scanner.close();
        scanner = undefined;
        ranges.shift();
      }
      return [];
    };
    return { next, close: () => scanner?.close() };
  }

  /**
   * Returns the other keys of a unique index that exist and equal `key`. It first locks their representative, as every
   * writer of an equal key does, so that none can be added until the transaction ends.
   */
  async lockAndFindEqualKeys({ locks }: WriteSession, key: Key): Promise<readonly Key[]> {
    const representative = this.representativeOf(key);
    await locks.refreshForUpdateTs();
    if (locks.transaction.buffered(representative) === undefined) await lockAndRead(locks, representative);
    await locks.advanceToNow();
    const equal: Key[] = [];
    for await (const page of pagesOf(this.scanEqual(locks.latest.reader, key)))
      for (const pair of page) if (pair.key !== key) equal.push(pair.key);
    return equal;
  }
}
