/**
 * The durable record of an unsafe recovery. It lets a new PD leader continue the recovery, and lets an operator read
 * the outcome later.
 */

import type { StoreId } from '../../base/index.ts';

/** The data that a region may have lost with the abandoned stores. */
export type PossibleDataLoss =
  /** The surviving replica was the last leader known to PD, so it has all acknowledged writes. */
  | 'nothing'
  /** The surviving replica was a follower, so the most recent writes may be lost. */
  | 'last-writes'
  /** The surviving replica is known to be older than those on the lost stores. */
  | 'later-writes'
  /** No replica survives. An empty region replaces the region. */
  | 'everything';

export interface LostRegion {
  /** Null for a range without a surviving replica, whose new region has no id yet. */
  readonly regionId: number | null;
  /** Region keys in hexadecimal; '' is the end of the key space. */
  readonly startKey: string;
  readonly endKey: string;
  /** The store of the replica from which the region is recovered, and the last index of its Raft log. */
  readonly storeId: number | null;
  readonly lastIndex: number | null;
  readonly loss: PossibleDataLoss;
}

export interface RecoveryRecord {
  readonly lostStores: readonly StoreId[];
  readonly startedAtMs: number;
  /**
   * The highest epoch version of any known region. Empty regions start above it, so that they supersede all older
   * descriptors.
   */
  readonly lastVersion: number;
  /** Null while the recovery is running. */
  readonly endedAtMs: number | null;
  /** The reason why the recovery ended before it was complete. */
  readonly problem: string | null;
  readonly steps: readonly { readonly atMs: number; readonly text: string }[];
  readonly regionCount: number;
  /** The first MAX_RECORDED_REGIONS affected regions. */
  readonly regions: readonly LostRegion[];
  /** The latest fork, which is an earlier recovery's if this one has changed no region. Earlier versions record none. */
  readonly fork?: HistoryFork | undefined;
}

/** A recovery has forced regions to continue without their quorum, so committed transactions may be lost. */
export interface HistoryFork {
  /** The `startedAtMs` of that recovery. */
  readonly id: number;
  /** Some key ranges had no surviving replica, and are now empty. */
  readonly hasLostRegions: boolean;
}

/** These limits keep the record small, regardless of how much was lost. */
export const MAX_RECORDED_REGIONS = 1000;
const MAX_RECORDED_STEPS = 100;

export function withStep(record: RecoveryRecord, atMs: number, text: string): RecoveryRecord {
  return { ...record, steps: [...record.steps, { atMs, text }].slice(-MAX_RECORDED_STEPS) };
}
