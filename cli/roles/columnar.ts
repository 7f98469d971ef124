/**
 * `shoal columnar`: a node that holds shards of the cluster's columnar replicas and executes query fragments for the
 * gateways.
 */

import { join } from 'node:path';
import { ConfigError, Metrics, type ResourceStack, TemporaryFiles, withResolvers } from '../../base/index.ts';
import { PdError } from '../../pd/index.ts';
import { ColumnarNode, withColumnarNodeList } from '../../sql/index.ts';
import { addressText, lockDirectory, parseAddress } from '../cluster-options.ts';
import { addColumnarService, buildAndNodeVersion, GrpcColumnarTransport } from '../columnar/grpc-links.ts';
import { columnarSettings } from '../helper-settings.ts';
import type { ProcessContext, RunningRole } from '../run-role.ts';
import { exportMetric } from '../status/metric-definitions.ts';
import { connectCluster } from './connect-cluster.ts';
import { RoleServer } from './role-server.ts';

/** Starts the node, waiting for as long as the cluster is unreachable. Rejects if a step fails. */
export async function openRole(parts: ProcessContext, opened: ResourceStack): Promise<RunningRole> {
  const { env, config, memory } = parts;
  const { columnar: settings } = config;
  const wanted = parseAddress(settings.addr);
  if (wanted.port === 0)
    throw new ConfigError('columnar.addr: the port cannot be 0, because the node registers this address with PD');
  const { disk } = env;
  const directory = settings['data-dir'];
  opened.add(await lockDirectory(disk, directory), (lock) => lock.release());
  const server = await RoleServer.open(parts, settings, opened);
  const { pd, storage, feed, history } = await connectCluster(server, opened);
  await history.discardAbandonedReplicas(disk, join(directory, 'columnar'));
  const temporary = join(directory, 'tmp');
  const temporaryFiles = await TemporaryFiles.open(disk, {
    directory: temporary,
    quotaBytes: Number.MAX_SAFE_INTEGER,
  });
  const columnar = columnarSettings(parts, temporary, { feed: history.untilFork(feed) });
  if (columnar === undefined) throw new ConfigError('a columnar node cannot run with columnar.mode = off');
  const links = opened.add(new GrpcColumnarTransport({ ...server.links, pd }));
  let node: ColumnarNode | undefined;
  addColumnarService(server.grpc, () => node);
  await server.listen(opened);
  const { promise: expelled, resolve: remove } = withResolvers<string>();
  node = opened.add(
    await ColumnarNode.open({
      env,
      storage,
      driver: withColumnarNodeList(pd, storage),
      links,
      address: server.advertisedAddress,
      build: buildAndNodeVersion(),
      directory: join(directory, 'columnar'),
      columnar: { ...columnar, automatic: undefined },
      temporaryFiles,
      onRemoved: () => remove('the node was removed from the cluster'),
    }).catch(rethrowAsConfigError),
  );
  const running = node;
  memory.trackProcessUsage('columnar', () => [running.shards.processId]);
  const metrics = new Metrics();
  exportMetric(metrics, 'shoal_columnar_copies', () => running.shards.readyCount);
  const health = async (): Promise<void> => void (await storage.currentTs());
  const role = { role: 'Columnar node', metrics, status: () => ({ columnar: running.status() }), health };
  const source = server.registerRole({ ...role, type: 'tiflash', tables: ['columnar', 'helper'] }, opened);
  const greeting = `The columnar node is ready on ${addressText(wanted)}: add replicas with ALTER TABLE … SET TIFLASH REPLICA 1`;
  return { ...(await server.serve('columnar', source, greeting, opened)), expelled };
}

function rethrowAsConfigError(error: unknown): never {
  if (!(error instanceof PdError) || error.kind !== 'invalid-value') throw error;
  throw new ConfigError(`this columnar node cannot join the cluster: ${error.message}`);
}
