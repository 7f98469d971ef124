/** Builds the protocol metadata of result columns: names, origins and key flags. */

import { type ColumnInfo, type FieldType, generatesIds, isVector, type TableInfo } from '../../../engine/index.ts';
import { historicalSnapshotOf } from '../../schema/catalog/versions/past-schema.ts';
import { inVectorFormat, type ResultColumn } from '../../statement/result.ts';
import type { PlanEnvironment } from './bind-context.ts';
import type { OutputColumn } from './block.ts';
import type { ColumnOrigin } from './scope.ts';

/** MySQL's column flags that come from the schema. */
const columnFlag = {
  primaryKey: 2,
  uniqueKey: 4,
  multipleKey: 8,
  autoIncrement: 512,
  timestamp: 1024,
  noDefaultValue: 4096,
  onUpdateNow: 8192,
  partOfKey: 16384,
} as const;

export function originOf(database: string, table: TableInfo, column: ColumnInfo): ColumnOrigin {
  const { type } = column;
  const width = valueType(type) === type ? undefined : type.length;
  const isUniqueTimestamp =
    type.name === 'timestamp' &&
    table.indexes.some(
      (index) => index.unique && index.columns.some(({ columnOffset }) => columnOffset === column.offset),
    );
  const flags = flagsOf(table, column);
  const origin = { database, table: table.name, column: column.name, flags, width, isUniqueTimestamp };
  return historicalSnapshotOf(table) === undefined ? origin : { ...origin, isPast: true };
}

/** Returns the table or view that a column comes from. */
export function tableOfOrigin(
  { catalog, past }: Pick<PlanEnvironment, 'catalog' | 'past'>,
  { database, table, isPast }: Pick<ColumnOrigin, 'database' | 'table' | 'isPast'>,
): TableInfo | undefined {
  return (isPast === true ? past : catalog)?.table(database, table);
}

const BIGINT_WIDTH = 20;

/**
 * Widens a type such as BIGINT(2), so that type inference does not mistake the display width for the number of digits.
 */
export function valueType(type: FieldType): FieldType {
  const isNarrow = type.name === 'bigint' && type.length > 0 && type.length < BIGINT_WIDTH && !type.zerofill;
  return isNarrow ? { ...type, length: BIGINT_WIDTH } : type;
}

function flagsOf(table: TableInfo, column: ColumnInfo): number {
  let flags = 0;
  if (column.autoIncrement) flags |= columnFlag.autoIncrement;
  if (column.type.name === 'timestamp') flags |= timestampFlags(column);
  if (column.default.kind === 'none' && !column.type.nullable && !generatesIds(column)) {
    flags |= columnFlag.noDefaultValue;
  }
  for (const index of table.indexes) {
    const position = index.columns.findIndex((part) => part.columnOffset === column.offset);
    if (position < 0) continue;
    flags |= columnFlag.partOfKey;
    if (index.primary) flags |= columnFlag.primaryKey;
    else if (position === 0) {
      flags |= index.unique && index.columns.length === 1 ? columnFlag.uniqueKey : columnFlag.multipleKey;
    }
  }
  return flags;
}

/**
 * Returns the flags of a TIMESTAMP column that is initialized or updated automatically. Such DATETIME columns have no
 * flags.
 */
function timestampFlags({ default: value, onUpdateNow }: ColumnInfo): number {
  const startsNow = value.kind === 'expression' && value.text.startsWith('CURRENT_TIMESTAMP');
  return (startsNow || onUpdateNow ? columnFlag.timestamp : 0) | (onUpdateNow ? columnFlag.onUpdateNow : 0);
}

export function resultColumns(output: readonly OutputColumn[], environment: PlanEnvironment): readonly ResultColumn[] {
  const columns = output.map(resultColumn);
  return columns.some(isVector) ? inVectorFormat(columns, (name) => environment.variable('session', name)) : columns;
}

function resultColumn(output: OutputColumn): ResultColumn {
  const { column, name, table, origin, meantAs, isVariable } = output;
  return {
    database: origin?.database ?? '',
    table,
    originalTable: origin?.table ?? '',
    name,
    originalName: origin?.column ?? '',
    type: origin?.width === undefined ? column.type : { ...column.type, length: origin.width },
    flags: origin?.flags ?? 0,
    ...(meantAs !== undefined && { meantAs }),
    ...(isVariable === true && { isVariable }),
  };
}
