/**
 * Sends scans and batch gets to one store as unary calls, on a connection that limits the size of responses. gRPC drops a
 * larger response after reading its length. On the BatchCommands stream, that would also end all other calls.
 */

import { messageOf, reportIfBug, type StoreId } from '../../base/index.ts';
import { type GrpcChannel, RpcError, type ServiceClient, tikvpb } from '../../base/rpc/index.ts';
import { ReplyTooLargeError, StoreUnreachableError } from '../txn/kv-service.ts';
import type { WireRequest, WireResponse } from './convert/calls.ts';
import { channelToStore, StoreAddress, type StoreConnections } from './store-addresses.ts';

export type BoundedRequest = Extract<WireRequest, { $case: 'scan' | 'batchGet' }>;

interface Connection {
  readonly channel: GrpcChannel;
  readonly service: ServiceClient<typeof tikvpb.TikvDefinition>;
}

export class SizeLimitedReads {
  readonly #storeId: StoreId;
  readonly #options: StoreConnections;
  readonly #maxReplyBytes: number;
  readonly #address: StoreAddress;
  #connection: Promise<Connection> | undefined;

  constructor(storeId: StoreId, options: StoreConnections, maxReplyBytes: number) {
    this.#storeId = storeId;
    this.#options = options;
    this.#maxReplyBytes = maxReplyBytes;
    this.#address = new StoreAddress(options, storeId, () => this.disconnect());
  }

  /** Rejects with ReplyTooLargeError or StoreUnreachableError. */
  async send({ $case, value }: BoundedRequest, timeoutMs: number): Promise<WireResponse> {
    this.#connection ??= this.#connect();
    const connection = this.#connection;
    try {
      const { service } = await connection;
      return $case === 'scan'
        ? { $case, value: await service.kvScan(value, { timeoutMs }) }
        : { $case, value: await service.kvBatchGet(value, { timeoutMs }) };
    } catch (error) {
      const code = error instanceof RpcError ? error.code : undefined;
      const reason = `store ${this.#storeId}: ${messageOf(error)}`;
      if (code === 'resource-exhausted') throw new ReplyTooLargeError(reason);
      const isLate = code === 'deadline-exceeded';
      if (!isLate && connection === this.#connection) this.disconnect();
      throw new StoreUnreachableError(this.#storeId, reason, isLate);
    }
  }

  /** The next call connects again, at the address that the store has then. */
  disconnect(): void {
    this.#connection?.then(({ channel }) => channel.close(), reportIfBug);
    this.#connection = undefined;
  }

  async #connect(): Promise<Connection> {
    const store = { storeId: this.#storeId, address: await this.#address.find() };
    const channel = channelToStore(this.#options, store, { isWatched: true, maxMessageBytes: this.#maxReplyBytes });
    return { channel, service: channel.client(tikvpb.TikvDefinition) };
  }
}
