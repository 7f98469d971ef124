/** Hashes the data of a region. All versions of Shoal must compute the same hash for the same data. */

import { createHash } from 'node:crypto';
import { ByteWriter, type KeyRange } from '../../../base/index.ts';
import type { KvReader } from '../../kv/kv-engine.ts';
import { pagesOf } from '../snapshot/contents.ts';

/** Reading a pair costs about as much as hashing this many bytes. */
const PAIR_COST_BYTES = 64;
const BUFFER_BYTES = 64 << 10;

/**
 * Returns the SHA-256 of all pairs in a range of region keys, in every column family. `pace` is called after each page
 * with its cost in bytes. If it returns false, the result is undefined.
 */
export async function hashRegion(
  reader: KvReader,
  range: KeyRange,
  pace: (bytes: number) => Promise<boolean>,
): Promise<string | undefined> {
  const hash = createHash('sha256');
  const writer = new ByteWriter(BUFFER_BYTES);
  for await (const page of pagesOf(reader, range)) {
    for (const { key, value } of page) {
      writer.key(key);
      writer.sizedBytes(value);
    }
    hash.update(writer.writtenView);
    const costBytes = writer.length + page.length * PAIR_COST_BYTES;
    writer.clear(32 * BUFFER_BYTES);
    if (!(await pace(costBytes))) return undefined;
  }
  return hash.digest('hex');
}
