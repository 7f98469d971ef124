/**
 * The segments of a relay log. They hold decoded chunks, so each can be read without the events before it. A segment is
 * a sequence of byte strings with 32-bit lengths: first its chunks as JSON, then the rows and the statement texts that
 * those refer to. It is divided into parts, because one event may be larger than a KV entry.
 */

import { ByteReader, ByteWriter, prefixRange } from '../../../base/index.ts';
import { SqlError } from '../../../engine/index.ts';
import type { Reader, Transaction } from '../../../tikv-lite/index.ts';
import { decodeRecord, encodeRecord } from '../../metadata/json-records.ts';
import { firstPair, scanAll } from '../../metadata/range-scans.ts';
import { partsOfSegment, segmentKey } from '../../session/replication/channels/relay-records.ts';
import { RELAY_SEGMENT_BYTES } from '../../session/replication/limits.ts';
import type {
  SourceChunk,
  SourceStatement,
  SourceStep,
  SourceTransaction,
  StreamDecoder,
} from '../../statement/source-stream.ts';

export interface RelayChunk extends SourceChunk {
  /** The offset in the relay log at which the chunk ends. */
  readonly offset: number;
}

export interface SegmentOwner {
  readonly channel: string;
  readonly id: string;
  readonly decoder: StreamDecoder;
}

type StoredStep =
  | { readonly kind: 'rows'; readonly startsStatement: boolean; readonly timeZone: string | undefined }
  | Omit<SourceStatement, 'text'>
  | Extract<SourceStep, { kind: 'xa-end' }>
  | ({ readonly kind: 'unsupported' } & Pick<SqlError, 'errno' | 'sqlState' | 'message'>);

interface StoredChunk extends Omit<RelayChunk, 'transaction' | 'steps'> {
  readonly transaction: (Omit<SourceTransaction, 'gtid'> & { readonly gtid: [string, string] | undefined }) | undefined;
  readonly steps: readonly StoredStep[];
}

const PART_BYTES = 2 * RELAY_SEGMENT_BYTES;

/** Writes the chunks from index `from` on that fill one segment. Returns the index of the next chunk. */
export function putSegment(
  transaction: Transaction,
  { channel, id, decoder }: SegmentOwner,
  chunks: readonly RelayChunk[],
  from: number,
): number {
  const limit = (chunks[from] as RelayChunk).offset + RELAY_SEGMENT_BYTES;
  let next = from + 1;
  while ((chunks[next]?.offset ?? limit) < limit) next++;
  const bytes = encodeSegment(chunks.slice(from, next), decoder);
  const { offset } = chunks[next - 1] as RelayChunk;
  for (let at = 0; at < bytes.length; at += PART_BYTES)
    transaction.put(segmentKey(channel, id, offset, at), bytes.subarray(at, at + PART_BYTES));
  return next;
}

/** Returns the chunks after `offset`, as far as they are in one segment. */
export async function readSegment(
  reader: Reader,
  { channel, id, decoder }: SegmentOwner,
  offset: number,
): Promise<RelayChunk[]> {
  const first = await firstPair(reader, {
    ...prefixRange(segmentKey(channel, id)),
    start: segmentKey(channel, id, offset + 1),
  });
  if (first === undefined) return [];
  const rest = await scanAll(reader, { ...partsOfSegment(first.key), start: `${first.key}\0` as typeof first.key });
  const bytes = Buffer.concat([first, ...rest].map(({ value }) => value));
  return decodeSegment(bytes, decoder).filter((chunk) => chunk.offset > offset);
}

function encodeSegment(chunks: readonly RelayChunk[], decoder: StreamDecoder): Uint8Array {
  const strings: Uint8Array[] = [];
  const storedStep = (step: SourceStep): StoredStep => {
    if (step.kind === 'xa-end') return step;
    if (step.kind === 'unsupported') {
      const { errno, sqlState, message } = step.error;
      return { kind: step.kind, errno, sqlState, message };
    }
    if (step.kind === 'rows') {
      strings.push(decoder.pack(step.rows));
      return { kind: step.kind, startsStatement: step.rows.startsStatement, timeZone: step.rows.timeZone };
    }
    const { text, ...rest } = step;
    strings.push(text);
    return rest;
  };
  const stored = chunks.map(({ transaction, steps, ...rest }): StoredChunk => {
    const gtid = transaction?.gtid;
    return {
      ...rest,
      transaction: transaction && { ...transaction, gtid: gtid && [gtid.source, String(gtid.number)] },
      steps: steps.map(storedStep),
    };
  });
  const out = new ByteWriter();
  for (const bytes of [encodeRecord(stored), ...strings]) out.u32le(bytes.length).bytes(bytes);
  return out.toBytes();
}

function decodeSegment(bytes: Buffer, decoder: StreamDecoder): RelayChunk[] {
  const reader = new ByteReader(bytes);
  const nextString = (): Buffer => reader.bytes(reader.u32le());
  const stepOf = (step: StoredStep): SourceStep => {
    if (step.kind === 'xa-end') return step;
    if (step.kind === 'statement') return { ...step, text: nextString() };
    return step.kind === 'rows'
      ? { kind: step.kind, rows: decoder.unpack(nextString(), step.timeZone, step.startsStatement) }
      : { kind: step.kind, error: new SqlError(step.errno, step.sqlState, step.message) };
  };
  return decodeRecord<StoredChunk[]>(nextString()).map(({ transaction, steps, ...rest }) => {
    const gtid = transaction?.gtid;
    return {
      ...rest,
      transaction: transaction && { ...transaction, gtid: gtid && { source: gtid[0], number: BigInt(gtid[1]) } },
      steps: steps.map(stepOf),
    };
  });
}
