/** Formats region keys as TiDB does: `t_75_r_200`, `t_75_i_1_…`, or hexadecimal for keys outside tables. */

import { type Key, keyToHex } from '../../../base/index.ts';
import {
  decodeIntHandle,
  handleOfRecordKey,
  indexIdOfKey,
  isIndexKey,
  isRecordKey,
  tableIdOfKey,
} from '../../../engine/index.ts';

const INT_HANDLE_BYTES = 8;
const TABLE_PREFIX_BYTES = 9;
const INDEX_PREFIX_BYTES = 19;

/** Formats a region boundary as upper-case hex, as in TiDB's system tables. */
export function regionKeyHex(key: Key | undefined): string {
  return keyToHex(key).toUpperCase();
}

/** Returns '' for either end of the key space. */
export function regionKeyText(key: Key | undefined): string {
  if (key === undefined || key === '') return '';
  const tableId = tableIdOfKey(key);
  if (tableId === undefined) return keyToHex(key);
  if (isRecordKey(key)) {
    const handle = handleOfRecordKey(key);
    if (handle === '') return `t_${tableId}_r`;
    const isInteger = handle.length === INT_HANDLE_BYTES;
    return `t_${tableId}_r_${isInteger ? decodeIntHandle(handle) : keyToHex(handle as Key)}`;
  }
  if (isIndexKey(key) && key.length >= INDEX_PREFIX_BYTES) {
    return `t_${tableId}_i_${indexIdOfKey(key)}_${keyToHex(key.slice(INDEX_PREFIX_BYTES) as Key)}`;
  }
  return `t_${tableId}_${keyToHex(key.slice(TABLE_PREFIX_BYTES) as Key)}`;
}
