/** The gRPC client and service through which gateways and columnar nodes send query fragments to columnar nodes. */

import { build, partOf, type Ts } from '../../base/index.ts';
import {
  columnar,
  GrpcChannel,
  type GrpcServer,
  type MessageStream,
  messagesOf,
  type ResponseOf,
  RpcError,
} from '../../base/rpc/index.ts';
import {
  type ColumnarNode,
  ColumnarUnavailableError,
  deserializeError,
  type FragmentRequest,
  type FragmentStream,
  type NodeStatus,
  type NodeTransport,
  serializeError,
} from '../../sql/index.ts';
import type { PdAccess } from '../cluster-clients.ts';

const TIMEOUT_MS = 2000;
/** The stream of a query fragment is paused when this many messages are unread (backpressure). */
const MAX_BUFFERED_MESSAGES = 4;

type Definition = typeof columnar.ColumnarDefinition;
type RunResponse = ResponseOf<Definition['methods']['run']>;

/**
 * Identifies the build and the major version of Node. Plans are sent in V8's serialization format, which another major
 * version may be unable to read.
 */
export function buildAndNodeVersion(): string {
  return `${build} ${process.version.replace(/\..*/, '')}`;
}

/** Keeps one gRPC channel for each node, created on first use. */
export class GrpcColumnarTransport implements NodeTransport {
  readonly #options: PdAccess;
  readonly #channels = new Map<string, GrpcChannel>();

  constructor(options: PdAccess) {
    this.#options = options;
  }

  #client(address: string): ReturnType<typeof GrpcChannel.prototype.client<Definition>> {
    let channel = this.#channels.get(address);
    if (channel === undefined) {
      const { clock, security, pd } = this.#options;
      // The nodes of any other cluster refuse the calls.
      channel = new GrpcChannel({ address, clock, security, expects: { clusterId: pd.clusterId } });
      this.#channels.set(address, channel);
    }
    return channel.client(columnar.ColumnarDefinition);
  }

  async status(address: string): Promise<NodeStatus> {
    const { status } = await this.#client(address).status({}, { timeoutMs: TIMEOUT_MS });
    return JSON.parse(status) as NodeStatus;
  }

  start(address: string, { nodes, shard, build, tables, ts, patienceMs, query }: FragmentRequest): FragmentStream {
    const waitLimitMs = Number.isFinite(patienceMs) ? BigInt(patienceMs) : 0n;
    const request = { nodes: [...nodes], shard, build, tables: tables.map(BigInt), ts, patienceMs: waitLimitMs, query };
    return partialResultStream(address, this.#client(address).run(request));
  }

  close(): void {
    for (const channel of this.#channels.values()) channel.close();
    this.#channels.clear();
  }
}

function partialResultStream(address: string, stream: MessageStream<RunResponse, never>): FragmentStream {
  const responses = messagesOf(stream, MAX_BUFFERED_MESSAGES);
  const fail = ({ message }: Pick<Error, 'message'>): never => {
    throw new ColumnarUnavailableError(`columnar node ${address} did not respond: ${message}`);
  };
  const next = async (): Promise<Buffer> => {
    const response = await responses.next().catch(fail);
    if (response.done === true) return fail({ message: 'the stream ended early' });
    const { kind } = response.value;
    if (kind?.$case === 'failure') throw deserializeError(kind.value);
    return kind === undefined ? next() : partOf(kind.value, 0, kind.value.length);
  };
  return { next, close: () => stream.cancel() };
}

/** Must be called before the server listens. `node` returns undefined while the node is starting. */
export function addColumnarService(server: GrpcServer, node: () => ColumnarNode | undefined): void {
  server.add(columnar.ColumnarDefinition, {
    status: () => {
      const known = node();
      if (known === undefined) throw new RpcError('unavailable', 'the node is starting');
      return { status: JSON.stringify(known.status()) };
    },
    run: (stream, request) => {
      const known = node();
      if (known === undefined) {
        stream.cancel(new RpcError('unavailable', 'the node is starting'));
        return;
      }
      const waiting: (() => void)[] = [];
      const drained = (): void => {
        for (const resolve of waiting.splice(0)) resolve();
      };
      stream.onDrain(drained);
      const send = (kind: RunResponse['kind']): boolean => stream.send({ kind });
      const stop = known.run(
        {
          ...request,
          tables: request.tables.map(Number),
          ts: request.ts as Ts,
          patienceMs: Number(request.patienceMs) || Number.POSITIVE_INFINITY,
        },
        {
          send: (value) => {
            if (send({ $case: 'message', value })) return undefined;
            return new Promise<void>((resolve) => {
              waiting.push(resolve);
            });
          },
          end: () => stream.end(),
          fail: (error) => {
            send({ $case: 'failure', value: serializeError(error) });
            stream.end();
          },
        },
      );
      stream.onClose(() => {
        drained();
        stop();
      });
    },
  });
}
