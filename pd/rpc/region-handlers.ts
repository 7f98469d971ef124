/** The pdpb.PD handlers for regions: heartbeats, lookups, splits, scattering and operators. */

import { keyFromBytes, type RegionId, type StoreId } from '../../base/index.ts';
import { type MessageStream, pdpb } from '../../base/rpc/index.ts';
import type { RegionInfo } from '../cluster/region-info.ts';
import { coversKeyRange } from '../cluster/region-tree.ts';
import { PdError } from '../protocol/messages.ts';
import type { OperatorState } from '../schedule/operator.ts';
import type { InstructionListener, PlacementDriver } from '../server/placement-driver.ts';
import { requiredField } from './cluster-handlers.ts';
import { downPeersToProto, instructionToProto, regionHeartbeatFromProto } from './convert-heartbeat.ts';
import { errorToProto } from './errors.ts';
import { peerToProto, rangeFromProto, regionFromProto, regionToProto } from './metapb.ts';
import type { PdResponseBuilder, PdUnaryHandlers } from './responder.ts';

/** Instructions are dropped while this many are unsent on a stream. PD repeats them later. */
const MAX_UNSENT_INSTRUCTIONS = 1024;

const OPERATOR_STATUS: Readonly<Record<OperatorState, pdpb.OperatorStatus>> = {
  running: pdpb.OperatorStatus.RUNNING,
  success: pdpb.OperatorStatus.SUCCESS,
  timeout: pdpb.OperatorStatus.TIMEOUT,
  cancelled: pdpb.OperatorStatus.CANCEL,
  replaced: pdpb.OperatorStatus.REPLACE,
};

export function lookUpHandlers(driver: PlacementDriver): PdUnaryHandlers {
  return {
    getRegion: ({ regionKey }) => regionResponse(driver.getRegion(keyFromBytes(regionKey))),
    getPrevRegion: ({ regionKey }) => regionResponse(driver.getPrevRegion(keyFromBytes(regionKey))),
    getRegionByID: ({ regionId }) => regionResponse(driver.getRegionById(Number(regionId) as RegionId)),
    scanRegions: (request) => {
      const range = rangeFromProto(request.startKey, request.endKey);
      const infos = driver.scanRegions(range, request.limit);
      return {
        regionMetas: infos.map(({ region }) => regionToProto(region)),
        leaders: infos.map(({ leader }) => (leader === undefined ? NO_PEER : peerToProto(leader))),
        regions: infos.map((info) => regionWithStatistics(driver, info)),
      };
    },
    batchScanRegions: (request) => ({
      regions: scanRanges(driver, request).map((info) => regionWithStatistics(driver, info)),
    }),
    getOperator: ({ regionId }) => {
      const operator = driver.getOperator(Number(regionId) as RegionId);
      if (operator === undefined) throw new PdError('region-not-found', `region ${regionId} has no operator`);
      return {
        regionId,
        desc: Buffer.from(operator.description),
        kind: Buffer.from(operator.kind),
        status: OPERATOR_STATUS[operator.state],
      };
    },
  };
}

export function regionChangeHandlers(driver: PlacementDriver): PdUnaryHandlers {
  return {
    askBatchSplit: async (request) => {
      const region = regionFromProto(requiredField(request.region, 'the request has no region'));
      const ids = await driver.askBatchSplit(region, request.splitCount);
      return {
        ids: ids.map(({ newRegionId, newPeerIds }) => ({
          newRegionId: BigInt(newRegionId),
          newPeerIds: newPeerIds.map(BigInt),
        })),
      };
    },
    reportBatchSplit: ({ regions }) => {
      driver.reportBatchSplit(regions.map(regionFromProto));
      return {};
    },
    scatterRegion: async (request) => {
      const ids = request.regionsId.length > 0 ? request.regionsId : [request.regionId];
      const regionIds = ids.map((id) => Number(id) as RegionId);
      const [only] = regionIds;
      if (regionIds.length === 1 && only !== undefined && driver.getRegionById(only) === undefined) {
        throw new PdError('region-not-found', `region ${only} is not known`);
      }
      const unfit = await driver.scatterRegions(regionIds);
      return {
        finishedPercentage: BigInt(Math.round((100 * (ids.length - unfit.length)) / Math.max(1, ids.length))),
        failedRegionsId: unfit.map(BigInt),
      };
    },
    splitRegions: async ({ splitKeys }) => {
      const { regionIds, isComplete } = await driver.splitRegions(splitKeys.map(keyFromBytes));
      return {
        regionsId: regionIds.map(BigInt),
        finishedPercentage: isComplete ? 100n : BigInt(Math.floor((99 * regionIds.length) / splitKeys.length)),
      };
    },
  };
}

export function serveHeartbeats(
  driver: PlacementDriver,
  responder: PdResponseBuilder,
  stream: MessageStream<pdpb.RegionHeartbeatRequest, pdpb.RegionHeartbeatResponse>,
): void {
  const listener: InstructionListener = (instruction) => {
    if (stream.unsentMessages < MAX_UNSENT_INSTRUCTIONS) stream.send(instructionToProto(responder.header, instruction));
  };
  stream.onMessage((request) => {
    if (request.header?.clusterId !== responder.clusterId) return;
    const heartbeat = regionHeartbeatFromProto(request);
    if (heartbeat !== undefined) driver.regionHeartbeat(heartbeat, listener);
    else if (request.leader !== undefined) driver.registerListener(Number(request.leader.storeId) as StoreId, listener);
  });
  stream.onEnd(() => stream.end());
  stream.onClose(() => driver.dropListener(listener));
}

export function serveRegionQueries(
  driver: PlacementDriver,
  responder: PdResponseBuilder,
  stream: MessageStream<pdpb.QueryRegionRequest, pdpb.QueryRegionResponse>,
): void {
  stream.onMessage((request) => {
    try {
      responder.checkCluster(request.header);
      stream.send({ ...queryRegions(driver, request), header: responder.header });
    } catch (error) {
      if (!(error instanceof PdError)) throw error;
      const header = { ...responder.header, error: errorToProto(error) };
      stream.send(pdpb.QueryRegionResponse.create({ header }));
    }
  });
  stream.onEnd(() => stream.end());
}

/** Returns the region id for each key (0 if there is none), and each of those regions once. */
function queryRegions(driver: PlacementDriver, request: pdpb.QueryRegionRequest): pdpb.QueryRegionResponse {
  const regionsById = new Map<bigint, pdpb.RegionResponse>();
  const note = (info: RegionInfo | undefined): bigint => {
    if (info === undefined) return 0n;
    const id = BigInt(info.region.regionId);
    if (!regionsById.has(id)) regionsById.set(id, regionInfoToProto(info));
    return id;
  };
  const keyIdMap = request.keys.map((key) => note(driver.getRegion(keyFromBytes(key))));
  const prevKeyIdMap = request.prevKeys.map((key) => note(driver.getPrevRegion(keyFromBytes(key))));
  for (const id of request.ids) note(driver.getRegionById(Number(id) as RegionId));
  return pdpb.QueryRegionResponse.create({ keyIdMap, prevKeyIdMap, regionsById });
}

function scanRanges(driver: PlacementDriver, request: pdpb.BatchScanRegionsRequest): RegionInfo[] {
  const infos: RegionInfo[] = [];
  for (const { startKey, endKey } of request.ranges) {
    const range = rangeFromProto(startKey, endKey);
    const left = request.limit > 0 ? request.limit - infos.length : 0;
    if (request.limit > 0 && left <= 0) break;
    const found = driver.scanRegions(range, left);
    // A result that has reached the limit need only be without gaps.
    const last = left > 0 ? found[left - 1] : undefined;
    const { end } = last?.region.range ?? range;
    if (request.containAllKeyRange && !coversKeyRange(found, { start: range.start, end })) {
      throw new PdError('regions-have-gaps', 'the regions do not cover the whole range at the moment');
    }
    infos.push(...found.filter(({ region }) => infos.at(-1)?.region.regionId !== region.regionId));
  }
  return infos;
}

const NO_PEER = { id: 0n, storeId: 0n, role: 0 as const, isWitness: false };

function regionResponse(info: RegionInfo | undefined): Partial<pdpb.GetRegionResponse> {
  return info === undefined ? {} : regionInfoToProto(info);
}

function regionWithStatistics(driver: PlacementDriver, info: RegionInfo): pdpb.Region {
  return {
    ...regionInfoToProto(info),
    approximateSize: BigInt(info.approximateBytes),
    approximateKeys: BigInt(info.approximateKeys),
    bytesWritten: BigInt(info.bytesWritten),
    bytesRead: BigInt(info.bytesRead),
    isScheduling: driver.isScheduling(info.region.regionId),
  };
}

function regionInfoToProto({ region, leader, downPeers, pendingPeers }: RegionInfo): pdpb.RegionResponse {
  return {
    region: regionToProto(region),
    leader: leader === undefined ? undefined : peerToProto(leader),
    downPeers: downPeersToProto(downPeers),
    pendingPeers: pendingPeers.map(peerToProto),
  };
}
