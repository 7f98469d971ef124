/**
 * The client side of the gRPC stream that carries region heartbeats to PD and instructions back. A broken stream is
 * reopened as soon as PD responds, and the reconnect listeners are then called so that they resend their heartbeats.
 */

import type { PeerId, StoreId, Timers } from '../../base/index.ts';
import { type MessageStream, pdpb } from '../../base/rpc/index.ts';
import type { RegionHeartbeat, RegionInstruction } from '../protocol/messages.ts';
import { instructionFromProto, regionHeartbeatToProto } from './convert-heartbeat.ts';
import { peerToProto } from './metapb.ts';

type HeartbeatCall = MessageStream<pdpb.RegionHeartbeatResponse, pdpb.RegionHeartbeatRequest>;

export interface HeartbeatStreamOptions {
  readonly open: () => HeartbeatCall;
  /** Resolves with whether PD is reachable. */
  readonly isThere: () => Promise<boolean>;
  readonly timers: Timers;
  readonly header: pdpb.RequestHeader;
}

const RETRY_MS = 500;
/** Heartbeats are dropped while this many are unsent. They are periodic, so nothing is lost permanently. */
const MAX_UNSENT_HEARTBEATS = 100_000;

export class HeartbeatStream {
  readonly #options: HeartbeatStreamOptions;
  readonly #instructionListeners: ((instruction: RegionInstruction) => void)[] = [];
  readonly #reconnectListeners: (() => void)[] = [];
  #call: HeartbeatCall | undefined;
  /** The store that sends the heartbeats. */
  #storeId: StoreId | undefined;
  #isBroken = false;
  #isClosed = false;

  constructor(options: HeartbeatStreamOptions) {
    this.#options = options;
  }

  onInstruction(listener: (instruction: RegionInstruction) => void): void {
    this.#instructionListeners.push(listener);
  }

  onReconnect(listener: () => void): void {
    this.#reconnectListeners.push(listener);
  }

  send(heartbeat: RegionHeartbeat): void {
    if (this.#isClosed || this.#isBroken) return;
    const call = (this.#call ??= this.#connect());
    if (call.unsentMessages < MAX_UNSENT_HEARTBEATS) call.send(regionHeartbeatToProto(this.#options.header, heartbeat));
  }

  /** Switches to a new PD leader, which has no heartbeats of the regions yet. */
  onLeaderChange(): void {
    if (this.#isClosed) return;
    const call = this.#call;
    this.#call = undefined;
    this.#isBroken = false;
    call?.cancel();
    this.#notifyReconnect();
  }

  /** Opens the stream even if the store leads no region, because PD uses a broken stream to detect a failed store. */
  openForStore(storeId: StoreId): void {
    this.#storeId = storeId;
    if (this.#isClosed || this.#isBroken || this.#call !== undefined) return;
    this.#call = this.#connect();
    const leader = peerToProto({ peerId: 0 as PeerId, storeId, role: 'voter' });
    this.#call.send(pdpb.RegionHeartbeatRequest.create({ header: this.#options.header, leader }));
  }

  close(): void {
    this.#isClosed = true;
    this.#call?.cancel();
  }

  #connect(): HeartbeatCall {
    const call = this.#options.open();
    call.onMessage((response) => {
      const instruction = instructionFromProto(response);
      if (instruction === undefined || this.#isClosed) return;
      for (const listener of this.#instructionListeners) listener(instruction);
    });
    call.onClose(() => {
      if (call !== this.#call) return;
      this.#call = undefined;
      this.#isBroken = true;
      this.#retryLater();
    });
    return call;
  }

  #retryLater(): void {
    if (this.#isClosed) return;
    this.#options.timers.after(RETRY_MS, () => {
      void this.#retry();
    });
  }

  async #retry(): Promise<void> {
    const isThere = await this.#options.isThere();
    if (this.#isClosed || !this.#isBroken) return;
    if (!isThere) {
      this.#retryLater();
      return;
    }
    this.#isBroken = false;
    this.#notifyReconnect();
  }

  #notifyReconnect(): void {
    for (const listener of this.#reconnectListeners) listener();
    if (this.#storeId !== undefined) this.openForStore(this.#storeId);
  }
}
