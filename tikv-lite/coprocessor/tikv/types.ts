/**
 * The types and collations in which TiKV's coprocessor sees Shoal's values.
 *
 * TiKV is told only how a value is encoded, so that none of its own rules for a type apply. ENUM, SET, BIT and YEAR are
 * unsigned integers, FLOAT is a DOUBLE, JSON is a binary string, and a TIMESTAMP is a DATETIME in UTC.
 */

import { defined } from '../../../base/index.ts';
import { binaryCollation, type Collation, type FieldType, fieldTypes, findCollation } from '../../../engine/index.ts';
import { WireError } from '../wire/expression.ts';

export const SIGNED_BIGINT_TYPE = fieldTypes.bigint();
export const UNSIGNED_BIGINT_TYPE = fieldTypes.bigint({ unsigned: true });
export const BINARY = fieldTypes.longblob();
const DOUBLE = fieldTypes.double();
const DATETIME = fieldTypes.datetime(6);
const TIME = fieldTypes.time(6);

/** Ends the translation of something that TiKV might not evaluate exactly as Shoal does. */
export function throwUnsupported(what: string): never {
  throw new WireError(`${what} is not pushed down to TiKV`);
}

/** Returns the type that TiKV is told. A string is binary until an operation gives it a collation. */
export function tikvTypeOf(type: FieldType): FieldType {
  switch (type.class) {
    case 'int':
      return type.unsigned ? UNSIGNED_BIGINT_TYPE : SIGNED_BIGINT_TYPE;
    case 'enum':
    case 'set':
      return UNSIGNED_BIGINT_TYPE;
    case 'real':
      return DOUBLE;
    case 'decimal':
      if (type.computedScale !== undefined) throwUnsupported('a quotient');
      return { ...type, unsigned: false, zerofill: false, nullable: true };
    case 'string':
    case 'bytes':
    case 'json':
      return BINARY;
    case 'datetime':
      return DATETIME;
    case 'time':
      return TIME;
    case 'null':
      return throwUnsupported('an untyped NULL');
  }
}

/** What an operation needs of a collation. `key order` is the order of index entries. */
export type CollationUse = 'equality' | 'key order' | 'order';

/**
 * The collations whose weights are the same in TiKV, with the name that TiKV has for them. Under PAD SPACE, TiKV removes
 * trailing spaces, as index keys do, whereas SQL pads the shorter string. The two orders differ for a tab, for example.
 */
const TIKV_COLLATION_NAMES: Readonly<Record<string, string>> = {
  utf8mb4_0900_ai_ci: 'utf8mb4_0900_ai_ci',
  utf8mb4_0900_bin: 'utf8mb4_0900_bin',
  utf8mb4_bin: 'utf8mb4_bin',
  utf8mb3_bin: 'utf8mb4_bin',
  utf8mb4_general_ci: 'utf8mb4_general_ci',
  utf8mb3_general_ci: 'utf8mb4_general_ci',
};

export function collationNamed(name: string): Collation {
  return defined(findCollation(name), `collation ${name} exists`);
}

/** Returns the collation under which TiKV compares values of the type. */
export function tikvCollationOf(type: FieldType, use: CollationUse): Collation {
  if (type.class === 'json') throwUnsupported('a comparison of JSON values');
  if (type.vector !== undefined && use !== 'key order') throwUnsupported('a comparison of vectors');
  if (type.class !== 'string') return binaryCollation;
  const { name, padSpace } = type.collation;
  const known = TIKV_COLLATION_NAMES[name];
  if (known === undefined || (padSpace && use === 'order')) throwUnsupported(`${use} under ${name}`);
  return collationNamed(known);
}

/**
 * The UTF-8 prefixes of the characters that TiKV 8.5 cannot compare under utf8mb4_0900_ai_ci. U+2CEA1 is one past the
 * end of its weight table, and makes it panic. The compatibility ideographs from U+2F800, and the tags and variation
 * selectors from U+E0000, are missing from that table and get other weights than in MySQL.
 */
const MISCOLLATED_UTF8_PREFIXES: readonly Buffer[] = ['f0acbaa1', 'f0af', 'f3a0'].map((hex) => Buffer.from(hex, 'hex'));

/** Returns the byte sequences that a string must not contain if TiKV is to compare it under the collation. */
export function miscollatedUtf8Prefixes(collation: Collation): readonly Buffer[] {
  return collation.name === 'utf8mb4_0900_ai_ci' ? MISCOLLATED_UTF8_PREFIXES : [];
}
