/** Collects statistics on a table of generated rows, without a store. */

import {
  type DatabaseId,
  defined,
  type IndexId,
  type Key,
  type KvPair,
  SeededRandom,
  type TableId,
} from '../../../base/index.ts';
import {
  type Datum,
  type FieldType,
  findTimeZone,
  type IndexInfo,
  plainColumn,
  type TableInfo,
  tableWithDefaults,
} from '../../../engine/index.ts';
import { collectTableStatistics } from '../../../sql/schema/statistics/collect-table.ts';
import type { CollectedTable } from '../../../sql/schema/statistics/collected-table.ts';
import { tableCodec } from '../../../sql/schema/table/table-codec.ts';
import type { Reader } from '../../../tikv-lite/index.ts';

const UTC = defined(findTimeZone('UTC'), 'UTC is a time zone');

export interface SampledTable {
  readonly table: TableInfo;
  readonly collected: CollectedTable;
  /** Records that were read. */
  readonly readRows: number;
}

export interface Looking {
  readonly wantedRows: number;
  readonly expectedRows?: number;
  readonly seed?: number;
}

/** `row(i)` is row i; its first column is the primary key, whose values are distinct. */
export async function collectRows(
  types: readonly FieldType[],
  count: number,
  row: (i: number) => readonly Datum[],
  indexes: readonly (readonly number[])[] = [],
  looking: Looking = { wantedRows: 30_000 },
): Promise<SampledTable> {
  const table = tableOf(types, indexes);
  const codec = tableCodec(table);
  const pairs: KvPair[] = [];
  for (let i = 0; i < count; i++) {
    const values = row(i);
    const key = codec.recordKey(codec.handle(values, 0n, UTC));
    pairs.push({ key, value: codec.encodeRow(values, UTC) });
  }
  pairs.sort((left, right) => (left.key < right.key ? -1 : 1));
  let readRows = 0;
  const collected = await collectTableStatistics(table, {
    reader: readerOver(pairs, (rows) => {
      readRows += rows;
    }),
    random: new SeededRandom(looking.seed ?? 7),
    nowMicros: 1_000_000,
    ...looking,
    yieldPoint: () => Promise.resolve(),
  });
  return { table, collected, readRows };
}

function tableOf(types: readonly FieldType[], indexes: readonly (readonly number[])[]): TableInfo {
  const isInt = types[0]?.class === 'int';
  const columns = types.map((type, i) => plainColumn(i, `c${i}`, i === 0 ? { ...type, nullable: false } : type));
  const id = 1 as TableId;
  const base = tableWithDefaults({
    id,
    databaseId: 1 as DatabaseId,
    name: 't',
    charset: 'utf8mb4',
    collation: 'utf8mb4_0900_ai_ci',
    columns,
  });
  return {
    ...base,
    pkIsHandle: isInt,
    isCommonHandle: !isInt,
    indexes: [[0], ...indexes].map((offsets, i) => indexOver(offsets, i)),
  };
}

function indexOver(offsets: readonly number[], i: number): IndexInfo {
  return {
    id: (i + 1) as IndexId,
    name: i === 0 ? 'PRIMARY' : `i${i}`,
    columns: offsets.map((columnOffset) => ({ columnOffset, prefixLength: -1, descending: false })),
    unique: i === 0,
    primary: i === 0,
    invisible: false,
    kind: 'btree',
    comment: '',
    state: 'public',
  };
}

/** Returns a reader that serves scans from pairs in key order. */
function readerOver(pairs: readonly KvPair[], read: (rows: number) => void): Reader {
  const firstFrom = (key: Key): number => {
    let low = 0;
    let high = pairs.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((pairs[middle] as KvPair).key < key) low = middle + 1;
      else high = middle;
    }
    return low;
  };
  return {
    get: () => undefined,
    batchGet: () => new Map(),
    scan: ({ start, end }, { reverse }) => {
      let from = firstFrom(start);
      let to = end === undefined ? pairs.length : firstFrom(end);
      return {
        next: (max) => {
          const page =
            reverse === true
              ? pairs.slice(Math.max(from, to - max), to).reverse()
              : pairs.slice(from, Math.min(to, from + max));
          if (reverse === true) to -= page.length;
          else from += page.length;
          read(page.length);
          return page;
        },
        close: () => undefined,
      };
    },
  };
}
