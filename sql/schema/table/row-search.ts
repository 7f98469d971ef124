/** Finds the index by which a foreign key searches a table, and encodes the keys of such a search. */

import type { Key, KvPair } from '../../../base/index.ts';
import {
  type Datum,
  encodeHandleValues,
  type Handle,
  type IndexInfo,
  isOrderedIndex,
  type TableInfo,
  type TimeZone,
} from '../../../engine/index.ts';
import { tableCodec } from './table-codec.ts';

/** An index that starts with the searched columns. */
export interface RowSearchKey {
  readonly index: IndexInfo;
  /** It is the clustered key, so the pairs that a search finds are records. */
  readonly readsRecords: boolean;
  /** The columns are the whole clustered key, so `keyOf` returns a record key and not a prefix. */
  readonly isWholeRecordKey: boolean;
  /** `wanted` has a value for each searched column. */
  keyOf(wanted: readonly Datum[], zone: TimeZone): Key;
  handleOf(pair: KvPair): Handle;
}

/** Returns undefined if no index starts with the columns. */
export function rowSearchKey(table: TableInfo, offsets: readonly number[]): RowSearchKey | undefined {
  const codec = tableCodec(table);
  const indexes = table.indexes.filter(
    (candidate) => isOrderedIndex(candidate) && indexStartsWithColumns(candidate, offsets),
  );
  const index = indexes.find(({ state }) => state === 'public') ?? indexes[0];
  if (index === undefined) return undefined;
  const readsRecords = index.primary && (table.pkIsHandle || table.isCommonHandle);
  const isWholeRecordKey = readsRecords && index.columns.length === offsets.length;
  const positions = index.columns.slice(0, offsets.length).map((part) => offsets.indexOf(part.columnOffset));
  const entries = readsRecords ? undefined : codec.indexCodec(index);
  const keyOf = (wanted: readonly Datum[], zone: TimeZone): Key => {
    if (isWholeRecordKey) return codec.recordKey(codec.handle(sparseRow(table, offsets, wanted), 0n, zone));
    const inIndexOrder = positions.length === 1 ? wanted : positions.map((position) => wanted[position] ?? null);
    return (
      entries?.encodePrefix(inIndexOrder, zone) ??
      ((codec.recordPrefix + encodeHandleValues(table, inIndexOrder, zone)) as Key)
    );
  };
  const handleOf = ({ key, value }: KvPair): Handle => entries?.decodeHandle(key, value) ?? codec.handleOf(key);
  return { index, readsRecords, isWholeRecordKey, keyOf, handleOf };
}

/** Returns a row that has the wanted values at `offsets`, and NULL elsewhere. */
export function sparseRow(table: TableInfo, offsets: readonly number[], wanted: readonly Datum[]): Datum[] {
  const values: Datum[] = table.columns.map(() => null);
  for (let i = 0; i < offsets.length; i++) values[offsets[i]!] = wanted[i] ?? null;
  return values;
}

function indexStartsWithColumns(index: IndexInfo, offsets: readonly number[]): boolean {
  const leading = index.columns.slice(0, offsets.length);
  return leading.length === offsets.length && leading.every((part) => offsets.includes(part.columnOffset));
}
