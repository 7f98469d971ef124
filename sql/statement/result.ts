/** The result metadata of a statement: the columns of its result set, or the counts of its OK packet. */

import { type FieldType, type TypedValue, withVectorFormat } from '../../engine/index.ts';

/** One result column as the protocol describes it (Protocol::ColumnDefinition41). */
export interface ResultColumn {
  readonly database: string;
  /** The table's alias in the query, and its real name. */
  readonly table: string;
  readonly originalTable: string;
  readonly name: string;
  readonly originalName: string;
  readonly type: FieldType;
  /** For a string literal with invalid bytes, whose `type` is binary, the string type that it was meant to have. */
  readonly meantAs?: FieldType;
  /** The value is a variable of a stored program, and is displayed like a column of a table. */
  readonly isVariable?: true;
  /** MySQL's field flags beyond what the type says: PRI_KEY, UNIQUE_KEY, MULTIPLE_KEY, AUTO_INCREMENT, NO_DEFAULT_VALUE, ON_UPDATE_NOW. */
  readonly flags: number;
}

export interface OkResult {
  readonly affectedRows: number;
  readonly lastInsertId: number | bigint;
  readonly warnings: number;
  /** e.g. 'Rows matched: 1  Changed: 1  Warnings: 0'. */
  readonly info: string;
}

/** Applies the session's shoal_vector_format and shoal_cdc_mode. BINARY describes vectors as the BLOBs that hold them. */
export function inVectorFormat(
  columns: readonly ResultColumn[],
  variable: (name: string) => TypedValue,
): readonly ResultColumn[] {
  const { value } = variable('shoal_vector_format');
  if (value === 'BINARY') return columns.map((column) => ({ ...column, type: { ...column.type, vector: undefined } }));
  if (value !== 'TEXT' && variable('shoal_cdc_mode').value !== 1) return columns;
  const format = value === 'TEXT' ? 'text' : 'binary';
  return columns.map((column) => ({ ...column, type: withVectorFormat(column.type, format) }));
}
