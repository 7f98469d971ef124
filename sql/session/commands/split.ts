/**
 * SPLIT TABLE t [INDEX i] BETWEEN (low) AND (high) REGIONS n | BY (…), (…). It pre-splits the table's regions at the
 * given keys and scatters them across the stores.
 */

import type { Key } from '../../../base/index.ts';
import {
  columnAssigner,
  type Datum,
  encodeIntHandle,
  type FieldType,
  fieldTypes,
  type IndexInfo,
  indexRange,
  sqlErrors,
  type TableInfo,
} from '../../../engine/index.ts';
import type { Expression, SplitStatement } from '../../../parser/index.ts';
import { tableCodec } from '../../schema/table/table-codec.ts';
import type { Session, SessionWith } from '../state/session.ts';
import { StatementEvaluation } from '../state/statement-evaluation.ts';
import type { CommandResult } from './command.ts';
import { withClusterView } from './placement.ts';
import { resultColumn } from './rows.ts';
import { indexOf, tableOf } from './show/show-regions.ts';

const MAX_REGIONS = 1000;
/** The minimum number of integer keys per region. */
const MIN_SPLIT_KEY_STEP = 1000n;
const SPLIT_RESULT_COLUMNS = [
  resultColumn('TOTAL_SPLIT_REGION', fieldTypes.bigint()),
  resultColumn('SCATTER_FINISH_RATIO', fieldTypes.double()),
];

/** Throws error 8212 for an invalid range, and any error from evaluating the values. */
export async function runSplit(
  session: SessionWith<'cluster'>,
  statement: SplitStatement,
  source: Buffer,
): Promise<CommandResult> {
  if (statement.partitions.length > 0) throw sqlErrors.notSupportedYet('PARTITION');
  const table = tableOf(session, statement.table);
  if (table.partitioning !== undefined) throw sqlErrors.notSupportedYet('SPLIT of a table with partitions');
  const index = statement.index === undefined ? undefined : indexOf(table, statement.index.name);
  const target = targetOf(session, table, index);
  const keys = await splitKeysOf(session, statement, target, source);
  const unique = [...new Set(keys)].sort();
  const { newRegions, regionIds } = await withClusterView(session, (cluster) => cluster.split(unique));
  await withClusterView(session, (cluster) => cluster.scatter(regionIds));
  return {
    columns: SPLIT_RESULT_COLUMNS,
    rows: [[newRegions, regionIds.length === 0 ? 0 : regionIds.length / unique.length]],
  };
}

/** The table or index to split, with the encoding of values to its keys. */
interface SplitTarget {
  readonly name: string;
  readonly columns: readonly { readonly name: string; readonly type: FieldType }[];
  /** The keys are integers, so the range is divided arithmetically. */
  readonly isInteger: boolean;
  /** Boundaries at which regions are always split, regardless of the values. */
  readonly edges: readonly Key[];
  keyOf(values: readonly Datum[]): Key;
}

function targetOf(session: Session, table: TableInfo, index: IndexInfo | undefined): SplitTarget {
  const codec = tableCodec(table);
  const zone = session.state.timeZone;
  const columnsOf = ({ columns }: IndexInfo) =>
    columns.flatMap(({ columnOffset }) => table.columns[columnOffset] ?? []).map(({ name, type }) => ({ name, type }));
  const primary = table.indexes.find((one) => one.primary);
  const isClustered = index?.primary === true && (table.pkIsHandle || table.isCommonHandle);
  if (index !== undefined && !isClustered) {
    const indexCodec = codec.indexCodec(index);
    const { start, end } = indexRange(table.id, index.id);
    return {
      name: `Split index \`${index.name}\``,
      columns: columnsOf(index),
      isInteger: false,
      edges: end === undefined ? [start] : [start, end],
      keyOf: (values) => indexCodec.encodePrefix(values, zone),
    };
  }
  const name = `Split table \`${table.name}\``;
  const edges = codec.indexes.length > 0 ? [codec.recordPrefix] : [];
  if (table.isCommonHandle && primary !== undefined) {
    const clustered = codec.indexCodec(primary);
    const prefixLength = clustered.prefix.length;
    return {
      name,
      columns: columnsOf(primary),
      isInteger: false,
      edges,
      keyOf: (values) => codec.recordKey(clustered.encodePrefix(values, zone).slice(prefixLength)),
    };
  }
  const column = codec.handleOffset < 0 ? undefined : table.columns[codec.handleOffset];
  return {
    name,
    columns: [{ name: column?.name ?? '_tidb_rowid', type: column?.type ?? fieldTypes.bigint() }],
    isInteger: true,
    edges,
    keyOf: ([value]) => codec.recordKey(encodeIntHandle(value as number | bigint)),
  };
}

async function splitKeysOf(
  session: Session,
  { by }: SplitStatement,
  target: SplitTarget,
  source: Buffer,
): Promise<Key[]> {
  if (by.kind === 'values') {
    const keys: Key[] = [...target.edges];
    for (const row of by.rows) keys.push(target.keyOf(await evaluateSplitValues(session, target, row, source)));
    return keys;
  }
  const count = Number(by.regions);
  if (count > MAX_REGIONS)
    throw sqlErrors.invalidSplitRegionRanges(`${target.name} region num exceeded the limit ${MAX_REGIONS}`);
  if (count < 1) throw sqlErrors.invalidSplitRegionRanges(`${target.name} region num should be greater than 0`);
  const low = await evaluateSplitValues(session, target, by.low, source);
  const high = await evaluateSplitValues(session, target, by.high, source);
  const [lowKey, highKey] = [target.keyOf(low), target.keyOf(high)];
  if (lowKey >= highKey) {
    const text = (values: readonly Datum[]): string => values.map(String).join(',');
    throw sqlErrors.invalidSplitRegionRanges(
      `${target.name} region lower value (${text(low)}) should less than the upper value (${text(high)})`,
    );
  }
  if (target.isInteger) return [...target.edges, ...integerKeys(target, low[0] ?? 0, high[0] ?? 0, count)];
  return [...target.edges, ...keysBetween(lowKey, highKey, count)];
}

async function evaluateSplitValues(
  session: Session,
  target: SplitTarget,
  row: readonly Expression[],
  source: Buffer,
): Promise<readonly Datum[]> {
  if (row.length === 0 || row.length > target.columns.length) {
    throw sqlErrors.invalidSplitRegionRanges(`${target.name} region value count should be ${target.columns.length}`);
  }
  const context = new StatementEvaluation(session, [], 'other', false, 0);
  const values: Datum[] = [];
  for (const [at, expression] of row.entries()) {
    const { value, type } = await session.statements.evaluate(source.subarray(expression.start, expression.end));
    const column = target.columns[at];
    if (column !== undefined) values.push(columnAssigner(type, column)(context, value, 1));
  }
  return values;
}

/** Divides the range into `count` equal parts, and returns the first key of each part except the first. */
function integerKeys(target: SplitTarget, low: Datum, high: Datum, count: number): Key[] {
  const first = BigInt(low as number | bigint);
  const step = (BigInt(high as number | bigint) - first) / BigInt(count);
  if (step < MIN_SPLIT_KEY_STEP) {
    throw sqlErrors.invalidSplitRegionRanges(
      `the region size is too small, expected at least ${MIN_SPLIT_KEY_STEP}, but got ${step}`,
    );
  }
  return Array.from({ length: count - 1 }, (_, at) => target.keyOf([first + step * BigInt(at + 1)]));
}

/**
 * Returns `low` and evenly spaced keys after it. The spacing is computed on the eight bytes after the common prefix of
 * both ends.
 */
function keysBetween(low: Key, high: Key, count: number): Key[] {
  let common = 0;
  while (common < low.length && low[common] === high[common]) common++;
  const bytesAt = (key: Key): bigint => Buffer.from(key.slice(common).padEnd(8, '\0'), 'latin1').readBigUInt64BE();
  const first = bytesAt(low);
  const step = (bytesAt(high) - first) / BigInt(count);
  const prefix = low.slice(0, common);
  return Array.from({ length: count }, (_, at) => {
    if (at === 0) return low;
    const bytes = Buffer.alloc(8);
    bytes.writeBigUInt64BE(first + step * BigInt(at));
    return (prefix + bytes.toString('latin1')) as Key;
  });
}
