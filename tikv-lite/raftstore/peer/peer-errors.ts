/** Builds the region errors of one peer, with the details that a client needs to find the right peer. */

import type { KeyRange, RegionId } from '../../../base/index.ts';
import type { PeerDescriptor, Region } from '../../../pd/index.ts';
import { RegionError, type RegionErrorDetails, type RegionErrorKind } from '../region-kv.ts';
import type { PeerRegion } from './peer-region.ts';

export interface ReplicaErrorContext {
  readonly regionId: RegionId;
  readonly published: PeerRegion;
  readonly leader: PeerDescriptor | undefined;
}

export class PeerErrors {
  readonly #replica: ReplicaErrorContext;
  readonly #store: { regionsIn(range: KeyRange): readonly Region[] };

  constructor(replica: ReplicaErrorContext, store: { regionsIn(range: KeyRange): readonly Region[] }) {
    this.#replica = replica;
    this.#store = store;
  }

  notLeader(): RegionError {
    return this.regionError('not-leader', 'this replica does not lead', { leader: this.#replica.leader });
  }

  /** Sends the client to the leader, unless that is still this replica. */
  diverged(): RegionError {
    const { leader, published } = this.#replica;
    const details = leader?.peerId === published.localPeer.peerId ? {} : { leader };
    return this.regionError('not-leader', 'this replica differs from the others and is being rebuilt', details);
  }

  proposalInMergingMode(): RegionError {
    return this.regionError('proposal-in-merging-mode', 'the region is about to become part of its neighbour');
  }

  epochNotMatch(): RegionError {
    const { region, formerRange } = this.#replica.published;
    const others = this.#store.regionsIn(formerRange).filter(({ regionId }) => regionId !== region.regionId);
    return this.regionError('epoch-not-match', 'the region changed while the proposal was under way', {
      currentRegions: [region, ...others],
    });
  }

  regionError(kind: RegionErrorKind, message: string, details: RegionErrorDetails = {}): RegionError {
    return new RegionError(kind, this.#replica.regionId, message, details);
  }
}
