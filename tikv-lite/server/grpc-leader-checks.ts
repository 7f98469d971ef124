/**
 * The gRPC client for tikvpb.Tikv/CheckLeader, through which leaders confirm their leadership and send safe timestamps
 * to other stores.
 */

import type { StoreId } from '../../base/index.ts';
import { type GrpcChannel, tikvpb } from '../../base/rpc/index.ts';
import type { LeaderCheckClient, LeaderCheckReply, LeaderClaim } from '../txn/leader-check.ts';
import { LeaderCheckSender } from './leader-check-deltas.ts';
import { LEADER_CHECK_TIMEOUT_MS } from './limits.ts';
import { channelToStore, liveStore, type StoreConnections } from './store-addresses.ts';

export class GrpcLeaderCheckClient implements LeaderCheckClient {
  readonly #options: StoreConnections;
  readonly #channels = new Map<StoreId, GrpcChannel>();
  readonly #senders = new WeakMap<GrpcChannel, LeaderCheckSender>();
  #isClosed = false;

  constructor(options: StoreConnections) {
    this.#options = options;
  }

  async checkLeaders(storeId: StoreId, claims: readonly LeaderClaim[]): Promise<LeaderCheckReply> {
    const channel = this.#channels.get(storeId) ?? (await this.#open(storeId));
    const sender = this.#senders.get(channel) ?? new LeaderCheckSender();
    this.#senders.set(channel, sender);
    try {
      const client = channel.client(tikvpb.TikvDefinition);
      return await sender.check(claims, (request) =>
        client.checkLeader(request, { timeoutMs: LEADER_CHECK_TIMEOUT_MS }),
      );
    } catch (error) {
      // The store may have moved, so resolve its address again next time.
      channel.close();
      if (this.#channels.get(storeId) === channel) this.#channels.delete(storeId);
      throw error;
    }
  }

  close(): void {
    this.#isClosed = true;
    for (const channel of this.#channels.values()) channel.close();
    this.#channels.clear();
  }

  async #open(storeId: StoreId): Promise<GrpcChannel> {
    const { address } = await liveStore(this.#options, storeId);
    if (this.#isClosed) throw new Error('the client is closed');
    const known = this.#channels.get(storeId);
    if (known !== undefined) return known;
    const channel = channelToStore(this.#options, { address, storeId });
    this.#channels.set(storeId, channel);
    return channel;
  }
}
