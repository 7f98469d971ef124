/** The clients of a SQL thread of a single server. They read the store's memory, and send the rest to the store's thread. */

import { LocalGcHold } from '../../backup/index.ts';
import { type Env, MEGABYTE, reportIfBug, type ThreadLink, type Ts, withTimeout } from '../../base/index.ts';
import { ThreadLog } from '../../binlog/index.ts';
import { type PdClient, ThreadTimestampOracle } from '../../pd/index.ts';
import { ThreadDeployment } from '../../sql/index.ts';
import { type ClusterView, clusterViewOf } from '../../tikv-lite/index.ts';
import { ThreadStorage, ThreadStores } from '../../tikv-lite/threads/index.ts';
import type { ThreadClients, ThreadParts } from './run-sql-thread.ts';
import { COMPACTION_SERVICE, type CompactionService, PD_SERVICE, type StandaloneSpec } from './thread-protocol.ts';

const KILL_CHECK_MS = 100;

function pdOver(link: ThreadLink, { clock }: Env, { clusterId, timestamps }: StandaloneSpec): PdClient {
  const remote = link.remote<PdClient>(PD_SERVICE);
  const oracle = new ThreadTimestampOracle(clock, timestamps, remote.getTs);
  return Object.create(remote, {
    clusterId: { value: clusterId },
    getTs: { value: () => oracle.getTs() },
    majorityTimeMs: { value: undefined },
  });
}

/** An interrupted statement stops waiting, and the compaction goes on. */
function compactionOver(link: ThreadLink, { timers }: Env): NonNullable<ClusterView['compact']> {
  return async (ranges, checkInterrupted) => {
    const compacted = link.remote<CompactionService>(COMPACTION_SERVICE).compact(ranges);
    compacted.catch(reportIfBug);
    for (;;) {
      const failures = await withTimeout(timers, KILL_CHECK_MS, compacted);
      if (failures !== undefined) return failures;
      checkInterrupted();
    }
  };
}

export async function openStandaloneClients(parts: ThreadParts, spec: StandaloneSpec): Promise<ThreadClients> {
  const { assembly, link, peers, firstThread } = parts;
  const { process, opened } = assembly;
  const { env, memory } = process;
  const cacheBytes = memory.plan.parts.blockCache * MEGABYTE;
  const stores = opened.add(new ThreadStores({ ...env, link, memory: spec.writeLog, cacheBytes }));
  const pd = pdOver(link, env, spec);
  const binlog =
    spec.serverUuid === undefined ? undefined : opened.add(new ThreadLog(link, env.timers, spec.serverUuid));
  const garbage = new LocalGcHold();
  const neededAfter = (): Ts | undefined => garbage.neededAfter(undefined);
  const storage = opened.add(new ThreadStorage({ ...env, link, pd, stores, safePoint: spec.safePoint, neededAfter }));
  await binlog?.refresh();
  return {
    stores,
    options: {
      storage,
      isShared: false,
      openDeployment: new ThreadDeployment(peers, spec.gatewayId, firstThread).open,
      featureVersion: spec.featureVersion,
      cluster: { ...clusterViewOf(pd), compact: compactionOver(link, env) },
      garbage,
      binlog,
      registerMetrics: () => undefined,
    },
  };
}
