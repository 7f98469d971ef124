/** `Storage` over the regions of this process. */

import { type Clock, NO_TS, recoverWith, type Timers, type Ts } from '../../base/index.ts';
import type { TimestampOracle } from '../../pd/index.ts';
import type { RegionKv } from '../raftstore/region-kv.ts';
import type { LockTable } from '../txn/lock-table.ts';
import { RegionHost } from '../txn/region-host.ts';
import type { ChangeNotices } from './change-notices.ts';
import { ClientStorage } from './client-storage.ts';
import type { GcOptions } from './garbage-collector.ts';
import { LocalRouter } from './region-router.ts';
import { DEFAULT_RETENTION, maxPossibleSafePoint, readRetention } from './retention.ts';
import { SafePointLease } from './safe-point-lease.ts';
import { shoalTraits } from './traits/shoal-traits.ts';

export interface StorageOptions {
  /** The transactional side of the store of this process; it observes the store and knows its regions. */
  readonly host?: RegionHost;
  /** Used without a host: leader regions that cover the whole key space and never change. */
  readonly regions?: readonly RegionKv[];
  readonly oracle: TimestampOracle;
  readonly clock: Clock;
  readonly timers: Timers;
  /** Without it nothing is collected until `collectGarbage` is called. */
  readonly gc?: GcOptions;
  /** Present if the store has clients on other threads. The caller closes it. */
  readonly notices?: ChangeNotices | undefined;
  /** See `StoreTraits`. The library leaves it off, because every copy of a snapshot would have to clean up again. */
  readonly cleansUpAfterReply?: boolean;
  /** For tests of the lock table; without a host. */
  readonly lockTable?: () => LockTable;
  /** For tests of the binlog: transactions commit order records, as they do on TiKV. */
  readonly recordsOrder?: boolean;
}

/**
 * Waits until the local regions serve requests, and opens the transactional storage over them. With garbage collection,
 * it rejects reads of versions that an earlier run of the process may have collected.
 */
export async function openStorage(options: StorageOptions): Promise<LocalStorage> {
  const { timers, oracle, lockTable, gc } = options;
  const host = options.host ?? new RegionHost({ timers, oracle, lockTable });
  host.adoptLeaderRegions(options.regions ?? []);
  await Promise.resolve();
  await host.untilServing();
  const garbage = new SafePointLease();
  const storage = new LocalStorage(options, host, garbage);
  if (gc !== undefined) {
    const defaults = { ...DEFAULT_RETENTION, ...gc, floorTs: NO_TS };
    // The default is the shortest life time, so it is safe to assume when the setting cannot be read.
    const retention = await readRetention(storage, gc).catch(recoverWith(() => defaults));
    garbage.advance(maxPossibleSafePoint(retention, await oracle.getTs()));
  }
  return storage;
}

export class LocalStorage extends ClientStorage {
  readonly notices: ChangeNotices | undefined;
  readonly #host: RegionHost;

  constructor(options: StorageOptions, host: RegionHost, garbage: SafePointLease) {
    const { oracle, clock, timers, gc, cleansUpAfterReply, recordsOrder = false } = options;
    const traits = shoalTraits({ kind: 'in-process', hasShortcuts: host.hasFastPaths, cleansUpAfterReply });
    super({ router: new LocalRouter(host, timers), traits, oracle, clock, timers, gc, garbage, recordsOrder });
    this.notices = options.notices;
    this.#host = host;
  }

  /** For views and tests: locks held, requests waiting for one, largest read timestamp. */
  get state(): { readonly locks: number; readonly waiting: number; readonly maxTs: Ts } {
    const { deadlocks, maxTs } = this.#host.concurrency;
    return { locks: this.#host.lockCount, waiting: deadlocks.size, maxTs: maxTs.current };
  }

  /** Cancels all lock waits and lets other work in progress finish. */
  override async close(): Promise<void> {
    this.#host.close();
    await super.close();
  }
}
