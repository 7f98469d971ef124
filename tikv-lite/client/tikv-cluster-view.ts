/**
 * The `ClusterView` of a TiKV cluster. The regions and stores come from PD's gRPC API, and their statistics from its HTTP
 * API. If that does not respond, the statistics are marked as unknown.
 */

import { type KeyRange, MIN_KEY } from '../../base/index.ts';
import {
  type AdminRequest,
  type AdminResponse,
  type PdClient,
  PdError,
  type TikvPdStats,
  type TikvRegionStats,
  type TikvStoreStats,
} from '../../pd/index.ts';
import { type ClusterView, clusterViewOf, REGIONS_PER_PAGE, type RegionStatus } from './cluster-view.ts';

function ignorePdFailure(error: unknown): undefined {
  if (error instanceof PdError) return undefined;
  throw error;
}

function withStatistics(status: RegionStatus, figures: TikvRegionStats | undefined): RegionStatus {
  if (figures === undefined) return { ...status, unknown: 'size-and-traffic' };
  const statistics = { ...status.statistics, ...figures };
  return figures.approximateBytes === 0 ? { ...status, statistics, unknown: 'size' } : { ...status, statistics };
}

/** Counts the regions of a store, which is all that the gRPC API tells about its load. */
function storeStatsFromRegions(storeId: number, regions: readonly RegionStatus[]): TikvStoreStats {
  const balance = ({ length }: readonly RegionStatus[]) => ({ count: length, weight: null, score: null, sizeMb: null });
  return {
    trouble: undefined,
    leaders: balance(regions.filter(({ leader }) => leader?.storeId === storeId)),
    regions: balance(regions.filter(({ region }) => region.peers.some((peer) => peer.storeId === storeId))),
  };
}

export function tikvClusterViewOf(pd: PdClient, api: TikvPdStats): ClusterView {
  const plain = clusterViewOf(pd);
  const regions = async (range: KeyRange): Promise<readonly RegionStatus[]> => {
    const listed = await plain.regions(range);
    const found: RegionStatus[] = [];
    let isResponding = true;
    for (let at = 0; at < listed.length; at += REGIONS_PER_PAGE) {
      const page = listed.slice(at, at + REGIONS_PER_PAGE);
      const keys = { start: page[0]?.region.range.start ?? MIN_KEY, end: page.at(-1)?.region.range.end };
      // The limit leaves room for regions that have split since they were listed.
      const figures: ReadonlyMap<number, TikvRegionStats> | undefined = isResponding
        ? await api.regions(keys, 2 * REGIONS_PER_PAGE).catch(ignorePdFailure)
        : undefined;
      isResponding = figures !== undefined;
      found.push(...page.map((status) => withStatistics(status, figures?.get(status.region.regionId))));
    }
    return found;
  };
  return {
    ...plain,
    isTikv: true,
    regions,
    stores: async () => {
      const [stores, known] = await Promise.all([plain.stores(), api.stores().catch(ignorePdFailure)]);
      const isComplete = stores.every(({ store }) => known?.has(store.storeId) === true);
      const all = isComplete ? [] : await plain.regions({ start: MIN_KEY });
      return stores.map((status) => {
        const figures = known?.get(status.store.storeId) ?? storeStatsFromRegions(status.store.storeId, all);
        return { ...status, condition: figures.trouble ?? status.condition, figures };
      });
    },
    ask: async <Question extends AdminRequest>(question: Question) => {
      if (question.kind !== 'hot-regions') return await plain.ask(question);
      const hot = await api.hotRegions(question.flow).catch((error: unknown) => {
        if (error instanceof PdError && error.kind === 'unsupported') return [];
        throw error;
      });
      return hot as AdminResponse<Question['kind']>;
    },
  };
}
