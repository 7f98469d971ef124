/**
 * Converts the ingest command to and from protobuf. Its pairs are packed into one field, because a protobuf message per
 * pair would cost more CPU than storing the pair.
 */

import { ByteReader, ByteWriter, bytesOfPairs, type KvPair, reportIfDecoderBug, type Ts } from '../../../base/index.ts';
import type { kvrpcpb } from '../../../base/rpc/index.ts';
import type { IngestRequest } from '../../mvcc/commands/ingest.ts';

/** The longest encoding of a key's length and a value's length. */
const LENGTH_PREFIXES_BYTES = 10;

export function ingestToProto(request: IngestRequest): kvrpcpb.IngestRequest {
  const writer = new ByteWriter(bytesOfPairs(request.pairs) + request.pairs.length * LENGTH_PREFIXES_BYTES);
  for (const { key, value } of request.pairs) writer.key(key).sizedBytes(value);
  const { asOf, areDistinct } = request;
  return { pairs: writer.writtenView, asOf, areDistinct };
}

/** Returns the reason if the request is invalid. The values are views of the request, which ingestion copies. */
export function ingestFromProto({ pairs: packed, asOf, areDistinct }: kvrpcpb.IngestRequest): IngestRequest | string {
  const pairs: KvPair[] = [];
  try {
    for (const reader = new ByteReader(packed); !reader.atEnd;)
      pairs.push({ key: reader.key(), value: reader.sizedBytes() });
  } catch (error) {
    reportIfDecoderBug(error);
    return 'the pairs are truncated';
  }
  if (pairs.length === 0) return 'there are no pairs';
  for (let i = 1; i < pairs.length; i++) if (pairs[i]!.key <= pairs[i - 1]!.key) return 'the keys do not ascend';
  return { pairs, asOf: asOf as Ts, areDistinct };
}
