/**
 * The gRPC transport for Raft messages between PD members. It has one stream to each other member, opened on demand.
 */

import { groupBy, NEWEST_FEATURE_VERSION } from '../../base/index.ts';
import { GrpcChannel, type MessageStream, pdmemberpb, type RpcContext } from '../../base/rpc/index.ts';
import { type FailureDetector, type Message, mapFailureDetector } from '../../raft/index.ts';
import { messageToProto } from '../replica/eraft-message.ts';
import type { MemberHealthReport } from '../replica/member-health.ts';
import type { MemberTransport } from '../replica/replica.ts';

export interface MemberTransportOptions extends RpcContext {
  /** Returns the cluster id, or 0 while it is not known. */
  readonly clusterId: () => bigint;
  /** The address at which the other members reach this one. */
  readonly address: string;
  readonly addressOf: (memberId: number) => string | undefined;
  readonly failureDetector?: FailureDetector<string> | undefined;
}

/** The maximum number of queued frames per member. Further messages are dropped, and Raft resends them. */
const MAX_UNSENT_MESSAGES = 256;
/** The delay between two attempts to connect to a member. */
const RECONNECT_MS = 100;
/** A stream that closes within this time counts as a failed connection attempt. */
const MIN_HEALTHY_STREAM_MS = 1000;

export class GrpcMemberTransport implements MemberTransport {
  readonly failureDetector: FailureDetector<number> | undefined;
  readonly #options: MemberTransportOptions;
  readonly #links = new Map<number, MemberLink>();
  #isClosed = false;

  constructor(options: MemberTransportOptions) {
    this.#options = options;
    this.failureDetector = mapFailureDetector(options.failureDetector, options.addressOf);
  }

  send(messages: readonly Message[], health: MemberHealthReport): void {
    if (this.#isClosed) return;
    for (const [to, batch] of groupBy(messages, ({ to }) => to)) {
      const address = this.#options.addressOf(to);
      if (address === undefined) continue;
      let link = this.#links.get(to);
      if (link?.address !== address) {
        link?.close();
        link = new MemberLink(address, this.#options);
        this.#links.set(to, link);
      }
      link.send(batch, health);
    }
  }

  /**
   * Discards a failing connection to a member that has just sent a message, so that the next attempt does not wait for
   * the reconnect backoff.
   */
  heard(memberId: number): void {
    const link = this.#links.get(memberId);
    if (link?.hasFailed !== true) return;
    link.close();
    this.#links.delete(memberId);
  }

  close(): void {
    this.#isClosed = true;
    for (const link of this.#links.values()) link.close();
  }
}

class MemberLink {
  readonly address: string;
  readonly #options: MemberTransportOptions;
  readonly #channel: GrpcChannel;
  #stream: MessageStream<unknown, pdmemberpb.Messages> | undefined;
  #isAwaitingReconnect = false;
  #failures = 0;
  #hasLoggedRejection = false;

  constructor(address: string, options: MemberTransportOptions) {
    const { clock, security } = options;
    this.address = address;
    this.#options = options;
    this.#channel = new GrpcChannel({ address, clock, security, isWatched: true, expects: { isPd: true } });
  }

  /** True after more than one consecutive failure. */
  get hasFailed(): boolean {
    return this.#failures > 1;
  }

  send(messages: readonly Message[], { trouble, syncMs, isFull, clocks }: MemberHealthReport): void {
    if (this.#isAwaitingReconnect) return;
    const stream = (this.#stream ??= this.#connect());
    if (stream.unsentMessages >= MAX_UNSENT_MESSAGES) return;
    const { clusterId, address } = this.#options;
    const health = { trouble: trouble ?? '', syncMs: syncMs ?? -1, isFull, ...clocks };
    stream.send({
      clusterId: clusterId(),
      address,
      health,
      featureVersion: NEWEST_FEATURE_VERSION,
      messages: messages.map(messageToProto),
    });
  }

  close(): void {
    this.#isAwaitingReconnect = true;
    this.#stream?.cancel();
    this.#channel.close();
  }

  #connect(): MessageStream<unknown, pdmemberpb.Messages> {
    const stream = this.#channel.directCall(pdmemberpb.ReplicationDefinition, 'exchange', this.#options.timers);
    // The call ends only once its response has been read.
    stream.onMessage(() => undefined);
    const openedAtMs = this.#options.clock.monotonicMs();
    stream.onClose((error) => {
      if (this.#isAwaitingReconnect || stream !== this.#stream) return;
      if (error?.code === 'failed-precondition' && !this.#hasLoggedRejection) {
        this.#hasLoggedRejection = true;
        this.#options.logger?.error(
          { address: this.address },
          `a PD member rejected the Raft connection: ${error.message}`,
        );
      }
      this.#stream = undefined;
      this.#failures = this.#options.clock.monotonicMs() - openedAtMs < MIN_HEALTHY_STREAM_MS ? this.#failures + 1 : 1;
      this.#isAwaitingReconnect = true;
      this.#options.timers.after(RECONNECT_MS, () => {
        this.#isAwaitingReconnect = false;
      });
    });
    return stream;
  }
}
