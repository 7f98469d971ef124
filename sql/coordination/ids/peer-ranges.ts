/**
 * Keeps explicit AUTO_INCREMENT values out of the ranges of other gateways. Before a gateway stores an explicit id that
 * another one may have reserved, it asks the others to skip that id. They respond with the ids that they still hold, so
 * most later explicit ids need no request.
 *
 * A gateway that does not respond is waited for until it is evicted. It drops its ranges when it registers again.
 */

import type { Key, ValueOrPromise } from '../../../base/index.ts';
import type { GatewayRpc } from '../membership/gateway-rpc.ts';
import type { Membership } from '../membership/membership.ts';
import { type Counters, type CounterUse, MAX_GRANT_SIZE } from './counters.ts';

/** The factor by which the number of skipped ids grows while another gateway keeps storing ids of an idle range. */
const SKIPPED_IDS_GROWTH_FACTOR = 16n;

interface SkipIdsRequest {
  readonly kind: 'skip-id';
  readonly key: Key;
  /** In decimal. */
  readonly id: string;
}

/** The ids from `first` to `last`, both included. It is empty if `first` is greater. */
interface IdInterval {
  readonly first: bigint;
  readonly last: bigint;
}

/** What the gateways have told each other about a counter. */
class SharedCounter {
  /** Up to this id, other gateways can generate only the ids in `foreign`. */
  checkedUpTo = 0n;
  foreign: readonly IdInterval[] = [];
  /** The request to other gateways that is in flight. */
  checking: Promise<void> | undefined;
  /** How many ids the latest request of another gateway has skipped, and the position after that. */
  skipped = 0n;
  skippedTo = -1n;
}

export class PeerIdRanges {
  readonly #membership: Membership;
  readonly #rpc: GatewayRpc;
  readonly #counters: Counters;
  /** It is forgotten together with this gateway's own range. */
  readonly #shared = new WeakMap<CounterUse, SharedCounter>();

  constructor({ membership, rpc }: { readonly membership: Membership; readonly rpc: GatewayRpc }, counters: Counters) {
    this.#membership = membership;
    this.#rpc = rpc;
    this.#counters = counters;
    rpc.setHandlerForKind('skip-id', async (body) => {
      const { key, id } = body as SkipIdsRequest;
      const use = counters.knownUse(key);
      const left = await use?.inTurn(async () => this.#skip(use, BigInt(id)));
      return [`${left?.first ?? 1}`, `${left?.last ?? 0}`];
    });
  }

  /** Ensures that no other gateway generates `id` from now on. This gateway's own range must be past it. */
  exclude(key: Key, id: bigint): ValueOrPromise<void> {
    const use = this.#counters.useOf(key);
    if (id >= use.exclusiveFrom && id <= use.range.last) return;
    const shared = this.#sharedOf(use);
    if (id <= shared.checkedUpTo && !shared.foreign.some(({ first, last }) => first <= id && id <= last)) return;
    if (shared.checking !== undefined) return shared.checking.then(() => this.exclude(key, id));
    shared.checking = this.#askPeersToSkip(key, id, shared).finally(() => {
      shared.checking = undefined;
    });
    return shared.checking;
  }

  async #askPeersToSkip(key: Key, id: bigint, shared: SharedCounter): Promise<void> {
    // A gateway that shuts down must not return a range that has the id.
    const counter = await this.#counters.fence(key, (await this.#peerIds()).length > 0 ? 1n : 0n);
    const request: SkipIdsRequest = { kind: 'skip-id', key, id: `${id}` };
    const responses = await Promise.all((await this.#peerIds()).map((to) => this.#rpc.askUntilEvicted(to, request)));
    shared.foreign = responses.flatMap((ids) =>
      ids === undefined ? [] : [{ first: BigInt(ids[0] ?? 1), last: BigInt(ids[1] ?? 0) }],
    );
    shared.checkedUpTo = counter;
  }

  /** Returns the other gateways that allocate ids. */
  async #peerIds(): Promise<readonly string[]> {
    return (await this.#membership.gateways())
      .filter(({ hasClients }) => hasClients !== false)
      .map(({ gatewayId }) => gatewayId)
      .filter((gatewayId) => gatewayId !== this.#membership.gatewayId);
  }

  /**
   * Skips an id that another gateway is about to store, and returns the rest of the range. If that happens repeatedly
   * while the range is not used here, as when a dump is loaded, more and more ids are skipped, so that few requests are
   * needed.
   */
  #skip(use: CounterUse, id: bigint): IdInterval {
    const { range } = use;
    const shared = this.#sharedOf(use);
    let from = range.position;
    if (from < id && id <= range.last) {
      if (shared.skippedTo !== from) shared.skipped = 1n;
      else if (shared.skipped < MAX_GRANT_SIZE) shared.skipped *= SKIPPED_IDS_GROWTH_FACTOR;
      from = id + shared.skipped > range.last ? range.last : id + shared.skipped - 1n;
      shared.skippedTo = from;
      // Otherwise a mix of explicit and generated ids would use up ever larger ranges.
      if (from === range.last) use.resetRangeSize();
    }
    // The other gateway takes the lower ids to be used. After a move without a token, no statement can return them.
    range.tryMove({ token: '', previousToken: '', from, count: 0, increment: 1, offset: 1 });
    return { first: range.position + 1n, last: range.last };
  }

  #sharedOf(use: CounterUse): SharedCounter {
    const shared = this.#shared.get(use) ?? new SharedCounter();
    this.#shared.set(use, shared);
    return shared;
  }
}
