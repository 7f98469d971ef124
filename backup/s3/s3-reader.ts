/** Reads a file that is stored as one or more S3 objects, with range requests and read-ahead for sequential access. */

import { memoized, reportIfBug } from '../../base/index.ts';
import { type TargetReader, UnreadableFileError } from '../target.ts';
import type { S3Client } from './s3-client.ts';

/** The bytes of a file from `at` to `end`, which are stored in the object `key` starting at offset `skip`. */
export interface ObjectSegment {
  readonly key: string;
  readonly at: number;
  readonly end: number;
  readonly skip: number;
}

const READ_WINDOW_BYTES = 4 << 20;
const MAX_READ_ATTEMPTS = 10;

/** Reads the bytes of a file from `from` to `to`, out of the segments that have them. */
async function readSegments(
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
  const { key, at, skip } = segment;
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
    throw new UnreadableFileError(`${client.location.shown}: ${key} was changed or deleted while it was read`);
  return bytes;
}

export class S3Reader implements TargetReader {
  readonly bytes: number;
  readonly #client: S3Client;
  readonly #listAgain: (() => Promise<readonly ObjectSegment[]>) | undefined;
  #segments: readonly ObjectSegment[];
  /** The window being read and the prefetched next one, by window number. */
  readonly #cachedReadWindows = new Map<number, Promise<Buffer>>();

  /** `listAgain` is for a file whose writer may merge its pieces meanwhile. */
  constructor(client: S3Client, pieces: readonly ObjectSegment[], listAgain?: () => Promise<readonly ObjectSegment[]>) {
    this.#listAgain = listAgain;
    this.#client = client;
    this.#segments = pieces;
    this.bytes = pieces.at(-1)?.end ?? 0;
  }

  async read(at: number, length: number, into?: Buffer): Promise<Buffer> {
    const end = Math.min(at + length, this.bytes);
    const parts: Buffer[] = [];
    for (let from = at; from < end;) {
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
      this.#readRange(number * READ_WINDOW_BYTES, Math.min(this.bytes, (number + 1) * READ_WINDOW_BYTES)),
    );
  }

  async #readRange(from: number, to: number): Promise<Buffer> {
    for (let attempt = 1; ; attempt++) {
      try {
        return await readSegments(this.#client, this.#segments, from, to);
      } catch (error) {
        const mayBeMerged = error instanceof UnreadableFileError && attempt < MAX_READ_ATTEMPTS;
        const pieces = mayBeMerged ? await this.#listAgain?.() : undefined;
        if (pieces === undefined || (pieces.at(-1)?.end ?? 0) < to) throw error;
        this.#segments = pieces;
      }
    }
  }

  async close(): Promise<void> {
    await Promise.allSettled(this.#cachedReadWindows.values());
    this.#cachedReadWindows.clear();
  }
}
