/** Finds the records of the index entries that a scan has read, and charges their memory. */

import type { KvPair } from '../../../base/index.ts';
import {
  type BorrowedRows,
  type EvaluationContext,
  type Handle,
  handlesOfEntries,
  type IndexCodec,
  type UndecodedRows,
} from '../../../engine/index.ts';
import { MAX_BATCH_BYTES, type Reader } from '../../../tikv-lite/index.ts';
import type { RowUse } from './packed-reader.ts';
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

/** Charges the rows that a scan has fetched and is about to decode. */
export function holdPage(
  { source }: CompiledScan,
  { memory }: EvaluationContext,
  { pageSizer }: RowUse,
  rows: number,
  bytes: number,
): void {
  pageSizer?.record(rows, bytes);
  memory.holdInTransit?.(source, bytes);
}

/** Returns the records in the order of their handles, or undefined if they cannot all be read in place as one batch. */
export function borrowRecords(
  { plan, codec, recordSizer }: CompiledScan,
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
  if (records === undefined) return undefined;
  const { count, valueBytes } = records;
  recordSizer.record(count, valueBytes);
  return valueBytes <= MAX_BATCH_BYTES ? records : undefined;
}
