/** Derives the columns of CREATE TABLE … SELECT and of views from a query's output. */

import {
  type ColumnInfo,
  type FieldType,
  fieldTypes,
  generatesIds,
  implicitDefault,
  withoutComputedScale,
  withVectorFormat,
} from '../../../engine/index.ts';
import type { PlanEnvironment } from '../../planning/binder/bind-context.ts';
import type { OutputColumn } from '../../planning/binder/block.ts';
import { tableOfOrigin } from '../../planning/binder/result-columns.ts';
import { forbidsLiteralDefault } from './column-definition.ts';

/**
 * Copies the default, comment and ON UPDATE of the source column. A NOT NULL expression gets its type's implicit
 * default.
 */
export function withSourceColumnAttributes(
  environment: Pick<PlanEnvironment, 'catalog' | 'past'>,
  defined: ColumnInfo,
  { origin, column: selected }: OutputColumn,
): ColumnInfo {
  const column = {
    ...defined,
    type: withVectorFormat(defined.type, selected.type.vector?.format ?? (defined.type.vector?.format && 'text')),
    namesCollation: undefined,
  };
  const table = origin && tableOfOrigin(environment, origin);
  const source = table?.columns.find(({ name }) => name === origin?.column);
  if (source === undefined || generatesIds(source)) return { ...column, default: implicitDefaultOf(column.type) };
  const { default: given, comment, onUpdateNow, namesCollation } = source;
  return { ...column, default: given, comment, onUpdateNow, namesCollation };
}

/** Computed strings longer than this become TEXT or BLOB columns. */
const MAX_VARCHAR_RESULT_LENGTH = 512;

export function storedType({ origin, column, isExtreme = false }: OutputColumn): FieldType {
  const type = withoutComputedScale(column.type);
  const isLong = (type.name === 'varchar' || type.name === 'varbinary') && type.length > MAX_VARCHAR_RESULT_LENGTH;
  if (!isLong || isExtreme || origin !== undefined) return type;
  const stored = type.name === 'varchar' ? fieldTypes.text(type.collation) : fieldTypes.blob();
  return { ...stored, nullable: type.nullable };
}

function implicitDefaultOf(type: FieldType): ColumnInfo['default'] {
  const hasNone = type.nullable || type.class === 'datetime' || forbidsLiteralDefault(type);
  return hasNone ? { kind: 'none' } : { kind: 'value', value: implicitDefault(type) };
}
