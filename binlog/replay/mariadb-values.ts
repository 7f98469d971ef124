/** Converts the bytes that MariaDB logs for UUID, INET6 and INET4 to the text that MariaDB shows, and Shoal stores. */

import { type FieldType, uuidFromBytes } from '../../engine/index.ts';
import { MARIADB_TEXT_TYPES } from '../../parser/index.ts';
import { type FieldCode, isEnumOrSet, MYSQL_TYPE, maxBytesOf } from '../format/column-format.ts';

export interface TextForm {
  readonly bytes: number;
  format(value: Uint8Array): string;
}

function inet4Text(value: Uint8Array): string {
  return value.join('.');
}

/** Unlike RFC 5952, MariaDB also abbreviates a single group of zeros. */
function inet6Text(value: Uint8Array): string {
  const view = Buffer.from(value);
  const groups = Array.from({ length: 8 }, (_, i) => view.readUInt16BE(2 * i).toString(16));
  let gap = { start: 0, end: 0 };
  for (let start = 0, end = 1; end <= groups.length; end++) {
    if (groups[end - 1] !== '0') start = end;
    else if (end - start > gap.end - gap.start) gap = { start, end };
  }
  if (gap.end === 0) return groups.join(':');
  if (gap.start === 0 && gap.end === 6) return `::${inet4Text(value.subarray(12))}`;
  if (gap.start === 0 && gap.end === 5 && groups[5] === 'ffff') return `::ffff:${inet4Text(value.subarray(12))}`;
  return `${groups.slice(0, gap.start).join(':')}::${groups.slice(gap.end).join(':')}`;
}

const TEXT_FORMS = [
  { ...MARIADB_TEXT_TYPES.UUID, bytes: 16, format: uuidFromBytes },
  { ...MARIADB_TEXT_TYPES.INET6, bytes: 16, format: inet6Text },
  { ...MARIADB_TEXT_TYPES.INET4, bytes: 4, format: inet4Text },
];

/** MariaDB logs these types as BINARY, so only the type of the local column tells them apart. */
export function textFormOf(sent: FieldCode, own: FieldType): TextForm | undefined {
  if (sent.type !== MYSQL_TYPE.string || isEnumOrSet(sent) || own.charset.name !== 'ascii') return undefined;
  return TEXT_FORMS.find(
    ({ name, length, bytes }) => name === own.name && length === own.length && bytes === maxBytesOf(sent),
  );
}
