/**
 * Decodes the events of a MySQL binlog and encodes them again, so that the result can be compared with the original
 * bytes.
 */

import { ByteReader } from '../../../base/index.ts';
import {
  assignEventPositions,
  beginRows,
  CHECKSUM_BYTES,
  EVENT,
  EventBuffer,
  gtid,
  HEADER_BYTES,
  type MappedTable,
  type ParsedEvent,
  previousGtids,
  query,
  ROWS_FLAG,
  readEvents,
  readGtid,
  readQuery,
  readRows,
  readTableMap,
  rotate,
  tableMap,
  tableNumberOf,
  writeImage,
  xid,
} from '../../../binlog/index.ts';
import { GtidSet } from '../../../engine/index.ts';

export interface Rewritten {
  readonly type: number;
  readonly at: number;
  readonly original: Buffer;
  readonly ours: Buffer;
}

const KINDS = { [EVENT.writeRows]: 'write', [EVENT.updateRows]: 'update', [EVENT.deleteRows]: 'delete' } as const;

/** Yields only the events that can be rebuilt entirely from their decoded fields. */
export function* rewriteEvents(file: Buffer): Generator<Rewritten> {
  const tables = new Map<number, MappedTable>();
  for (const event of readEvents(file)) {
    const out = new EventBuffer();
    if (!writeAgain(out, event, tables)) continue;
    const original = file.subarray(event.at, event.at + out.length);
    const ours = Buffer.from(out.view);
    assignEventPositions(ours, event.nextPosition - ours.length);
    yield { type: event.type, at: event.at, original, ours };
  }
}

function writeAgain(out: EventBuffer, event: ParsedEvent, tables: Map<number, MappedTable>): boolean {
  const { type, body } = event;
  if (type === EVENT.xid) {
    xid(out, event, new ByteReader(body).u64le());
    return true;
  }
  if (type === EVENT.query) {
    query(out, event, readQuery(body, event.flags));
    return true;
  }
  if (type === EVENT.gtid) {
    const read = readGtid(type, body);
    const own = HEADER_BYTES + body.length + CHECKSUM_BYTES;
    gtid(out, event, { ...read, followingBytes: read.transactionBytes - own });
    return true;
  }
  if (type === EVENT.previousGtids) {
    previousGtids(out, event, GtidSet.fromBytes(body));
    return true;
  }
  if (type === EVENT.rotate) {
    rotate(out, event, body.toString('latin1', 8));
    return true;
  }
  if (type === EVENT.tableMap) {
    const table = readTableMap(body);
    tables.set(table.number, table);
    tableMap(out, event, table.number, table, table.hasNames ? 'full' : 'minimal');
    return true;
  }
  if (!(type in KINDS)) return false;
  const number = tableNumberOf(body);
  const table = tables.get(number);
  if (table === undefined) throw new Error(`rows of table ${number}, which no event described`);
  const { flags, images, rows } = readRows(type, body, table);
  const kind = KINDS[type as keyof typeof KINDS];
  beginRows(out, event, kind, number, table, images, flags & ~ROWS_FLAG.useSqlForeignKey);
  for (const { before, after } of rows) {
    if (before !== null) writeImage(out, table, images.before, before);
    if (after !== null) writeImage(out, table, images.after, after);
  }
  out.end();
  return true;
}
