/** Helpers for columnar tests: small tables, row changes, and reading the rows of a columnar replica. */

import assert from 'node:assert/strict';
import { composeTs, type Key, MemoryDisk, type Ts } from '../../../../base/index.ts';
import {
  type ColumnInfo,
  type Datum,
  encodeIntHandle,
  type FieldType,
  RowEncoder,
  recordKey,
  type TableInfo,
  UTC,
} from '../../../../engine/index.ts';
import { decodeChanges, encodeChanges } from '../../../../sql/columnar/storage/change-batch.ts';
import { valuesIn } from '../../../../sql/columnar/storage/column.ts';
import { ColumnTable } from '../../../../sql/columnar/storage/column-table.ts';
import { BLOCK_ROWS } from '../../../../sql/columnar/storage/limits.ts';
import type { TableStorage } from '../../../../sql/columnar/storage/saved-table.ts';
import { cacheBudget, DecodedChunkCache } from '../../../../sql/columnar/storage/segments/part-cache.ts';
import type { TableView } from '../../../../sql/columnar/storage/table-view.ts';
import { VALUE_CODEC } from '../../../../sql/columnar/worker/replica.ts';
import type { CommittedChange } from '../../../../tikv-lite/index.ts';

const TABLE_ID = 77 as TableInfo['id'];

export function tableOf(types: readonly FieldType[], origins: readonly (Datum | undefined)[] = []): TableInfo {
  const columns = types.map(
    (type, offset): ColumnInfo => ({
      id: (offset + 1) as ColumnInfo['id'],
      name: `c${offset}`,
      offset,
      type,
      default: { kind: 'none' },
      originDefault: origins[offset],
      autoIncrement: false,
      onUpdateNow: false,
      comment: '',
      invisible: false,
      state: 'public',
    }),
  );
  return {
    id: TABLE_ID,
    databaseId: 1 as TableInfo['databaseId'],
    name: 't',
    charset: 'utf8mb4',
    collation: 'utf8mb4_bin',
    comment: '',
    columns,
    indexes: [],
    foreignKeys: [],
    checks: [],
    pkIsHandle: false,
    isCommonHandle: false,
    autoIncrementStart: 1,
    nextColumnId: types.length + 1,
    nextIndexId: 1,
    createTime: 0,
    updateTs: '0',
    state: 'public',
    options: {},
  };
}

export const ts = (ms: number): Ts => composeTs(1_700_000_000_000 + ms, 0);

/** As the row store has it. */
export function encodedRow(table: TableInfo, row: readonly Datum[]): Uint8Array {
  return new RowEncoder(table.columns).encode(row, UTC);
}

export function keyOfRow(table: TableInfo, handle: number): Key {
  return recordKey(table.id, encodeIntHandle(handle)) as Key;
}

export function changeOf(
  table: TableInfo,
  handle: number,
  row: readonly Datum[] | undefined,
  commitTs: Ts,
): CommittedChange {
  const value = row && encodedRow(table, row);
  return { key: keyOfRow(table, handle), startTs: commitTs, commitTs, value, oldValue: undefined, order: undefined };
}

export function follow(copy: ColumnTable, changes: readonly CommittedChange[]): void {
  copy.bufferChanges(decodeChanges(encodeChanges(changes)));
}

export function rowsOf(view: TableView | undefined, table: TableInfo): Datum[][] {
  assert.ok(view !== undefined, 'the copy answers');
  const rows: Datum[][] = [];
  for (const block of view.blocks) {
    const places = block.rows ?? Int32Array.from({ length: block.length }, (_, place) => place);
    const columns = table.columns.map(({ id, originDefault }) => {
      const part = block.part(id);
      return part === undefined ? Array.from(places, () => originDefault ?? null) : valuesIn(part, places, 0, 0);
    });
    for (let i = 0; i < places.length; i++) {
      rows.push([block.handles(places[i]!), ...columns.map((values) => values[i]!)]);
    }
  }
  return rows.sort((one, other) => Number(one[0]) - Number(other[0]));
}

interface Sizes {
  readonly blockRows?: number;
  readonly cacheBytes?: number;
}

/** Returns a storage that leaves segments in memory. By default it caches nothing, so every read decodes. */
export function memoryStorage({ blockRows = BLOCK_ROWS, cacheBytes = 0 }: Sizes = {}): TableStorage {
  return {
    ...{ id: 1, isClosed: false, blockRows, partBytes: Number.POSITIVE_INFINITY },
    ...{ disk: new MemoryDisk(), cache: new DecodedChunkCache(cacheBudget(cacheBytes)), values: VALUE_CODEC },
    dictionaryLimit: () => Number.POSITIVE_INFINITY,
    addSegmentFile: () => undefined,
    releaseSegmentFile: () => undefined,
    markDamaged: assert.fail,
  };
}

export function replicaOf(table: TableInfo, baseTs: Ts, sizes?: Sizes): ColumnTable {
  return new ColumnTable(table, baseTs, memoryStorage(sizes));
}
