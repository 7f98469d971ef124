/** The arguments and the result of a search in a vector index, and their encoding in a `search` frame and its response. */

import { readBinary, type Ts } from '../../../base/index.ts';
import { type Batch, batchOf, type Datum, type FieldType } from '../../../engine/index.ts';
import { ColumnarUnavailableError } from '../../offload/failure.ts';
import type { VectorProbe } from '../../planning/plan/physical-plan.ts';
import type { StatementContext } from '../../statement/statement-context.ts';
import type { Candidate } from './candidates.ts';

export interface SearchArguments {
  readonly vector: Uint8Array;
  /** The number of nearest rows to find. */
  readonly count: number;
  /** The value of shoal_vector_search_effort. */
  readonly effort: number;
}

/** Returns whether the search evaluates expressions, which may read the session's state. */
export function needsSession({ filter }: VectorProbe): boolean {
  return filter.conditions.length > 0 || filter.partitions !== undefined;
}

/** Throws ColumnarUnavailableError for a NULL vector. */
export function argumentsOf(
  probe: VectorProbe,
  parameters: readonly Datum[],
  statement: Pick<StatementContext, 'variable'>,
): SearchArguments {
  const vector = parameters[probe.querySlot] as Uint8Array | null;
  if (vector === null) throw new ColumnarUnavailableError('the query vector is NULL');
  const effort = Number(statement.variable('shoal_vector_search_effort').value);
  return { vector, count: parameters[probe.countSlot] as number, effort };
}

export function candidateBatch(found: readonly Candidate[], types: readonly FieldType[]): Batch {
  const columns = [found.map(({ key }) => key), found.map(({ least }) => least), found.map(({ greatest }) => greatest)];
  return batchOf(columns, types, found.length);
}

/** The timestamp, the count and the effort precede the vector. */
const REQUEST_HEADER_BYTES = 16;

export function encodeSearch(ts: Ts, { vector, count, effort }: SearchArguments): Buffer {
  const bytes = Buffer.allocUnsafe(REQUEST_HEADER_BYTES + vector.length);
  bytes.writeBigUInt64LE(ts, 0);
  bytes.writeUInt32LE(count, 8);
  bytes.writeUInt32LE(effort, 12);
  bytes.set(vector, REQUEST_HEADER_BYTES);
  return bytes;
}

export function decodeSearch(bytes: Buffer): SearchArguments & { readonly ts: Ts } {
  return {
    ts: bytes.readBigUInt64LE(0) as Ts,
    count: bytes.readUInt32LE(8),
    effort: bytes.readUInt32LE(12),
    vector: bytes.subarray(REQUEST_HEADER_BYTES),
  };
}

/** The two bounds and the length of the key precede each key. */
const CANDIDATE_HEADER_BYTES = 20;

export function encodeCandidates(found: readonly Candidate[]): Buffer {
  const bytes = Buffer.allocUnsafe(found.reduce((sum, { key }) => sum + CANDIDATE_HEADER_BYTES + key.length, 0));
  let at = 0;
  for (const { key, least, greatest } of found) {
    at = bytes.writeDoubleLE(least, at);
    at = bytes.writeDoubleLE(greatest, at);
    at = bytes.writeUInt32LE(key.length, at);
    at += bytes.write(key, at, 'latin1');
  }
  return bytes;
}

export function decodeCandidates(bytes: Buffer): Candidate[] {
  const found: Candidate[] = [];
  for (let at = 0; at < bytes.length;) {
    const end = at + CANDIDATE_HEADER_BYTES + bytes.readUInt32LE(at + 16);
    const key = readBinary(bytes, at + CANDIDATE_HEADER_BYTES, end);
    found.push({ key, least: bytes.readDoubleLE(at), greatest: bytes.readDoubleLE(at + 8) });
    at = end;
  }
  return found;
}
