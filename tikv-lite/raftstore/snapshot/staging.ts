/**
 * The staging files of incoming Raft snapshots: `snapshot/<region>-<term>-<index>` under the store's directory. A file
 * gets its final name only when it is complete, verified and durable. It stays until a checkpoint covers its
 * installation.
 */

import {
  assert,
  type Disk,
  DiskError,
  type DiskFile,
  type KvPair,
  type RegionId,
  reportIfBug,
  withResource,
} from '../../../base/index.ts';
import { damagedStore } from '../store-error.ts';
import { BLOCK_HEADER_BYTES, ContentsVerifier, pairsOf, readBlockHeader } from './format.ts';

export interface SnapshotPoint {
  readonly regionId: RegionId;
  readonly index: number;
  readonly term: number;
}

const PARTIAL_FILE_SUFFIX = '.part';
const VERIFIED_CHUNK_BYTES = 1 << 20;

export class StagingArea {
  readonly #disk: Disk;
  readonly #directory: string;
  #lastPartialFileNumber = 0;

  constructor(disk: Disk, storeDirectory: string) {
    this.#disk = disk;
    this.#directory = `${storeDirectory}/snapshot`;
  }

  /** Removes everything but the files of these points. */
  async clear(needed: readonly SnapshotPoint[]): Promise<void> {
    await this.#disk.makeDirectory(this.#directory);
    const names = new Set(needed.map(snapshotFileName));
    for (const name of await this.#disk.list(this.#directory)) {
      if (!names.has(name)) await this.#disk.remove(`${this.#directory}/${name}`);
    }
  }

  /**
   * Writes what arrives into a file; memory holds one chunk. Rejects, and leaves nothing behind, when the contents are
   * damaged or incomplete or the disk fails.
   */
  async receive(point: SnapshotPoint, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    await this.#disk.makeDirectory(this.#directory);
    const partPath = `${this.#directory}/${snapshotFileName(point)}.${++this.#lastPartialFileNumber}${PARTIAL_FILE_SUFFIX}`;
    try {
      const file = await this.#disk.open(partPath, { create: true });
      await withResource(file, () => spool(file, chunks));
      await this.#disk.rename(partPath, this.#pathOf(point));
      await this.#disk.syncDirectory(this.#directory);
    } catch (error) {
      await this.#disk.remove(partPath).catch(reportIfBug);
      throw error;
    }
  }

  /** Verifies a received file again. Rejects with StoreError 'corrupt' if it is missing, incomplete or damaged. */
  async verify(point: SnapshotPoint): Promise<void> {
    const path = this.#pathOf(point);
    const verifier = new ContentsVerifier();
    let file: DiskFile | undefined;
    try {
      file = await this.#disk.open(path, { create: false, isReadOnly: true });
      const sizeBytes = await file.size();
      for (let at = 0; at < sizeBytes; at += VERIFIED_CHUNK_BYTES)
        verifier.take(await file.read(at, VERIFIED_CHUNK_BYTES));
    } catch (error) {
      if (error instanceof DiskError && error.code !== 'ENOENT') throw error;
      reportIfBug(error);
      throw damagedStore(`${path} is missing or damaged, and its snapshot is only partly installed`);
    } finally {
      await file?.close();
    }
    if (!verifier.isComplete) throw damagedStore(`${path} has lost its end, and its snapshot is only partly installed`);
  }

  /** The pairs of a received file, one block after the other; memory holds one block. */
  async *read(point: SnapshotPoint): AsyncGenerator<readonly KvPair[]> {
    const file = await this.#disk.open(this.#pathOf(point), { create: false });
    try {
      for (let at = 0; ;) {
        const header = readBlockHeader(asBuffer(await file.read(at, BLOCK_HEADER_BYTES)));
        if (header.payloadLength === 0) return;
        const payload = asBuffer(await file.read(at + BLOCK_HEADER_BYTES, header.payloadLength));
        assert(payload.byteLength === header.payloadLength, 'a verified snapshot file is complete');
        yield [...pairsOf(payload)];
        at += BLOCK_HEADER_BYTES + header.payloadLength;
      }
    } finally {
      await file.close();
    }
  }

  async discard(point: SnapshotPoint): Promise<void> {
    await this.#disk.remove(this.#pathOf(point)).catch(reportIfBug);
  }

  #pathOf(point: SnapshotPoint): string {
    return `${this.#directory}/${snapshotFileName(point)}`;
  }
}

function snapshotFileName({ regionId, index, term }: SnapshotPoint): string {
  return `${regionId}-${term}-${index}`;
}

async function spool(file: DiskFile, chunks: AsyncIterable<Uint8Array>): Promise<void> {
  const verifier = new ContentsVerifier();
  let offset = 0;
  for await (const chunk of chunks) {
    verifier.take(chunk);
    await file.write(offset, [chunk]);
    offset += chunk.byteLength;
  }
  if (!verifier.isComplete) throw new Error('the end of a snapshot is missing');
  await file.sync();
}

function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}
