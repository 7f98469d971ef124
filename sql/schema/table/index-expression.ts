/**
 * Evaluates the expressions of functional indexes. Conversion errors name the index, because the hidden column has no
 * name.
 */

import {
  type ColumnInfo,
  deriveEvaluation,
  type SqlError,
  type SqlWarning,
  sqlErrors,
  type TableInfo,
} from '../../../engine/index.ts';
import type { RowValue } from './table-rules.ts';

const OUT_OF_RANGE_ERRNOS: ReadonlySet<number> = new Set([1264, 1690]);
const JSON_OUT_OF_RANGE = 3155;
const JSON_INVALID = 3156;

export function indexExpression(table: TableInfo, column: ColumnInfo, value: RowValue): RowValue {
  const index = table.indexes.find(({ columns }) => columns.some((part) => part.columnOffset === column.offset));
  const name = index?.name ?? '';
  return (row, context, rowNumber) => {
    const hear = (errno: number, level: SqlWarning['level']): void => {
      const isRefused =
        context.sqlMode.strict && !context.ignoreErrors && errno !== JSON_INVALID && errno !== JSON_OUT_OF_RANGE;
      const error = functionalIndexError(errno, name, rowNumber);
      // A note, such as that a quotient was rounded to the scale of the index, is never an error.
      if (isRefused && level !== 'Note') throw error;
      context.warn({ level: level === 'Note' ? level : 'Warning', errno: error.errno, message: error.message });
    };
    return value(row, deriveEvaluation(context, { ignoreErrors: true, hear }), rowNumber);
  };
}

function functionalIndexError(errno: number, index: string, rowNumber: number): SqlError {
  if (errno === JSON_INVALID) return sqlErrors.functionalIndexInvalidJson(index);
  if (errno === JSON_OUT_OF_RANGE) return sqlErrors.functionalIndexJsonOutOfRange(index);
  return OUT_OF_RANGE_ERRNOS.has(errno)
    ? sqlErrors.functionalIndexOutOfRange(index, rowNumber)
    : sqlErrors.functionalIndexTruncated(index, rowNumber);
}
