/** A StoreClient that calls the stores of this process directly. */

import type { StoreId } from '../../../base/index.ts';
import type { RequestContext, StoreNode } from '../../../tikv-lite/index.ts';
import {
  type RegionArguments,
  type RegionMethod,
  type RegionReply,
  type StoreClient,
  StoreUnreachableError,
} from '../../../tikv-lite/txn/kv-service.ts';

export class DirectStores implements StoreClient {
  readonly nodes = new Map<StoreId, StoreNode>();

  async call<M extends RegionMethod>(
    storeId: StoreId,
    context: RequestContext,
    method: M,
    args: RegionArguments<M>,
  ): Promise<RegionReply<M>> {
    const node = this.nodes.get(storeId);
    if (node === undefined) throw new StoreUnreachableError(storeId, 'no such store', false);
    return node.kv.handle(context, method, args);
  }

  close(): Promise<void> {
    return Promise.resolve();
  }
}
