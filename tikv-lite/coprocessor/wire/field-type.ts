/**
 * Converts field types to and from tipb.FieldType. Collation ids are negative, which means that strings compare by
 * collation and not by bytes. The conversion is lossless, because the collation implies the character set.
 */

import { defined } from '../../../base/index.ts';
import type { tipb } from '../../../base/rpc/index.ts';
import {
  binaryCollation,
  defaultCollation,
  type FieldType,
  fieldTypes,
  findCharset,
  findCollation,
  rootOrderOf,
  type TypeClass,
  type TypeName,
} from '../../../engine/index.ts';

const NOT_NULL = 1;
const UNSIGNED = 32;
const ZEROFILL = 64;
const BINARY = 128;

interface WireTypeInfo {
  readonly code: number;
  readonly class: TypeClass;
}

/** MySQL's type codes. Character and binary strings share them and are distinguished by collation. */
const WIRE_TYPES: Readonly<Record<TypeName, WireTypeInfo>> = {
  tinyint: { code: 1, class: 'int' },
  smallint: { code: 2, class: 'int' },
  int: { code: 3, class: 'int' },
  float: { code: 4, class: 'real' },
  double: { code: 5, class: 'real' },
  null: { code: 6, class: 'null' },
  timestamp: { code: 7, class: 'datetime' },
  bigint: { code: 8, class: 'int' },
  mediumint: { code: 9, class: 'int' },
  date: { code: 10, class: 'datetime' },
  time: { code: 11, class: 'time' },
  datetime: { code: 12, class: 'datetime' },
  year: { code: 13, class: 'int' },
  varchar: { code: 15, class: 'string' },
  varbinary: { code: 15, class: 'bytes' },
  bit: { code: 16, class: 'int' },
  json: { code: 245, class: 'json' },
  decimal: { code: 246, class: 'decimal' },
  enum: { code: 247, class: 'enum' },
  set: { code: 248, class: 'set' },
  tinytext: { code: 249, class: 'string' },
  tinyblob: { code: 249, class: 'bytes' },
  mediumtext: { code: 250, class: 'string' },
  mediumblob: { code: 250, class: 'bytes' },
  longtext: { code: 251, class: 'string' },
  longblob: { code: 251, class: 'bytes' },
  text: { code: 252, class: 'string' },
  blob: { code: 252, class: 'bytes' },
  char: { code: 254, class: 'string' },
  binary: { code: 254, class: 'bytes' },
};
/** MYSQL_TYPE_VAR_STRING, as other clients may call a VARCHAR. */
const VAR_STRING = 253;
const VARCHAR = 15;

const typeNamesByWireType = new Map<string, TypeName>();
for (const [name, { code, class: typeClass }] of Object.entries(WIRE_TYPES)) {
  typeNamesByWireType.set(`${code}${typeClass === 'bytes' ? 'b' : ''}`, name as TypeName);
}

/**
 * Five bits beyond MySQL's flags hold the computed scale of a quotient, or 0. Gateways of earlier versions do not set them and get the
 * rounded values that they expect. Stores that do not know them ignore them.
 */
const COMPUTED_SCALE_SHIFT = 26;

export function typeCode(type: FieldType): number {
  return WIRE_TYPES[type.name].code;
}

export function typeFlags(type: FieldType): number {
  let flags = 0;
  if (!type.nullable) flags |= NOT_NULL;
  if (type.unsigned) flags |= UNSIGNED;
  if (type.zerofill) flags |= ZEROFILL;
  if (type.class === 'bytes') flags |= BINARY;
  return flags | ((type.computedScale ?? 0) << COMPUTED_SCALE_SHIFT);
}

export function collationToProto(type: FieldType): number {
  return -type.collation.id;
}

const MAX_INT32 = 2 ** 31 - 1;

/** Lengths are int32 in tipb: -1 stands for the longer ones, of LONGTEXT, LONGBLOB and JSON, and for none. */
export function lengthToProto({ length }: FieldType): number {
  return length > MAX_INT32 ? -1 : length;
}

export function fieldTypeToProto(type: FieldType): tipb.FieldType {
  return {
    tp: typeCode(type),
    flag: typeFlags(type),
    flen: lengthToProto(type),
    decimal: type.scale,
    collate: collationToProto(type),
    charset: type.charset.name,
    elems: [...type.elements],
  };
}

/** Throws AssertionError for a type code that does not exist. */
export function fieldTypeFromProto(type: tipb.FieldType): FieldType {
  const { tp = 0, flag = 0, flen = -1, decimal = 0, collate = binaryCollation.id, elems } = type;
  const collation = rootOrderOf(findCollation(Math.abs(collate)) ?? defaultCollation);
  const code = tp === VAR_STRING ? VARCHAR : tp;
  const suffix = collation.id === binaryCollation.id && typeNamesByWireType.has(`${code}b`) ? 'b' : '';
  const name = defined(typeNamesByWireType.get(`${code}${suffix}`), `type code ${tp} is known`);
  const computedScale = (flag >> COMPUTED_SCALE_SHIFT) & 31;
  return {
    ...fieldTypes.bigint(),
    name,
    class: WIRE_TYPES[name].class,
    unsigned: (flag & UNSIGNED) !== 0,
    zerofill: (flag & ZEROFILL) !== 0,
    nullable: (flag & NOT_NULL) === 0,
    length: flen,
    scale: decimal,
    ...(computedScale === 0 ? {} : { computedScale }),
    collation,
    charset: defined(findCharset(collation.charset), `collation ${collation.name} has a character set`),
    elements: elems,
  };
}
