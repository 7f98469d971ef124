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
import { PdError } from '../../pd/index.ts';
import { GrpcPdClient } from '../../pd/rpc/index.ts';
import { ColumnarNode, withColumnarNodeList } from '../../sql/index.ts';
import { GARBAGE_COLLECTION, openClusterStorage } from '../../tikv-lite/index.ts';
import { GrpcStoreClient, openGrpcFeed } from '../../tikv-lite/server/index.ts';
import { addressText, advertised, lockDirectory, parseAddress, pdEndpoints } from '../cluster-options.ts';
import { addColumnarService, GrpcNodeLinks, programText } from '../columnar/grpc-links.ts';
import type { Config } from '../config.ts';
import { columnarSettings } from '../helper-settings.ts';
import type { RunningRole } from '../run-role.ts';
import { exportMetric } from '../status/metric-definitions.ts';
import { detectTikv } from './detect-tikv.ts';
import { RoleServer } from './role-server.ts';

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
    const server = await RoleServer.open({ env, config, log, memory }, settings, opened);
    const { security } = server;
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
    server.cluster = pd;
    addColumnarService(server.grpc, () => node);
    await server.listen(opened);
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
    exportMetric(metrics, 'shoal_columnar_copies', () => running.replicas?.readyCount ?? 0);
    const health = async (): Promise<void> => void (await storage.currentTs());
    const role = { role: 'Columnar node', metrics, status: () => ({ columnar: running.status() }), health };
    const source = server.report({ ...role, type: 'tiflash', tables: ['columnar', 'helper'] }, opened);
    const status = await server.openStatus(source, opened);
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
