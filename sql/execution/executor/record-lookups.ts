/** Finds the records of the index entries that a scan has read. */

import type { KvPair } from '../../../base/index.ts';
import {
  type BorrowedRows,
  type Handle,
  handlesOfEntries,
  type IndexCodec,
  type UndecodedRows,
} from '../../../engine/index.ts';
import { MAX_BATCH_BYTES, type Reader } from '../../../tikv-lite/index.ts';
import type { CompiledScan } from './scan-operator.ts';

function indexCodecOf({ codec, plan }: CompiledScan): IndexCodec {
  return codec.indexCodec(plan.index!);
}

export function handlesOfPairs(scan: CompiledScan, entries: readonly KvPair[]): Handle[] {
  const index = indexCodecOf(scan);
  return entries.map(({ key, value }) => index.decodeHandle(key, value));
}

export function handlesOfRows(scan: CompiledScan, entries: UndecodedRows): Handle[] {
  return handlesOfEntries(indexCodecOf(scan), entries, scan.plan.table.partitioning !== undefined);
}

/** Returns the records in the order of their handles, or undefined if they cannot all be read in place as one batch. */
export function borrowRecords(
  { plan, codec }: CompiledScan,
  reader: Reader,
  handles: readonly Handle[],
): BorrowedRows | undefined {
  const records =
    plan.table.partitioning === undefined
      ? reader.borrowKeys?.(codec.recordPrefix, handles)
      : reader.borrowKeys?.(
          '',
          handles.map((handle) => codec.recordKey(handle)),
        );
  return records !== undefined && records.valueBytes <= MAX_BATCH_BYTES ? records : undefined;
}
