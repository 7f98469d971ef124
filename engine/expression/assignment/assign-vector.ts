/** Assignment to VECTOR columns. */

import { SqlError, type SqlWarning } from '../../errors/sql-error.ts';
import type { FieldType, VectorFormat, VectorInfo } from '../../types/field-type.ts';
import { vectorConverter, wasPackedFloatInput } from '../cast/vector-cast.ts';
import type { Assignment, AssignmentSite } from './site.ts';

const PACKED_FLOATS_NOTE: SqlWarning = {
  level: 'Note',
  errno: 1105,
  message: 'A VECTOR column was given packed floats; to read them back as bytes, SET shoal_vector_format = BINARY',
};

function notePackedFloats(context: AssignmentSite['context'], columnFormat: VectorInfo['format']): void {
  const { session } = context;
  if (session.isNewWarning?.(PACKED_FLOATS_NOTE) !== true) return;
  const setting = session.systemVariable('session', 'shoal_vector_format').value;
  if (setting === 'TEXT' || (setting === 'AUTO' && columnFormat !== 'binary')) context.warn(PACKED_FLOATS_NOTE);
}

/** Returns the format that a column has after it was given a value in the form `given`. */
function formatAfter(
  { session }: AssignmentSite['context'],
  column: VectorInfo,
  given: VectorFormat,
): VectorInfo['format'] {
  const first = session.firstVectorFormats;
  if (column.format !== 'undecided' || first === undefined) return column.format;
  if (!first.has(column)) first.set(column, given);
  return first.get(column);
}

export function assignVector(from: FieldType, to: FieldType, notesPackedFloats: boolean): Assignment {
  const convert = vectorConverter(from, to);
  return (value, { context, column, row }) => {
    try {
      const vector = convert(value);
      if (!notesPackedFloats) return vector;
      const isPacked = from.vector === undefined && wasPackedFloatInput(value, vector);
      const format = formatAfter(context, to.vector!, isPacked || from.vector?.format === 'binary' ? 'binary' : 'text');
      if (isPacked) notePackedFloats(context, format);
      return vector;
    } catch (error) {
      if (!(error instanceof SqlError)) throw error;
      throw new SqlError(error.errno, error.sqlState, `${error.message} for column '${column.name}' at row ${row}`);
    }
  };
}
