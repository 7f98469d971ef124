/** Validates and proposes splits and membership changes. `RegionAdmin` documents them. */

import type { PeerChange, Region } from '../../../pd/index.ts';
import { validateConfChange } from '../membership.ts';
import type { RegionSplit } from '../region-kv.ts';
import { splitRejectionReason } from '../region-split.ts';
import type { PeerView } from './peer-view.ts';

export class PeerAdmin {
  readonly #replica: PeerView;

  constructor(replica: PeerView) {
    this.#replica = replica;
  }

  async split(splits: readonly RegionSplit[]): Promise<readonly Region[]> {
    const { version: epochVersion, confVer } = this.#replica.epoch;
    const problem = splitRejectionReason(this.#replica.region, splits);
    if (problem !== undefined) throw this.#replica.errors.regionError('invalid-change', problem);
    return await this.#replica.proposals.change({ kind: 'split', epochVersion, confVer, splits });
  }

  async changePeers(changes: readonly PeerChange[]): Promise<Region> {
    const { version: epochVersion, confVer } = this.#replica.epoch;
    const problem = validateConfChange(this.#replica.region, this.#replica.peer, changes);
    if (problem !== undefined) throw this.#replica.errors.regionError('invalid-change', problem);
    await this.#replica.proposals.change({ kind: 'change-peers', epochVersion, confVer, changes });
    return this.#replica.region;
  }
}
