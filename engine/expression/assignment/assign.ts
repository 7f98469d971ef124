/**
 * Converts values to the type of the column that stores them, for INSERT, UPDATE, LOAD DATA and column defaults. In
 * strict mode, a value that does not fit raises MySQL's error. Otherwise, or with IGNORE, it gives a warning and the
 * nearest valid value is stored.
 */

import { FLOAT_BYTES, vectorText } from '../../embedding/vector-value.ts';
import { spatialErrors } from '../../errors/spatial-errors.ts';
import { sqlErrors } from '../../errors/sql-errors.ts';
import { DateTime } from '../../types/date-time.ts';
import type { Datum } from '../../types/datum.ts';
import { Decimal } from '../../types/decimal.ts';
import { type FieldType, withoutComputedScale } from '../../types/field-type.ts';
import { fieldTypes } from '../../types/field-types.ts';
import { Json } from '../../types/json.ts';
import { statementDateTime } from '../cast/temporal-cast.ts';
import { raisesDataErrors } from '../diagnostics.ts';
import type { EvaluationContext } from '../evaluation-context.ts';
import { assignGeometry } from './assign-geometry.ts';
import { assignJson } from './assign-json.ts';
import { assignDecimal, assignInt, assignReal } from './assign-number.ts';
import { assignBit, assignEnum, assignSet, assignYear } from './assign-special.ts';
import { assignDateTime, assignTime } from './assign-temporal.ts';
import { assignBytes, assignText, withBinaryInput } from './assign-text.ts';
import { assignVector } from './assign-vector.ts';
import { type Assignment, type AssignmentSite, type AssignmentTarget, throwOrWarn } from './site.ts';

export interface AssignmentOptions {
  /** The source is a literal like x'41' or 0x41, which counts as a number in numeric columns. */
  readonly isHexLiteral?: boolean;
  /** Whether NULL in a NOT NULL column is an error even without strict mode, as in a single-row INSERT … VALUES. */
  readonly refusesNull?: boolean;
  /** Whether packed floats for a VECTOR raise a note if they would be read back as text. */
  readonly notesPackedFloats?: boolean;
  /** Whether CHAR and BINARY targets get a ZEROFILL number without its padding, as they do in MySQL's statements. */
  readonly dropsZerofill?: boolean;
}

/** Returns the value to store. `row` is the 1-based row number within the statement, for messages. */
export type ColumnAssigner = (context: EvaluationContext, value: Datum, row: number) => Datum;

/** Builds the conversion from type `from` to `column`, once per plan. The conversion throws SqlError in strict mode. */
export function columnAssigner(
  from: FieldType,
  column: AssignmentTarget,
  options: AssignmentOptions = {},
): ColumnAssigner {
  // A quotient is stored with all its computed digits, also in a string column.
  const ofText = assignment(withoutComputedScale(from), column.type, options);
  // A BIT column accepts any bytes, whether or not they are valid text.
  const takesBytes = column.type.name === 'bit' || column.type.vector !== undefined || from.class !== 'string';
  const plain = takesBytes ? ofText : withBinaryInput(from, column.type, ofText);
  const assign = column.type.geometry === undefined ? plain : assignGeometry(from);
  return (context, value, row) => {
    const site: AssignmentSite = { context, column, row };
    return value === null ? assignNull(site, options.refusesNull === true) : assign(value, site);
  };
}

function assignment(from: FieldType, to: FieldType, options: AssignmentOptions): Assignment {
  if (to.vector !== undefined) return assignVector(from, to, options.notesPackedFloats === true);
  if (from.vector !== undefined && to.class !== 'bytes') {
    const ofText = assignment(fieldTypes.longtext(), to, options);
    return (value, site) => ofText(vectorText(value as Uint8Array), site);
  }
  // These columns get the number of a BIT value, while TEXT and BLOB columns get its bytes.
  if (from.name === 'bit' && /^(var)?(char|binary)$|^(date|time)/.test(to.name))
    return assignment(fieldTypes.bigint({ unsigned: true }), to, options);
  if (from.zerofill && options.dropsZerofill === true && /^(var)?(char|binary)$/.test(to.name))
    return assignment({ ...from, zerofill: false }, to, options);
  switch (to.class) {
    case 'int':
      if (to.name === 'bit') return assignBit(from);
      if (to.name === 'year') return assignYear(from, options.isHexLiteral === true);
      return assignInt(from, to, options.isHexLiteral === true);
    case 'real':
      return assignReal(from, to, options.isHexLiteral === true);
    case 'decimal':
      return assignDecimal(from, to, options.isHexLiteral === true);
    case 'string':
      return assignText(from, to);
    case 'bytes':
      return assignBytes(from, to);
    case 'datetime':
      return assignDateTime(from, to);
    case 'time':
      return assignTime(from);
    case 'enum':
      return assignEnum(from, to);
    case 'set':
      return assignSet(from, to);
    case 'json':
      return assignJson(from);
    case 'null':
      return () => null;
  }
}

/** A NULL in a NOT NULL column raises an error or becomes the type's zero value. */
function assignNull(site: AssignmentSite, refusesNull: boolean): Datum {
  const { type, name } = site.column;
  if (type.nullable) return null;
  if (type.geometry !== undefined) throw spatialErrors.badNull(name);
  const now = timestampForNull(type, site.context);
  if (now !== undefined) return now;
  const error = sqlErrors.badNull(name);
  if (refusesNull && !site.context.ignoreErrors) throw error;
  if (raisesDataErrors(site.context) || isFirstNullForColumn(site)) throwOrWarn(site, error);
  return zeroValue(type);
}

/** Without explicit_defaults_for_timestamp, NULL stands for the current time in a TIMESTAMP that is NOT NULL. */
export function timestampForNull(type: FieldType, context: EvaluationContext): DateTime | undefined {
  const { statementKind, session } = context;
  if (type.name !== 'timestamp' || (statementKind !== 'insert' && statementKind !== 'update')) return undefined;
  if (session.systemVariable('session', 'explicit_defaults_for_timestamp').value !== 0) return undefined;
  return statementDateTime(context).truncateTo(type.scale);
}

const columnsWarnedForNull = new WeakMap<EvaluationContext, Set<string>>();

/** An INSERT warns once for each column, however many rows it has; an UPDATE for each row. */
function isFirstNullForColumn({ context, column }: AssignmentSite): boolean {
  if (context.statementKind !== 'insert') return true;
  const columns = columnsWarnedForNull.get(context) ?? new Set();
  columnsWarnedForNull.set(context, columns);
  return columns.size < columns.add(column.name).size;
}

/** Returns the value that replaces a disallowed NULL. For ENUM this is '', not the first member. */
export function zeroValue(type: FieldType): Datum {
  return type.class === 'enum' ? 0 : implicitDefault(type);
}

/**
 * Returns MySQL's implicit default for a NOT NULL column without a DEFAULT clause: zero, '' or the first ENUM member.
 */
export function implicitDefault(type: FieldType): Datum {
  switch (type.class) {
    case 'int':
    case 'real':
    case 'time':
    case 'set':
      return 0;
    case 'enum':
      return 1;
    case 'decimal':
      return Decimal.zero.round(type.scale);
    case 'string':
      return '';
    case 'bytes':
      return new Uint8Array(type.name === 'binary' ? type.length : FLOAT_BYTES * (type.vector?.dimension ?? 0));
    case 'datetime':
      return DateTime.zero;
    case 'json':
      return Json.null;
    case 'null':
      return null;
  }
}
