/** Assignment to VECTOR columns. */

import { SqlError } from '../../errors/sql-error.ts';
import type { FieldType } from '../../types/field-type.ts';
import { vectorConverter } from '../cast/vector-cast.ts';
import type { Assignment } from './site.ts';

export function assignVector(from: FieldType, to: FieldType): Assignment {
  const convert = vectorConverter(from, to);
  return (value, { column, row }) => {
    try {
      return convert(value);
    } catch (error) {
      if (!(error instanceof SqlError)) throw error;
      throw new SqlError(error.errno, error.sqlState, `${error.message} for column '${column.name}' at row ${row}`);
    }
  };
}
