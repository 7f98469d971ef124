/**
 * Sends Raft appends with a large entry to one other store. Each goes over a connection of its own, because on the
 * shared stream it would delay the heartbeats of all regions until it has arrived.
 *
 * Later appends of the same region wait here until the large one has arrived. If they overtook it, the follower would
 * reject them, and Raft would send the large entry again.
 */

import { messageOf, type RegionId, type StoreId } from '../../base/index.ts';
import { type GrpcChannel, type RpcError, tikvpb } from '../../base/rpc/index.ts';
import { entriesSize } from '../../raft/index.ts';
import { hasLargeEntry } from '../raftstore/large-entries.ts';
import type { RegionMessage } from '../raftstore/transport.ts';
import { regionMessageToProto } from './convert/raft-message.ts';
import {
  CONNECT_TIMEOUT_MS,
  LARGE_APPEND_TIMEOUT_MS,
  MAX_WAITING_APPEND_BYTES,
  MAX_WAITING_APPENDS,
} from './limits.ts';
import { channelToStore, StoreAddress, type StoreConnections } from './store-addresses.ts';

export class LargeAppends {
  readonly #storeId: StoreId;
  readonly #options: StoreConnections;
  readonly #address: StoreAddress;
  readonly #sendOnRaftStream: (message: RegionMessage) => void;
  /** The appends of each region that are not sent yet. The first one is large. Regions take turns in map order. */
  readonly #queuesByRegion = new Map<RegionId, RegionMessage[]>();
  #waitingBytes = 0;
  #channel: GrpcChannel | undefined;
  #isClosed = false;

  /** `sendOrdinary` sends a message on the shared stream. */
  constructor(storeId: StoreId, options: StoreConnections, sendOrdinary: (message: RegionMessage) => void) {
    this.#storeId = storeId;
    this.#options = options;
    this.#address = new StoreAddress(options, storeId, () => this.#channel?.close());
    this.#sendOnRaftStream = sendOrdinary;
  }

  /** Returns false if the message belongs on the shared stream. Otherwise it is queued, or dropped beyond the limits. */
  take(outgoing: RegionMessage): boolean {
    const { regionId, message } = outgoing;
    if (message?.type !== 'MsgApp') return false;
    const isLarge = hasLargeEntry(message.entries);
    if (!isLarge && !this.#queuesByRegion.has(regionId)) return false;
    const queue = this.#queuesByRegion.get(regionId) ?? [];
    // A leader that probes a follower repeats its append after every heartbeat.
    if (isLarge && queue.some((queued) => isSameAppend(queued, outgoing))) return true;
    if (queue.length >= MAX_WAITING_APPENDS || this.#waitingBytes >= MAX_WAITING_APPEND_BYTES) return true;
    const isIdle = this.#queuesByRegion.size === 0;
    queue.push(outgoing);
    this.#queuesByRegion.set(regionId, queue);
    this.#waitingBytes += sizeOf(outgoing);
    if (isIdle) void this.#sendAll();
    return true;
  }

  close(): void {
    this.#isClosed = true;
    this.#channel?.close();
  }

  async #sendAll(): Promise<void> {
    for (const [regionId, queue] of this.#queuesByRegion) {
      await this.#sendLargeAppend(queue[0]!);
      if (this.#isClosed) return;
      this.#waitingBytes -= sizeOf(queue.shift()!);
      for (let next = queue[0]; next !== undefined && !hasLargeEntry(next.message!.entries); next = queue[0]) {
        this.#waitingBytes -= sizeOf(queue.shift()!);
        this.#sendOnRaftStream(next);
      }
      this.#queuesByRegion.delete(regionId);
      if (queue.length > 0) this.#queuesByRegion.set(regionId, queue);
    }
  }

  /** Resolves when the other store has the message, or when it is lost. */
  async #sendLargeAppend(outgoing: RegionMessage): Promise<void> {
    const { timers, logger } = this.#options;
    try {
      const address = await this.#address.find();
      if (this.#isClosed) return;
      this.#channel = channelToStore(this.#options, { address, storeId: this.#storeId });
      await this.#channel.ready({ timeoutMs: CONNECT_TIMEOUT_MS });
      const stream = this.#channel.directCall(tikvpb.TikvDefinition, 'batchRaft', timers);
      // The call ends only once its response has been read.
      stream.onMessage(() => undefined);
      const closed = new Promise<RpcError | undefined>((resolve) => stream.onClose(resolve));
      const timeout = timers.after(LARGE_APPEND_TIMEOUT_MS, () => stream.cancel());
      stream.send({ msgs: [regionMessageToProto(outgoing)] });
      stream.end();
      const failure = await closed;
      timeout.cancel();
      if (failure !== undefined) throw failure;
    } catch (error) {
      const reason = messageOf(error);
      const about = { store: this.#storeId, region: outgoing.regionId, reason };
      logger?.debug(about, 'failed to send a large raft entry; the leader will retry');
    } finally {
      this.#channel?.close();
      this.#channel = undefined;
    }
  }
}

function sizeOf({ message }: RegionMessage): number {
  return entriesSize(message!.entries);
}

function isSameAppend({ message: one }: RegionMessage, { message: other }: RegionMessage): boolean {
  return one!.to === other!.to && one!.term === other!.term && one!.entries[0]?.index === other!.entries[0]?.index;
}
