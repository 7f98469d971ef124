/**
 * Keys and handles of rows in partitioned tables. Such a handle is the ordinary handle followed by the partition id.
 */

import { encodeInt64, type Key, type TableId } from '../../../base/index.ts';
import {
  type Datum,
  type Handle,
  IndexCodec,
  type IndexEntry,
  recordPrefix,
  type TimeZone,
  tablePrefix,
  withTablePrefix,
} from '../../../engine/index.ts';

const PARTITION_ID_LENGTH = 8;
const PARTITION_ID_OFFSET = 1;
const TABLE_KEY_PREFIX = tablePrefix(0 as TableId)[0] as string;
const RECORD_KEY_INFIX = recordPrefix(0 as TableId).slice(PARTITION_ID_OFFSET + PARTITION_ID_LENGTH);

/** Encodes a partition id as the suffix of a handle. */
export function encodePartitionId(id: TableId): string {
  return encodeInt64(id);
}

export function partitionIdInKey(key: Key): string {
  return key.slice(PARTITION_ID_OFFSET, PARTITION_ID_OFFSET + PARTITION_ID_LENGTH);
}

export function recordKeyIn(handle: Handle): Key {
  return (TABLE_KEY_PREFIX +
    handle.slice(-PARTITION_ID_LENGTH) +
    RECORD_KEY_INFIX +
    handle.slice(0, -PARTITION_ID_LENGTH)) as Key;
}

function partitionPrefixOfHandle(handle: Handle): Key {
  return (TABLE_KEY_PREFIX + handle.slice(-PARTITION_ID_LENGTH)) as Key;
}

/** The codec of a local index, whose entries are stored in the partition of their row. */
export class LocalIndexCodec extends IndexCodec {
  override encode(row: readonly Datum[], handle: Handle, zone: TimeZone): IndexEntry {
    const entry = super.encode(row, handle.slice(0, -PARTITION_ID_LENGTH), zone);
    return { ...entry, key: withTablePrefix(partitionPrefixOfHandle(handle), entry.key) };
  }

  override encodeKey(row: readonly Datum[], handle: Handle, zone: TimeZone): Key {
    return withTablePrefix(
      partitionPrefixOfHandle(handle),
      super.encodeKey(row, handle.slice(0, -PARTITION_ID_LENGTH), zone),
    );
  }

  override decodeHandle(key: Key, value: Uint8Array): Handle {
    return super.decodeHandle(key, value) + partitionIdInKey(key);
  }
}
