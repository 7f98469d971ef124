/** Field types in TiDB's meta: MySQL's type numbers and flags. */

import {
  binaryCollation,
  defaultCollation,
  type FieldType,
  findCharset,
  findCollation,
  type TypeClass,
  type TypeName,
} from '../../../engine/index.ts';

export interface TypeJson {
  readonly Tp: number;
  readonly Flag: number;
  readonly Flen: number;
  readonly Decimal: number;
  readonly Charset: string;
  readonly Collate: string;
  readonly Elems: readonly string[] | null;
  /** Index keys use the collation's language-specific order. If absent, they use the base order of its family. */
  readonly OwnOrder?: true;
}

const NOT_NULL_FLAG = 1;
const BLOB_FLAG = 16;
const UNSIGNED_FLAG = 32;
const ZEROFILL_FLAG = 64;
const BINARY_FLAG = 128;
const NO_DEFAULT_VALUE_FLAG = 4096;

/** MySQL's type numbers. Where a number also denotes a binary type, the third item is that type's name. */
const MYSQL_TYPE_CODES: readonly (readonly [number, TypeName, TypeName | undefined, TypeClass])[] = [
  [1, 'tinyint', undefined, 'int'],
  [2, 'smallint', undefined, 'int'],
  [9, 'mediumint', undefined, 'int'],
  [3, 'int', undefined, 'int'],
  [8, 'bigint', undefined, 'int'],
  [4, 'float', undefined, 'real'],
  [5, 'double', undefined, 'real'],
  [6, 'null', undefined, 'null'],
  [7, 'timestamp', undefined, 'datetime'],
  [10, 'date', undefined, 'datetime'],
  [12, 'datetime', undefined, 'datetime'],
  [11, 'time', undefined, 'time'],
  [13, 'year', undefined, 'int'],
  [15, 'varchar', 'varbinary', 'string'],
  [16, 'bit', undefined, 'int'],
  [245, 'json', undefined, 'json'],
  [246, 'decimal', undefined, 'decimal'],
  [247, 'enum', undefined, 'enum'],
  [248, 'set', undefined, 'set'],
  [249, 'tinytext', 'tinyblob', 'string'],
  [250, 'mediumtext', 'mediumblob', 'string'],
  [251, 'longtext', 'longblob', 'string'],
  [252, 'text', 'blob', 'string'],
  [254, 'char', 'binary', 'string'],
];

export function encodeType(type: FieldType): TypeJson {
  const found = MYSQL_TYPE_CODES.find(([, name, binary]) => name === type.name || binary === type.name);
  if (found === undefined) throw new Error(`type ${type.name} has no MySQL type number`);
  let flag = 0;
  if (!type.nullable) flag |= NOT_NULL_FLAG;
  if (type.unsigned) flag |= UNSIGNED_FLAG;
  if (type.zerofill) flag |= ZEROFILL_FLAG;
  if (type.class === 'bytes') flag |= BINARY_FLAG;
  if (found[0] >= 249 && found[0] <= 252) flag |= BLOB_FLAG;
  return {
    Tp: found[0],
    Flag: flag,
    Flen: type.length,
    Decimal: type.scale,
    Charset: type.charset.name,
    Collate: type.collation.name,
    Elems: type.elements.length > 0 ? type.elements : null,
    ...(type.collation.root === undefined ? {} : { OwnOrder: true }),
  };
}

export function decodeType(json: TypeJson): FieldType {
  const found = MYSQL_TYPE_CODES.find(([code]) => code === json.Tp);
  if (found === undefined) throw new Error(`type number ${json.Tp} is not known`);
  const [, text, binary, typeClass] = found;
  const isBinary = binary !== undefined && json.Charset === 'binary';
  const charset = findCharset(json.Charset) ?? findCharset('utf8mb4');
  if (charset === undefined) throw new Error(`character set ${json.Charset} is not known`);
  const collation = findCollation(json.Collate) ?? (json.Charset === 'binary' ? binaryCollation : defaultCollation);
  return {
    name: isBinary ? binary : text,
    class: isBinary ? 'bytes' : typeClass,
    unsigned: (json.Flag & UNSIGNED_FLAG) !== 0,
    zerofill: (json.Flag & ZEROFILL_FLAG) !== 0,
    nullable: (json.Flag & NOT_NULL_FLAG) === 0,
    length: json.Flen,
    scale: json.Decimal,
    charset,
    collation,
    elements: json.Elems ?? [],
  };
}

/** Marks a column that has no default, not even NULL. */
export function withoutDefault(json: TypeJson): TypeJson {
  return { ...json, Flag: json.Flag | NO_DEFAULT_VALUE_FLAG };
}

export function hasNoDefault(json: TypeJson): boolean {
  return (json.Flag & NO_DEFAULT_VALUE_FLAG) !== 0;
}
