/** System variables as expression values: `SELECT @@x`. */

import {
  type Datum,
  type FieldType,
  fieldTypes,
  findCollation,
  jsonCollation,
  systemCollation,
  type TypedValue,
  valueFormatterOf,
} from '../../../engine/index.ts';
import type { VariableDefinition } from './variable-definition.ts';

const BIGINT = fieldTypes.bigint();
const UNSIGNED = fieldTypes.bigint({ unsigned: true });
const DOUBLE = fieldTypes.double();
const TEXT = fieldTypes.varchar(1024, systemCollation);
/** ASCII converts to the other operand's character set, so it causes no illegal mix of collations. */
const TEMPORAL_TEXT = fieldTypes.varchar(26, findCollation('ascii_general_ci'));
const JSON_TEXT = fieldTypes.longtext(jsonCollation);

export const UNSET_USER_VARIABLE: TypedValue = { value: null, type: fieldTypes.varchar(0) };

/** Converts a value for a user variable, which holds only integers, decimals, doubles and strings. */
export function userVariableOf({ value, type }: TypedValue): TypedValue {
  if (value === null) return UNSET_USER_VARIABLE;
  const asText = (textType: FieldType): TypedValue => ({ value: valueFormatterOf(type)(value), type: textType });
  switch (type.class) {
    case 'json':
      return asText(JSON_TEXT);
    case 'datetime':
    case 'time':
      return asText(TEMPORAL_TEXT);
    case 'enum':
    case 'set':
      return asText(fieldTypes.longtext(type.collation));
    case 'real':
      return { value, type: DOUBLE };
    default:
      return { value, type: type.name === 'bit' || type.name === 'year' ? UNSIGNED : type };
  }
}

/** Flags and signed numbers are BIGINT, sizes BIGINT UNSIGNED, everything else text. */
function variableType(definition: VariableDefinition): FieldType {
  switch (definition.type) {
    case 'bool':
      return BIGINT;
    case 'int':
      return definition.minimum !== undefined && definition.minimum < 0n ? BIGINT : UNSIGNED;
    case 'real':
      return DOUBLE;
    default:
      return TEXT;
  }
}

export function typedVariable(definition: VariableDefinition, value: Datum): TypedValue {
  return { value, type: variableType(definition) };
}
