/** Builds small result sets and warnings for statements that have no plan. */

import {
  type Batch,
  type Datum,
  type FieldType,
  fieldTypes,
  findCharset,
  findCollation,
  type SqlError,
} from '../../../engine/index.ts';
import type { ResultColumn } from '../../statement/result.ts';
import type { ResultDestination, Session } from '../state/session.ts';

export function resultColumn(name: string, type: FieldType): ResultColumn {
  return { database: '', table: '', originalTable: '', name, originalName: '', type, flags: 0 };
}

export function textColumn(name: string, length: number): ResultColumn {
  return resultColumn(name, fieldTypes.varchar(length));
}

/**
 * The column for the CREATE statement of a view or a stored program. As in MySQL, it has the character set of the client
 * that sent the statement, because mysqldump reads it unconverted and declares that character set in the dump.
 */
export function definitionColumn(name: string, length: number, text: string, characterSetClient: string): ResultColumn {
  const charset = characterSetClient === 'binary' ? undefined : findCharset(characterSetClient);
  const collation = charset?.canEncode(text) === true ? findCollation(charset.defaultCollation) : undefined;
  return resultColumn(name, fieldTypes.varchar(length, collation));
}

export function batchOf(columns: readonly ResultColumn[], rows: readonly (readonly Datum[])[]): Batch {
  return {
    length: rows.length,
    columns: columns.map(({ type }, i) => ({ kind: 'plain', type, values: rows.map((row) => row[i] ?? null) })),
  };
}

/** A complete small result set. */
export interface ResultRows {
  readonly columns: readonly ResultColumn[];
  readonly rows: readonly (readonly Datum[])[];
  /** The warning count that is reported with the rows, if it is not the session's. */
  readonly warnings?: number;
}

export function sendRows(session: Session, result: ResultRows, { writer, more }: ResultDestination): void {
  const { columns, rows, warnings = session.state.warningCount } = result;
  writer.columns(columns, more);
  if (rows.length > 0) void writer.rows(batchOf(columns, rows));
  session.state.rowCount = -1;
  writer.end(warnings, more);
}

export function addWarning({ state }: Session, { errno, message }: Pick<SqlError, 'errno' | 'message'>): void {
  state.warn({ level: 'Warning', errno, message });
}

export function addNote({ state }: Session, { errno, message }: Pick<SqlError, 'errno' | 'message'>): void {
  state.warn({ level: 'Note', errno, message });
}
