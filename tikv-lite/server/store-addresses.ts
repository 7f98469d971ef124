/** Resolves store ids to network addresses through PD. */

import { recoverWith, type StoreId, type Tracer, withTimeout } from '../../base/index.ts';
import { GrpcChannel, type GrpcChannelOptions, type RpcContext } from '../../base/rpc/index.ts';
import { type PdClient, PdError, type StoreDescriptor } from '../../pd/index.ts';
import { ADDRESS_LOOKUP_TIMEOUT_MS } from './limits.ts';

/** The dependencies of all code that connects to other stores. */
export interface StoreConnections extends RpcContext {
  readonly pd: Pick<PdClient, 'getStore'> & Partial<Pick<PdClient, 'clusterId'>>;
  /** If set, the current span is propagated to the stores. */
  readonly tracer?: Tracer | undefined;
}

/**
 * The cached address of one store, for reconnects. The last known address is used while PD does not respond, because
 * stores must reach each other without PD.
 */
export class StoreAddress {
  readonly #options: StoreConnections;
  readonly #storeId: StoreId;
  readonly #onAddressChanged: () => void;
  #cachedAddress: string | undefined;
  /** The store is TiKV, as of the last lookup. */
  isTikv = false;

  /** `moved` is called when a cached address that `find` returned turns out to be wrong. */
  constructor(options: StoreConnections, storeId: StoreId, moved: () => void) {
    this.#options = options;
    this.#storeId = storeId;
    this.#onAddressChanged = moved;
  }

  get lastKnown(): string | undefined {
    return this.#cachedAddress;
  }

  /** Returns host:port. Rejects if the store is a tombstone or was never resolved. */
  async find(): Promise<string> {
    const former = this.#cachedAddress;
    const asked = liveStore(this.#options, this.#storeId).then(({ address, tikvBuild }) => {
      this.isTikv = tikvBuild !== undefined;
      this.#cachedAddress = address;
      return address;
    });
    if (former === undefined) return asked;
    const answered = asked.catch((error: unknown) => {
      if (error instanceof PdError && error.kind === 'unavailable') return undefined;
      throw error;
    });
    const address = await withTimeout(this.#options.timers, ADDRESS_LOOKUP_TIMEOUT_MS, answered);
    if (address !== undefined) return address;
    answered.then(
      (found) => {
        if (found !== undefined && found !== former) this.#onAddressChanged();
      },
      recoverWith(() => this.#onAddressChanged()),
    );
    return former;
  }
}

export type ChannelContext = Pick<StoreConnections, 'clock' | 'security'> & { readonly pd: { clusterId?: bigint } };

/** Opens a channel whose calls are refused if another store or another cluster has taken over the address. */
export function channelToStore(
  { pd, clock, security }: ChannelContext,
  { address, storeId }: { readonly address: string; readonly storeId?: StoreId },
  options?: Pick<GrpcChannelOptions, 'isWatched' | 'maxMessageBytes'>,
): GrpcChannel {
  return new GrpcChannel({ address, clock, security, expects: { clusterId: pd.clusterId, storeId }, ...options });
}

/** Asks PD for a store. Rejects if it is a tombstone or unknown, or if PD does not respond. */
export async function liveStore({ pd }: Pick<StoreConnections, 'pd'>, storeId: StoreId): Promise<StoreDescriptor> {
  const store = await pd.getStore(storeId);
  if (store === undefined || store.state === 'tombstone') throw new Error(`store ${storeId} has no address`);
  return store;
}
