/** Opens a single server's store to the SQL threads of its process. */

import {
  assert,
  type KeyRange,
  MIN_KEY,
  type TableId,
  type ThreadLink,
  type Timers,
  type Ts,
} from '../../base/index.ts';
import { recordRange } from '../../engine/index.ts';
import { CachedEngine } from '../cache/cached-engine.ts';
import { LevelEngine } from '../leveldb/level-engine.ts';
import type { ReadTs } from '../mvcc/read.ts';
import type { StoreNode } from '../server/store-node.ts';
import { TxnOwner, TxnOwners } from '../server/txn-owners.ts';
import type { RegionArguments, RegionMethod, RequestContext } from '../txn/kv-service.ts';
import { ignoreRegionError } from '../txn/region-checks.ts';
import type { ViewReader } from './published-view.ts';
import type { ReadSum } from './read-load.ts';
import { ReadPublisher, type ViewSubscription } from './read-publisher.ts';
import type { LogMemory } from './write-log.ts';

export const STORE_SERVICE = 'store';
export const READER_SERVICE = 'reader';

export interface ThreadStoreService {
  call(context: RequestContext, method: RegionMethod, args: RegionArguments<RegionMethod>): unknown;
  /** Asks for views. */
  subscribe(): void;
  release(viewNumber: number): void;
  noteReads(sums: readonly ReadSum[]): void;
  /** Returns the stored row count. `counted` is the result of a scan, which the store keeps if it has none. */
  countRecords(table: TableId, at: ReadTs, counted: number | undefined): number | undefined;
}

function levelEngineOf({ store: { engine: outer } }: StoreNode): LevelEngine {
  const engine = outer instanceof CachedEngine ? outer.inner : outer;
  assert(engine instanceof LevelEngine, 'a store that has SQL threads is on disk');
  return engine;
}

/** Gives up cache memory, which SQL threads use instead. The range cache loses its contents. */
export function shrinkCaches(node: StoreNode, rangeCacheBytes: number, blockCacheBytes: number): Promise<void> {
  const { engine } = node.store;
  if (engine instanceof CachedEngine) engine.replaceCache(rangeCacheBytes);
  return levelEngineOf(node).resizeCache(blockCacheBytes);
}

export class SharedStore {
  readonly #node: StoreNode;
  readonly #publisher: ReadPublisher;
  readonly #owners: TxnOwners;

  /** The store must be on disk. `logBytes` should hold two of its memtables. */
  constructor(node: StoreNode, timers: Timers, logBytes: number) {
    const engine = levelEngineOf(node);
    const { concurrency } = node.host;
    this.#node = node;
    this.#owners = new TxnOwners(timers);
    this.#publisher = new ReadPublisher({ engine, timers, logBytes, lockedRanges: () => this.#lockedRanges() });
    concurrency.announcer = this.#publisher;
    concurrency.maxTs.includeReadsOf(this.#publisher.log.maxTs);
    node.host.watchClients((startTs) => this.#owners.isAbandoned(startTs));
  }

  get memory(): LogMemory {
    return this.#publisher.memory;
  }

  /** Serves a thread. Returns the function to call when it has ended, which frees its pins and its locks. */
  serve(link: ThreadLink): () => void {
    const owner = new TxnOwner();
    owner.enableLivenessTracking(true);
    owner.maySleep = true;
    let views: ViewSubscription | undefined;
    link.serve<ThreadStoreService>(STORE_SERVICE, {
      call: (context, method, args) => {
        if (method === 'pessimisticLock' || method === 'lockRanges' || method === 'txnHeartBeat')
          this.#owners.assignOwner((args[0] as { readonly startTs: Ts }).startTs, owner);
        return this.#node.own.call(context, method, args);
      },
      subscribe: () => {
        views = this.#publisher.subscribe(link.remote<ViewReader>(READER_SERVICE));
      },
      release: (viewNumber) => views?.release(viewNumber),
      noteReads: (sums) => {
        for (const { from, keys, bytes } of sums) this.#node.store.regionOf(from)?.noteRead?.(from, keys, bytes);
      },
      countRecords: (table, at, counted) => this.#countRecords(table, at, counted),
    });
    return () => {
      views?.close();
      owner.markClosed();
    };
  }

  close(): void {
    this.#node.host.concurrency.announcer = undefined;
    this.#publisher.close();
    this.#owners.close();
  }

  #countRecords(table: TableId, at: ReadTs, counted: number | undefined): number | undefined {
    try {
      const count = this.#node.host.regionAtOrBefore(recordRange(table).start)?.shortcuts?.countRecords?.(table, at);
      if (count?.kind === 'wanted' && counted !== undefined) count.tell(counted);
      return count?.kind === 'known' ? count.records : undefined;
    } catch (error) {
      ignoreRegionError(error);
      return undefined;
    }
  }

  /** While a region does not serve, its locks are unknown. */
  #lockedRanges(): readonly KeyRange[] {
    const { host, store } = this.#node;
    try {
      if (host.regions.length === store.regions.length) return host.regions.flatMap((one) => one.prewrittenRanges());
    } catch (error) {
      ignoreRegionError(error);
    }
    return [{ start: MIN_KEY }];
  }
}
