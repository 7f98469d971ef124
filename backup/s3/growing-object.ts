/**
 * Reads an appendable file in the form of versions before 0.19.0: a folder of pieces, each an object named by its start
 * offset. `chunked-file.ts` has the current form.
 */

import type { S3Client } from './s3-client.ts';
import { listObjects } from './s3-objects.ts';
import type { ObjectSegment } from './s3-reader.ts';

/** Returns the pieces of a file in order, up to the first gap. There are none if the file does not exist. */
export async function listSegments(client: S3Client, folder: string): Promise<readonly ObjectSegment[]> {
  const pieces: ObjectSegment[] = [];
  let reached = 0;
  for (const { key, bytes } of (await listObjects(client, `${folder}/`)).objects) {
    const place = key.slice(folder.length + 1);
    if (!/^\d{16}$/.test(place)) continue;
    const start = Number(place);
    const end = start + bytes;
    if (start > reached) break;
    // An interrupted merge has left objects whose bytes are also in other pieces.
    if (end <= reached && reached > 0) continue;
    pieces.push({ key, at: reached, end, skip: reached - start });
    reached = end;
  }
  return pieces;
}
