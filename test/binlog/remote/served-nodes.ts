/** Binlog nodes on one store, each with its gRPC service and its comparison with the others, as in a cluster. */

import { createLogger, type Disk, NEWEST_FEATURE_VERSION, ResourceStack, realEnv } from '../../../base/index.ts';
import { binlogpb, GrpcServer } from '../../../base/rpc/index.ts';
import type { BinlogNode } from '../../../binlog/index.ts';
import {
  addBinlogService,
  announceNode,
  LogComparer,
  RemoteComparedNodes,
  RemoteLog,
  type RemoteLogOptions,
} from '../../../binlog/remote/index.ts';
import type { BinlogNodes } from '../../../cli/ctl/binlog.ts';
import { putFeatureRecord } from '../../../sql/coordination/membership/feature-record.ts';
import { inTransaction } from '../../../sql/index.ts';
import type { ChangeFeed } from '../../../tikv-lite/index.ts';
import { openLoggedServer } from '../statements/logged-server.ts';

const logger = createLogger({ level: 'silent' });

export interface NodeFaults {
  readonly feed?: (feed: ChangeFeed) => ChangeFeed;
  readonly disk?: Disk;
}

export interface ServedNode {
  readonly address: string;
  readonly grpc: GrpcServer;
  /** These two are replaced by `start`. */
  node: BinlogNode;
  comparer: LogComparer;
  /** Closes the binlog and its service. The node stays expected, like one that is down. */
  stop(): Promise<void>;
  start(): Promise<void>;
}

/** The nodes compare their files only on request. */
export async function openServedNodes(version = NEWEST_FEATURE_VERSION) {
  const opened = new ResourceStack();
  const server = opened.add(await openLoggedServer());
  const { storage } = server.sql.session.session.server;
  await inTransaction(storage, async (transaction) => putFeatureRecord(transaction, { version, lastServerId: 0 }));
  const access: RemoteLogOptions = {
    ...realEnv,
    storage,
    logger,
    security: undefined,
    serverUuid: server.binlog.serverUuid,
  };
  const addresses: string[] = [];
  const add = async (name: string, { feed, disk }: NodeFaults = {}): Promise<ServedNode> => {
    const grpc = opened.add(new GrpcServer({ logger }));
    grpc.addPlaceholderService(binlogpb.BinaryLogDefinition);
    const { host, port } = await grpc.listen({ host: '127.0.0.1', port: 0 });
    const address = `${host}:${port}`;
    const running = opened.add(new ResourceStack());
    const isUsable = (other: string): boolean => other !== address;
    const open = async (): Promise<Pick<ServedNode, 'node' | 'comparer'>> => {
      const log = running.add(new RemoteLog({ ...access, isUsable, isPassive: true }));
      const peers = { log, areExpected: async () => addresses.some(isUsable) };
      const node = running.add(await server.openNode(name, peers, feed, undefined, disk));
      const others = running.add(new RemoteComparedNodes(access, async () => addresses.filter(isUsable)));
      const comparer = running.add(await LogComparer.open({ env: realEnv, logger, storage, node, others }));
      addBinlogService(grpc, node, comparer);
      return { node, comparer };
    };
    const stop = (): Promise<void> => {
      grpc.addPlaceholderService(binlogpb.BinaryLogDefinition);
      return running.close();
    };
    const served: ServedNode = {
      address,
      grpc,
      ...(await open()),
      stop,
      start: async () => void Object.assign(served, await open()),
    };
    addresses.push(address);
    await announceNode(storage, address, true);
    return served;
  };
  return {
    server,
    add,
    /** What `shoal ctl binlog` needs. */
    ctl: { ...access, addresses } satisfies BinlogNodes,
    /** Returns the client of a gateway. */
    client: (more: Partial<RemoteLogOptions> = {}): RemoteLog => opened.add(new RemoteLog({ ...access, ...more })),
    close: (): Promise<void> => opened.close(),
  };
}
