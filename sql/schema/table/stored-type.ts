/** Compares column types by the form in which their values are stored. */

import type { FieldType } from '../../../engine/index.ts';

/** Returns whether existing values are valid for the new type without conversion, in rows and in indexes. */
export function sameStoredFormat(old: FieldType, next: FieldType): boolean {
  if (old.class !== next.class || old.collation !== next.collation) return false;
  if (old.name === 'varchar' && next.name === 'char') return false;
  if (next.vector !== undefined && !isVectorCompatible(old.vector, next.vector)) return false;
  if (next.geometry !== undefined && !isGeometryCompatible(old.geometry, next.geometry)) return false;
  if (old.name === next.name && old.length === next.length && old.scale === next.scale) {
    return old.unsigned === next.unsigned && old.elements.every((element, i) => next.elements[i] === element);
  }
  switch (next.class) {
    case 'int':
      if (old.name === 'bit') return next.name === 'bit' && old.length <= next.length;
      return old.unsigned === next.unsigned && integerWidth(old) <= integerWidth(next) && old.name !== 'year';
    case 'string':
    case 'bytes':
      return old.length <= next.length && old.name !== 'binary' && next.name !== 'binary';
    case 'enum':
    case 'set':
      return old.elements.every((element, i) => next.elements[i] === element);
    default:
      return false;
  }
}

/** Returns whether the new column accepts every geometry that the old one does. */
function isGeometryCompatible(old: FieldType['geometry'], next: NonNullable<FieldType['geometry']>): boolean {
  const isKind = next.kind === 'geometry' ? old !== undefined : old?.kind === next.kind;
  return isKind && (next.srid === undefined || old?.srid === next.srid);
}

function isVectorCompatible(old: FieldType['vector'], { dimension }: NonNullable<FieldType['vector']>): boolean {
  return old !== undefined && (dimension === undefined || dimension === old.dimension);
}

function integerWidth(type: FieldType): number {
  return ['tinyint', 'smallint', 'mediumint', 'int', 'bigint'].indexOf(type.name);
}
