/**
 * Converts scans to and from tipb's TableScan and IndexScan. A wire scan lists its columns in its own order: the index
 * columns first, in index order, then the handle columns. Primary key columns are listed even if unused, because they
 * determine how handles are decoded. `positions` maps the columns of the DAG scan to that list.
 */

import {
  ByteReader,
  ByteWriter,
  type ColumnId,
  type DatabaseId,
  type IndexId,
  type TableId,
} from '../../../base/index.ts';
import { tipb } from '../../../base/rpc/index.ts';
import {
  type ColumnInfo,
  type FieldType,
  fieldTypes,
  handleLayoutOf,
  type IndexColumn,
  type IndexInfo,
  type TableInfo,
} from '../../../engine/index.ts';
import type { DagScan } from '../dag.ts';
import { readDatum, writeDatum } from './datum.ts';
import { WireError } from './expression.ts';
import { collationToProto, fieldTypeFromProto, lengthToProto, typeCode, typeFlags } from './field-type.ts';

/** The hidden row id in place of a column id. */
const ROW_ID_COLUMN_ID = -1n;
const MAX_COLUMNS = 4096 * 2;

export interface WireScan {
  readonly executor: tipb.Executor;
  /** For each column of the scan, its position among the wire columns. */
  readonly positions: readonly number[];
}

export function scanToProto(scan: DagScan): WireScan {
  const { table, index, offsets, types, reverse } = scan;
  const layout = handleLayoutOf(table);
  const primary = table.isCommonHandle ? layout.columnOffsets : [];
  const typeOf = (offset: number): FieldType => {
    const at = offsets.indexOf(offset);
    return types[at] ?? (table.columns[offset] as ColumnInfo).type;
  };
  const wire: number[] = index === undefined ? [...offsets] : index.columns.map((part) => part.columnOffset);
  for (const offset of [...primary, ...offsets]) if (!wire.includes(offset)) wire.push(offset);
  const columns = wire.map((offset) => columnToProto(table, offset, typeOf));
  const primaryColumnIds = primary.map((offset) => BigInt((table.columns[offset] as ColumnInfo).id));
  const positions = offsets.map((offset) => wire.indexOf(offset));
  const common = { tableId: BigInt(table.id), columns, desc: reverse, primaryColumnIds };
  if (index === undefined) {
    const primaryPrefixColumnIds = prefixColumnIds(table);
    const tblScan = { primaryPrefixColumnIds, ranges: [], keepOrder: true, pushedDownFilterConditions: [], ...common };
    return { executor: { tp: tipb.ExecType.TypeTableScan, tblScan }, positions };
  }
  const idxScan: tipb.IndexScan = { indexId: BigInt(index.id), unique: index.unique, ...common };
  return { executor: { tp: tipb.ExecType.TypeIndexScan, idxScan }, positions };
}

function prefixColumnIds(table: TableInfo): bigint[] {
  if (!table.isCommonHandle) return [];
  const primary = table.indexes.find((index) => index.primary);
  return (primary?.columns ?? [])
    .filter((part) => part.prefixLength >= 0)
    .map((part) => BigInt((table.columns[part.columnOffset] as ColumnInfo).id));
}

function columnToProto(table: TableInfo, offset: number, typeOf: (offset: number) => FieldType): tipb.ColumnInfo {
  const type = offset < 0 ? fieldTypes.bigint() : typeOf(offset);
  const column = table.columns[offset];
  const isHandle = offset < 0 || (table.pkIsHandle && handleLayoutOf(table).columnOffsets[0] === offset);
  return {
    columnId: column === undefined ? ROW_ID_COLUMN_ID : BigInt(column.id),
    tp: typeCode(type),
    collation: collationToProto(type),
    columnLen: lengthToProto(type),
    decimal: type.scale,
    flag: typeFlags(type),
    elems: [...type.elements],
    defaultVal: column?.originDefault === undefined ? undefined : defaultToProto(column),
    pkHandle: isHandle,
  };
}

function defaultToProto(column: ColumnInfo): Uint8Array {
  const writer = new ByteWriter();
  writeDatum(writer, column.originDefault ?? null, column.type);
  return writer.toBytes();
}

/* ------------------------------------------------------------------ from the wire */

/** A scan of all listed columns, over a table that has just these. */
export function scanFromProto(executor: tipb.Executor): DagScan {
  const { tblScan, idxScan } = executor;
  const message = executor.tp === tipb.ExecType.TypeIndexScan ? idxScan : tblScan;
  if (message === undefined) throw new WireError('the first executor of a DAG request must be a scan');
  if (message.columns.length > MAX_COLUMNS)
    throw new WireError(`the scan has too many columns (${message.columns.length})`);
  const stored = message.columns.filter((column) => column.columnId !== ROW_ID_COLUMN_ID);
  const columns = stored.map(columnFromProto);
  const offsetOf = (id: bigint | undefined): number => columns.findIndex((column) => column.id === Number(id));
  const { primaryColumnIds } = message;
  const handle = stored.findIndex((column) => column.pkHandle === true);
  const pkIsHandle = primaryColumnIds.length === 0 && handle >= 0;
  const prefixes = new Set(tblScan?.primaryPrefixColumnIds ?? []);
  const primaryColumns = pkIsHandle
    ? [newIndexColumn(handle)]
    : primaryColumnIds.map((id) => newIndexColumn(offsetOf(id), prefixes.has(id) ? 0 : -1));
  if (primaryColumns.some(({ columnOffset }) => columnOffset < 0))
    throw new WireError('a primary key column is missing from the columns of the scan');
  const primary = primaryColumns.length === 0 ? [] : [indexInfo(0, primaryColumns, { unique: true, primary: true })];
  const isCommonHandle = primaryColumnIds.length > 0;
  const table = tableInfo(Number(message.tableId ?? 0n), columns, primary, { pkIsHandle, isCommonHandle });
  const offsets = message.columns.map(({ columnId }) => (columnId === ROW_ID_COLUMN_ID ? -1 : offsetOf(columnId)));
  const types = offsets.map((offset) => columns[offset]?.type ?? fieldTypes.bigint());
  const reverse = message.desc === true;
  if (executor.tp !== tipb.ExecType.TypeIndexScan) return { table, index: undefined, offsets, types, reverse };
  const indexColumns = indexColumnCount(table, primaryColumnIds, handle);
  const parts = columns.slice(0, indexColumns).map((_, offset) => newIndexColumn(offset));
  const unique = idxScan?.unique === true;
  const index = indexInfo(Number(idxScan?.indexId ?? 0n), parts, { unique, primary: false });
  return { table, index, offsets, types, reverse };
}

/** Index columns come first; what follows are columns of the handle. */
function indexColumnCount({ columns, pkIsHandle }: TableInfo, primaryIds: readonly bigint[], handle: number): number {
  if (pkIsHandle && handle === columns.length - 1) return columns.length - 1;
  const primary = new Set(primaryIds.map(Number));
  let count = columns.length;
  while (count > 1 && primary.has(columns[count - 1]?.id ?? -1)) count--;
  return count;
}

function newIndexColumn(columnOffset: number, prefixLength = -1): IndexColumn {
  return { columnOffset, prefixLength, descending: false };
}

function columnFromProto(message: tipb.ColumnInfo, offset: number): ColumnInfo {
  const { tp, flag, columnLen, decimal, collation = 0, elems, defaultVal } = message;
  const type = fieldTypeFromProto({ tp, flag, flen: columnLen, decimal, collate: collation, elems });
  return {
    id: Number(message.columnId ?? 0n) as ColumnId,
    name: `Column#${offset}`,
    offset,
    type,
    default: { kind: 'none' },
    originDefault: defaultVal === undefined ? undefined : readDatum(new ByteReader(defaultVal), type),
    autoIncrement: false,
    onUpdateNow: false,
    comment: '',
    invisible: false,
    state: 'public',
  };
}

function indexInfo(
  id: number,
  columns: readonly IndexColumn[],
  flags: Pick<IndexInfo, 'unique' | 'primary'>,
): IndexInfo {
  const base = { name: '', invisible: false, kind: 'btree', comment: '', state: 'public' } as const;
  return { ...base, ...flags, id: id as IndexId, columns };
}

function tableInfo(
  id: number,
  columns: readonly ColumnInfo[],
  indexes: readonly IndexInfo[],
  flags: { readonly pkIsHandle: boolean; readonly isCommonHandle: boolean },
): TableInfo {
  return {
    ...flags,
    id: id as TableId,
    databaseId: 0 as DatabaseId,
    name: '',
    charset: 'utf8mb4',
    collation: 'utf8mb4_bin',
    comment: '',
    columns,
    indexes,
    foreignKeys: [],
    checks: [],
    autoIncrementStart: 1,
    nextColumnId: 0,
    nextIndexId: 0,
    createTime: 0,
    updateTs: '0',
    state: 'public',
    options: {},
  };
}
