/**
 * Request forwarding, as in TiKV. A client that cannot reach a store opens its BatchCommands stream on another one, and
 * names the target in a header. That store relays the frames in both directions, with backpressure.
 *
 * The target must be a store of the cluster, so that a client cannot make a store connect to any other address.
 */

import { messageOf } from '../../base/index.ts';
import { type GrpcChannel, type MessageStream, type RpcContext, RpcError, tikvpb } from '../../base/rpc/index.ts';
import type { PdClient, StoreDescriptor } from '../../pd/index.ts';
import { CONNECT_TIMEOUT_MS, MAX_FORWARDED_STREAMS } from './limits.ts';
import { channelToStore } from './store-addresses.ts';

/** Its value is the host:port of the target. */
export const FORWARDED_HOST_HEADER = 'tikv-forwarded-host';

type ClientStream = MessageStream<tikvpb.BatchCommandsRequest, tikvpb.BatchCommandsResponse>;

export interface ForwarderOptions extends RpcContext {
  readonly pd: Pick<PdClient, 'clusterId' | 'getAllStores'>;
}

export class Forwarder {
  readonly #options: ForwarderOptions;
  readonly #streams = new Set<ClientStream>();

  constructor(options: ForwarderOptions) {
    this.#options = options;
  }

  /** Relays the stream to the store at `address`, or ends it with the reason why that is impossible. */
  forward(client: ClientStream, address: string): void {
    if (this.#streams.size >= MAX_FORWARDED_STREAMS) {
      client.cancel(new RpcError('resource-exhausted', 'this store forwards too many streams already'));
      return;
    }
    this.#streams.add(client);
    client.onClose(() => this.#streams.delete(client));
    this.#connect(client, address).catch((error: unknown) => {
      const reason = messageOf(error);
      client.cancel(new RpcError('unavailable', `failed to forward to ${address}: ${reason}`));
    });
  }

  async #connect(client: ClientStream, address: string): Promise<void> {
    const isThere = (store: StoreDescriptor): boolean => store.address === address;
    if (!(await this.#options.pd.getAllStores()).some(isThere)) throw new Error('the cluster has no store there');
    const channel = channelToStore(this.#options, { address }, { isWatched: true });
    client.onClose(() => channel.close());
    await channel.ready({ timeoutMs: CONNECT_TIMEOUT_MS });
    if (this.#streams.has(client)) this.#relay(client, channel);
  }

  #relay(client: ClientStream, channel: GrpcChannel): void {
    const target = channel.directCall(tikvpb.TikvDefinition, 'batchCommands', this.#options.timers);
    pipe(client, target);
    pipe(target, client);
    client.onEnd(() => target.end());
    target.onClose((error) => (error === undefined ? client.end() : client.cancel(error)));
  }
}

function pipe<Frame>(from: MessageStream<Frame, never>, to: MessageStream<unknown, Frame>): void {
  to.onDrain(() => from.resume());
  from.onMessage((frame) => {
    if (!to.send(frame)) from.pause();
  });
}
