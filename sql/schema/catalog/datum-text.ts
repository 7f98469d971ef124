/** Converts schema constants (column defaults) to and from the string form of TiDB's metadata. */

import {
  canonicalInt,
  type Datum,
  Decimal,
  type FieldType,
  Json,
  parseDateTime,
  parseTime,
  parseVector,
  tryParseJson,
  valueFormatterOf,
} from '../../../engine/index.ts';

export function datumToText(value: Datum, type: FieldType): string | null {
  if (value === null) return null;
  const text = valueFormatterOf(type)(value);
  // The text of a FLOAT has only six digits.
  return type.class === 'real' && datumFromText(text, type) !== value ? String(value) : text;
}

/** The inverse of `datumToText` for the same type. */
export function datumFromText(text: string | null, type: FieldType): Datum {
  if (text === null) return null;
  switch (type.class) {
    case 'int':
      if (type.name !== 'bit') return canonicalInt(BigInt(text));
      // The bytes of the number, one character each.
      return canonicalInt(BigInt(`0x${Buffer.from(text, 'latin1').toString('hex') || '0'}`));
    case 'real':
      return type.name === 'float' ? Math.fround(Number(text)) : Number(text);
    case 'decimal':
      return Decimal.parse(text) ?? null;
    case 'bytes':
      return type.vector === undefined ? Buffer.from(text, 'latin1') : parseVector(text);
    case 'datetime':
      return parseDateTime(text, { zeroDate: true, zeroInDate: true, invalidDates: true })?.value ?? null;
    case 'time':
      return parseTime(text)?.value ?? null;
    case 'enum':
      return type.elements.indexOf(text) + 1;
    case 'set':
      return setFromText(text, type.elements);
    case 'json':
      return new Json(tryParseJson(text) ?? null);
    default:
      return text;
  }
}

function setFromText(text: string, elements: readonly string[]): Datum {
  let bits = 0n;
  for (const member of text === '' ? [] : text.split(',')) {
    const position = elements.indexOf(member);
    if (position >= 0) bits |= 1n << BigInt(position);
  }
  return canonicalInt(bits);
}
