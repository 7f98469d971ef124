/**
 * Implements `StoreTransport` over gRPC, to send Raft messages and snapshots. It has one connection to each other
 * store, opened on first use.
 */

import { appendTo, type StoreId } from '../../base/index.ts';
import { type FailureDetector, mapFailureDetector } from '../../raft/index.ts';
import type { OutgoingSnapshot, RegionMessage, StoreTransport } from '../raftstore/transport.ts';
import type { StoreConnections } from './store-addresses.ts';
import { StoreLink } from './store-link.ts';

export class GrpcStoreTransport implements StoreTransport {
  readonly failureDetector: FailureDetector<StoreId> | undefined;
  readonly #options: StoreConnections;
  readonly #links = new Map<StoreId, StoreLink>();
  #isClosed = false;

  constructor(options: StoreConnections, failureDetector?: FailureDetector<string>) {
    this.failureDetector = mapFailureDetector(failureDetector, (storeId) => this.#links.get(storeId)?.lastKnownAddress);
    this.#options = options;
  }

  send(messages: readonly RegionMessage[]): void {
    if (this.#isClosed) return;
    const byStore = new Map<StoreId, RegionMessage[]>();
    for (const message of messages) {
      const { storeId } = message.to;
      if (!this.#link(storeId).largeAppends.take(message)) appendTo(byStore, storeId, message);
    }
    for (const [storeId, batch] of byStore) this.#link(storeId).send(batch);
  }

  prepare(stores: Iterable<StoreId>): void {
    if (this.#isClosed) return;
    for (const storeId of stores) this.#link(storeId).prepare();
  }

  sendSnapshot(snapshot: OutgoingSnapshot): Promise<void> {
    if (this.#isClosed) return Promise.reject(new Error('the transport is closed'));
    return this.#link(snapshot.header.to.storeId).sendSnapshot(snapshot);
  }

  close(): void {
    this.#isClosed = true;
    for (const link of this.#links.values()) link.close();
    this.#links.clear();
  }

  #link(storeId: StoreId): StoreLink {
    let link = this.#links.get(storeId);
    if (link === undefined) {
      link = new StoreLink(storeId, this.#options);
      this.#links.set(storeId, link);
    }
    return link;
  }
}
