/** What every part of a peer may use of it, so that none of them imports `peer.ts`. `Peer` documents the members. */

import type { PeerId } from '../../../base/index.ts';
import type { Region } from '../../../pd/index.ts';
import type { AdminCommand } from '../admin-codec.ts';
import type { MergeState } from '../merging.ts';
import type { RegionAdmin, RegionReplica } from '../region-kv.ts';
import type { PeerErrors } from './peer-errors.ts';
import type { PeerRegion } from './peer-region.ts';

export interface PeerView extends RegionReplica, Pick<RegionAdmin, 'admin'> {
  readonly peerId: PeerId;
  readonly isInitialised: boolean;
  readonly isServing: boolean;
  readonly isRemoved: boolean;
  readonly isDiverged: boolean;
  readonly hasUnanswered: boolean;
  readonly published: PeerRegion;
  readonly errors: PeerErrors;
  /** `isBlocked` is true while committed entries wait for the source replica of a merge. */
  readonly applier: { readonly isBlocked: boolean; readonly mergeState: MergeState | undefined };
  readonly proposals: {
    readonly stoppingFrom: number | undefined;
    change(command: AdminCommand): Promise<readonly Region[]>;
  };
  readonly leadership: { transferToAny(): void; heardFrom(follower: PeerId): void; prepareHandover(): Promise<void> };
  /** While it is active, there is no majority whose logs could be checked. */
  readonly forceLeader: { readonly isActive: boolean; isLost(peerId: number): boolean };
  readonly sleep: { readonly isAsleep: boolean };
  /** Records activity, which wakes a hibernated replica. */
  recordActivity(): void;
}
