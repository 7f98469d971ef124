/** Shows the values of MySQL's text protocol to a person, in the shell and in the dashboard's console. */

import { findCharset } from './charset.ts';
import { findCollation } from './collations.ts';

/** BIT, VECTOR, the BLOBs, VARBINARY, BINARY and GEOMETRY, where their character set is `binary`. */
const BYTES_TYPES: ReadonlySet<number> = new Set([16, 242, 249, 250, 251, 252, 253, 254, 255]);
const BINARY_CHARSET_ID = 63;

/** The collation id and the type code of a column definition. */
export interface WireColumn {
  readonly characterSet?: number | undefined;
  readonly columnType?: number | undefined;
}

/** Binary strings are shown in hexadecimal. Text is converted from the character set that SET NAMES chose. */
export function resultDecoderOf({
  characterSet = BINARY_CHARSET_ID,
  columnType = -1,
}: WireColumn): (value: Buffer) => string {
  if (characterSet === BINARY_CHARSET_ID && BYTES_TYPES.has(columnType))
    return (value) => `0x${value.toString('hex').toUpperCase()}`;
  const name = findCollation(characterSet)?.charset ?? 'binary';
  const charset = name === 'binary' || name.startsWith('utf8') ? undefined : findCharset(name);
  return (value) => charset?.decode(value) ?? value.toString();
}
