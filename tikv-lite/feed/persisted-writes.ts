/**
 * Saves the change feed's buffer of recent writes (`recent-writes.ts`) in the storage engine at each store checkpoint.
 * Otherwise a restart would lose them, because Raft entries before the checkpoint are not replayed. The saved record
 * holds the newest entries, and the timestamp above which they are complete.
 *
 * A record is valid only for the checkpoint that it names. It may be missing, have another format, or name a checkpoint
 * that never completed, for example after an older version of Shoal ran. In those cases no changes are lost:
 * subscribers get them from an incremental scan.
 */

import { ByteReader, ByteWriter, decodeUint64, encodeUint64, type Key, type Ts } from '../../base/index.ts';
import type { SpanSummary, WrittenSpan } from './written-spans.ts';

export const persistedWritesKey = '\x01feed' as Key;

export interface PersistedWrites {
  /** The checkpoint that it belongs to. */
  readonly checkpoint: string;
  /** Everything committed above this timestamp is in `entries`. */
  readonly wholeAbove: Ts;
  readonly entries: readonly Uint8Array[];
  /** Summaries are encoded at the end, where older versions do not read. */
  readonly summary?: SpanSummary | undefined;
}

export const FORMAT = 1;

export function encodePersistedWrites(all: readonly PersistedWrites[]): Uint8Array {
  const writer = new ByteWriter(1024);
  writer.u8(FORMAT);
  writer.uvarint(all.length);
  for (const { checkpoint, wholeAbove, entries } of all) {
    writer.key(checkpoint as Key);
    writer.key(encodeUint64(wholeAbove) as Key);
    writer.uvarint(entries.length);
    for (const entry of entries) writer.sizedBytes(entry);
  }
  for (const { wholeAbove, summary } of all) writeSummary(writer, summary ?? { wholeAbove, spans: [] });
  return Uint8Array.from(writer.writtenView);
}

function writeSummary(writer: ByteWriter, { wholeAbove, spans }: SpanSummary): void {
  writer.key(encodeUint64(wholeAbove) as Key);
  writer.uvarint(spans.length);
  for (const { first, last, newestTs } of spans) {
    writer.key(first);
    writer.key(last);
    writer.key(encodeUint64(newestTs) as Key);
  }
}

function readSummary(reader: ByteReader): SpanSummary {
  const wholeAbove = decodeUint64(reader.key()) as Ts;
  const readSpan = (): WrittenSpan => ({
    first: reader.key(),
    last: reader.key(),
    newestTs: decodeUint64(reader.key()) as Ts,
  });
  return { wholeAbove, spans: Array.from({ length: reader.uvarintNumber() }, readSpan) };
}

export function decodePersistedWrites(record: Uint8Array): readonly PersistedWrites[] {
  const reader = new ByteReader(Buffer.from(record.buffer, record.byteOffset, record.byteLength));
  if (reader.u8() !== FORMAT) return [];
  const all = Array.from({ length: reader.uvarintNumber() }, () => {
    const checkpoint = reader.key();
    const wholeAbove = decodeUint64(reader.key()) as Ts;
    // Copy the entries, so that they do not pin the whole record.
    const entries = Array.from({ length: reader.uvarintNumber() }, () => Uint8Array.from(reader.sizedBytes()));
    return { checkpoint, wholeAbove, entries };
  });
  return reader.atEnd ? all : all.map((kept) => ({ ...kept, summary: readSummary(reader) }));
}
