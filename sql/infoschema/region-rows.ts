/**
 * The information_schema tables about regions and stores, with TiDB's columns. They are empty if the storage has no
 * regions.
 */

import { type KeyRange, MIN_KEY, rangesOverlap } from '../../base/index.ts';
import { indexRanges, Json, type JsonNode, recordRanges, type TableInfo, type TimeZone } from '../../engine/index.ts';
import { FLOW_KINDS, type StoreBalanceScores } from '../../pd/index.ts';
import type { ClusterView, RegionStatus, StoreStatus } from '../../tikv-lite/index.ts';
import { capabilitiesOf } from '../metadata/storage-capabilities.ts';
import { sqlErrorOfPd } from '../session/cluster/pd-errors.ts';
import { regionMetrics } from '../session/cluster/region-figures.ts';
import { regionKeyHex } from '../session/cluster/region-keys.ts';
import {
  localTime,
  type RowProvider,
  type RowProviders,
  type VirtualContext,
  type VirtualRow,
} from './virtual-rows.ts';

const GIB = 2 ** 30;
/** A store's administrative state is shown as a number, and its health as a name. */
const STORE_STATE_CODES = { up: 0, offline: 1, tombstone: 2 } as const;
const STORE_HEALTH_LABELS = {
  up: 'Up',
  disconnected: 'Disconnected',
  down: 'Down',
  offline: 'Offline',
  tombstone: 'Tombstone',
} as const;

/** A table or one of its indexes, with its key range. */
interface TableOrIndexRange {
  readonly range: KeyRange;
  readonly row: VirtualRow;
}

function withCluster(rows: (cluster: ClusterView, context: VirtualContext) => Promise<VirtualRow[]>): RowProvider {
  return async (context) => {
    const { cluster } = context.server;
    if (cluster === undefined) return [];
    try {
      return await rows(cluster, context);
    } catch (error) {
      throw sqlErrorOfPd(error);
    }
  };
}

async function regionPeers(cluster: ClusterView): Promise<VirtualRow[]> {
  const regions = await cluster.regions({ start: MIN_KEY });
  return regions.flatMap(({ region, leader, statistics }) =>
    region.peers.map(({ peerId, storeId, role }) => {
      const down = statistics.downPeers.find(({ peer }) => peer.peerId === peerId);
      const isPending = statistics.pendingPeers.some((peer) => peer.peerId === peerId);
      return {
        REGION_ID: region.regionId,
        PEER_ID: peerId,
        STORE_ID: storeId,
        IS_LEARNER: role === 'learner' ? 1 : 0,
        IS_LEADER: leader?.peerId === peerId ? 1 : 0,
        STATUS: down !== undefined ? 'DOWN' : isPending ? 'PENDING' : 'NORMAL',
        DOWN_SECONDS: down === undefined ? null : Math.floor(down.downMs / 1000),
      };
    }),
  );
}

/** Returns the parts of the tables that the account may see. With PROCESS it sees all of them. */
function allTableAndIndexRanges({ catalog, statement: { access } }: VirtualContext): readonly TableOrIndexRange[] {
  const seesAll = access.hasGlobalPrivilege('PROCESS');
  return [...catalog.databases].flatMap(([database, { tables }]) =>
    [...tables.values()]
      .filter(({ view, name }) => view === undefined && (seesAll || access.seesTable(database, name)))
      .flatMap((table) => tableAndIndexRanges(database, table)),
  );
}

async function regionStatus(cluster: ClusterView, context: VirtualContext): Promise<VirtualRow[]> {
  const regions = await cluster.regions({ start: MIN_KEY });
  const parts = allTableAndIndexRanges(context);
  return regions.flatMap((region) => {
    const common = regionRow(region);
    const inside = parts.filter(({ range }) => rangesOverlap(range, region.keys));
    return inside.length === 0 ? [common] : inside.map(({ row }) => ({ ...common, ...row }));
  });
}

/** A region that holds parts of several tables has a row for each. */
async function hotRegions(cluster: ClusterView, context: VirtualContext): Promise<VirtualRow[]> {
  const found = await Promise.all(FLOW_KINDS.map((flow) => cluster.ask({ kind: 'hot-regions', flow })));
  if (found.every((regions) => regions.length === 0)) return [];
  const parts = allTableAndIndexRanges(context);
  const keys = new Map(
    (await cluster.regions({ start: MIN_KEY })).map((one) => [one.region.regionId as number, one.keys]),
  );
  return found.flatMap((regions, kind) =>
    regions.flatMap(({ regionId, leaderStoreId, hotDegree, bytesPerSecond }) => {
      const range = keys.get(regionId);
      const inside = range === undefined ? [] : parts.filter((part) => rangesOverlap(part.range, range));
      return inside.map(({ row: { IS_INDEX, ...row } }) => ({
        ...row,
        REGION_ID: regionId,
        TYPE: FLOW_KINDS[kind] ?? null,
        MAX_HOT_DEGREE: hotDegree,
        REGION_COUNT: regions.filter((other) => other.leaderStoreId === leaderStoreId).length,
        FLOW_BYTES: bytesPerSecond,
      }));
    }),
  );
}

function tableAndIndexRanges(database: string, table: TableInfo): TableOrIndexRange[] {
  const common = { DB_NAME: database, TABLE_ID: table.id, TABLE_NAME: table.name };
  const indexes = table.indexes
    .filter((index) => !(index.primary && (table.pkIsHandle || table.isCommonHandle)))
    .flatMap((index) => {
      const row = { ...common, IS_INDEX: 1, INDEX_ID: index.id, INDEX_NAME: index.name };
      return indexRanges(table, index).map((range) => ({ range, row }));
    });
  return [...recordRanges(table).map((range) => ({ range, row: common })), ...indexes];
}

function regionRow(status: RegionStatus): VirtualRow {
  const { region } = status;
  const { writtenBytes, readBytes, sizeMb, keys } = regionMetrics(status);
  return {
    REGION_ID: region.regionId,
    START_KEY: regionKeyHex(region.range.start),
    END_KEY: regionKeyHex(region.range.end),
    IS_INDEX: 0,
    IS_PARTITION: 0,
    EPOCH_CONF_VER: region.epoch.confVer,
    EPOCH_VERSION: region.epoch.version,
    WRITTEN_BYTES: writtenBytes,
    READ_BYTES: readBytes,
    APPROXIMATE_SIZE: sizeMb,
    APPROXIMATE_KEYS: keys,
  };
}

async function storeStatus(cluster: ClusterView, { server, statement }: VirtualContext): Promise<VirtualRow[]> {
  const stores = await cluster.stores();
  const regions = capabilitiesOf(cluster).reportsStoreTotals ? [] : await cluster.regions({ start: MIN_KEY });
  const { timeZone } = statement.evaluation;
  return stores.map((status) => storeRow(status, regions, timeZone, server.env.clock.nowMs()));
}

/** Shoal's PD balances leaders by their number, and replicas by their size. */
function storeBalanceOf(regions: readonly RegionStatus[], scoreBy: 'count' | 'sizeMb'): StoreBalanceScores {
  const sums = {
    count: regions.length,
    sizeMb: regions.reduce((sum, one) => sum + (regionMetrics(one).sizeMb ?? 0), 0),
  };
  return { ...sums, weight: 1, score: sums[scoreBy] };
}

function storeRow(
  { store, report, condition, figures }: StoreStatus,
  regions: readonly RegionStatus[],
  zone: TimeZone,
  nowMs: number,
): VirtualRow {
  const { storeId } = store;
  const led = regions.filter(({ leader }) => leader?.storeId === storeId);
  const held = regions.filter(({ region }) => region.peers.some((peer) => peer.storeId === storeId));
  const leaders = figures?.leaders ?? storeBalanceOf(led, 'count');
  const replicas = figures?.regions ?? storeBalanceOf(held, 'sizeMb');
  const gibibytes = (bytes: number | undefined): string | null =>
    bytes === undefined ? null : `${(bytes / GIB).toPrecision(4)}GiB`;
  return {
    STORE_ID: storeId,
    ADDRESS: store.address,
    STORE_STATE: STORE_STATE_CODES[store.state],
    STORE_STATE_NAME: STORE_HEALTH_LABELS[condition],
    LABEL: new Json(store.labels.map(({ key, value }): JsonNode => new Map(Object.entries({ key, value })))),
    VERSION: store.version,
    CAPACITY: gibibytes(report?.capacityBytes),
    AVAILABLE: gibibytes(report?.availableBytes),
    LEADER_COUNT: leaders.count,
    LEADER_WEIGHT: leaders.weight,
    LEADER_SCORE: leaders.score,
    LEADER_SIZE: leaders.sizeMb,
    REGION_COUNT: replicas.count,
    REGION_WEIGHT: replicas.weight,
    REGION_SCORE: replicas.score,
    REGION_SIZE: replicas.sizeMb,
    START_TS: localTime(store.startedAtMs, zone),
    LAST_HEARTBEAT_TS: localTime(store.lastHeartbeatMs, zone),
    UPTIME: store.startedAtMs === 0 ? null : uptime(nowMs - store.startedAtMs),
  };
}

/** Formats a duration as Go does, such as 1h2m3s. */
export function uptime(ms: number): string {
  const seconds = Math.max(0, Math.floor(ms / 1000));
  const [hours, minutes] = [Math.floor(seconds / 3600), Math.floor((seconds % 3600) / 60)];
  return `${hours > 0 ? `${hours}h` : ''}${hours > 0 || minutes > 0 ? `${minutes}m` : ''}${seconds % 60}s`;
}

export const regionRows: RowProviders = {
  tidb_hot_regions: withCluster(hotRegions),
  tikv_region_peers: withCluster(regionPeers),
  tikv_region_status: withCluster(regionStatus),
  tikv_store_status: withCluster(storeStatus),
};
