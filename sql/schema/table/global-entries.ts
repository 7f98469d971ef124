/** Writes only the global index entries of rows, for DDL that changes the partitions of a table. It takes no locks. */

import type { TableId } from '../../../base/index.ts';
import {
  type Handle,
  type IndexCodec,
  type IndexEntry,
  isGlobalIndex,
  nullRow,
  partitionOfEntry,
  type RowDecoder,
  type TableInfo,
  UTC,
} from '../../../engine/index.ts';
import type { Transaction } from '../../../tikv-lite/index.ts';
import type { MultiValuedIndex } from './array-index.ts';
import type { StoredRow } from './stored-row.ts';
import { TableWriter } from './table-writer.ts';

type EntryWithIndex = IndexEntry & { readonly index: IndexCodec };

export class GlobalIndexEntries {
  readonly #writer: TableWriter;
  readonly #indexes: readonly IndexCodec[];
  readonly #multiValuedIndexes: readonly MultiValuedIndex[];
  /** The columns that the entries depend on. */
  readonly #columnOffsets: readonly number[];
  readonly #decoder: RowDecoder;

  constructor(table: TableInfo) {
    this.#writer = new TableWriter(table);
    const { codec } = this.#writer;
    this.#indexes = codec.indexes.filter(({ index }) => isGlobalIndex(index));
    this.#multiValuedIndexes = codec.arrays.filter(({ index }) => isGlobalIndex(index));
    const all = [...this.#indexes, ...this.#multiValuedIndexes.map((array) => array.codec)];
    this.#columnOffsets = [...new Set(all.flatMap(({ columnOffsets }) => columnOffsets))];
    this.#decoder = codec.decoder(this.#columnOffsets);
  }

  /** Decodes the indexed columns of a record. The other columns are NULL. It uses UTC, which has no ambiguous hours. */
  decode(handle: Handle, record: Uint8Array): StoredRow {
    const found = this.#decoder.decode(handle, record, UTC);
    const values = nullRow(this.#writer.table.columns.length);
    for (const [at, offset] of this.#columnOffsets.entries()) values[offset] = found[at] ?? null;
    return { handle, values };
  }

  /** Encodes a row from `decode` as a short record, from which its entries can be found again. */
  encode({ values }: StoredRow): Uint8Array {
    return this.#writer.codec.encodeRow(values, UTC);
  }

  /** Adds the entries of rows that have none. Throws 1062. */
  async add(transaction: Transaction, rows: readonly StoredRow[]): Promise<void> {
    const entries = rows.flatMap((row) => this.#entriesOf(row).map((entry) => ({ row, ...entry })));
    const stored = await transaction.batchGet(entries.filter(({ distinct }) => distinct).map(({ key }) => key));
    for (const { row, index, key, value, distinct } of entries) {
      const buffered = transaction.buffered(key);
      const isTaken = buffered === undefined ? stored.has(key) : buffered !== null;
      if (distinct && isTaken) throw this.#writer.dupEntry(row, index);
      transaction.put(key, value);
    }
  }

  remove(transaction: Transaction, row: StoredRow): void {
    for (const { key } of this.#entriesOf(row)) transaction.delete(key);
  }

  /** Deletes the entries of a removed partition's rows, except those whose keys other rows have taken since. */
  async removeLeftovers(transaction: Transaction, rows: readonly StoredRow[], partition: TableId): Promise<void> {
    const stored = await transaction.batchGet(rows.flatMap((row) => this.#entriesOf(row).map(({ key }) => key)));
    for (const [key, value] of stored) if (partitionOfEntry(value) === partition) transaction.delete(key);
  }

  #entriesOf({ values, handle }: StoredRow): readonly EntryWithIndex[] {
    return [
      ...this.#indexes.map((index) => ({ ...index.encode(values, handle, UTC), index })),
      ...this.#multiValuedIndexes.flatMap((array) => array.entries(values, handle, UTC)),
    ];
  }
}
