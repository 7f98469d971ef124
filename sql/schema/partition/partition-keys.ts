/**
 * Keys and handles of rows in partitioned tables. Such a handle is the ordinary handle followed by the partition id.
 */

import { encodeInt64, type Key, type TableId } from '../../../base/index.ts';
import {
  type Datum,
  type Handle,
  IndexCodec,
  type IndexEntry,
  keyUnder,
  recordPrefix,
  type TimeZone,
  tablePrefix,
} from '../../../engine/index.ts';

const ID_LENGTH = 8;
const ID_START = 1;
const TABLE = tablePrefix(0 as TableId)[0] as string;
const INFIX = recordPrefix(0 as TableId).slice(ID_START + ID_LENGTH);

/** Encodes a partition id as the suffix of a handle. */
export function idInHandle(id: TableId): string {
  return encodeInt64(id);
}

export function idInKey(key: Key): string {
  return key.slice(ID_START, ID_START + ID_LENGTH);
}

export function recordKeyIn(handle: Handle): Key {
  return (TABLE + handle.slice(-ID_LENGTH) + INFIX + handle.slice(0, -ID_LENGTH)) as Key;
}

function prefixIn(handle: Handle): Key {
  return (TABLE + handle.slice(-ID_LENGTH)) as Key;
}

/** The codec of a local index, whose entries are stored in the partition of their row. */
export class LocalIndexCodec extends IndexCodec {
  override encode(row: readonly Datum[], handle: Handle, zone: TimeZone): IndexEntry {
    const entry = super.encode(row, handle.slice(0, -ID_LENGTH), zone);
    return { ...entry, key: keyUnder(prefixIn(handle), entry.key) };
  }

  override encodeKey(row: readonly Datum[], handle: Handle, zone: TimeZone): Key {
    return keyUnder(prefixIn(handle), super.encodeKey(row, handle.slice(0, -ID_LENGTH), zone));
  }

  override decodeHandle(key: Key, value: Uint8Array): Handle {
    return super.decodeHandle(key, value) + idInKey(key);
  }
}
