/** Validates and proposes splits and membership changes. `RegionAdmin` documents them. */

import type { PeerChange, PeerDescriptor, Region, RegionEpoch } from '../../../pd/index.ts';
import type { AdminCommand } from '../admin-codec.ts';
import { validateConfChange } from '../membership.ts';
import type { RegionSplit } from '../region-kv.ts';
import { splitRejectionReason } from '../region-split.ts';
import type { PeerErrors } from './peer-errors.ts';

interface AdminCommandTarget {
  readonly peer: PeerDescriptor;
  readonly region: Region;
  readonly epoch: RegionEpoch;
  readonly errors: PeerErrors;
  readonly proposals: { change(command: AdminCommand): Promise<readonly Region[]> };
}

export class PeerAdmin {
  readonly #replica: AdminCommandTarget;

  constructor(replica: AdminCommandTarget) {
    this.#replica = replica;
  }

  async split(splits: readonly RegionSplit[]): Promise<readonly Region[]> {
    const { version: epochVersion, confVer } = this.#replica.epoch;
    const problem = splitRejectionReason(this.#replica.region, splits);
    if (problem !== undefined) throw this.#replica.errors.refuse('invalid-change', problem);
    return await this.#replica.proposals.change({ kind: 'split', epochVersion, confVer, splits });
  }

  async changePeers(changes: readonly PeerChange[]): Promise<Region> {
    const { version: epochVersion, confVer } = this.#replica.epoch;
    const problem = validateConfChange(this.#replica.region, this.#replica.peer, changes);
    if (problem !== undefined) throw this.#replica.errors.refuse('invalid-change', problem);
    await this.#replica.proposals.change({ kind: 'change-peers', epochVersion, confVer, changes });
    return this.#replica.region;
  }
}
