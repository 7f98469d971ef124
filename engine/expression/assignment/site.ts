/**
 * `AssignmentSite` identifies the column and row that a value is being assigned to. The functions here use it to report
 * conversion problems as errors, warnings or notes.
 */

import { escapeUnprintableBytes } from '../../charset/valid-prefix.ts';
import type { SqlError } from '../../errors/sql-error.ts';
import { dataTruncatedNote } from '../../errors/sql-errors.ts';
import type { DateRules } from '../../types/date-time-parse.ts';
import type { Datum, NonNullDatum } from '../../types/datum.ts';
import type { FieldType } from '../../types/field-type.ts';
import { reportDataError } from '../diagnostics.ts';
import type { EvaluationContext } from '../evaluation-context.ts';

export interface AssignmentTarget {
  readonly name: string;
  /** The table's name, which messages about JSON show. */
  readonly table?: string;
  readonly type: FieldType;
}

export interface AssignmentSite {
  readonly context: EvaluationContext;
  readonly column: AssignmentTarget;
  /** The 1-based row number, as in `at row 1`. */
  readonly row: number;
}

export type Assignment = (value: NonNullDatum, site: AssignmentSite) => Datum;

/** Throws the error in strict mode, and otherwise adds it as a warning. */
export function throwOrWarn(site: AssignmentSite, error: SqlError): void {
  reportDataError(site.context, error);
}

/** Adds a note, which never becomes an error. */
export function addNote(site: AssignmentSite, error: SqlError): void {
  site.context.warn({ level: 'Note', errno: error.errno, message: error.message });
}

/** Adds the note that a value lost digits or trailing spaces. */
export function noteTruncation({ context, column, row }: AssignmentSite): void {
  context.warn(dataTruncatedNote(column.name, row));
}

/** Returns the rules for which dates may be stored under the session's sql_mode. */
export function storableDateRules(context: EvaluationContext): DateRules {
  const { sqlMode } = context;
  const enforced = sqlMode.strict && !context.ignoreErrors;
  return {
    zeroDate: !(sqlMode.noZeroDate && enforced),
    zeroInDate: !(sqlMode.noZeroInDate && enforced),
    invalidDates: sqlMode.allowInvalidDates,
  };
}

export function isStrict(context: EvaluationContext): boolean {
  return context.sqlMode.strict && !context.ignoreErrors;
}

/**
 * Formats a value for a message. Unprintable bytes are shown as \xC3, and characters outside the Basic Multilingual
 * Plane as '?'. A string ends at its first NUL.
 */
export function formatValueForError(value: NonNullDatum, text: string): string {
  if (value instanceof Uint8Array) return escapeUnprintableBytes(text);
  if (!/[\0\ud800-\udbff]/.test(text)) return text;
  const [beforeNul = ''] = text.split('\0', 1);
  return beforeNul.replace(/[\ud800-\udbff][\udc00-\udfff]/g, '?');
}
