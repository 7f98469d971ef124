/**
 * An append-only file that is stored as a folder of immutable chunks, for targets that cannot append in place. A chunk is
 * named `START_END` after its offsets in the file, and is never replaced.
 *
 * A long run of small chunks is compacted into one, which is not compacted again. So no byte is uploaded more than twice.
 * Chunks overlap after an interrupted compaction or a change of the writer, and then agree about their common bytes.
 */

import { LruCache, partitionPoint } from '../base/index.ts';
import { type BackupTarget, type TargetReader, UnreadableFileError } from './target.ts';
import { WorkerPool } from './worker-pool.ts';

const MAX_CHUNK_BYTES = 4 << 20;
/** A run is compacted when it has this many chunks. */
const CHUNKS_PER_RUN = 256;
/** A run that reaches the maximum size with fewer chunks is left as it is. */
const MIN_CHUNKS_TO_COMPACT = 16;
const READ_CONCURRENCY = 16;
/** Only the newest binlog file and the settings are appended to. */
const MAX_OPEN_FILES = 4;
const OFFSET_DIGITS = 16;
const CHUNK_NAME = /^(\d{16})_(\d{16})$/;

export interface ChunkStore extends Pick<BackupTarget, 'url' | 'list' | 'get' | 'put' | 'removeFiles'> {
  folderOf(name: string): string;
  /** Opens the start of a file that a version before 0.19.0 began. */
  openExtended(name: string): Promise<TargetReader | undefined>;
}

interface Chunk {
  readonly name: string;
  readonly start: number;
  readonly end: number;
}

interface FileTail {
  end: number;
  /** The consecutive chunks before `end` that may still be compacted. */
  run: { readonly chunk: Chunk; readonly contents: Buffer }[];
}

/** Returns the chunks that are not contained in another. Both their starts and their ends ascend. */
async function listChunks(store: ChunkStore, name: string): Promise<readonly Chunk[]> {
  const folder = store.folderOf(name);
  const all = (await store.list(folder)).flatMap((entry) => {
    const [, start, end] = CHUNK_NAME.exec(entry) ?? [];
    return start === undefined ? [] : [{ name: `${folder}/${entry}`, start: Number(start), end: Number(end) }];
  });
  const chunks: Chunk[] = [];
  for (const chunk of all.sort((left, right) => left.start - right.start || right.end - left.end))
    if (chunk.end > (chunks.at(-1)?.end ?? 0)) chunks.push(chunk);
  return chunks;
}

class ChunkReader implements TargetReader {
  readonly bytes: number;
  readonly #store: ChunkStore;
  readonly #name: string;
  readonly #prefix: TargetReader | undefined;
  #chunks: readonly Chunk[];
  /** The chunks of the last read. The next one usually begins in one of them. */
  #cached = new Map<string, Buffer>();

  constructor(store: ChunkStore, name: string, chunks: readonly Chunk[], prefix: TargetReader | undefined) {
    this.#store = store;
    this.#name = name;
    this.#chunks = chunks;
    this.#prefix = prefix;
    this.bytes = Math.max(chunks.at(-1)?.end ?? 0, prefix?.bytes ?? 0);
  }

  /** Returns the chunks from the offset `from` up to `to` or the first hole. */
  #chunksBetween(from: number, to: number): readonly Chunk[] {
    const chunks = this.#chunks;
    const first = partitionPoint(0, chunks.length, (at) => (chunks[at] as Chunk).end <= from);
    let last = first;
    for (let reached = from; reached < to && (chunks[last]?.start ?? to) <= reached; last++)
      reached = (chunks[last] as Chunk).end;
    return chunks.slice(first, last);
  }

  storedUntil(from: number): number {
    const start = Math.max(from, this.#prefix?.bytes ?? 0);
    return this.#chunksBetween(start, this.bytes).at(-1)?.end ?? start;
  }

  async read(at: number, length: number, into?: Buffer): Promise<Buffer> {
    const end = Math.min(at + length, this.bytes);
    const prefixEnd = Math.min(end, this.#prefix?.bytes ?? 0);
    const parts = this.#prefix !== undefined && at < prefixEnd ? [await this.#prefix.read(at, prefixEnd - at)] : [];
    let from = Math.max(at, prefixEnd);
    while (from < end) {
      const found = await this.#readChunks(from, end);
      for (const part of found) {
        parts.push(part);
        from += part.length;
      }
      if (found.length === 0 && !(await this.#findsReplacement(from))) break;
    }
    if (from === at && at < end)
      throw new UnreadableFileError(`${this.#store.url}/${this.#name} is missing or damaged at byte ${at}`);
    const bytes = Buffer.concat(parts);
    return into === undefined ? bytes : into.subarray(0, bytes.copy(into));
  }

  /** Lists the chunks again, because a compaction may have replaced the one at this offset. */
  async #findsReplacement(at: number): Promise<boolean> {
    const [before] = this.#chunksBetween(at, at + 1);
    this.#chunks = await listChunks(this.#store, this.#name);
    const [now] = this.#chunksBetween(at, at + 1);
    return now !== undefined && now.name !== before?.name;
  }

  /** Returns the bytes up to `to` or the first chunk that is missing or damaged. */
  async #readChunks(from: number, to: number): Promise<readonly Buffer[]> {
    const chunks = this.#chunksBetween(from, to);
    const loaded = new Map<string, Buffer>();
    await new WorkerPool().run(chunks, READ_CONCURRENCY, async ({ name, start, end }) => {
      const contents = this.#cached.get(name) ?? (await this.#store.get(name).catch(UnreadableFileError.ignore));
      if (contents?.length === end - start) loaded.set(name, contents);
    });
    this.#cached = loaded;
    const parts: Buffer[] = [];
    let reached = from;
    for (const { name, start, end } of chunks) {
      const contents = loaded.get(name);
      if (contents === undefined) break;
      parts.push(contents.subarray(reached - start, to - start));
      reached = end;
    }
    return parts;
  }

  async close(): Promise<void> {
    await this.#prefix?.close();
  }
}

export class ChunkedFiles {
  readonly #store: ChunkStore;
  readonly #tails = new LruCache<string, FileTail>(MAX_OPEN_FILES);

  constructor(store: ChunkStore) {
    this.#store = store;
  }

  async open(name: string): Promise<TargetReader | undefined> {
    const chunks = await listChunks(this.#store, name);
    const prefix = chunks[0]?.start === 0 ? undefined : await this.#store.openExtended(name);
    return chunks.length === 0 ? prefix : new ChunkReader(this.#store, name, chunks, prefix);
  }

  /** See `BackupTarget.append`. Calls for one file must not overlap. */
  async append(name: string, at: number, parts: readonly Uint8Array[]): Promise<void> {
    const known = this.#tails.get(name);
    const tail = known?.end === at ? known : { end: await this.#storedUntil(name, at), run: [] };
    // If a write fails, the folder must be listed again.
    this.#tails.delete(name);
    const bytes = Buffer.concat(parts);
    while (tail.end < at + bytes.length) {
      const contents = bytes.subarray(tail.end - at, tail.end - at + MAX_CHUNK_BYTES);
      const runBytes = tail.end - (tail.run[0]?.chunk.start ?? tail.end);
      if (runBytes + contents.length > MAX_CHUNK_BYTES || tail.run.length >= CHUNKS_PER_RUN)
        await this.#compact(name, tail.run.splice(0));
      tail.run.push({ chunk: await this.#put(name, tail.end, contents), contents });
      tail.end += contents.length;
    }
    this.#tails.set(name, tail);
  }

  async #storedUntil(name: string, from: number): Promise<number> {
    const reader = await this.open(name);
    await reader?.close();
    return reader?.storedUntil?.(from) ?? Math.max(from, reader?.bytes ?? 0);
  }

  async #compact(name: string, run: FileTail['run']): Promise<void> {
    const [first] = run;
    if (first === undefined || run.length < MIN_CHUNKS_TO_COMPACT) return;
    await this.#put(name, first.chunk.start, Buffer.concat(run.map(({ contents }) => contents)));
    await this.#store.removeFiles(run.map(({ chunk }) => chunk.name));
  }

  async #put(file: string, start: number, contents: Buffer): Promise<Chunk> {
    const end = start + contents.length;
    const offsets = [start, end].map((offset) => String(offset).padStart(OFFSET_DIGITS, '0'));
    const name = `${this.#store.folderOf(file)}/${offsets.join('_')}`;
    await this.#store.put(name, contents);
    return { name, start, end };
  }
}
