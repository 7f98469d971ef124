/**
 * Finds the rows of a binlog event in a table without a usable unique key, by comparing all columns. The search reads
 * only the partitions of the rows, and uses a non-unique index if there is one.
 *
 * Identical rows are interchangeable. If no row is identical to an image, one that differs only as a copy may is taken:
 * a dump recomputes generated columns, and turns the decimals and dates in JSON into doubles and strings.
 */

import { type Key, prefixRange } from '../../../base/index.ts';
import {
  type ColumnInfo,
  type Datum,
  type Handle,
  type IndexCodec,
  isGlobalIndex,
  isOrderedIndex,
  Json,
  parseJsonText,
  physicalIds,
  RowEncoder,
  recordPrefix,
  tablePrefix,
  withTablePrefix,
} from '../../../engine/index.ts';
import { pagesOf } from '../../metadata/range-scans.ts';
import { partitionFunction } from '../partition/partition-function.ts';
import type { RowImage, StoredRow } from './stored-row.ts';
import type { TableWriter } from './table-writer.ts';
import type { WriteSession } from './write-session.ts';

export class KeylessRowFinder {
  readonly #session: WriteSession;
  readonly #writer: TableWriter;
  readonly #images: readonly RowImage[];
  /** The columns that the images have, without the generated ones. */
  readonly #nonGeneratedColumns: readonly ColumnInfo[];
  readonly #nonGeneratedEncoder: RowEncoder;
  /** The columns in which a copy may differ from its source. */
  readonly #inexactColumns: readonly ColumnInfo[];
  readonly #inexactEncoder: RowEncoder;
  /** The handles of the rows that were found, by `#approximateMatchKey` and then by `#exactMatchKey`. */
  readonly #candidateHandles = new Map<string, Map<string, Handle[]>>();
  /** True while partitions have been left out. EXCHANGE PARTITION can put rows where they do not belong. */
  #hasPrunedPartitions: boolean;

  private constructor(session: WriteSession, writer: TableWriter, images: readonly RowImage[]) {
    const { columns, partitioning } = writer.table;
    const known = columns.filter(({ offset }) => images[0]?.[offset] !== undefined);
    this.#session = session;
    this.#writer = writer;
    this.#images = images;
    this.#nonGeneratedColumns = known.filter(({ generated }) => generated === undefined);
    this.#inexactColumns = known.filter(({ generated, type }) => generated?.stored ?? type.class === 'json');
    this.#nonGeneratedEncoder = new RowEncoder(this.#nonGeneratedColumns);
    this.#inexactEncoder = new RowEncoder(this.#inexactColumns);
    this.#hasPrunedPartitions = partitioning !== undefined;
  }

  /** The images must all have the same columns. */
  static async open(
    session: WriteSession,
    writer: TableWriter,
    images: readonly RowImage[],
  ): Promise<KeylessRowFinder> {
    const finder = new KeylessRowFinder(session, writer, images);
    await finder.#searchCandidateRows();
    return finder;
  }

  async find(image: RowImage): Promise<StoredRow | undefined> {
    let handle = this.#takeMatchingHandle(image);
    if (handle === undefined && this.#hasPrunedPartitions) {
      this.#hasPrunedPartitions = false;
      await this.#searchCandidateRows();
      handle = this.#takeMatchingHandle(image);
    }
    return handle === undefined ? undefined : this.#writer.read(this.#session, handle);
  }

  changed(handle: Handle, values: readonly Datum[]): void {
    this.#addCandidateRow(handle, values);
  }

  #takeMatchingHandle(image: RowImage): Handle | undefined {
    const similar = this.#candidateHandles.get(this.#approximateMatchKey(image));
    if (similar === undefined) return undefined;
    return (
      similar.get(this.#exactMatchKey(image))?.shift() ??
      [...similar.values()].findLast(({ length }) => length > 0)?.shift()
    );
  }

  /** Keeps a row that resembles an image, up to the number that the event can need. Returns its two keys if it does. */
  #addCandidateRow(handle: Handle, values: readonly Datum[]): string | undefined {
    const similarKey = this.#approximateMatchKey(values);
    const similar = this.#candidateHandles.get(similarKey);
    if (similar === undefined) return undefined;
    const exactKey = this.#exactMatchKey(values);
    // Rows that are identical to no image share the last list.
    const handles = similar.get(exactKey) ?? similar.get('') ?? [];
    if (!similar.has(exactKey)) similar.set('', handles);
    if (handles.length < this.#images.length) handles.push(handle);
    return similarKey + exactKey;
  }

  async #searchCandidateRows(): Promise<void> {
    const index = this.#bestIndex();
    const missingByPrefix = new Map<Key, Map<string, number>>();
    this.#candidateHandles.clear();
    for (const image of this.#images) {
      const [similarKey, exactKey] = [this.#approximateMatchKey(image), this.#exactMatchKey(image)];
      this.#candidateHandles.set(
        similarKey,
        (this.#candidateHandles.get(similarKey) ?? new Map<string, Handle[]>()).set(exactKey, []),
      );
      for (const prefix of this.#prefixesOf(image, index)) {
        const missing = missingByPrefix.get(prefix) ?? new Map<string, number>();
        missingByPrefix.set(prefix, missing.set(similarKey + exactKey, (missing.get(similarKey + exactKey) ?? 0) + 1));
      }
    }
    for (const [prefix, missing] of missingByPrefix) await this.#scan(prefix, index, missing);
  }

  /** Prefers the index that distinguishes the most images, and then the one with the most usable columns. */
  #bestIndex(): IndexCodec | undefined {
    const { zone } = this.#session;
    const rated = this.#writer.codec.indexes
      .filter(({ index }) => index.state === 'public' && isOrderedIndex(index))
      .map((index) => ({
        index,
        columns: this.#leadingValues(index, []).length,
        prefixes: new Set(this.#images.map((image) => index.encodePrefix(this.#leadingValues(index, image), zone)))
          .size,
      }))
      .filter(({ columns }) => columns > 0);
    return rated.sort((a, b) => b.prefixes - a.prefixes || b.columns - a.columns)[0]?.index;
  }

  #leadingValues({ index: { columns } }: IndexCodec, image: RowImage): Datum[] {
    const end = columns.findIndex(({ columnOffset }) =>
      this.#nonGeneratedColumns.every(({ offset }) => offset !== columnOffset),
    );
    return columns.slice(0, end < 0 ? undefined : end).map(({ columnOffset }) => image[columnOffset] ?? null);
  }

  /** Returns the prefixes of the index entries, or of the records, among which the row may be. */
  #prefixesOf(image: RowImage, index: IndexCodec | undefined): Key[] {
    const { table } = this.#writer;
    const { zone } = this.#session;
    const prefix = index?.encodePrefix(this.#leadingValues(index, image), zone);
    if (prefix !== undefined && isGlobalIndex(index?.index)) return [prefix];
    const leaf = this.#hasPrunedPartitions
      ? partitionFunction(table).leafOf(
          image.map((value) => value ?? null),
          zone,
        )
      : undefined;
    const ids = physicalIds(table).filter((_, i) => leaf === undefined || i === leaf);
    return ids.map((id) => (prefix === undefined ? recordPrefix(id) : withTablePrefix(tablePrefix(id), prefix)));
  }

  /** `missing` counts the identical rows that are still to be found. The scan ends when there are none. */
  async #scan(prefix: Key, index: IndexCodec | undefined, missing: Map<string, number>): Promise<void> {
    const { transaction, forUpdateTs, zone, evaluation } = this.#session;
    const { codec } = this.#writer;
    const decoder = codec.rowDecoder();
    const reader = transaction.currentReader(forUpdateTs);
    for await (const page of pagesOf(reader.scan(prefixRange(prefix), {}))) {
      const records =
        index === undefined
          ? page.map(({ key, value }) => [key, value] as const)
          : await reader.batchGet(
              index.liveEntries(page).map(({ key, value }) => codec.recordKey(index.decodeHandle(key, value))),
            );
      for (const [key, value] of records) {
        const handle = codec.handleOf(key);
        const identity = this.#addCandidateRow(handle, decoder.decode(handle, value, zone));
        if (identity === undefined) continue;
        const count = missing.get(identity) ?? 0;
        if (count > 1) missing.set(identity, count - 1);
        else missing.delete(identity);
      }
      evaluation.checkInterrupted();
      await evaluation.yieldIfDue?.();
      if (missing.size === 0) return;
    }
  }

  #approximateMatchKey(row: RowImage): string {
    const values = this.#nonGeneratedColumns.map(({ offset }) => withJsonReparsed(row[offset] ?? null));
    return this.#nonGeneratedEncoder.encode(values, this.#session.zone).toString('latin1');
  }

  #exactMatchKey(row: RowImage): string {
    const values = this.#inexactColumns.map(({ offset }) => row[offset] ?? null);
    return this.#inexactEncoder.encode(values, this.#session.zone).toString('latin1');
  }
}

function withJsonReparsed(value: Datum): Datum {
  return value instanceof Json ? new Json(parseJsonText(value.toString(), 1, 'cast_as_json')) : value;
}
