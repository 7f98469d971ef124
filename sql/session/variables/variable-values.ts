/** Converts the value of an expression for a system variable, with MySQL's conversions, limits and errors. */

import {
  canonicalInt,
  type Datum,
  Decimal,
  type SqlWarning,
  sqlErrors,
  type TypedValue,
} from '../../../engine/index.ts';
import type { VariableDefinition } from './variable-definition.ts';

function wrongValue(definition: VariableDefinition, value: Datum): Error {
  return sqlErrors.wrongValueForVariable(definition.name, String(value ?? 'NULL'));
}

/**
 * Returns the canonical value. Numbers out of range are clamped with a warning, as in non-strict mode. Throws 1231 for
 * an invalid value and 1232 for a wrong type.
 */
export function convertForVariable(
  definition: VariableDefinition,
  given: TypedValue,
  warn: (warning: SqlWarning) => void,
): Datum {
  const value = given.value instanceof Uint8Array ? Buffer.from(given.value).toString('utf8') : given.value;
  switch (definition.type) {
    case 'bool':
      return convertBool(definition, value);
    case 'int':
      return convertInt(definition, value, warn);
    case 'real':
      return convertReal(definition, value);
    case 'enum':
      return convertEnum(definition, value);
    case 'str':
    case 'set':
      if (definition.members.length > 0) return convertSet(definition, value);
      if (value === null || typeof value === 'string') return value;
      throw sqlErrors.wrongTypeForVariable(definition.name);
  }
}

function convertBool(definition: VariableDefinition, value: Datum): Datum {
  if (value === 0 || value === 1) return value;
  if (typeof value === 'string') {
    const word = value.toUpperCase();
    if (word === 'ON' || word === 'TRUE') return 1;
    if (word === 'OFF' || word === 'FALSE') return 0;
  }
  if (value instanceof Decimal || (typeof value === 'number' && !Number.isInteger(value))) {
    throw sqlErrors.wrongTypeForVariable(definition.name);
  }
  throw wrongValue(definition, value);
}

function convertInt(definition: VariableDefinition, value: Datum, warn: (warning: SqlWarning) => void): Datum {
  const isInteger = typeof value === 'bigint' || (typeof value === 'number' && Number.isInteger(value));
  if (!isInteger) throw sqlErrors.wrongTypeForVariable(definition.name);
  const exact = BigInt(value as number | bigint);
  const { minimum, maximum } = definition;
  let cut = exact;
  if (minimum !== undefined && exact < minimum) cut = minimum;
  else if (maximum !== undefined && maximum > 0n && exact > maximum) cut = maximum;
  if (cut !== exact) {
    warn({ level: 'Warning', errno: 1292, message: `Truncated incorrect ${definition.name} value: '${exact}'` });
  }
  return canonicalInt(cut);
}

function convertReal(definition: VariableDefinition, value: Datum): Datum {
  if (typeof value === 'number') return value;
  if (typeof value === 'bigint') return Number(value);
  if (value instanceof Decimal) return value.toNumber();
  throw sqlErrors.wrongTypeForVariable(definition.name);
}

function convertSet(definition: VariableDefinition, value: Datum): Datum {
  if (typeof value !== 'string') throw wrongValue(definition, value);
  const named = new Set(value === '' ? [] : value.split(',').map((word) => convertEnum(definition, word.trim())));
  return definition.members.filter((member) => named.has(member)).join(',');
}

function convertEnum(definition: VariableDefinition, value: Datum): Datum {
  const { members } = definition;
  if (typeof value === 'string' && members.length === 0) return value;
  const word = typeof value === 'string' ? value.toUpperCase() : undefined;
  const member = typeof value === 'number' ? members[value] : members.find((known) => known.toUpperCase() === word);
  if (member === undefined) throw wrongValue(definition, value);
  return member;
}
