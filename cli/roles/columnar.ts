/**
 * The role 'columnar': a node that holds shards of the cluster's columnar replicas and executes query fragments for
 * the gateways.
 */

import { join } from 'node:path';
import { ConfigError, Metrics, TemporaryFiles, withResolvers } from '../../base/index.ts';
import { columnar as columnarpb } from '../../base/rpc/index.ts';
import { PdError } from '../../pd/index.ts';
import { ColumnarNode, withColumnarNodeList } from '../../sql/index.ts';
import type { Assembly, Role } from '../assembly/assembly.ts';
import type { OpenedRole } from '../assembly/process.ts';
import { reportOf } from '../assembly/process-status.ts';
import { addressText, lockDirectory } from '../cluster-options.ts';
import { addColumnarService, buildAndNodeVersion, GrpcColumnarTransport } from '../columnar/grpc-links.ts';
import { columnarSettings } from '../helper-settings.ts';
import { exportMetric } from '../status/metric-definitions.ts';
import { connectCluster } from './connect-cluster.ts';

async function openColumnar(assembly: Assembly): Promise<OpenedRole> {
  const { env, memory } = assembly.process;
  const { disk } = env;
  const directory = assembly.description.directories.columnarNode;
  assembly.opened.add(await lockDirectory(disk, directory), (lock) => lock.release());
  const server = assembly.need('server');
  const { pd, storage, feed, history } = await connectCluster(assembly);
  const { opened } = assembly;
  await history.discardAbandonedReplicas(disk, join(directory, 'columnar'));
  const temporary = join(directory, 'tmp');
  const temporaryFiles = await TemporaryFiles.open(disk, {
    directory: temporary,
    quotaBytes: Number.MAX_SAFE_INTEGER,
  });
  const columnar = columnarSettings(assembly.process, temporary, { feed: history.untilFork(feed) });
  if (columnar === undefined) throw new ConfigError('a columnar node cannot run with columnar.mode = off');
  const links = opened.add(new GrpcColumnarTransport({ ...server.links, pd }));
  let node: ColumnarNode | undefined;
  addColumnarService(server.grpc, () => node);
  const address = await server.listen(opened);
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
  const greeting = `The columnar node is ready on ${addressText(address)}: add replicas with ALTER TABLE … SET TIFLASH REPLICA 1`;
  assembly.status.add(reportOf(source));
  return { greeting, expelled };
}

export const columnarRole: Role = {
  reserveServices: (grpc) => grpc.addPlaceholderService(columnarpb.ColumnarDefinition),
  open: openColumnar,
};

function rethrowAsConfigError(error: unknown): never {
  if (!(error instanceof PdError) || error.kind !== 'invalid-value') throw error;
  throw new ConfigError(`this columnar node cannot join the cluster: ${error.message}`);
}
