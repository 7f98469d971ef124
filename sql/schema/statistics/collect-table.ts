/**
 * Collects the statistics of one table. It samples the records and then processes one column or index at a time, so
 * that only its values are in memory.
 */

import { cooperativeSort, defined, type KvPair } from '../../../base/index.ts';
import {
  type ColumnInfo,
  type Datum,
  type FieldType,
  type IndexInfo,
  isOrderedIndex,
  type TableInfo,
  UTC,
} from '../../../engine/index.ts';
import { type TableCodec, tableCodec } from '../table/table-codec.ts';
import { recordsInKeyOrder } from '../table/table-scan.ts';
import { buildDistribution, type ColumnSample } from './build-distribution.ts';
import { type CollectedTable, type ColumnStatistics, type IndexStatistics, keyTypeOf } from './collected-table.ts';
import { estimateDistinct, ValueCounter } from './distinct-values.ts';
import { type CountedValue, histogramDocument } from './histogram.ts';
import { type RowSample, type SamplingOptions, sampleRows } from './row-sample.ts';
import { supportsValueKeys, valueKey } from './value-keys.ts';

export interface CollectOptions extends Omit<SamplingOptions, 'range' | 'hasNumbers' | 'mayBeLarge'> {
  /** Since the epoch. */
  readonly nowMicros: number;
  /** The bucket counts of the requested histograms, by column id. */
  readonly histograms?: ReadonlyMap<number, number> | undefined;
}

/** The sampled rows, with what is needed to process them. */
interface TableSample extends RowSample, Pick<CollectOptions, 'yieldPoint' | 'nowMicros'> {
  readonly codec: TableCodec;
  /** The fraction of the table's rows that the sample contains. */
  readonly fraction: number;
}

/** Only this many leading columns get statistics. */
const MAX_COLUMNS = 256;
/** A column whose declared length exceeds this (MEDIUMTEXT and above) may hold large values. */
const LARGE_VALUE_BYTES = 1 << 20;
/** The number of entries from which an index's average entry size is computed. */
const INDEX_ENTRY_SAMPLE_SIZE = 200;

export async function collectTableStatistics(table: TableInfo, options: CollectOptions): Promise<CollectedTable> {
  const sampled = await sampleRows({
    ...options,
    ...recordsInKeyOrder(options.reader, table),
    hasNumbers: !table.isCommonHandle && table.partitioning === undefined,
    mayBeLarge: table.columns.some(({ type }) => type.class === 'json' || type.length > LARGE_VALUE_BYTES),
  });
  const { rows, rowBytes, sampledRows, isWhole } = sampled;
  const fraction = isWhole ? 1 : sampledRows / rows;
  const sample: TableSample = { ...options, ...sampled, codec: tableCodec(table), fraction };
  const columns = new Map<number, ColumnStatistics>();
  for (const column of table.columns.slice(0, MAX_COLUMNS)) {
    if (column.state !== 'public' || !supportsValueKeys(column.type)) continue;
    const distribution = await buildDistribution(await countValues(sample, [column.offset]), options.yieldPoint);
    const buckets = options.histograms?.get(column.id);
    const histogram = buckets === undefined ? {} : { histogram: await histogramOf(sample, column, buckets) };
    columns.set(column.id, { type: keyTypeOf(column.type), distribution, ...histogram });
  }
  const indexes = new Map<number, IndexStatistics>();
  for (const index of table.indexes) {
    if (index.state !== 'public' || !isOrderedIndex(index)) continue;
    indexes.set(index.id, await indexStatistics(sample, index, columns));
  }
  return { rows, rowBytes, sampledRows, atSeconds: Math.floor(options.nowMicros / 1_000_000), columns, indexes };
}

/** The values exclude NULL for a single column. For several columns, NULL counts as a value. */
async function countValues(sample: TableSample, offsets: readonly number[]): Promise<ColumnSample> {
  const { codec, pages, yieldPoint, sampledRows, fraction } = sample;
  const { columns } = codec.table;
  const types = offsets.map((offset) => defined(columns[offset], 'an offset of the table').type);
  // TIMESTAMP values are compared as they are stored, in UTC.
  const decoder = codec.decoder(offsets);
  const values = new ValueCounter();
  let nulls = 0;
  for (const [number, page] of pages.entries()) {
    for (const { key, value } of page) {
      const row = decoder.decode(codec.handleOf(key), value, UTC);
      if (offsets.length === 1 && row[0] === null) nulls++;
      else values.add(compositeValueKey(row, types), number);
    }
    await yieldPoint();
  }
  return { values, nulls, rows: sampledRows, fraction };
}

async function histogramOf(sample: TableSample, { offset, type }: ColumnInfo, buckets: number): Promise<string> {
  const { codec, yieldPoint, nowMicros, sampledRows, fraction } = sample;
  const decoder = codec.decoder([offset]);
  const counted = new Map<string, { value: Datum; rows: number }>();
  let nulls = 0;
  for (const page of sample.pages) {
    for (const { key, value } of page) {
      const datum = decoder.decode(codec.handleOf(key), value, UTC)[0] ?? null;
      const place = datum === null ? undefined : valueKey(datum, type);
      const known = place === undefined ? undefined : counted.get(place);
      if (place === undefined) nulls++;
      else if (known === undefined) counted.set(place, { value: datum, rows: 1 });
      else known.rows++;
    }
    await yieldPoint();
  }
  const keys = await cooperativeSort(counted.keys(), yieldPoint);
  const values = keys.map((key) => counted.get(key) as CountedValue);
  return histogramDocument(type, { values, nulls, rows: sampledRows, fraction }, buckets, nowMicros);
}

function compositeValueKey(row: readonly Datum[], types: readonly FieldType[]): string {
  let key = '';
  for (let i = 0; i < row.length; i++) {
    const value = row[i] as Datum;
    key += value === null ? '\0' : valueKey(value, types[i] as (typeof types)[number]);
  }
  return key;
}

async function indexStatistics(
  sample: TableSample,
  index: IndexInfo,
  columns: ReadonlyMap<number, ColumnStatistics>,
): Promise<IndexStatistics> {
  const { codec, fraction } = sample;
  const offsets = index.columns.map(({ columnOffset }) => columnOffset);
  const ids = offsets.map((offset) => defined(codec.table.columns[offset], 'an offset of the table').id);
  const distinct: number[] = [];
  for (let length = 1; length <= offsets.length; length++) {
    const isKey = (index.unique || index.primary) && length === offsets.length;
    const single = length === 1 ? columns.get(ids[0] as number)?.distribution : undefined;
    if (isKey && offsets.every((offset) => codec.table.columns[offset]?.type.nullable === false)) {
      distinct.push(sample.rows);
    } else if (single !== undefined) {
      distinct.push(single.distinct + (single.nullShare > 0 ? 1 : 0));
    } else {
      const { values } = await countValues(sample, offsets.slice(0, length));
      distinct.push(Math.round(estimateDistinct(values.counts, fraction)));
    }
  }
  return { columns: ids, distinct, entryBytes: averageIndexEntryBytes(sample, index) };
}

function averageIndexEntryBytes({ codec, pages }: TableSample, index: IndexInfo): number {
  const own = codec.indexes.find((candidate) => candidate.index.id === index.id);
  const rows = evenlySpacedRows(pages, INDEX_ENTRY_SAMPLE_SIZE);
  if (own === undefined || rows.length === 0) return 0;
  const decoder = codec.rowDecoder();
  let bytes = 0;
  for (const { key, value } of rows) {
    const handle = codec.handleOf(key);
    const entry = own.encode(decoder.decode(handle, value, UTC), handle, UTC);
    bytes += entry.key.length + entry.value.length;
  }
  return bytes / rows.length;
}

/** Picks about `wanted` rows, spread evenly over the pages. */
function evenlySpacedRows(pages: readonly (readonly KvPair[])[], wanted: number): readonly KvPair[] {
  const perPage = Math.max(1, Math.ceil(wanted / Math.max(1, pages.length)));
  const step = Math.max(1, Math.floor(pages.length / wanted));
  return pages.filter((_, i) => i % step === 0).flatMap((page) => page.slice(0, perPage));
}
