/** Assignment to VECTOR columns. */

import { SqlError, type SqlWarning } from '../../errors/sql-error.ts';
import type { FieldType, VectorFormat, VectorInfo } from '../../types/field-type.ts';
import { vectorConverter, wasPackedFloatInput } from '../cast/vector-cast.ts';
import type { Assignment, AssignmentSite } from './site.ts';

const PACKED_FLOATS_NOTE: SqlWarning = {
  level: 'Note',
  errno: 1105,
  isOncePerStatement: true,
  message:
    'A VECTOR column was given packed floats; to read them back as bytes, SET shoal_vector_format = BINARY or use ALTER TABLE ... ALTER COLUMN ... SET VECTOR FORMAT BINARY',
};

/**
 * The form in which each assigned vector was written. It follows the value through program variables, a trigger's NEW row
 * and generated columns, whose types do not tell the form.
 */
const inputFormatByVector = new WeakMap<Uint8Array, VectorFormat>();

/** Other statements may share `vector`, so the form is recorded for a new view of its bytes. */
export function withInputFormat(vector: Uint8Array, form: VectorFormat): Uint8Array {
  const view = vector.subarray();
  inputFormatByVector.set(view, form);
  return view;
}

/** Raises a note, once per statement, if the session reads a column of this format as text. */
export function notePackedFloats(context: AssignmentSite['context'], columnFormat: VectorInfo['format']): void {
  const { session } = context;
  if (session.isNewWarning?.(PACKED_FLOATS_NOTE) !== true) return;
  const setting = session.systemVariable('session', 'shoal_vector_format').value;
  if (setting === 'TEXT' || (setting === 'AUTO' && columnFormat !== 'binary')) context.warn(PACKED_FLOATS_NOTE);
}

/** Returns the format that a column has after it was given a value in the form `given`. */
function formatAfterWrite(
  context: AssignmentSite['context'],
  column: VectorInfo,
  given: VectorFormat,
): VectorInfo['format'] {
  if (column.format !== 'undecided') return column.format;
  const first = context.session.firstVectorFormats;
  if (first === undefined) return column.format;
  if (!first.has(column)) first.set(column, given);
  return first.get(column);
}

/** Returns undefined for a value that was read from a column whose format is undecided. */
function inputFormatOf({ format }: VectorInfo, vector: Uint8Array): VectorFormat | undefined {
  if (format === 'undecided') return inputFormatByVector.get(vector);
  return format ?? inputFormatByVector.get(vector) ?? 'text';
}

export function assignVector(from: FieldType, to: FieldType, notesPackedFloats: boolean): Assignment {
  const convert = vectorConverter(from, to);
  return (value, { context, column, row }) => {
    try {
      const vector = convert(value);
      const isPacked = from.vector === undefined && wasPackedFloatInput(value, vector);
      const inputForm = isPacked ? 'binary' : 'text';
      const form = from.vector === undefined ? inputForm : inputFormatOf(from.vector, vector);
      if (form === undefined) return vector;
      const format = formatAfterWrite(context, to.vector!, form);
      if (isPacked && notesPackedFloats) notePackedFloats(context, format);
      return to.vector!.format === form ? vector : withInputFormat(vector, form);
    } catch (error) {
      if (!(error instanceof SqlError)) throw error;
      throw new SqlError(error.errno, error.sqlState, `${error.message} for column '${column.name}' at row ${row}`);
    }
  };
}
