/** Describes the columns of the MySQL protocol for the result formats. */

import type { FieldPacket } from 'mysql2';
import type { Column } from './result-formats.ts';

const NUMBER_TYPES: ReadonlySet<number> = new Set([0, 1, 2, 3, 4, 5, 8, 9, 13, 246]);
const JSON_TYPE = 245;

export function columnOf({ name, columnType = -1 }: FieldPacket): Column {
  if (columnType === JSON_TYPE) return { name, kind: 'json' };
  return { name, kind: NUMBER_TYPES.has(columnType) ? 'number' : 'text' };
}
