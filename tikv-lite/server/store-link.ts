/**
 * The Raft connection to one other store. Messages are batched on one long-lived stream. Snapshots use a separate
 * connection, so that a slow snapshot never delays a heartbeat. The address is resolved again for each new connection.
 */

import { messageOf, reportIfBug, type StoreId } from '../../base/index.ts';
import { type GrpcChannel, type MessageStream, type raft_serverpb, tikvpb } from '../../base/rpc/index.ts';
import { entriesSize } from '../../raft/index.ts';
import type { OutgoingSnapshot, RegionMessage } from '../raftstore/transport.ts';
import { NO_BYTES } from './convert/basics.ts';
import { regionMessageToProto } from './convert/raft-message.ts';
import { LargeAppends } from './large-appends.ts';
import {
  CONNECT_TIMEOUT_MS,
  MAX_QUEUED_RAFT_BYTES,
  MAX_RAFT_FRAME_BYTES,
  MAX_RAFT_FRAME_MESSAGES,
  MAX_SKIPPED_CONNECT_ATTEMPTS,
  RAFT_RECONNECT_MS,
  REFUSED_RECONNECT_MS,
  SNAPSHOT_TIMEOUT_MS,
} from './limits.ts';
import { channelToStore, StoreAddress, type StoreConnections } from './store-addresses.ts';

type RaftStream = MessageStream<raft_serverpb.Done, tikvpb.BatchRaftMessage>;

export class StoreLink {
  readonly largeAppends: LargeAppends;
  readonly #storeId: StoreId;
  readonly #options: StoreConnections;
  readonly #address: StoreAddress;
  #queue: RegionMessage[] = [];
  #queuedBytes = 0;
  #channel: GrpcChannel | undefined;
  #stream: RaftStream | undefined;
  /** 'waiting' is the delay before reconnecting after a failure. */
  #state: 'idle' | 'connecting' | 'connected' | 'waiting' | 'closed' = 'idle';
  #isSendBlocked = false;
  /** The number of consecutive failed connection attempts, and the calls of `prepare` since the last attempt. */
  #failures = 0;
  #skippedConnectAttempts = 0;
  #lastLoggedRejection = '';

  constructor(storeId: StoreId, options: StoreConnections) {
    this.#storeId = storeId;
    this.#options = options;
    this.largeAppends = new LargeAppends(storeId, options, (message) => this.send([message]));
    this.#address = new StoreAddress(options, storeId, () => this.#onStreamError(this.#stream, 'the store has moved'));
  }

  get lastKnownAddress(): string | undefined {
    return this.#address.lastKnown;
  }

  /** Connects in advance of the first message, backing off after failures. */
  prepare(): void {
    if (this.#state !== 'idle') return;
    if (this.#skippedConnectAttempts < Math.min(this.#failures, MAX_SKIPPED_CONNECT_ATTEMPTS))
      this.#skippedConnectAttempts++;
    else void this.#connect();
  }

  /** Queues messages, and drops those that exceed the queue limit. */
  send(messages: readonly RegionMessage[]): void {
    if (this.#state === 'closed' || this.#state === 'waiting') return;
    for (const message of messages) {
      if (this.#queuedBytes >= MAX_QUEUED_RAFT_BYTES) break;
      this.#queue.push(message);
      this.#queuedBytes += sizeOf(message);
    }
    if (this.#state === 'idle') void this.#connect();
    else this.#flush();
  }

  async sendSnapshot({ header, chunks }: OutgoingSnapshot): Promise<void> {
    const channel = await this.#openChannel();
    try {
      const { stream, response } = channel.client(tikvpb.TikvDefinition).snapshot({ timeoutMs: SNAPSHOT_TIMEOUT_MS });
      const answered = response.then(() => true);
      answered.catch(reportIfBug);
      let drained = (): void => undefined;
      stream.onDrain(() => drained());
      const send = async (chunk: raft_serverpb.SnapshotChunk): Promise<void> => {
        if (stream.send(chunk)) return;
        const isDrained = new Promise<false>((resolve) => (drained = () => resolve(false)));
        if (await Promise.race([isDrained, answered]))
          throw new Error('the receiver answered before the snapshot was complete');
      };
      await send({ message: regionMessageToProto(header), data: NO_BYTES });
      for await (const data of chunks) await send({ message: undefined, data });
      stream.end();
      await answered;
    } finally {
      channel.close();
    }
  }

  close(): void {
    this.#state = 'closed';
    this.#disconnect();
    this.largeAppends.close();
  }

  async #openChannel(): Promise<GrpcChannel> {
    const address = await this.#address.find();
    return channelToStore(this.#options, { address, storeId: this.#storeId }, { isWatched: true });
  }

  async #connect(): Promise<void> {
    this.#state = 'connecting';
    this.#skippedConnectAttempts = 0;
    try {
      const channel = await this.#openChannel();
      this.#channel = channel;
      await channel.ready({ timeoutMs: CONNECT_TIMEOUT_MS });
      if (this.#isClosed()) return channel.close();
      const stream = channel.directCall(tikvpb.TikvDefinition, 'batchRaft', this.#options.timers);
      // The call ends only once its response has been read.
      stream.onMessage(() => undefined);
      stream.onClose((error) => {
        if (error?.code === 'failed-precondition') this.#onStreamRejected(stream, error.message);
        else this.#onStreamError(stream, error?.message ?? 'closed by the other store');
      });
      stream.onDrain(() => {
        this.#isSendBlocked = false;
        this.#flush();
      });
      this.#stream = stream;
      this.#state = 'connected';
      this.#failures = 0;
      this.#flush();
    } catch (error) {
      this.#failures++;
      this.#onStreamError(undefined, messageOf(error));
    }
  }

  #isClosed(): boolean {
    return this.#state === 'closed';
  }

  /** Another store or cluster has the address. */
  #onStreamRejected(stream: RaftStream, reason: string): void {
    if (reason !== this.#lastLoggedRejection) {
      const details = { store: this.#storeId, address: this.#channel?.address, reason };
      this.#options.logger?.warn(details, 'another process has the address of a store; will retry');
    }
    this.#lastLoggedRejection = reason;
    this.#onStreamError(stream, reason, REFUSED_RECONNECT_MS);
  }

  #onStreamError(stream: RaftStream | undefined, reason: string, pauseMs = RAFT_RECONNECT_MS): void {
    if (this.#isClosed() || stream !== this.#stream) return;
    this.#options.logger?.debug({ store: this.#storeId, reason }, 'raft connection broke');
    this.#disconnect();
    this.#state = 'waiting';
    this.#options.timers.after(pauseMs, () => {
      if (this.#state === 'waiting') this.#state = 'idle';
    });
  }

  #disconnect(): void {
    this.#queue = [];
    this.#queuedBytes = 0;
    this.#isSendBlocked = false;
    const stream = this.#stream;
    this.#stream = undefined;
    stream?.cancel();
    this.#channel?.close();
    this.#channel = undefined;
  }

  #flush(): void {
    const stream = this.#stream;
    if (stream === undefined) return;
    while (this.#queue.length > 0 && !this.#isSendBlocked) {
      this.#isSendBlocked = !stream.send({ msgs: this.#dequeueMessageBatch() });
      if (this.#stream !== stream) return;
    }
  }

  #dequeueMessageBatch(): raft_serverpb.RaftMessage[] {
    let bytes = 0;
    let count = 0;
    while (count < this.#queue.length && count < MAX_RAFT_FRAME_MESSAGES) {
      const size = sizeOf(this.#queue[count]!);
      if (count > 0 && bytes + size > MAX_RAFT_FRAME_BYTES) break;
      bytes += size;
      count++;
    }
    const taken = count === this.#queue.length ? this.#queue : this.#queue.slice(0, count);
    this.#queue = taken === this.#queue ? [] : this.#queue.slice(count);
    this.#queuedBytes -= bytes;
    return taken.map(regionMessageToProto);
  }
}

/** The approximate size of a message without its entries. */
const ENVELOPE_BYTES = 128;

function sizeOf({ message }: RegionMessage): number {
  return ENVELOPE_BYTES + (message === undefined ? 0 : entriesSize(message.entries));
}
