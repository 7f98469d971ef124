/** A `KvEngine` that keeps everything in a B+ tree in memory. */

import { bytesOfPairs, DiskError, type Key, type KeyRange, type KvPair } from '../../base/index.ts';
import { endOf, type KeyTree, newKeyTree, rangeContains } from './key-tree.ts';
import type { KvEngine, KvEngineState, KvSnapshot, WriteOperation, WriteOptions } from './kv-engine.ts';
import { toKeyOperations } from './sorted-batch.ts';
import { TombstoneRanges } from './tombstone-ranges.ts';

function scanTree(tree: KeyTree<Uint8Array>, range: KeyRange, limit: number, reverse: boolean): KvPair[] {
  const page: KvPair[] = [];
  if (limit <= 0) return page;
  const entries = reverse ? tree.entriesReversed(endOf(range), undefined, true) : tree.entries(range.start);
  for (const [key, value] of entries) {
    if (!rangeContains(range, key)) break;
    page.push({ key, value });
    if (page.length >= limit) break;
  }
  return page;
}

function rejectClosed(): Promise<never> {
  return Promise.reject(new DiskError('EIO', 'the engine is closed'));
}

export class MemoryEngine implements KvEngine {
  #tree = newKeyTree<Uint8Array>();
  #state: KvEngineState = 'open';
  readonly pendingBytes = 0;
  tombstones: TombstoneRanges | undefined = new TombstoneRanges();

  constructor(pairs: Iterable<KvPair> = []) {
    for (const { key, value } of pairs) this.#tree.set(key, value);
  }

  /** Takes constant time, because both engines share the nodes that neither changes. */
  copy(): MemoryEngine {
    const copy = new MemoryEngine();
    copy.#tree = this.#tree.clone();
    return copy;
  }

  /** Turns off the tombstone range cache, which is the only shortcut of this engine. */
  disableShortcuts(): void {
    this.tombstones = undefined;
  }

  get state(): KvEngineState {
    return this.#state;
  }

  get(key: Key): Uint8Array | undefined {
    this.#assertOpen();
    return this.#tree.get(key);
  }

  scan(range: KeyRange, limit: number, reverse: boolean): readonly KvPair[] {
    this.#assertOpen();
    return scanTree(this.#tree, range, limit, reverse);
  }

  snapshot(): KvSnapshot {
    this.#assertOpen();
    const tree = this.#tree.clone();
    return {
      get: (key) => tree.get(key),
      scan: (range, limit, reverse) => scanTree(tree, range, limit, reverse),
      release: () => {},
    };
  }

  /** A synchronous `write`. */
  apply(operations: readonly WriteOperation[]): void {
    this.#assertOpen();
    for (const operation of toKeyOperations(operations)) {
      if (operation.kind === 'put') this.#tree.set(operation.key, operation.value);
      else this.#tree.delete(operation.key);
    }
    this.tombstones?.invalidateForWrites(operations);
  }

  write(operations: readonly WriteOperation[], _options: WriteOptions): Promise<void> {
    if (this.#state !== 'open') return rejectClosed();
    this.apply(operations);
    return Promise.resolve();
  }

  flush(): Promise<void> {
    return this.#state === 'open' ? Promise.resolve() : rejectClosed();
  }

  recover(): Promise<boolean> {
    return Promise.resolve(this.#state === 'open');
  }

  destroyRange(range: KeyRange): Promise<void> {
    if (this.#state !== 'open') return rejectClosed();
    this.#tree.deleteRange(range.start, endOf(range), false);
    return Promise.resolve();
  }

  approximateSizeBytes(range: KeyRange): number {
    return bytesOfPairs(scanTree(this.#tree, range, Number.POSITIVE_INFINITY, false));
  }

  close(): Promise<void> {
    this.#state = 'closed';
    return Promise.resolve();
  }

  /** Opens a closed engine again, with the contents of `from`. */
  protected reopen(from: MemoryEngine): void {
    if (from !== this) this.tombstones &&= new TombstoneRanges();
    this.#tree = from.#tree.clone();
    this.#state = 'open';
  }

  #assertOpen(): void {
    if (this.#state !== 'open') throw new DiskError('EIO', 'the engine is closed');
  }
}
