/** Encodes the TABLE_MAP event, which describes a table to the rows events of the same statement. */

import { sqlErrors } from '../../engine/index.ts';
import type { EventBuffer } from './event-buffer.ts';
import { EVENT, TABLE_MAP_FLAG } from './event-types.ts';
import type { EventOrigin } from './events.ts';
import type { TableFormat } from './table-format.ts';
import { type RowMetadata, writeTableMetadata } from './table-metadata.ts';

/** Writes a TABLE_MAP event. The rows events refer to the table by `tableNumber`. */
export function tableMap(
  out: EventBuffer,
  { seconds, serverId }: EventOrigin,
  tableNumber: number,
  table: TableFormat,
  metadata: RowMetadata,
): void {
  const { columns } = table;
  out.begin(EVENT.tableMap, seconds, serverId).uintLe(tableNumber, 6);
  out.u16(
    TABLE_MAP_FLAG.lengthsAreExact |
      (table.isNearForeignKey ? TABLE_MAP_FLAG.nearForeignKey : 0) |
      (table.hasGeneratedKey === true ? TABLE_MAP_FLAG.generatedKey : 0),
  );
  writeName(out, table.database);
  writeName(out, table.name);
  out.packedInteger(columns.length);
  for (const { format } of columns) out.u8(format.type);
  out.packedInteger(columns.reduce((sum, { format }) => sum + format.metadata.length, 0));
  for (const { format } of columns) for (const byte of format.metadata) out.u8(byte);
  const nullable = out.zeros((columns.length + 7) >> 3);
  columns.forEach(({ type }, i) => {
    if (type.nullable) out.setBit(nullable, i);
  });
  writeTableMetadata(out, table, metadata);
  out.end();
}

function writeName(out: EventBuffer, name: string): void {
  const bytes = Buffer.from(name);
  if (bytes.length > 255) throw sqlErrors.tooLongIdent(name);
  out.u8(bytes.length).bytes(bytes).u8(0);
}
