/** Converts the values in partition definitions between datums and the text that SHOW CREATE TABLE prints. */

import {
  canonicalInt,
  type Datum,
  type FieldType,
  parseDateTime,
  parseTime,
  valueFormatterOf,
} from '../../../engine/index.ts';
import type * as ast from '../../../parser/index.ts';
import { parseExpression, quotePartitionValue } from '../../../parser/index.ts';

export const MAXVALUE = 'MAXVALUE';

/** Formats a value of a column of this type. */
export function valueText(value: Datum, type: FieldType): string {
  if (value === null) return 'NULL';
  switch (type.class) {
    case 'int':
      return String(value);
    case 'bytes':
      return `_binary 0x${Buffer.from(value as Uint8Array).toString('hex')}`;
    default:
      return quotePartitionValue(valueFormatterOf(type)(value));
  }
}

/** Parses the output of `valueText`: a single value or a tuple (a, b, c). */
export function valuesOf(text: string, types: readonly FieldType[]): readonly Datum[] {
  const node = parseExpression(text);
  const items = node.kind === 'row' ? node.items : [node];
  return types.map((type, i) => valueOfNode(items[i] as ast.Expression, type));
}

function valueOfNode(node: ast.Expression, type: FieldType): Datum {
  if (node.kind === 'unary' && node.operand.kind === 'integer') return canonicalInt(-BigInt(node.operand.value));
  if (node.kind === 'integer') return canonicalInt(BigInt(node.value));
  if (node.kind === 'bytes') return node.bytes;
  if (node.kind !== 'string') return null;
  switch (type.class) {
    case 'datetime':
      return parseDateTime(node.value, { zeroDate: true, zeroInDate: true, invalidDates: true })?.value ?? null;
    case 'time':
      return parseTime(node.value)?.value ?? null;
    default:
      return node.value;
  }
}
