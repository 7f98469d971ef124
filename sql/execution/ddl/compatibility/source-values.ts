/**
 * Stops replication from MySQL or MariaDB at an ALTER TABLE for which Shoal cannot compute the values that the source has
 * given to existing rows. A Shoal source logs such rows instead (`row-differences.ts`).
 */

import {
  type ColumnAssigner,
  type ColumnInfo,
  type FieldType,
  type SqlError,
  sqlErrors,
  type TableInfo,
} from '../../../../engine/index.ts';
import type * as ddl from '../../../../parser/index.ts';
import { partitionFunction } from '../../../schema/partition/partition-function.ts';
import { isSameValue } from '../../../schema/table/stored-row.ts';
import type { DdlContext } from '../ddl-context.ts';
import { typeText } from '../show-create.ts';
import { engineOf } from '../table-options.ts';
import { hasUnsafeDefault } from './row-differences.ts';
import { addedColumns } from './table-checks.ts';

export function isFromMysql({ statement }: DdlContext): boolean {
  return statement.replicatedStep?.isFromShoal === false;
}

function unreproducibleResultError(reason: string): SqlError {
  return sqlErrors.unsupportedSourceEvent(`this statement with the same result as the source: ${reason}`);
}

/** Returns the error to raise if the table has a row. */
export function unreproducibleDefaultError(before: TableInfo, after: TableInfo): SqlError | undefined {
  const column = addedColumns(before, after).find(hasUnsafeDefault);
  return column && unreproducibleResultError(`the default of column '${column.name}' differs on every server`);
}

/** Returns the error to raise if several rows get AUTO_INCREMENT values. */
export function unreproducibleAutoIncrementError(table: TableInfo): SqlError | undefined {
  const engine = engineOf(table);
  return engine === 'InnoDB'
    ? undefined
    : unreproducibleResultError(`${engine} numbers the rows in the order of its data file`);
}

const isTemporal = (type: FieldType): boolean => type.class === 'datetime' || type.class === 'time';
const isNumber = (type: FieldType): boolean =>
  /^(int|decimal|real)$/.test(type.class) && !/^(bit|year)$/.test(type.name);

/** Returns `assign`, with a check of each value if MySQL converts between these types in another way. */
export function withSourceConversionCheck(
  from: FieldType,
  { name, type: to }: ColumnInfo,
  assign: ColumnAssigner,
  assignText: () => ColumnAssigner,
): ColumnAssigner {
  const goesByText =
    (isNumber(from) && isTemporal(to)) ||
    (from.class === 'json' && (isNumber(to) || isTemporal(to)) && to.class !== 'decimal');
  const alwaysDiffers = isTemporal(from) && to.name === 'year';
  const isClamped = from.class === 'real' && to.name === 'bigint' && to.unsigned;
  if (!goesByText && !alwaysDiffers && !isClamped) return assign;
  const byText = goesByText ? assignText() : assign;
  return (evaluation, value, number) => {
    const own = assign(evaluation, value, number);
    const differs =
      alwaysDiffers || (isClamped && Number(value) >= 2 ** 63) || !isSameValue(own, byText(evaluation, value, number));
    if (value === null || !differs) return own;
    throw unreproducibleResultError(
      `column '${name}' has a value that MySQL converts differently from ${typeText(from)} to ${typeText(to)}`,
    );
  };
}

/** The collations in which PARTITION BY KEY hashes strings differently from MySQL. */
const DIFFERENTLY_HASHED_COLLATIONS =
  /^(utf32|gb18030)_|^(utf8mb[34]|ucs2|utf16)_(?!bin|general|unicode_ci|0900|tolower)/;

function emptiedPartitions(action: ddl.AlterTableAction): readonly ddl.Identifier[] {
  if (action.kind === 'exchange-partition') return [action.partition];
  return action.kind === 'truncate-partition' && action.partitions !== 'all' ? action.partitions : [];
}

/** Throws if the action removes the rows of a partition or subpartition that has other rows on the source. */
export function checkPartitionsMatchSource(context: DdlContext, table: TableInfo, action: ddl.AlterTableAction): void {
  if (!isFromMysql(context) || table.partitioning === undefined) return;
  const names = emptiedPartitions(action).map(({ name }) => name.toLowerCase());
  if (names.length === 0) return;
  const { partitioning, partitions, subpartitions } = partitionFunction(table);
  const whole = new Set(partitioning.partitions.map(({ name }) => name.toLowerCase()));
  const level = names.every((name) => whole.has(name)) ? partitions : subpartitions;
  if (level?.rule.method !== 'key') return;
  const columns = level.offsets.map((offset) => table.columns[offset]);
  const column = columns.find(
    (each) => each?.type.class === 'string' && DIFFERENTLY_HASHED_COLLATIONS.test(each.type.collation.name),
  );
  if (column !== undefined)
    throw unreproducibleResultError(`MySQL assigns strings in ${column.type.collation.name} to other partitions`);
}
