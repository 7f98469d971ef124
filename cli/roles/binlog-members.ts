/** The binlog nodes of a cluster: each holds garbage collection back, under a name with its address. */

import { type Logger, Rounds, type Timers } from '../../base/index.ts';
import { type BinlogNode, useNewestFormat } from '../../binlog/index.ts';
import { eventFormats } from '../../binlog/remote/index.ts';
import type { GrpcPdClient } from '../../pd/rpc/index.ts';
import { EVENT_FORMAT } from '../../sql/index.ts';
import type { Storage } from '../../tikv-lite/index.ts';

/** How often garbage collection is told what the log still needs, and how long it waits for a node that is gone. */
const HOLD_MS = 10_000;
const HOLD_SECONDS = 24 * 3600;
/** What a node has its hold under, with its address behind it. */
const BARRIER = 'shoal-binlog ';

interface MembersOptions {
  readonly pd: GrpcPdClient;
  readonly storage: Storage;
  readonly timers: Timers;
  readonly logger: Logger;
}

export class BinlogMembers {
  readonly #options: MembersOptions;

  constructor(options: MembersOptions) {
    this.#options = options;
  }

  /** Whoever is away for less than a day is one of them. */
  async addresses(): Promise<readonly string[]> {
    const names = await this.#options.pd.gcBarriers();
    return names.filter((name) => name.startsWith(BARRIER)).map((name) => name.slice(BARRIER.length));
  }

  /** Nothing is collected that the node needs. */
  hold(address: string, node: BinlogNode): Rounds {
    const { pd, storage, timers, logger } = this.#options;
    const holds = new Rounds({
      timers,
      intervalMs: HOLD_MS,
      round: async () => {
        // A stopped node needs nothing old, and gives its barrier up so that other stopped nodes do not wait for it.
        if (node.hasLostHistory) await pd.setGcBarrier(`${BARRIER}${address}`, await storage.currentTs(), 1);
        else await pd.setGcBarrier(`${BARRIER}${address}`, node.neededAfter, HOLD_SECONDS);
      },
      failed: (error) => logger.warn({ err: error }, 'failed to renew the GC barrier of the binlog; will retry'),
    });
    holds.startNow();
    return holds;
  }

  /** The log takes on the newest form of events as soon as all nodes know it. */
  renewFormat(): Rounds {
    const { storage, timers, logger } = this.#options;
    const renewal = new Rounds({
      timers,
      intervalMs: HOLD_MS,
      round: async () => {
        const formats = await eventFormats(storage);
        if ((await this.addresses()).some((address) => (formats.get(address) ?? 1) < EVENT_FORMAT)) return;
        await useNewestFormat(storage);
        renewal.close();
      },
      failed: (error) => logger.warn({ err: error }, 'the binlog keeps the form that it has'),
    });
    renewal.startNow();
    return renewal;
  }
}
