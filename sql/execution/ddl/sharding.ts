/**
 * Validates and applies TiDB's AUTO_RANDOM, AUTO_RANDOM_BASE, SHARD_ROW_ID_BITS and PRE_SPLIT_REGIONS.
 *
 * Earlier versions accepted these clauses in any form and ignored them. A clause that TiDB refuses is therefore ignored
 * with a warning if it is replayed, or if it only concerns the placement of rows.
 */

import { type ColumnInfo, sqlErrors, type TableInfo } from '../../../engine/index.ts';
import type * as ddl from '../../../parser/index.ts';
import { columnLayout, largestCounter, type ShardLayout } from '../../coordination/ids/sharded-ids.ts';
import { findById } from '../../schema/find-named.ts';
import { refuseUnlessReplayed, warnOfIgnored } from '../../statement/compatibility.ts';
import { columnNamesIn } from './column-dependents.ts';
import { type DdlContext, reportAsWarning } from './ddl-context.ts';

const MAX_SHARD_BITS = 15;
const MIN_AUTO_RANDOM_RANGE_BITS = 32;
const MAX_AUTO_RANDOM_RANGE_BITS = 64;
const MIN_AUTO_RANDOM_COUNTER_BITS = 27;

/** Applies the clauses of CREATE TABLE. The columns of `table` have AUTO_RANDOM as they declare it. */
export function withSharding(context: DdlContext, table: TableInfo, options: readonly ddl.TableOption[]): TableInfo {
  const checked = withCheckedAutoRandom(context, table, (column) => autoRandomProblem(table, column));
  const layout = autoRandomLayout(checked);
  if (layout !== undefined) {
    const note = sqlErrors.unknownError(`Available implicit allocation times: ${largestCounter(layout)}`);
    reportAsWarning(context.statement, note, 'Note');
  }
  const autoIncrementStart = Number(requestedAutoRandomBase(context, layout, options) ?? 0n);
  return withShardOptions(context, layout === undefined ? checked : { ...checked, autoIncrementStart }, options);
}

/** Applies the clauses of ALTER TABLE, and raises the counter to AUTO_RANDOM_BASE. Throws error 8216. */
export async function withAlteredSharding(
  context: DdlContext,
  before: TableInfo,
  after: TableInfo,
  actions: readonly ddl.AlterTableAction[],
): Promise<TableInfo> {
  const options = actions.flatMap((action) => (action.kind === 'options' ? action.options : []));
  const { ids } = context.catalog;
  const next = autoRandomLayout(after) === undefined ? 0n : await ids.peek(before);
  const checked = withCheckedAutoRandom(context, after, (column) => {
    const old = findById(before.columns, column.id);
    const refusal = autoRandomProblem(after, column) ?? autoRandomChangeProblem(old, column, next);
    if (refusal !== undefined && old?.autoRandom !== undefined) throw sqlErrors.invalidAutoRandom(refusal);
    return refusal;
  });
  const base = requestedAutoRandomBase(context, autoRandomLayout(checked), options);
  if (base !== undefined) {
    if (base < next)
      warnOfIgnored(context.statement, { what: 'AUTO_RANDOM_BASE', instead: `the counter stays at ${next}` });
    else await ids.advancePast(before, base - 1n);
  }
  return withShardOptions(context, checked, options);
}

function autoRandomLayout({ columns }: TableInfo): ShardLayout | undefined {
  return columns.map(columnLayout).find((layout) => layout !== undefined);
}

/** Removes AUTO_RANDOM from the columns for which `refusal` gives a reason. */
function withCheckedAutoRandom(
  { statement }: DdlContext,
  table: TableInfo,
  refusal: (column: ColumnInfo) => string | undefined,
): TableInfo {
  if (autoRandomLayout(table) === undefined) return table;
  const columns = table.columns.map((column) => {
    const reason = column.autoRandom && refusal(column);
    if (reason === undefined) return column;
    const instead = `no values are generated, because ${reason}`;
    refuseUnlessReplayed(statement, { what: 'AUTO_RANDOM', instead, refusal: sqlErrors.invalidAutoRandom(reason) });
    const { autoRandom: _, ...plain } = column;
    return plain;
  });
  return { ...table, columns };
}

/** Returns why the column cannot have AUTO_RANDOM, or undefined if it can. */
function autoRandomProblem(table: TableInfo, column: ColumnInfo): string | undefined {
  const { name, type, autoRandom: { shardBits = 0, rangeBits = 0 } = {} } = column;
  if (type.name !== 'bigint') return `column '${name}' is not a BIGINT`;
  if (table.indexes.find(({ primary }) => primary)?.columns[0]?.columnOffset !== column.offset)
    return `column '${name}' is not the first column of the primary key`;
  if (table.columns.some(({ autoIncrement }) => autoIncrement)) return 'the table has an AUTO_INCREMENT column';
  if (column.default.kind !== 'none' || column.generated !== undefined)
    return `column '${name}' has a default value or is generated`;
  if (isUsedByExpression(table, column)) return `a generated column, default or check refers to column '${name}'`;
  if (shardBits < 1 || shardBits > MAX_SHARD_BITS) return `the shard bits must be between 1 and ${MAX_SHARD_BITS}`;
  if (rangeBits < MIN_AUTO_RANDOM_RANGE_BITS || rangeBits > MAX_AUTO_RANDOM_RANGE_BITS)
    return `the range bits must be between ${MIN_AUTO_RANDOM_RANGE_BITS} and ${MAX_AUTO_RANDOM_RANGE_BITS}`;
  if ((columnLayout(column)?.counterBits ?? 0) < MIN_AUTO_RANDOM_COUNTER_BITS)
    return `the shard bits and range bits leave fewer than ${MIN_AUTO_RANDOM_COUNTER_BITS} bits for the counter`;
  return undefined;
}

/** These expressions are evaluated before a row gets its id. */
function isUsedByExpression({ columns, checks }: TableInfo, { name }: ColumnInfo): boolean {
  const texts = [
    ...checks.map(({ text }) => text),
    ...columns.flatMap(({ generated }) => generated?.text ?? []),
    ...columns.flatMap((column) => (column.default.kind === 'expression' ? [column.default.text] : [])),
  ];
  return texts.some((text) => columnNamesIn(text).has(name.toLowerCase()));
}

/** Returns why the new layout could generate an id that exists, or undefined. `next` is the counter's next value. */
function autoRandomChangeProblem(old: ColumnInfo | undefined, column: ColumnInfo, next: bigint): string | undefined {
  const [from, to] = [old && columnLayout(old), columnLayout(column) as ShardLayout];
  if (from === undefined && old?.autoIncrement !== true) return 'only an AUTO_INCREMENT column can be converted';
  if (from !== undefined) {
    if (to.shardBits < from.shardBits) return 'the shard bits cannot be decreased';
    if (to.shardBits + to.counterBits !== from.shardBits + from.counterBits)
      return 'the range bits and the sign cannot be changed';
    if (to.shardBits === from.shardBits) return undefined;
  }
  return next > largestCounter(to) ? `the next value, ${next}, does not fit in ${to.counterBits} bits` : undefined;
}

function numberOption(options: readonly ddl.TableOption[], name: string): bigint | undefined {
  const option = options.findLast((each) => each.kind === 'other' && each.name === name);
  const text = option?.kind === 'other' ? String(option.value) : '';
  return /^\d+$/.test(text) ? BigInt(text) : undefined;
}

/** Returns the value of AUTO_RANDOM_BASE if it is given and valid. */
function requestedAutoRandomBase(
  { statement }: DdlContext,
  layout: ShardLayout | undefined,
  options: readonly ddl.TableOption[],
): bigint | undefined {
  const base = numberOption(options, 'auto_random_base');
  if (base === undefined || (layout !== undefined && base <= largestCounter(layout))) return base;
  const what = 'AUTO_RANDOM_BASE';
  if (layout === undefined) warnOfIgnored(statement, { what, instead: 'the table has no AUTO_RANDOM column' });
  else {
    const instead = `the largest base is ${largestCounter(layout)}`;
    refuseUnlessReplayed(statement, { what, instead, refusal: sqlErrors.invalidAutoRandom(instead) });
  }
  return undefined;
}

/** Sets SHARD_ROW_ID_BITS and PRE_SPLIT_REGIONS. As in TiDB, values that are too large are lowered to the limit. */
function withShardOptions(context: DdlContext, table: TableInfo, options: readonly ddl.TableOption[]): TableInfo {
  const { shardRowIdBits: oldBits, preSplitRegions: oldSplit, ...plain } = table;
  const [givenBits, givenSplit] = ['shard_row_id_bits', 'pre_split_regions'].map((name) => numberOption(options, name));
  const ignore = (what: string, instead: string): void => warnOfIgnored(context.statement, { what, instead });
  const hasRowIds = !table.pkIsHandle && !table.isCommonHandle;
  const rowIdBits = hasRowIds ? Math.min(Number(givenBits ?? oldBits ?? 0), MAX_SHARD_BITS) : 0;
  if (!hasRowIds && Number(givenBits) > 0) ignore('SHARD_ROW_ID_BITS', 'a table with a primary key has no row ids');
  const shardBits = autoRandomLayout(table)?.shardBits ?? rowIdBits;
  const splitBits = Math.min(Number(givenSplit ?? oldSplit ?? 0), shardBits);
  if (shardBits === 0 && Number(givenSplit) > 0)
    ignore('PRE_SPLIT_REGIONS', 'it requires AUTO_RANDOM or SHARD_ROW_ID_BITS');
  return {
    ...plain,
    ...(rowIdBits === 0 ? {} : { shardRowIdBits: rowIdBits }),
    ...(splitBits === 0 ? {} : { preSplitRegions: splitBits }),
  };
}
