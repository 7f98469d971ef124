/**
 * The directory of one table's replica: immutable segment files, and a manifest that lists those of one timestamp and
 * is replaced atomically. All operations run one after another in the background. A file is deleted only when the last
 * manifest does not list it, so a crash at any moment leaves a complete state, and files that the next start removes.
 *
 * The directory outlives a replica. When that is rebuilt, queries may still be reading the files of the old one.
 */

import { basename, join } from 'node:path';
import { type Disk, messageOf, reportIfDecoderBug, withResource } from '../../../base/index.ts';
import type { SavedTable } from '../storage/saved-table.ts';
import type { SegmentFile } from '../storage/segments/segment-file.ts';
import { decodeManifest, encodeManifest, filesIn } from './manifest.ts';

const MANIFEST = 'manifest';
const SUFFIX = '.segment';

export interface ReplicaFilesOptions {
  readonly disk: Disk;
  readonly directory: string;
  /** False for a temporary directory, which needs neither syncs nor a manifest. */
  readonly isDurable: boolean;
}

export class ReplicaFiles {
  readonly #disk: Disk;
  readonly #directory: string;
  readonly isDurable: boolean;
  #queue: Promise<unknown> = Promise.resolve();
  /** False until the files of earlier processes have been removed. */
  #hasRemovedStaleFiles = false;
  #lastFileNumber = 0;
  /** The files that wait to be written, in order. */
  readonly #unwrittenFiles = new Set<SegmentFile>();
  /** The paths that a manifest on the disk may list. */
  #pathsInManifest = new Set<string>();
  /** The paths to delete once no manifest lists them. */
  readonly #pathsToDelete = new Set<string>();
  #isFlushQueued = false;
  /** The total size of the files that are only in memory. */
  unwrittenBytes = 0;
  /** The reason why the last write failed, if it did. The files stay in memory, and later writes try again. */
  failure: string | undefined;

  constructor({ disk, directory, isDurable }: ReplicaFilesOptions) {
    this.#disk = disk;
    this.#directory = directory;
    this.isDurable = isDurable;
  }

  #enqueue<T>(operation: () => Promise<T>): Promise<T | undefined> {
    const result = this.#queue.then(operation).catch((error: unknown) => {
      this.failure = messageOf(error);
      return undefined;
    });
    this.#queue = result;
    return result;
  }

  /** Resolves when all operations so far have ended. Never rejects. */
  async untilIdle(): Promise<void> {
    await this.#queue;
  }

  /**
   * Returns the saved replica, or undefined if there is no complete one. It must be the first operation. The segments
   * are not read, so damage to them is found later.
   */
  read(): Promise<SavedTable | undefined> {
    return this.#enqueue(async () => {
      const saved = await this.#readManifest().catch(reportIfDecoderBug);
      this.#pathsInManifest = new Set(saved && filesIn(saved).map(({ path }) => path!));
      for (const path of this.#pathsInManifest)
        this.#lastFileNumber = Math.max(this.#lastFileNumber, Number.parseInt(basename(path), 10));
      if (saved !== undefined) await this.#removeStaleFiles();
      return saved;
    });
  }

  async #readManifest(): Promise<SavedTable | undefined> {
    const bytes = await this.#disk.readFile(join(this.#directory, MANIFEST));
    if (bytes === undefined) return undefined;
    const saved = decodeManifest(bytes, (name) => join(this.#directory, name));
    const names = new Set(await this.#disk.list(this.#directory));
    return filesIn(saved).every(({ path }) => names.has(basename(path!))) ? saved : undefined;
  }

  /** Removes what earlier processes left: unfinished segments, and the files of other formats. */
  async #removeStaleFiles(): Promise<void> {
    if (this.#hasRemovedStaleFiles) return;
    await this.#disk.makeDirectory(this.#directory);
    for (const name of await this.#disk.list(this.#directory)) {
      const path = join(this.#directory, name);
      const isNeeded = name === MANIFEST ? this.#pathsInManifest.size > 0 : this.#pathsInManifest.has(path);
      if (!isNeeded) await this.#disk.remove(path);
    }
    this.#hasRemovedStaleFiles = true;
  }

  addSegmentFile(file: SegmentFile): void {
    this.#unwrittenFiles.add(file);
    this.unwrittenBytes += file.size;
    this.flush();
  }

  /** Deletes a file that no query reads any more. */
  discard(file: SegmentFile): void {
    void this.#enqueue(async () => {
      if (this.#unwrittenFiles.delete(file)) this.unwrittenBytes -= file.size;
      if (file.path === undefined) return;
      if (this.#pathsInManifest.has(file.path)) this.#pathsToDelete.add(file.path);
      else await this.#disk.remove(file.path);
    });
  }

  /** Starts writing the files that are only in memory. */
  flush(): void {
    if (this.#isFlushQueued || this.#unwrittenFiles.size === 0) return;
    this.#isFlushQueued = true;
    void this.#enqueue(() => {
      this.#isFlushQueued = false;
      return this.#writeFiles([...this.#unwrittenFiles]);
    });
  }

  async #writeFiles(files: readonly SegmentFile[]): Promise<void> {
    await this.#removeStaleFiles();
    for (const file of files) {
      if (!this.#unwrittenFiles.has(file)) continue;
      const path = join(this.#directory, `${++this.#lastFileNumber}${SUFFIX}`);
      try {
        await this.#write(path, file.bytes!);
      } catch (error) {
        await this.#disk.remove(path);
        throw error;
      }
      file.path = path;
      file.bytes = undefined;
      this.#unwrittenFiles.delete(file);
      this.unwrittenBytes -= file.size;
    }
    this.failure = undefined;
  }

  async #write(path: string, bytes: Uint8Array): Promise<void> {
    const file = await this.#disk.open(path, { create: true });
    await withResource(file, () => (this.isDurable ? file.writeDurably(0, [bytes]) : file.write(0, [bytes])));
  }

  /** Writes the manifest after its files. Resolves to whether that succeeded. */
  async save(saved: SavedTable): Promise<boolean> {
    const isSaved = await this.#enqueue(async () => {
      const files = filesIn(saved);
      await this.#writeFiles(files);
      await this.#disk.syncDirectory(this.#directory);
      // If the replacement fails, either manifest may be on the disk.
      for (const { path } of files) this.#pathsInManifest.add(path!);
      await this.#disk.replaceFile(join(this.#directory, MANIFEST), encodeManifest(saved, basename));
      await this.#deleteUnlistedFiles(files);
      return true;
    });
    return isSaved === true;
  }

  async #deleteUnlistedFiles(files: readonly SegmentFile[]): Promise<void> {
    this.#pathsInManifest = new Set(files.map(({ path }) => path!));
    for (const path of this.#pathsToDelete) {
      if (this.#pathsInManifest.has(path)) continue;
      await this.#disk.remove(path);
      this.#pathsToDelete.delete(path);
    }
  }

  /** Removes the manifest, so that no later process resumes from it. */
  invalidate(): void {
    void this.#enqueue(async () => {
      await this.#disk.remove(join(this.#directory, MANIFEST));
      await this.#deleteUnlistedFiles([]);
    });
  }

  /** Removes the directory, unless `isUnused` has become false when it is this operation's turn. */
  async remove(isUnused: () => boolean): Promise<void> {
    await this.#enqueue(async () => {
      if (!isUnused()) return;
      this.#hasRemovedStaleFiles = false;
      await this.#disk.remove(this.#directory);
    });
  }
}
