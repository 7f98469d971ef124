/**
 * Translates a scan for TiKV. It also lists the columns that form the scanned key, because TiKV's groups and its top-N
 * do not keep the order of the scan, and the gateway restores it from them.
 */

import { ByteWriter } from '../../../base/index.ts';
import { tipb } from '../../../base/rpc/index.ts';
import {
  type ColumnInfo,
  encodeJson,
  type FieldType,
  fieldTypes,
  handleLayoutOf,
  type IndexColumn,
  isOrderedIndex,
  type Json,
  needsRestoredData,
} from '../../../engine/index.ts';
import type { DagScan } from '../dag.ts';
import { writeDatum } from '../wire/datum.ts';
import { collationToProto, typeCode, typeFlags } from '../wire/field-type.ts';
import { BINARY, collationNamed, SIGNED_BIGINT_TYPE, throwUnsupported, tikvTypeOf } from './types.ts';

const ROW_ID = -1n;
/**
 * The type of every string that an index entry repeats in its value. Under a `_bin` collation, TiKV would expect only
 * the number of trailing spaces there.
 */
const INDEX_RESTORED_STRING_TYPE = fieldTypes.longtext(collationNamed('utf8mb4_general_ci'));

/** A column that TiKV's scan outputs. */
export interface ScanColumn {
  readonly position: number;
  /** The type in Shoal. */
  readonly type: FieldType;
}

export interface KeyColumn extends ScanColumn {
  /** −1 unless the key holds only a prefix of the value. */
  readonly prefixLength: number;
}

export interface TikvScan {
  readonly executor: tipb.Executor;
  /** The columns of the DAG's scan. */
  readonly columns: readonly ScanColumn[];
  /** The parts of the key, in order. There is at least one. */
  readonly key: readonly KeyColumn[];
}

export function translateScan({ table, index, offsets, types, reverse }: DagScan): TikvScan {
  if (index !== undefined && (!isOrderedIndex(index) || index.columns.some((part) => part.descending)))
    throwUnsupported(`a scan of index ${index.name}`);
  const columnAt = (offset: number): ColumnInfo => table.columns[offset] as ColumnInfo;
  const infos: tipb.ColumnInfo[] = [];
  /** The positions of the columns whose whole value is listed, by their offsets in the table. */
  const positions = new Map<number, number>();
  const addPart = ({ columnOffset, prefixLength }: IndexColumn): KeyColumn => {
    const position = infos.push(columnToProto(columnAt(columnOffset))) - 1;
    if (prefixLength < 0 || index === undefined) positions.set(columnOffset, position);
    return { position, type: columnAt(columnOffset).type, prefixLength };
  };

  // An index scan must list the columns of the index, and then those of the handle. The handle is listed for a table
  // scan too, because TiKV finds no rows if a scan has no columns.
  const primary = table.isCommonHandle ? (table.indexes.find((each) => each.primary)?.columns ?? []) : [];
  const key = (index?.columns ?? []).map(addPart);
  for (const part of primary) {
    const { id, type } = columnAt(part.columnOffset);
    if (index === undefined || !needsRestoredData(type)) key.push(addPart(part));
    else {
      // An index entry has only the sort key of this part, which TiKV returns as it is if it is a binary string.
      const position = infos.push({ ...typeToProto(BINARY), columnId: BigInt(id) }) - 1;
      key.push({ position, type: BINARY, prefixLength: -1 });
    }
  }
  if (!table.isCommonHandle) {
    const [offset = -1] = handleLayoutOf(table).columnOffsets;
    const position =
      infos.push({
        ...typeToProto(table.columns[offset]?.type ?? SIGNED_BIGINT_TYPE),
        columnId: ROW_ID,
        pkHandle: true,
      }) - 1;
    positions.set(offset, position);
    // Keys order an unsigned handle as if it were signed.
    key.push({ position, type: SIGNED_BIGINT_TYPE, prefixLength: -1 });
  }
  const columns = offsets.map((offset, i): ScanColumn => {
    if (!positions.has(offset)) {
      if (index !== undefined || offset < 0) throwUnsupported('a column that the scanned entries lack');
      positions.set(offset, infos.push(columnToProto(columnAt(offset))) - 1);
    }
    return { position: positions.get(offset) as number, type: types[i] as FieldType };
  });

  const idsOf = (parts: readonly IndexColumn[]): bigint[] =>
    parts.map(({ columnOffset }) => BigInt(columnAt(columnOffset).id));
  const common = { tableId: BigInt(table.id), columns: infos, desc: reverse, primaryColumnIds: idsOf(primary) };
  if (index !== undefined) {
    // With `unique`, TiKV would read the range of a key prefix as one key.
    const idxScan = { ...common, indexId: BigInt(index.id), unique: false };
    return { executor: { tp: tipb.ExecType.TypeIndexScan, idxScan }, columns, key };
  }
  const primaryPrefixColumnIds = idsOf(primary.filter(({ prefixLength }) => prefixLength >= 0));
  const tblScan = tipb.TableScan.create({ ...common, primaryPrefixColumnIds });
  return { executor: { tp: tipb.ExecType.TypeTableScan, tblScan }, columns, key };
}

/** Every column is nullable, so that a row that was written before the column was added never counts as corrupt. */
function typeToProto(type: FieldType): tipb.ColumnInfo {
  const sent = needsRestoredData(type) ? INDEX_RESTORED_STRING_TYPE : tikvTypeOf(type);
  return {
    tp: typeCode(sent),
    collation: collationToProto(sent),
    columnLen: sent.class === 'decimal' ? sent.length : -1,
    decimal: sent.scale,
    flag: typeFlags(sent),
    elems: [],
  };
}

function columnToProto({ id, type, originDefault = null }: ColumnInfo): tipb.ColumnInfo {
  const writer = new ByteWriter();
  if (type.class === 'json' && originDefault !== null)
    writeDatum(writer, encodeJson(originDefault as Json), tikvTypeOf(type));
  else writeDatum(writer, originDefault, type, true);
  return { ...typeToProto(type), columnId: BigInt(id), defaultVal: writer.toBytes(), pkHandle: false };
}
