/** The gRPC client and service through which gateways and columnar nodes send query fragments to columnar nodes. */

import { build, type Clock, type Ts } from '../../base/index.ts';
import {
  columnar,
  GrpcChannel,
  type GrpcServer,
  type MessageStream,
  type ResponseOf,
  RpcError,
  type RpcSecurity,
} from '../../base/rpc/index.ts';
import type { ColumnarNode, NodeStatus, NodeTransport, PartRequest, PartStream } from '../../sql/index.ts';
import { ColumnsUnavailable, deserializeError, serializeError } from '../../sql/index.ts';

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

export interface NodeLinkOptions {
  readonly clock: Clock;
  readonly security: RpcSecurity | undefined;
  /** The nodes of any other cluster refuse the calls. */
  readonly clusterId: bigint;
}

/** Keeps one gRPC channel for each node, created on first use. */
export class GrpcNodeLinks implements NodeTransport {
  readonly #options: NodeLinkOptions;
  readonly #channels = new Map<string, GrpcChannel>();

  constructor(options: NodeLinkOptions) {
    this.#options = options;
  }

  #client(address: string): ReturnType<typeof GrpcChannel.prototype.client<Definition>> {
    let channel = this.#channels.get(address);
    if (channel === undefined) {
      const { clock, security, clusterId } = this.#options;
      channel = new GrpcChannel({ address, clock, security, expects: { clusterId } });
      this.#channels.set(address, channel);
    }
    return channel.client(columnar.ColumnarDefinition);
  }

  async status(address: string): Promise<NodeStatus> {
    const { status } = await this.#client(address).status({}, { timeoutMs: TIMEOUT_MS });
    return JSON.parse(status) as NodeStatus;
  }

  start(address: string, { nodes, build, tables, ts, patienceMs, query }: PartRequest): PartStream {
    const patience = Number.isFinite(patienceMs) ? BigInt(patienceMs) : 0n;
    return new GrpcPartialResultStream(
      address,
      this.#client(address).run({
        nodes: [...nodes],
        build,
        tables: tables.map(BigInt),
        ts,
        patienceMs: patience,
        query,
      }),
    );
  }

  close(): void {
    for (const channel of this.#channels.values()) channel.close();
    this.#channels.clear();
  }
}

class GrpcPartialResultStream implements PartStream {
  readonly #stream: MessageStream<RunResponse, never>;
  readonly #messages: Buffer[] = [];
  #failure: Error | undefined;
  #wake: (() => void) | undefined;

  constructor(address: string, stream: MessageStream<RunResponse, never>) {
    this.#stream = stream;
    stream.onMessage(({ kind }) => {
      if (kind?.$case === 'failure') this.#failure = deserializeError(kind.value);
      else if (kind !== undefined) this.#messages.push(bufferOf(kind.value));
      if (this.#messages.length >= MAX_BUFFERED_MESSAGES) stream.pause();
      this.#wake?.();
    });
    stream.onClose((error) => {
      const reason = error?.message ?? 'the stream ended early';
      this.#failure ??= new ColumnsUnavailable(`columnar node ${address} did not respond: ${reason}`);
      this.#wake?.();
    });
  }

  async next(): Promise<Buffer> {
    for (;;) {
      const message = this.#messages.shift();
      if (message !== undefined) {
        if (this.#messages.length < MAX_BUFFERED_MESSAGES) this.#stream.resume();
        return message;
      }
      if (this.#failure !== undefined) throw this.#failure;
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
  }

  close(): void {
    this.#stream.cancel();
  }
}

function bufferOf(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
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
          nodes: request.nodes,
          build: request.build,
          tables: request.tables.map(Number),
          ts: request.ts as Ts,
          patienceMs: Number(request.patienceMs) || Number.POSITIVE_INFINITY,
          query: request.query,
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
