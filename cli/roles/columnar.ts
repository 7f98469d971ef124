/**
 * `shoal columnar`: a node that holds one shard of the cluster's columnar replicas and executes query fragments for the
 * gateways.
 */

import { join } from 'node:path';
import {
  ConfigError,
  type Env,
  type Logger,
  type MemoryBudget,
  Metrics,
  Opened,
  TemporaryFiles,
} from '../../base/index.ts';
import { GrpcServer, IdentityGuard } from '../../base/rpc/index.ts';
import { PdError } from '../../pd/index.ts';
import { GrpcPdClient } from '../../pd/rpc/index.ts';
import { ColumnarNode, withColumnarNodeList } from '../../sql/index.ts';
import { GARBAGE_COLLECTION, openClusterStorage } from '../../tikv-lite/index.ts';
import { GrpcStoreClient, openGrpcFeed } from '../../tikv-lite/server/index.ts';
import { openSecurity } from '../certificates/cluster-security.ts';
import { checkExposure } from '../certificates/exposure.ts';
import {
  addressText,
  advertised,
  lockDirectory,
  parseAddress,
  pdEndpoints,
  statusAddressOf,
} from '../cluster-options.ts';
import { addColumnarService, GrpcNodeLinks, programText } from '../columnar/grpc-links.ts';
import type { Config } from '../config.ts';
import { columnarSettings } from '../helper-settings.ts';
import { addMemberService } from '../members/member-service.ts';
import type { RunningRole } from '../run-role.ts';
import { MetricHistory } from '../status/history/metric-history.ts';
import { exportMetric } from '../status/metric-definitions.ts';
import { detectTikv } from './detect-tikv.ts';
import { openRoleStatus } from './role-status.ts';

/** Starts the node, waiting for as long as the cluster is unreachable. Rejects if a step fails. */
export async function openColumnarRole(
  env: Env,
  config: Config,
  log: Logger,
  memory: MemoryBudget,
): Promise<RunningRole> {
  const { columnar: settings } = config;
  const wanted = parseAddress(settings.addr);
  if (wanted.port === 0)
    throw new ConfigError('columnar.addr: the port cannot be 0, because the node registers this address with PD');
  const address = advertised(settings['advertise-addr'], wanted);
  const opened = new Opened();
  try {
    const { clock, timers, random, disk } = env;
    const directory = settings['data-dir'];
    opened.add(await lockDirectory(disk, directory), (lock) => lock.release());
    const security = await openSecurity(env, config, log, opened);
    const tlsStatus = checkExposure({ hasTls: security !== undefined, verb: 'listens on', hosts: [wanted.host] }, log);
    const pd = opened.add(
      await GrpcPdClient.connect({ endpoints: pdEndpoints(config), clock, timers, security, logger: log }),
      (it) => it.close(),
    );
    const common = { pd, clock, timers, security, logger: log };
    const isTikv = await detectTikv({ ...common, random });
    const stores = opened.add(new GrpcStoreClient(common), (it) => it.close());
    const storage = opened.add(
      openClusterStorage({ pd, stores, isTikv, clock, timers, random, gc: GARBAGE_COLLECTION }),
      (it) => it.close(),
    );
    const feed = openGrpcFeed({ ...common, storage });
    const temporary = join(directory, 'tmp');
    const temporaryFiles = await TemporaryFiles.open(disk, {
      directory: temporary,
      quotaBytes: Number.MAX_SAFE_INTEGER,
    });
    const columnar = columnarSettings(config, memory.plan, temporary, log, { feed });
    if (columnar === undefined) throw new ConfigError('a columnar node cannot run with columnar.mode = off');
    const links = opened.add(new GrpcNodeLinks({ clusterId: pd.clusterId, clock, security }), (it) => it.close());
    let node: ColumnarNode | undefined;
    const guard = new IdentityGuard({ own: () => pd, clock, logger: log });
    const server = opened.add(new GrpcServer({ security, guard, logger: log }), (it) => it.close());
    addColumnarService(server, () => node);
    const history = opened.add(new MetricHistory(env), (it) => it.close());
    addMemberService(server, () => ({
      type: 'tiflash',
      instance: address,
      statusAddress: statusAddressOf(wanted, settings['status-port']),
      config,
      memory,
      tables: ['columnar', 'helper', 'limits', 'security', 'log'],
      topics: { metrics: (sinceMs) => history.report(sinceMs) },
    }));
    await server.listen(wanted);
    let remove: (reason: string) => void = () => undefined;
    const expelled = new Promise<string>((resolve) => {
      remove = resolve;
    });
    node = opened.add(
      await ColumnarNode.open({
        env,
        storage,
        driver: withColumnarNodeList(pd, storage),
        links,
        address,
        build: programText(),
        directory: join(directory, 'columnar'),
        columnar: { ...columnar, automatic: undefined },
        temporaryFiles,
        onRemoved: () => remove('the node was removed from the cluster'),
      }).catch(explained),
      (it) => it.close(),
    );
    const running = node;
    memory.measureProcesses('columnar', () => [running.replicas?.processId]);
    const metrics = new Metrics();
    metrics.collectProcessMetrics();
    exportMetric(metrics, 'shoal_columnar_copies', () => running.replicas?.readyCount ?? 0);
    const status = await openRoleStatus(
      { opened, history, memory, disk, host: wanted.host, settings, security, guard, tlsStatus },
      {
        role: 'Columnar node',
        metrics,
        status: () => ({ columnar: running.status() }),
        health: async () => void (await storage.currentTs()),
      },
    );
    return {
      listeners: [
        { role: 'columnar', address: wanted },
        { role: 'status', address: status.address },
      ],
      greeting: `The columnar node is ready on ${addressText(wanted)}: add replicas with ALTER TABLE … SET TIFLASH REPLICA 1`,
      settle: status.settle,
      close: () => opened.close(),
      expelled,
    };
  } catch (error) {
    await opened.close();
    throw error;
  }
}

function explained(error: unknown): never {
  if (!(error instanceof PdError) || error.kind !== 'invalid-value') throw error;
  throw new ConfigError(`this columnar node cannot join the cluster: ${error.message}`);
}
