/** The collected statistics of a table, and their encoding in the KV store. */

import { assert } from '../../../base/index.ts';
import type { FieldType, TableInfo } from '../../../engine/index.ts';
import type { Distribution } from './distribution.ts';

export interface CollectedTable {
  /** The row count at collection time. */
  readonly rows: number;
  /** The average size of a record, including its key. */
  readonly rowBytes: number;
  readonly sampledRows: number;
  /** Since the epoch. */
  readonly atSeconds: number;
  /** By column id. */
  readonly columns: ReadonlyMap<number, ColumnStatistics>;
  /** By index id. */
  readonly indexes: ReadonlyMap<number, IndexStatistics>;
}

export interface ColumnStatistics {
  /** The key type at collection time. The statistics are ignored if the column's type has changed since. */
  readonly type: string;
  readonly distribution: Distribution;
  /**
   * The result of ANALYZE TABLE … UPDATE HISTOGRAM, in MySQL's JSON format. It is kept until it is updated or dropped.
   */
  readonly histogram?: string | undefined;
}

export interface IndexStatistics {
  /** Ids of its columns. */
  readonly columns: readonly number[];
  /** The distinct count of each prefix of the columns. NULL counts as a value. */
  readonly distinct: readonly number[];
  readonly entryBytes: number;
}

/** Returns a name that is equal for types whose keys are comparable. */
export function keyTypeOf(type: FieldType): string {
  const { class: typeClass, unsigned, collation, length, scale } = type;
  if (typeClass === 'string') return `string ${collation.name}${collation.root === undefined ? '' : ' by language'}`;
  if (typeClass === 'decimal') return `decimal ${length} ${scale}`;
  return unsigned ? `${typeClass} unsigned` : typeClass;
}

export function distributionOf(collected: CollectedTable, table: TableInfo, offset: number): Distribution | undefined {
  const column = table.columns[offset];
  const found = column === undefined ? undefined : collected.columns.get(column.id);
  return found?.type === (column && keyTypeOf(column.type)) ? found?.distribution : undefined;
}

export const FORMAT = 1;

interface StoredColumn {
  readonly id: number;
  readonly type: string;
  readonly distinct: number;
  readonly nulls: number;
  /** Keys are bytes; base64 keeps them short. */
  readonly frequent: readonly (readonly [key: string, share: number])[];
  readonly bounds: readonly string[];
  readonly spread: readonly number[];
  readonly histogram?: string | undefined;
}

interface StoredTable extends Omit<CollectedTable, 'columns' | 'indexes'> {
  readonly format: number;
  readonly columns: readonly StoredColumn[];
  readonly indexes: readonly (IndexStatistics & { readonly id: number })[];
}

export function encodeTableStatistics(table: CollectedTable): Uint8Array {
  const stored: StoredTable = {
    ...table,
    format: FORMAT,
    columns: [...table.columns].map(([id, { type, distribution, histogram }]) => ({
      id,
      type,
      distinct: distribution.distinct,
      nulls: distribution.nullShare,
      frequent: distribution.frequent.map(({ key, share }) => [keyToBase64(key), share]),
      bounds: distribution.bounds.map(keyToBase64),
      spread: distribution.spread,
      histogram,
    })),
    indexes: [...table.indexes].map(([id, index]) => ({ id, ...index })),
  };
  return Buffer.from(JSON.stringify(stored), 'utf8');
}

/** Returns undefined for a format written by a later version. */
export function decodeTableStatistics(value: Uint8Array): CollectedTable | undefined {
  const stored = JSON.parse(Buffer.from(value).toString('utf8')) as StoredTable;
  assert(typeof stored.format === 'number', 'statistics have a format');
  if (stored.format !== FORMAT) return undefined;
  const { rows, rowBytes, sampledRows, atSeconds } = stored;
  const columns = new Map(stored.columns.map((column) => [column.id, decodeColumn(column)]));
  const indexes = new Map(stored.indexes.map(({ id, ...index }) => [id, index]));
  return { rows, rowBytes, sampledRows, atSeconds, columns, indexes };
}

function decodeColumn(stored: StoredColumn): ColumnStatistics {
  const { type, distinct, nulls, spread, histogram } = stored;
  const frequent = stored.frequent.map(([key, share]) => ({ key: keyFromBase64(key), share }));
  const distribution = { distinct, nullShare: nulls, frequent, bounds: stored.bounds.map(keyFromBase64), spread };
  return { type, ...(histogram === undefined ? {} : { histogram }), distribution };
}

function keyToBase64(key: string): string {
  return Buffer.from(key, 'latin1').toString('base64');
}

function keyFromBase64(text: string): string {
  return Buffer.from(text, 'base64').toString('latin1');
}
