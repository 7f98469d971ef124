/** Chooses the MySQL column type for a primitive Parquet column. */

import type { SchemaElement } from 'hyparquet';
import { MAX_DECIMAL_SCALE } from '../../../../engine/index.ts';

const MAX_DECIMAL_PRECISION = 65;

export function sqlTypeOf(element: SchemaElement): string {
  const { type, converted_type: converted = '', logical_type: logical, precision = 0, scale = 0 } = element;
  const meaning = logical?.type ?? converted;
  if (meaning === 'DECIMAL')
    return precision <= MAX_DECIMAL_PRECISION && scale <= MAX_DECIMAL_SCALE ? `DECIMAL(${precision},${scale})` : 'TEXT';
  if (meaning === 'DATE') return 'DATE';
  if (meaning.startsWith('TIMESTAMP') || type === 'INT96') return 'DATETIME(6)';
  if (meaning.startsWith('TIME')) return 'TIME(6)';
  if (meaning === 'UUID') return 'CHAR(36)';
  if (meaning === 'JSON') return 'JSON';
  if (meaning === 'FLOAT16') return 'FLOAT';
  if (meaning === 'STRING' || meaning === 'UTF8' || meaning === 'ENUM') return 'LONGTEXT';
  if (type === 'BOOLEAN' || type === 'FLOAT' || type === 'DOUBLE') return type;
  if (type !== 'INT32' && type !== 'INT64') return 'LONGBLOB';
  const isUnsigned = converted.startsWith('UINT_') || (logical?.type === 'INTEGER' && !logical.isSigned);
  return `${type === 'INT32' ? 'INT' : 'BIGINT'}${isUnsigned ? ' UNSIGNED' : ''}`;
}
