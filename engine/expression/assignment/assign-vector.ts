/** Assignment to VECTOR columns. */

import { SqlError, type SqlWarning } from '../../errors/sql-error.ts';
import type { FieldType } from '../../types/field-type.ts';
import { vectorConverter, wasPacked } from '../cast/vector-cast.ts';
import type { Assignment, Site } from './site.ts';

const PACKED_FLOATS_NOTE: SqlWarning = {
  level: 'Note',
  errno: 1105,
  message: 'A VECTOR column was given packed floats; to read them back as bytes, SET shoal_vector_format = BINARY',
};

function notePackedFloats(context: Site['context']): void {
  const { session } = context;
  if (session.isNewWarning?.(PACKED_FLOATS_NOTE) !== true) return;
  if (session.systemVariable('session', 'shoal_vector_format').value !== 'BINARY') context.warn(PACKED_FLOATS_NOTE);
}

export function assignVector(from: FieldType, to: FieldType, notesPackedFloats: boolean): Assignment {
  const convert = vectorConverter(from, to);
  return (value, { context, column, row }) => {
    try {
      const vector = convert(value);
      if (notesPackedFloats && from.vector === undefined && wasPacked(value, vector)) notePackedFloats(context);
      return vector;
    } catch (error) {
      if (!(error instanceof SqlError)) throw error;
      throw new SqlError(error.errno, error.sqlState, `${error.message} for column '${column.name}' at row ${row}`);
    }
  };
}
