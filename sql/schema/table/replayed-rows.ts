/**
 * Finds the rows that binlog row events refer to: by primary key if there is one, else by a NOT NULL unique key, else
 * by comparing all columns.
 */

import { chain, defined, type Key, memoized, type ValueOrPromise } from '../../../base/index.ts';
import {
  type ColumnInfo,
  type Datum,
  type Handle,
  handleLayoutOf,
  type IndexCodec,
  type IndexInfo,
  isGlobalIndex,
  physicalIds,
  type TableInfo,
  type TimeZone,
} from '../../../engine/index.ts';
import { partitionFunction } from '../partition/partition-function.ts';
import { encodePartitionId } from '../partition/partition-keys.ts';
import { KeylessRowFinder } from './keyless-rows.ts';
import type { RowImage, StoredRow } from './stored-row.ts';
import type { TableWriter } from './table-writer.ts';
import type { WriteSession } from './write-session.ts';

/** Decoders cache their work by the identity of a table's column list. */
const replicatedColumnsCache = new WeakMap<TableInfo, readonly ColumnInfo[]>();

export interface RowFinder {
  /** Returns undefined if there is no such row. */
  find(image: RowImage): ValueOrPromise<StoredRow | undefined>;
  /** Records the new values of the row that was found last. */
  changed(handle: Handle, values: readonly Datum[]): void;
}

/**
 * Returns a finder for images that all have the same columns. `images` must contain every image that will be searched
 * for.
 */
export async function findRows(
  session: WriteSession,
  writer: TableWriter,
  images: readonly RowImage[],
): Promise<RowFinder> {
  const { table } = writer;
  const [first = []] = images;
  const hasAll = (offsets: readonly number[]): boolean =>
    offsets.length > 0 && offsets.every((offset) => first[offset] !== undefined);
  if ((table.pkIsHandle || table.isCommonHandle) && hasAll(handleLayoutOf(table).columnOffsets)) {
    return {
      find: (image) => writer.read(session, writer.codec.handle(image as readonly Datum[], 0n, session.zone)),
      changed: () => undefined,
    };
  }
  const unique = writer.codec.indexes.find(
    ({ index }) => isNotNullUniqueIndex(table, index) && hasAll(offsetsOf(index)),
  );
  if (unique !== undefined) return uniqueIndexRowFinder(session, writer, unique);
  return KeylessRowFinder.open(session, writer, images);
}

/** Returns the key of a row's entry in a unique index. Only the index's columns must be given, and none may be NULL. */
export function uniqueKeyOf(table: TableInfo, index: IndexCodec, values: readonly Datum[], zone: TimeZone): Key {
  if (table.partitioning === undefined || isGlobalIndex(index.index)) return index.encodeKey(values, '', zone);
  // The key has no handle in it, but the handle selects the partition.
  const partition = physicalIds(table)[partitionFunction(table).leafOf(values, zone)] ?? table.id;
  return index.encodeKey(values, encodePartitionId(partition), zone);
}

function offsetsOf({ columns }: IndexInfo): readonly number[] {
  return columns.map(({ columnOffset }) => columnOffset);
}

function isNotNullUniqueIndex({ columns }: TableInfo, index: IndexInfo): boolean {
  if (!index.unique || index.state !== 'public') return false;
  return index.columns.every(
    ({ columnOffset, prefixLength }) => prefixLength < 0 && columns[columnOffset]?.type.nullable === false,
  );
}

function uniqueIndexRowFinder(session: WriteSession, writer: TableWriter, index: IndexCodec): RowFinder {
  const find: RowFinder['find'] = (image) => {
    const { transaction, forUpdateTs, waitTimeoutMs, zone } = session;
    const row = image as readonly Datum[];
    const key = uniqueKeyOf(writer.table, index, row, zone);
    const buffered = transaction.buffered(key);
    const value =
      buffered === undefined
        ? chain(transaction.lockKeys([key], { forUpdateTs, waitTimeoutMs, returnValues: true }), ({ values }) =>
            values.get(key),
          )
        : (buffered ?? undefined);
    return chain(value, (entry) =>
      entry === undefined || index.isLeftover?.(entry) === true
        ? undefined
        : writer.read(session, index.decodeHandle(key, entry)),
    );
  };
  return { find, changed: () => undefined };
}

/** Returns the columns that row events contain, in order. The hidden columns of functional indexes are excluded. */
export function replicatedColumns(table: TableInfo): readonly ColumnInfo[] {
  return memoized(replicatedColumnsCache, table, () =>
    table.columns.filter((column) => column.state === 'public' && column.isIndexExpression !== true),
  );
}

/** Rearranges an image from the event's column order to the table's column offsets. */
export function imageInTableOrder(image: RowImage, columns: readonly ColumnInfo[], table: TableInfo): RowImage {
  const placed = new Array<Datum | undefined>(table.columns.length).fill(undefined);
  for (let i = 0; i < columns.length; i++) placed[defined(columns[i], 'the column exists').offset] = image[i];
  return placed;
}
