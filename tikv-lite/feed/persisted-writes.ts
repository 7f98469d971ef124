/**
 * What the recent writes were at a checkpoint, kept in the engine beside the data: the entries in front of the checkpoint are
 * not replayed, so a start would know nothing of them. A checkpoint keeps the last of them, and up to where the others
 * reached.
 *
 * A record counts for the checkpoint it names. One that is missing, of another format or of a checkpoint that never came to
 * stand, as after a while with an older version, costs those who follow the store a scan and nothing else.
 */

import { ByteReader, ByteWriter, decodeUint64, encodeUint64, type Key, type Ts } from '../../base/index.ts';
import type { SpanSummary, WrittenSpan } from './written-spans.ts';

export const keptWritesKey = '\x01feed' as Key;

export interface KeptWrites {
  /** The checkpoint that it belongs to. */
  readonly checkpoint: string;
  /** Above it nothing was committed before the first of the entries. */
  readonly wholeAbove: Ts;
  readonly entries: readonly Uint8Array[];
  /** Summaries stand behind all the rest, where versions that write none do not look. */
  readonly summary?: SpanSummary | undefined;
}

export const FORMAT = 1;

export function encodeKeptWrites(all: readonly KeptWrites[]): Uint8Array {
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
  return Uint8Array.from(writer.written);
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

export function decodeKeptWrites(record: Uint8Array): readonly KeptWrites[] {
  const reader = new ByteReader(Buffer.from(record.buffer, record.byteOffset, record.byteLength));
  if (reader.u8() !== FORMAT) return [];
  const all = Array.from({ length: reader.uvarintNumber() }, () => {
    const checkpoint = reader.key();
    const wholeAbove = decodeUint64(reader.key()) as Ts;
    // Copies: a part that stays would hold the whole record.
    const entries = Array.from({ length: reader.uvarintNumber() }, () => Uint8Array.from(reader.sizedBytes()));
    return { checkpoint, wholeAbove, entries };
  });
  return reader.atEnd ? all : all.map((kept) => ({ ...kept, summary: readSummary(reader) }));
}
