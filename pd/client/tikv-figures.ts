/** The statistics that TiKV's PD serves only over HTTP. Shoal's PD sends their equivalents over gRPC. */

import type { KeyRange } from '../../base/index.ts';
import type { RegionStatistics } from '../protocol/messages.ts';
import type { HotRegionResponse } from './pd-admin.ts';

/** The size is 0 until the region's leader has measured it. Even an empty region then counts as 1 MiB. */
export type TikvRegionStats = Pick<
  RegionStatistics,
  'approximateBytes' | 'approximateKeys' | 'bytesWritten' | 'bytesRead'
>;

/** The values by which PD balances either the leaders or all replicas of a store. */
export interface StoreBalanceScores {
  readonly count: number;
  readonly weight: number | null;
  readonly score: number | null;
  readonly sizeMb: number | null;
}

export interface TikvStoreStats {
  /** Set if the store's heartbeats are overdue. */
  readonly trouble: 'disconnected' | 'down' | undefined;
  readonly leaders: StoreBalanceScores;
  readonly regions: StoreBalanceScores;
}

/** The maps are by id. Every call may reject with PdError. */
export interface TikvPdStats {
  /** Returns the first `limit` regions that overlap a range of region keys. */
  regions(range: KeyRange, limit: number): Promise<ReadonlyMap<number, TikvRegionStats>>;
  stores(): Promise<ReadonlyMap<number, TikvStoreStats>>;
  hotRegions(flow: string): Promise<readonly HotRegionResponse[]>;
}
