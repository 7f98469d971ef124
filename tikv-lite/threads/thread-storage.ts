/** The `Storage` of a SQL thread, and how the garbage collector on the store's thread keeps what its readers need. */

import {
  type Env,
  MAX_TS,
  maxOfTs,
  NO_TS,
  type Remote,
  recoverWith,
  type ThreadLink,
  type Ts,
} from '../../base/index.ts';
import type { PdClient } from '../../pd/index.ts';
import { ChangeNotices } from '../client/change-notices.ts';
import { ClientStorage } from '../client/client-storage.ts';
import { GARBAGE_COLLECTION } from '../client/garbage-collector.ts';
import { IntentAttacher } from '../client/locks/intent-attacher.ts';
import { RegionCache } from '../client/region-cache.ts';
import type { RegionRouter } from '../client/region-router.ts';
import { shoalTraits } from '../client/traits/shoal-traits.ts';
import type { ThreadStores } from './thread-stores.ts';

const READS_SERVICE = 'reads';

interface ReadsService {
  oldestRequiredTs(): Promise<Ts>;
  /** Rejects reads below `wanted`, or below the oldest that has begun meanwhile. Returns that timestamp. */
  advanceSafePoint(wanted: Ts): Promise<Ts>;
}

export interface ThreadStorageOptions extends Pick<Env, 'clock' | 'timers' | 'random'> {
  readonly link: ThreadLink;
  readonly pd: PdClient;
  readonly stores: ThreadStores;
  /** `ThreadReads.safePoint` as of the moment at which the link was added there. */
  readonly safePoint: Ts;
  /** Returns the snapshot of a backup that this thread takes. */
  readonly neededAfter: () => Ts | undefined;
}

export class ThreadStorage extends ClientStorage {
  readonly notices: ChangeNotices;

  constructor(options: ThreadStorageOptions) {
    const { link, pd, stores, clock, timers, random, neededAfter } = options;
    const regions = new RegionCache(options);
    const router: RegionRouter = {
      prefersBatches: false,
      hasShortcuts: true,
      sharesMemory: true,
      locate: (key) => regions.locate(key),
      onRequestFailed: (region, error) => regions.onRequestFailed(region, error),
    };
    super({
      router,
      intentAttacher: new IntentAttacher(regions, stores),
      traits: shoalTraits({ kind: 'cluster' }),
      oracle: pd,
      clock,
      timers,
      random,
      gc: { ...GARBAGE_COLLECTION, neededAfter, isCollector: false },
    });
    this.notices = new ChangeNotices(pd, timers);
    this.context.garbage.advance(options.safePoint);
    link.serve<ReadsService>(READS_SERVICE, {
      oldestRequiredTs: () => this.garbage.oldestRequiredTs(),
      advanceSafePoint: async (wanted) => {
        const safePoint = earliest([wanted, await this.garbage.oldestRequiredTs()]);
        this.context.garbage.advance(safePoint);
        return safePoint;
      },
    });
  }

  override get pushesDown(): boolean {
    return false;
  }

  override async close(): Promise<void> {
    await Promise.all([this.notices.close(), super.close()]);
  }
}

/** The reads of all SQL threads, as the store's thread sees them. */
export class ThreadReads {
  /** A new thread must reject reads below this timestamp. */
  safePoint: Ts = NO_TS;
  readonly #threads = new Set<Remote<ReadsService>>();

  /** Returns the function to call when the thread has ended. */
  add(link: ThreadLink): () => void {
    const thread = link.remote<ReadsService>(READS_SERVICE);
    this.#threads.add(thread);
    return () => void this.#threads.delete(thread);
  }

  /** See `GcOptions.advanceElsewhere`. It asks first, so that no thread rejects a snapshot that another one still reads. */
  readonly advance = async (wanted: Ts): Promise<Ts> => {
    const agreed = await this.#earliestAnswer(wanted, (thread) => thread.oldestRequiredTs());
    this.safePoint = maxOfTs(this.safePoint, agreed);
    return this.#earliestAnswer(agreed, (thread) => thread.advanceSafePoint(agreed));
  };

  /** A thread that fails to answer, and still runs, keeps everything. */
  async #earliestAnswer(limit: Ts, ask: (thread: Remote<ReadsService>) => Promise<Ts>): Promise<Ts> {
    const answers = [...this.#threads].map((thread) =>
      ask(thread).catch(recoverWith(() => (this.#threads.has(thread) ? NO_TS : MAX_TS))),
    );
    return earliest([limit, ...(await Promise.all(answers))]);
  }
}

function earliest(timestamps: readonly Ts[]): Ts {
  return timestamps.reduce((least, ts) => (ts < least ? ts : least));
}
