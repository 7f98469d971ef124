/** The partial failures of a store: the ways in which it can be unable to serve although its process may be running. */

import type { PeerId, RegionId } from '../../base/index.ts';

/**
 * The kinds of trouble, the worst first.
 *
 * - 'failed': the store has stopped serving after an I/O error, damaged data or a failed assertion.
 * - 'unreachable': PD receives no heartbeats, and no other store has reported a cause.
 * - 'diverged': some of its replicas differ from the majority of their region.
 * - 'disk-full': the store refuses writes.
 * - 'no-pd': the store cannot reach PD, although other stores can.
 * - 'disk-slow': its Raft log syncs take much longer than those of the other stores.
 */
export const STORE_TROUBLES = ['failed', 'unreachable', 'diverged', 'disk-full', 'no-pd', 'disk-slow'] as const;
export type StoreTroubleKind = (typeof STORE_TROUBLES)[number];

export interface ReplicaId {
  readonly regionId: RegionId;
  readonly peerId: PeerId;
}

export interface StoreTrouble {
  readonly kind: StoreTroubleKind;
  /** The cause in one line, for the operator. */
  readonly reason: string;
  /** The replicas that must be rebuilt. Only 'diverged' has them. */
  readonly replicas?: readonly ReplicaId[] | undefined;
}

export function findTrouble<Trouble extends StoreTrouble>(
  troubles: readonly Trouble[] | undefined,
  kind: StoreTroubleKind,
): Trouble | undefined {
  return troubles?.find((trouble) => trouble.kind === kind);
}

export function worstFirst<Trouble extends StoreTrouble>(troubles: readonly Trouble[]): readonly Trouble[] {
  return troubles.toSorted((a, b) => STORE_TROUBLES.indexOf(a.kind) - STORE_TROUBLES.indexOf(b.kind));
}
