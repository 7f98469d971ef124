/**
 * Assignment to spatial columns. The value must be the bytes of a geometry with the column's geometry type and SRID.
 * Anything else is an error in every SQL mode.
 */

import { spatialErrors } from '../../errors/spatial-errors.ts';
import { PART_KINDS } from '../../geometry/shape.ts';
import { readGeometry } from '../../geometry/wkb.ts';
import type { NonNullDatum } from '../../types/datum.ts';
import type { FieldType } from '../../types/field-type.ts';
import type { Assignment, AssignmentTarget } from './site.ts';

export function assignGeometry(from: FieldType): Assignment {
  return (value, { column }) => validateForColumn(bytesOf(value, from), column);
}

/** Accepts character strings too, because dumps write the bytes as ordinary string literals. */
function bytesOf(value: NonNullDatum, from: FieldType): Uint8Array | undefined {
  if (value instanceof Uint8Array) return value;
  return from.class === 'string' ? from.charset.encode(value as string) : undefined;
}

function validateForColumn(value: Uint8Array | undefined, column: AssignmentTarget): Uint8Array {
  const geometry = value && readGeometry(value);
  const { kind = 'geometry', srid } = column.type.geometry ?? {};
  if (value === undefined || geometry === undefined) throw spatialErrors.cannotCreateGeometry();
  const own = geometry.shape.kind;
  const isFitting = kind === 'geometry' || kind === own || (kind === 'geomcollection' && own in PART_KINDS);
  if (!isFitting) throw spatialErrors.cannotCreateGeometry();
  if (srid !== undefined && srid !== geometry.srid) throw spatialErrors.wrongSrid(column.name, geometry.srid, srid);
  return value;
}
