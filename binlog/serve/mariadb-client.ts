/**
 * Rewrites QUERY events for a MariaDB client, which would stop at MySQL 8 collations and at CREATE TABLE … START
 * TRANSACTION. Events keep their length, because clients compute their position from the lengths.
 */

import type { DumpClient, DumpRequest } from '../../sql/index.ts';
import { EVENT, EVENT_TYPE_OFFSET, HEADER_BYTES } from '../format/event-types.ts';
import { STATUS_VARIABLE_CODE } from '../format/events.ts';
import { mariaDbCollation } from '../format/mariadb.ts';
import { writeEventChecksum } from '../format/place-events.ts';
import { filteredClient, rewritingClient } from './filtered-client.ts';

/** Offsets in a QUERY event: the length of the database name, the length of the status variables, and their start. */
const [DATABASE_LENGTH_AT, STATUS_LENGTH_AT, STATUS_AT] = [HEADER_BYTES + 8, HEADER_BYTES + 11, HEADER_BYTES + 13];
/** The sizes of the status variables that may precede the collations, except the catalog, which has a length prefix. */
const STATUS_VARIABLE_SIZES: Readonly<Record<number, number>> = {
  [STATUS_VARIABLE_CODE.options]: 4,
  [STATUS_VARIABLE_CODE.sqlMode]: 8,
  [STATUS_VARIABLE_CODE.increments]: 4,
};
const START_TRANSACTION_SUFFIX = '\n) START TRANSACTION';

function rewriteForMariaDb(event: Uint8Array, hasChecksums: boolean): Uint8Array {
  if (event[EVENT_TYPE_OFFSET] !== EVENT.query) return event;
  const bytes = Buffer.from(event);
  replaceCollations(bytes);
  const text = STATUS_AT + bytes.readUInt16LE(STATUS_LENGTH_AT) + (bytes[DATABASE_LENGTH_AT] ?? 0) + 1;
  const words = bytes.lastIndexOf(START_TRANSACTION_SUFFIX);
  if (words > text && /^CREATE TABLE /i.test(bytes.toString('latin1', text, words)))
    bytes.fill(' ', words + 2, words + START_TRANSACTION_SUFFIX.length);
  if (hasChecksums) writeEventChecksum(bytes);
  return bytes;
}

/** Wraps the client in those that rewrite events for it. */
export function wrapDumpClient({ isMariaDb, checksum, filterStatement }: DumpRequest, client: DumpClient): DumpClient {
  const reader =
    isMariaDb === true ? rewritingClient(client, (event) => rewriteForMariaDb(event, checksum === 'CRC32')) : client;
  return filterStatement === undefined ? reader : filteredClient(reader, filterStatement, checksum !== undefined);
}

function replaceCollations(bytes: Buffer): void {
  const end = STATUS_AT + bytes.readUInt16LE(STATUS_LENGTH_AT);
  for (let at = STATUS_AT; at < end;) {
    const code = bytes[at++] ?? 0;
    if (code === STATUS_VARIABLE_CODE.collations) {
      for (let i = 0; i < 3; i++) bytes.writeUInt16LE(mariaDbCollation(bytes.readUInt16LE(at + 2 * i)), at + 2 * i);
      return;
    }
    const size = code === STATUS_VARIABLE_CODE.catalog ? 1 + (bytes[at] ?? 0) : STATUS_VARIABLE_SIZES[code];
    if (size === undefined) return;
    at += size;
  }
}
