/** A table as the binlog defines it, for the information_schema rows of a session with `shoal_cdc_mode`. */

import { type IndexInfo, isVector, isVectorIndex, type TableInfo } from '../../../../engine/index.ts';
import { isUniqueAcrossPartitions } from '../../../schema/partition/partition-function.ts';
import { addedPrimaryKeyParts } from './logged-primary-key.ts';

function loggedIndex(table: TableInfo, index: IndexInfo): IndexInfo {
  const { columns, primary } = index;
  if (primary) return { ...index, columns: [...columns, ...addedPrimaryKeyParts(table)] };
  if (isUniqueAcrossPartitions(table, index)) return { ...index, unique: false };
  return isVectorIndex(index)
    ? { ...index, kind: 'btree', columns: columns.map((part) => ({ ...part, prefixLength: 1 })) }
    : index;
}

export function tableForCdc(table: TableInfo): TableInfo {
  return {
    ...table,
    columns: table.columns.map((column) =>
      isVector(column) ? { ...column, type: { ...column.type, vector: undefined } } : column,
    ),
    indexes: table.indexes.map((index) => loggedIndex(table, index)),
  };
}
