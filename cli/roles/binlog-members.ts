/**
 * Tracks the binlog nodes of a cluster. Each node holds a GC barrier (service safe point) in PD that is named after the
 * node's address. The list of barriers therefore also serves as the list of nodes.
 */

import { type Logger, NO_TS, PeriodicTask, type Timers } from '../../base/index.ts';
import { type BinlogNode, useNewestFormat } from '../../binlog/index.ts';
import { eventFormats } from '../../binlog/remote/index.ts';
import type { GrpcPdClient } from '../../pd/rpc/index.ts';
import { EVENT_FORMAT } from '../../sql/index.ts';
import type { Storage } from '../../tikv-lite/index.ts';

/** The renewal interval and the lifetime of a node's GC barrier. */
const HOLD_MS = 10_000;
const HOLD_SECONDS = 24 * 3600;
/** The prefix of a barrier's name, which is followed by the node's address. */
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

  /**
   * Returns the addresses of all nodes, including those that have been down for less than a day. TiKV's PD reports only
   * the oldest barrier, so there the nodes that have registered and not shut down cleanly are added.
   */
  async addresses(): Promise<readonly string[]> {
    const { pd, storage } = this.#options;
    const names = await pd.gcBarriers();
    const holders = names.filter((name) => name.startsWith(BARRIER)).map((name) => name.slice(BARRIER.length));
    return storage.isTikv === true ? [...new Set([...holders, ...(await eventFormats(storage)).keys()])] : holders;
  }

  /** Keeps renewing the node's GC barrier, so that the versions it still needs are not collected. */
  hold(address: string, node: BinlogNode): PeriodicTask {
    const { pd, storage, timers, logger } = this.#options;
    const holds = new PeriodicTask({
      timers,
      intervalMs: HOLD_MS,
      round: async () => {
        // A node that has lost its history needs no old versions. It gives up its barrier, so that other nodes in the
        // same state do not wait for it.
        if (node.hasLostHistory) await pd.setGcBarrier(`${BARRIER}${address}`, await storage.currentTs(), 1);
        // Until a node has opened its files, it does not know what it needs, and keeps the barrier of its last run.
        else if (node.neededAfter !== NO_TS || (await pd.getGcState()).txnSafePoint === NO_TS)
          await pd.setGcBarrier(`${BARRIER}${address}`, node.neededAfter, HOLD_SECONDS);
      },
      failed: (error) => logger.warn({ err: error }, 'failed to renew the GC barrier of the binlog; will retry'),
    });
    holds.startNow();
    return holds;
  }

  /** Upgrades the binlog to the newest event format once all nodes and gateways support it. */
  renewFormat(): PeriodicTask {
    const { storage, timers, logger } = this.#options;
    const renewal = new PeriodicTask({
      timers,
      intervalMs: HOLD_MS,
      round: async () => {
        const formats = await eventFormats(storage);
        if ((await this.addresses()).some((address) => (formats.get(address) ?? 1) < EVENT_FORMAT)) return;
        if (await useNewestFormat(storage)) renewal.close();
      },
      failed: (error) => logger.warn({ err: error }, 'failed to upgrade the binlog event format; will retry'),
    });
    renewal.startNow();
    return renewal;
  }
}
