/** Formats non-string values as MySQL's text protocol shows them. */

import {
  type DateTime,
  type Datum,
  type Decimal,
  doubleText,
  type FieldType,
  fixedPointText,
  floatText,
} from '../../../../engine/index.ts';

const REAL_SCALE_UNSPECIFIED = 31;

export function realText(value: number, type: FieldType): string {
  let text: string;
  if (type.scale >= 0 && type.scale < REAL_SCALE_UNSPECIFIED) text = fixedPointText(value, type.scale);
  else text = type.name === 'float' ? floatText(value) : doubleText(value);
  return type.zerofill ? text.padStart(type.length, '0') : text;
}

export function decimalText(value: NonNullable<Datum>, type: FieldType): string {
  const text = String(type.computedScale === undefined ? value : (value as Decimal).round(type.scale));
  if (!type.zerofill) return text;
  return text.padStart(type.length + (type.scale > 0 ? 1 : 0), '0');
}

export function dateTimeText(value: NonNullable<Datum>, type: FieldType): string {
  const dateTime = value as DateTime;
  return type.name === 'date' ? dateTime.toDateString() : dateTime.toString(Math.max(type.scale, 0));
}

/** The bytes of a BIT(length) value, most significant first. */
export function bitBytes(value: NonNullable<Datum>, length: number): Uint8Array {
  const bytes = new Uint8Array(Math.max(1, (length + 7) >> 3));
  let rest = BigInt(value as number | bigint);
  for (let at = bytes.length - 1; at >= 0; at--) {
    bytes[at] = Number(rest & 0xffn);
    rest >>= 8n;
  }
  return bytes;
}
