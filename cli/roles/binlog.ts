/**
 * `shoal binlog`: a node that writes the binary log of a cluster and serves it to the gateways, which relay it to
 * replicas and CDC tools. If there are several nodes, they write identical files.
 */

import {
  ConfigError,
  type Env,
  hasFeature,
  type Logger,
  type MemoryBudget,
  Metrics,
  Opened,
} from '../../base/index.ts';
import { GrpcServer, IdentityGuard } from '../../base/rpc/index.ts';
import { type OtherWriters, openBinlogNode } from '../../binlog/index.ts';
import { addBinlogService, announceNode, RemoteLog, startStatusNotices } from '../../binlog/remote/index.ts';
import { GrpcPdClient } from '../../pd/rpc/index.ts';
import { ClockSkew, readActiveVersion, serverUuid as readServerUuid } from '../../sql/index.ts';
import { GARBAGE_COLLECTION, openClusterStorage, type Storage, untilServed } from '../../tikv-lite/index.ts';
import { GrpcStoreClient, openGrpcFeed } from '../../tikv-lite/server/index.ts';
import { registerBinlogMetrics } from '../binlog.ts';
import { openSecurity } from '../certificates/cluster-security.ts';
import { checkExposure } from '../certificates/exposure.ts';
import { watchClock } from '../clock-watch.ts';
import {
  addressText,
  advertised,
  lockDirectory,
  parseAddress,
  pdEndpoints,
  statusAddressOf,
} from '../cluster-options.ts';
import type { Config } from '../config.ts';
import { addMemberService } from '../members/member-service.ts';
import type { RunningRole } from '../run-role.ts';
import { MetricHistory } from '../status/history/metric-history.ts';
import { BinlogMembers } from './binlog-members.ts';
import { detectTikv } from './detect-tikv.ts';
import { openRoleStatus } from './role-status.ts';

/** The shutdown timeout. The files are safe even without a graceful shutdown. */
const CLOSE_MS = 10_000;

/** Starts the node, waiting for as long as the cluster is unreachable. Rejects if a step fails. */
export async function openBinlogRole(
  env: Env,
  config: Config,
  log: Logger,
  memory: MemoryBudget,
): Promise<RunningRole> {
  const { binlog: settings } = config;
  const wanted = parseAddress(settings.addr);
  const opened = new Opened();
  try {
    const { clock, timers, random, disk } = env;
    opened.add(await lockDirectory(disk, settings['data-dir']), (lock) => lock.release());
    const security = await openSecurity(env, config, log, opened);
    const tlsStatus = checkExposure({ hasTls: security !== undefined, verb: 'listens on', hosts: [wanted.host] }, log);
    const pd = opened.add(
      await GrpcPdClient.connect({ endpoints: pdEndpoints(config), clock, timers, security, logger: log }),
      (it) => it.close(),
    );
    const links = { pd, clock, timers, security, logger: log };
    const isTikv = await detectTikv({ ...links, random });
    const stores = opened.add(new GrpcStoreClient(links), (it) => it.close());
    const storage = opened.add(
      openClusterStorage({ pd, stores, isTikv, clock, timers, random, gc: GARBAGE_COLLECTION }),
      (it) => it.close(),
    );
    await untilServed({ storage, timers, logger: log });
    await checkVersions(storage);
    const feed = openGrpcFeed({ ...links, storage });
    let reachedAt = advertised(settings['advertise-addr'], wanted);
    const except = (): string => reachedAt;
    const serverUuid = await readServerUuid(storage, random);
    const members = new BinlogMembers({ pd, storage, timers, logger: log });
    const others: OtherWriters = {
      log: opened.add(
        new RemoteLog({ ...links, clusterId: pd.clusterId, storage, serverUuid, except, isPassive: true }),
        (it) => it.close(),
      ),
      areExpected: async () => (await members.addresses()).some((address) => address !== reachedAt),
    };
    const place = { env, logger: log, directory: settings['data-dir'], storage, feed, others };
    const node = await openBinlogNode(place, opened);
    const guard = new IdentityGuard({ own: () => pd, clock, logger: log });
    const server = opened.add(new GrpcServer({ security, guard, logger: log }), (it) => it.close());
    addBinlogService(server, node);
    const history = opened.add(new MetricHistory(env), (it) => it.close());
    addMemberService(server, () => ({
      type: 'binlog',
      instance: advertised(settings['advertise-addr'], wanted),
      statusAddress: statusAddressOf(wanted, settings['status-port']),
      config,
      memory,
      tables: ['binlog', 'limits', 'security', 'log'],
      topics: { metrics: (sinceMs) => history.report(sinceMs) },
    }));
    const address = await server.listen(wanted);
    reachedAt = advertised(settings['advertise-addr'], address);
    await announceNode(storage, reachedAt, true);
    opened.add(reachedAt, (it) => announceNode(storage, it, false));
    opened.add(members.hold(reachedAt, node), (it) => it.close());
    opened.add(startStatusNotices(node, storage, timers), (it) => it.close());
    opened.add(members.renewFormat(), (it) => it.close());
    const metrics = new Metrics();
    metrics.collectProcessMetrics();
    const skew = new ClockSkew(clock, storage);
    opened.add(watchClock({ timers, logger: log, metrics, skew, sample: () => skew.sample() }), (it) => it.close());
    registerBinlogMetrics(metrics, skew, node);
    const status = await openRoleStatus(
      { opened, history, memory, disk: env.disk, host: wanted.host, settings, security, guard, tlsStatus },
      {
        role: 'Binlog node',
        metrics,
        status: () => ({ binlog: node.written.file }),
        health: async () => void (await node.status()),
      },
    );
    return {
      listeners: [
        { role: 'binlog', address },
        { role: 'status', address: status.address },
      ],
      greeting: `The binary log is ready on ${addressText(address)}: replicas connect to any SQL gateway`,
      settle: status.settle,
      close: () => opened.close(),
      closesWithinMs: CLOSE_MS,
    };
  } catch (error) {
    await opened.close();
    throw error;
  }
}

/**
 * Throws ConfigError if the cluster is newer than this release, or if a running gateway does not record the order of a
 * transaction's changes on TiKV.
 */
async function checkVersions(storage: Storage): Promise<void> {
  const { gateways } = await readActiveVersion(storage);
  const old = gateways.filter((one) => !hasFeature(one.featureVersion, 'order-records')).map(({ address }) => address);
  if (storage.isTikv !== true || old.length === 0) return;
  throw new ConfigError(
    `on TiKV, the binary log requires gateways of version 0.5.0 or later; upgrade ${old.join(', ')} and start this node again`,
  );
}
