/** Reads a file that is stored as one or more S3 objects, with range requests and read-ahead for sequential access. */

import { memoized, reportIfBug } from '../../base/index.ts';
import { BackupError, type TargetReader } from '../target.ts';
import type { S3Client } from './s3-client.ts';

/** The bytes of a file from `at` to `end`, which are stored in the object `key` starting at offset `skip`. */
export interface ObjectSegment {
  readonly key: string;
  readonly at: number;
  readonly end: number;
  readonly skip: number;
  /** The cached contents, for pieces that may still be merged. */
  readonly contents?: Buffer | undefined;
}

const READ_WINDOW_BYTES = 4 << 20;

/** Reads the bytes of a file from `from` to `to`, out of the segments that have them. */
export async function readSegments(
  client: S3Client,
  segments: readonly ObjectSegment[],
  from: number,
  to: number,
): Promise<Buffer> {
  const parts: Buffer[] = [];
  for (const segment of segments) {
    const [start, end] = [Math.max(from, segment.at), Math.min(to, segment.end)];
    if (start < end) parts.push(await readSegment(client, segment, start, end));
  }
  return parts.length === 1 ? (parts[0] as Buffer) : Buffer.concat(parts);
}

async function readSegment(client: S3Client, segment: ObjectSegment, from: number, to: number): Promise<Buffer> {
  const { key, at, skip, contents } = segment;
  if (contents !== undefined) return contents.subarray(from - at, to - at);
  const range = `bytes=${skip + from - at}-${skip + to - at - 1}`;
  const { body, status } = await client.request({
    method: 'GET',
    key,
    headers: { Range: range },
    responseBytes: to - from,
    expected: [404, 416],
  });
  // A store without support for range requests returns the whole object.
  const bytes = status === 200 ? body.subarray(skip + from - at, skip + to - at) : body;
  if (status >= 300 || bytes.length !== to - from)
    throw new BackupError(`${client.location.shown}: ${key} was changed or deleted while it was read`);
  return bytes;
}

export class S3Reader implements TargetReader {
  readonly bytes: number;
  readonly #client: S3Client;
  readonly #segments: readonly ObjectSegment[];
  /** The window being read and the prefetched next one, by window number. */
  readonly #cachedReadWindows = new Map<number, Promise<Buffer>>();

  constructor(client: S3Client, pieces: readonly ObjectSegment[]) {
    this.#client = client;
    this.#segments = pieces;
    this.bytes = pieces.at(-1)?.end ?? 0;
  }

  async read(at: number, length: number, into?: Buffer): Promise<Buffer> {
    const end = Math.min(at + length, this.bytes);
    const parts: Buffer[] = [];
    for (let from = at; from < end; ) {
      const number = Math.floor(from / READ_WINDOW_BYTES);
      const start = number * READ_WINDOW_BYTES;
      const part = (await this.#cachedReadWindow(number)).subarray(from - start, end - start);
      parts.push(part);
      from += part.length;
    }
    if (into === undefined) return parts.length === 1 ? (parts[0] as Buffer) : Buffer.concat(parts);
    let used = 0;
    for (const part of parts) used += part.copy(into, used);
    return into.subarray(0, used);
  }

  #cachedReadWindow(number: number): Promise<Buffer> {
    const window = this.#fetchReadWindow(number);
    if ((number + 1) * READ_WINDOW_BYTES < this.bytes) this.#fetchReadWindow(number + 1).catch(reportIfBug);
    for (const other of this.#cachedReadWindows.keys())
      if (other < number || other > number + 1) this.#cachedReadWindows.delete(other);
    return window;
  }

  #fetchReadWindow(number: number): Promise<Buffer> {
    return memoized(this.#cachedReadWindows, number, () =>
      readSegments(this.#client, this.#segments, number * READ_WINDOW_BYTES, (number + 1) * READ_WINDOW_BYTES),
    );
  }

  async close(): Promise<void> {
    await Promise.allSettled(this.#cachedReadWindows.values());
    this.#cachedReadWindows.clear();
  }
}
