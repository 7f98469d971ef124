/** A gRPC server on a loopback port and a channel to it. Both are closed when the test ends. */

import type { TestContext } from 'node:test';
import { realEnv, type Timers } from '../../../base/index.ts';
import { GrpcChannel, GrpcServer, type RpcSecurity } from '../../../base/rpc/index.ts';
import { TikvGrpcServer } from '../../tikv/imitation/grpc-server.ts';

export interface LoopbackOptions {
  readonly serverSecurity?: RpcSecurity;
  readonly clientSecurity?: RpcSecurity;
  readonly isTikvOnly?: boolean;
  /** How the channel names the server. Default localhost. */
  readonly host?: string;
  /** By default, the server offers direct streams with real timers. */
  readonly directStreams?: Timers | undefined;
}

export interface Loopback {
  readonly server: GrpcServer;
  readonly channel: GrpcChannel;
}

/** `prepare` adds the services. */
export async function openLoopback(
  context: TestContext,
  prepare: (server: GrpcServer) => void,
  options: LoopbackOptions = {},
): Promise<Loopback> {
  const directStreams = 'directStreams' in options ? options.directStreams : realEnv.timers;
  const server = new (options.isTikvOnly ? TikvGrpcServer : GrpcServer)({
    security: options.serverSecurity,
    directStreams,
  });
  prepare(server);
  const { port } = await server.listen({ host: '127.0.0.1', port: 0 });
  const address = `${options.host ?? 'localhost'}:${port}`;
  const channel = new GrpcChannel({ address, clock: realEnv.clock, security: options.clientSecurity });
  context.after(async () => {
    channel.close();
    await server.close();
  });
  return { server, channel };
}
