/** The deployment of one SQL thread of a single server. */

import { defined, pause } from '../base/index.ts';
import { sqlErrors } from '../engine/index.ts';
import { openClusterClock } from '../tikv-lite/index.ts';
import type { Deployment, SingleServerOptions } from './deployment.ts';
import type { SqlLayer } from './open-sql.ts';
import { Catalog } from './schema/catalog/catalog.ts';
import { recoverIdCounters } from './schema/table/resume-ids.ts';
import { ClusterGatewayGroup } from './session/cluster/cluster-gateway-group.ts';
import type { GatewayGroup, LocalGatewayServices } from './session/cluster/gateway-group.ts';
import { localGatewayGroup } from './session/cluster/local-gateway-group.ts';
import { addressOf } from './session/dispatch/open-server-context.ts';
import type { LinkedPeers } from './threads/linked-peers.ts';
import { sharedSystemTables } from './threads/shared-tables.ts';
import { SoleThread } from './threads/sole-thread.ts';
import { type ThreadCoordination, threadCoordination } from './threads/thread-coordination.ts';
import { threadGlobals } from './threads/thread-globals.ts';

const KILL_TOPIC = 'kill';
/** The pauses between the attempts to admit threads. From the third on, the admission counts as delayed. */
const [FIRST_PAUSE_MS, DELAYED_PAUSE_MS, MAX_PAUSE_MS] = [5, 20, 200];

export class ThreadDeployment {
  readonly #peers: LinkedPeers;
  readonly #gatewayId: string;
  readonly #firstThread: string | undefined;
  readonly #sole: SoleThread;
  #coordination: ThreadCoordination | undefined;

  /** `gatewayId` names the thread in the records of the store, and on a further thread, `firstThread` names the first. */
  constructor(peers: LinkedPeers, gatewayId: string, firstThread?: string) {
    this.#firstThread = firstThread;
    this.#peers = peers;
    this.#gatewayId = gatewayId;
    this.#sole = new SoleThread(peers.isFirst);
  }

  readonly open = async (options: SingleServerOptions): Promise<Deployment> => {
    const { storage, featureVersion, logger } = options;
    const [peers, gatewayId, firstThread, sole] = [this.#peers, this.#gatewayId, this.#firstThread, this.#sole];
    const clock = await openClusterClock(options.env.clock, undefined);
    const env = { ...options.env, clock };
    const address = addressOf(options);
    const coordination = threadCoordination({
      env,
      storage,
      address,
      featureVersion,
      gatewayId,
      firstThread,
      peers,
      sole,
      logger,
    });
    this.#coordination = coordination;
    const catalog = await Catalog.open(storage, { clock, timers: env.timers, coordination });
    return {
      env,
      coordination,
      catalog,
      regions: undefined,
      upgrade: undefined,
      newGatewayGroup: (local) => this.#newGatewayGroup(coordination, local),
      newSharedGlobals: (local) => threadGlobals(local, peers, coordination.settings),
      shareSystemTables: (server) => sharedSystemTables(server, peers),
      recoverIds: () => (sole.isAlone ? recoverIdCounters(catalog, clock) : undefined),
    };
  };

  #newGatewayGroup(coordination: ThreadCoordination, local: LocalGatewayServices): GatewayGroup {
    const peers = this.#peers;
    peers.answer(KILL_TOPIC, ([connectionId, target, tag]: Parameters<GatewayGroup['kill']>) => {
      const process = local.processes.find(connectionId);
      if (tag !== undefined) return process?.killDuring(tag, target) || undefined;
      process?.kill(target);
      return process && true;
    });
    return this.#sole.choose(
      localGatewayGroup(local),
      new ClusterGatewayGroup(coordination, local, { threads: peers, firstThread: this.#firstThread }),
      {
        newConnectionId: () => peers.newConnectionId(),
        httpPeers: undefined,
        kill: async (...request) => {
          if ((await peers.askAny(KILL_TOPIC, request, { isPatient: true })) === undefined)
            throw sqlErrors.noSuchThread(request[0]);
        },
      },
    );
  }

  /**
   * On the first thread, resolves when others may start. That waits for running DDL, for table locks and for XA transactions
   * that are not prepared, as long as `keepsWaiting` returns true. Rejects with TransactionError, for example if the disk is full.
   */
  async admitThreads({ context }: SqlLayer, keepsWaiting: () => boolean): Promise<void> {
    const coordination = defined(this.#coordination, 'the layer is open');
    if (coordination.isShared) return;
    await coordination.register();
    for (
      let ms = FIRST_PAUSE_MS;
      context.branches.hasUnprepared || !this.#sole.tryEnd();
      ms = Math.min(2 * ms, MAX_PAUSE_MS)
    ) {
      if (ms >= DELAYED_PAUSE_MS && !keepsWaiting()) return;
      await pause(context.env.timers, ms);
    }
    context.sharedPlanner.statistics.beginSharing();
    context.resources.groupsChanged();
    coordination.lease.pollSoon();
  }

  /** On the first thread, removes the records of one that has ended, for which DDL would wait. */
  evict(gatewayId: string): Promise<void> {
    return defined(this.#coordination, 'the layer is open').membership.evictEnded(gatewayId);
  }
}
