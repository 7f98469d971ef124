/**
 * Reads the keys of a database without any trace of its earlier contents, for a copy that is given to others. Besides
 * old MVCC versions, such traces are in discarded key ranges, in the dropped columns of rows, in former column defaults,
 * in statistics, and in the records of past and unfinished work.
 */

import {
  type Key,
  type KvPair,
  keyOf,
  prefixRange,
  SeededRandom,
  type TableId,
  type Ts,
  type YieldPoint,
} from '../../base/index.ts';
import {
  handleOfRecordKey,
  isRecordKey,
  partitionOfEntry,
  physicalIds,
  RowDecoder,
  RowEncoder,
  stableTableId,
  storedColumnIds,
  type TableInfo,
  tableIdOfKey,
  UTC,
} from '../../engine/index.ts';
import { withoutSecrets } from '../../parser/index.ts';
import { type Reader, rangeContains } from '../../tikv-lite/index.ts';
import { encodeCounter, encodeRecord, parseCounter } from '../metadata/json-records.ts';
import {
  discardedRanges,
  endedJobs,
  lastAccountsChangeKey,
  oldestVersionKey,
  parseSchemaKey,
  recycleBin,
  runningJobs,
  schemaDiffs,
  schemaTimeKey,
  schemaVersionKey,
  schemaVersionTimesRange,
  tableKey,
  tableRowCountKey,
  tableRowCountsRange,
  tableStatisticsKey,
  tableStatisticsRange,
  unfinishedTableCopiesRange,
} from '../metadata/meta-keys.ts';
import { pagesOf, scanAll } from '../metadata/range-scans.ts';
import { copiedRanges } from '../metadata/uncopied-ranges.ts';
import { BackedUpSchema, dataRanges } from './catalog/backed-up-schema.ts';
import { allTables } from './catalog/catalog-snapshot.ts';
import { encodeTable } from './catalog/meta-json.ts';
import { collectTableStatistics } from './statistics/collect-table.ts';
import { decodeTableStatistics, encodeTableStatistics, keyTypeOf } from './statistics/collected-table.ts';
import { requestedBuckets } from './statistics/histogram.ts';
import { AUTO_ANALYZE_SAMPLE_ROWS } from './statistics/statistics-manager.ts';
import type { TableRowCount } from './statistics/table-count.ts';
import { summaryOf } from './statistics/table-summary.ts';

const METADATA = prefixRange(keyOf('m'));
/** These records describe past or unfinished work, and may quote its statements, rows or errors. */
const WORK_RECORDS = [
  'backup',
  'binlog:notes',
  'binlog:order',
  'hidden-table',
  'replica:report',
  'replica:xa',
  'ttl',
  'xa',
];
const OMITTED_METADATA = [
  endedJobs,
  recycleBin,
  schemaDiffs,
  schemaVersionTimesRange,
  discardedRanges,
  runningJobs,
  unfinishedTableCopiesRange,
  tableRowCountsRange,
  tableStatisticsRange,
  prefixRange(lastAccountsChangeKey),
  ...WORK_RECORDS.map((name) => prefixRange(keyOf(`mshoal:${name}:`))),
];

interface Source {
  readonly reader: Reader;
  /** The timestamp of `reader`. */
  readonly ts: Ts;
  readonly yieldPoint: YieldPoint;
}

function isCopiedUnchanged(key: Key): boolean {
  const isRewritten = key === oldestVersionKey || parseSchemaKey(key)?.kind === 'table';
  return !isRewritten && !OMITTED_METADATA.some((range) => rangeContains(range, key));
}

/** Yields the pairs in pages, in no particular order. Unfinished schema changes are rolled back in them. */
export async function* currentContents(source: Source): AsyncGenerator<readonly KvPair[]> {
  const metadata = (await Promise.all(copiedRanges(METADATA).map((range) => scanAll(source.reader, range)))).flat();
  const schema = new BackedUpSchema(metadata);
  const version = parseCounter(schema.get(schemaVersionKey));
  yield metadata.filter(({ key }) => isCopiedUnchanged(key));
  // The schema history starts again with the current version.
  yield [
    { key: oldestVersionKey, value: encodeCounter(version) },
    { key: schemaTimeKey(Number(version)), value: encodeCounter(source.ts) },
  ];
  for (const table of allTables(schema.databases)) {
    const rows = new CurrentRows(table);
    const partitions = new Set(physicalIds(table));
    const isLive = ({ key, value }: KvPair): boolean =>
      partitions.has(tableIdOfKey(key) as TableId) || partitions.has(partitionOfEntry(value) as TableId);
    for (const range of dataRanges(table)) {
      for await (const page of pagesOf(source.reader.scan(range, {}))) {
        yield page.filter(isLive).map((pair) => (isRecordKey(pair.key) ? rows.add(pair) : pair));
        await source.yieldPoint();
      }
    }
    yield [{ key: tableKey(table.databaseId, table.id), value: encodeTable(rows.definition()) }];
    if (table.view === undefined) yield await currentStatistics(table, rows.count, source);
  }
}

/** Removes dropped columns from the rows of one table, and finds the origin defaults that no row needs any more. */
class CurrentRows {
  count = 0;
  readonly #table: TableInfo;
  readonly #columnIds: ReadonlySet<number>;
  readonly #unusedDefaults: Set<number>;
  /** The codec of the last rewritten row, which usually has the same columns as the next. */
  #codec: { readonly layout: string; readonly decoder: RowDecoder; readonly encoder: RowEncoder } | undefined;

  constructor(table: TableInfo) {
    this.#table = table;
    this.#columnIds = new Set(table.columns.map(({ id }) => id));
    this.#unusedDefaults = new Set(table.columns.filter((it) => it.originDefault !== undefined).map(({ id }) => id));
  }

  add({ key, value }: KvPair): KvPair {
    this.count++;
    const ids = storedColumnIds(value);
    for (const id of this.#unusedDefaults) if (!ids.includes(id)) this.#unusedDefaults.delete(id);
    if (ids.every((id) => this.#columnIds.has(id))) return { key, value };
    const layout = ids.sort((a, b) => a - b).join();
    if (this.#codec?.layout !== layout) {
      const columns = this.#table.columns.filter(({ id }) => ids.includes(id));
      this.#codec = { layout, decoder: new RowDecoder(this.#table, columns), encoder: new RowEncoder(columns) };
    }
    const { decoder, encoder } = this.#codec;
    return { key, value: encoder.encode(decoder.decode(handleOfRecordKey(key), value, UTC), UTC) };
  }

  /** Call this after all rows were added. */
  definition(): TableInfo {
    const columns = this.#table.columns.map((column) =>
      this.#unusedDefaults.has(column.id) ? { ...column, originDefault: undefined } : column,
    );
    const { options } = this.#table;
    const connection = options['connection'];
    return {
      ...this.#table,
      columns,
      ...(connection && { options: { ...options, connection: withoutSecrets(connection) } }),
    };
  }
}

/** Statistics contain sampled values, so a table that has any is analyzed again, with the same histograms. */
async function currentStatistics(table: TableInfo, rows: number, { reader, yieldPoint }: Source): Promise<KvPair[]> {
  const identity = stableTableId(table);
  const countPair = (fields: Pick<TableRowCount, 'changed' | 'collected' | 'summary'>): KvPair => ({
    key: tableRowCountKey(table.id),
    value: encodeRecord<TableRowCount>({ table: table.id, identity, rows, ...fields }),
  });
  const stored = await reader.get(tableStatisticsKey(identity));
  const before = stored && decodeTableStatistics(stored);
  if (before === undefined) return [countPair({ changed: rows, collected: 0 })];
  const histograms = new Map<number, number>();
  for (const { id, type } of table.columns) {
    const column = before.columns.get(id);
    if (column?.histogram !== undefined && column.type === keyTypeOf(type))
      histograms.set(id, requestedBuckets(column.histogram));
  }
  const sampled = await collectTableStatistics(table, {
    reader,
    random: new SeededRandom(identity),
    nowMicros: before.atSeconds * 1_000_000,
    wantedRows: Math.max(before.sampledRows, AUTO_ANALYZE_SAMPLE_ROWS),
    expectedRows: rows,
    histograms,
    yieldPoint,
  });
  const statistics = { ...sampled, rows };
  return [
    countPair({ changed: 0, collected: statistics.atSeconds, summary: summaryOf(statistics) }),
    { key: tableStatisticsKey(identity), value: encodeTableStatistics(statistics) },
  ];
}
