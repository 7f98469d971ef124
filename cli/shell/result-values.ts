/** Turns the column definitions and raw values of the MySQL protocol into text. */

import type { FieldPacket } from 'mysql2';
import { findCharset, findCollation } from '../../engine/index.ts';
import type { Column } from './result-formats.ts';

const NUMBER_TYPES: ReadonlySet<number> = new Set([0, 1, 2, 3, 4, 5, 8, 9, 13, 246]);
const JSON_TYPE = 245;
/** BIT, VECTOR, the BLOBs, VARBINARY, BINARY and GEOMETRY, where their character set is `binary`. */
const BYTES_TYPES: ReadonlySet<number> = new Set([16, 242, 249, 250, 251, 252, 253, 254, 255]);
const BINARY_CHARSET_ID = 63;

export function columnOf({ name, columnType = -1 }: FieldPacket): Column {
  if (columnType === JSON_TYPE) return { name, kind: 'json' };
  return { name, kind: NUMBER_TYPES.has(columnType) ? 'number' : 'text' };
}

/** Binary strings are shown in hexadecimal. Text is converted from the character set that SET NAMES chose. */
export function decoderOf({
  characterSet = BINARY_CHARSET_ID,
  columnType = -1,
}: FieldPacket): (value: Buffer) => string {
  if (characterSet === BINARY_CHARSET_ID && BYTES_TYPES.has(columnType))
    return (value) => `0x${value.toString('hex').toUpperCase()}`;
  const name = findCollation(characterSet)?.charset ?? 'binary';
  const charset = name === 'binary' || name.startsWith('utf8') ? undefined : findCharset(name);
  return (value) => charset?.decode(value) ?? value.toString();
}
