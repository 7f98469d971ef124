/**
 * A KvEngine whose disk part can be told to fail: the behaviour of a full or broken disk on top of any engine. Between
 * `fail` and `heal` writes do not reach the inner engine; the one that met the failure stays visible and waits.
 */

import { chain, DiskError, type Key, type KeyRange, type KvPair, type ValueOrPromise } from '../../../base/index.ts';
import { rangeContains } from '../../../tikv-lite/kv/key-tree.ts';
import type {
  KvEngine,
  KvEngineState,
  KvSnapshot,
  WriteOperation,
  WriteOptions,
} from '../../../tikv-lite/kv/kv-engine.ts';
import { mergePage, type PendingPair, TOMBSTONE } from '../../../tikv-lite/kv/merge-scan.ts';
import { toKeyOperations } from '../../../tikv-lite/kv/sorted-batch.ts';

function overlayOf(writes: ReadonlyMap<Key, Uint8Array>, range: KeyRange, reverse: boolean): PendingPair[] {
  const pairs = [...writes].filter(([key]) => rangeContains(range, key)).map(([key, value]) => ({ key, value }));
  return pairs.sort((a, b) => (a.key < b.key === reverse ? 1 : -1));
}

export class FaultEngine implements KvEngine {
  readonly #inner: KvEngine;
  #injected: 'ENOSPC' | 'EIO' | undefined;
  #failure: DiskError | undefined;
  #waiting = new Map<Key, Uint8Array>();

  constructor(inner: KvEngine) {
    this.#inner = inner;
  }

  /** Makes the next write, flush or destroyRange, and all later ones, fail with `code`. */
  fail(code: 'ENOSPC' | 'EIO'): void {
    this.#injected = code;
  }

  /** The disk works again; the engine stays refusing until `recover`. */
  heal(): void {
    this.#injected = undefined;
  }

  get state(): KvEngineState {
    return this.#inner.state === 'open' && this.#failure !== undefined ? 'refusing' : this.#inner.state;
  }

  get pendingBytes(): number {
    return [...this.#waiting].reduce((sum, [key, value]) => sum + key.length + value.length, this.#inner.pendingBytes);
  }

  get(key: Key): Uint8Array | undefined {
    const waiting = this.#waiting.get(key);
    if (waiting !== undefined) return waiting === TOMBSTONE ? undefined : waiting;
    return this.#inner.get(key);
  }

  scan(range: KeyRange, limit: number, reverse: boolean): ValueOrPromise<readonly KvPair[]> {
    const overlay = overlayOf(this.#waiting, range, reverse);
    if (overlay.length === 0) return this.#inner.scan(range, limit, reverse);
    return chain(this.#inner.scan(range, limit + overlay.length, reverse), (base) =>
      mergePage(base, overlay, limit, reverse),
    );
  }

  snapshot(): KvSnapshot {
    const inner = this.#inner.snapshot();
    const waiting = new Map(this.#waiting);
    return {
      get: (key) => {
        const pending = waiting.get(key);
        return pending === undefined ? inner.get(key) : pending === TOMBSTONE ? undefined : pending;
      },
      scan: (range, limit, reverse) => {
        const overlay = overlayOf(waiting, range, reverse);
        return chain(inner.scan(range, limit + overlay.length, reverse), (base) =>
          mergePage(base, overlay, limit, reverse),
        );
      },
      release: () => inner.release(),
    };
  }

  write(operations: readonly WriteOperation[], options: WriteOptions): Promise<void> {
    const isRefusing = this.#failure !== undefined;
    const failure = this.#failure ?? this.#strike();
    if (isRefusing && options.keep !== true) return Promise.reject(this.#refusal());
    if (failure === undefined) return this.#inner.write(operations, options);
    for (const operation of toKeyOperations(operations))
      this.#waiting.set(operation.key, operation.kind === 'put' ? operation.value : TOMBSTONE);
    return Promise.reject(failure);
  }

  flush(): Promise<void> {
    const failure = this.#failure ?? this.#strike();
    return failure === undefined ? this.#inner.flush() : Promise.reject(failure);
  }

  async recover(): Promise<boolean> {
    if (this.#injected !== undefined) return false;
    if (this.#failure === undefined) return this.#inner.recover();
    const waiting = this.#waiting;
    const operations: WriteOperation[] = [];
    for (const [key, value] of waiting.entries()) {
      operations.push(value === TOMBSTONE ? { kind: 'delete', key } : { kind: 'put', key, value });
    }
    await this.#inner.write(operations, { sync: true });
    this.#waiting = new Map();
    this.#failure = undefined;
    return true;
  }

  /** It takes effect also when it fails. */
  async destroyRange(range: KeyRange): Promise<void> {
    const failure = this.#failure ?? this.#strike();
    for (const key of this.#waiting.keys()) if (rangeContains(range, key)) this.#waiting.delete(key);
    await this.#inner.destroyRange(range);
    if (failure !== undefined) throw failure;
  }

  approximateSizeBytes(range: KeyRange): ValueOrPromise<number> {
    return this.#inner.approximateSizeBytes(range);
  }

  close(): Promise<void> {
    return this.#inner.close();
  }

  #refusal(): DiskError {
    return this.#failure ?? new DiskError('EIO', 'the engine refuses writes');
  }

  #strike(): DiskError | undefined {
    if (this.#injected === undefined) return undefined;
    this.#failure = new DiskError(this.#injected, `injected ${this.#injected}`);
    return this.#failure;
  }
}
