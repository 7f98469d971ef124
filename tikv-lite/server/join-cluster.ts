/**
 * Joins a new store to a cluster. It allocates the store's id and, if this is the first store, bootstraps the cluster
 * with the first region.
 *
 * The allocated ids are saved in the `JOIN` file until the store's identity file is written, so that a restart after a
 * crash continues with the same ids. That is necessary because a region that was reported to PD must be created, and
 * only one store may bootstrap a cluster.
 */

import {
  type Disk,
  type Logger,
  type PeerId,
  type RegionId,
  reportIfBug,
  retry,
  type StoreId,
  type Timers,
} from '../../base/index.ts';
import { type PdClient, PdError, type Region, type StoreDescriptor } from '../../pd/index.ts';
import type { Bootstrap } from '../raftstore/open-store.ts';
import { StoreError } from '../raftstore/store-error.ts';

export interface JoinOptions {
  readonly disk: Disk;
  readonly timers: Timers;
  /** The store's directory, which is created if it does not exist. */
  readonly directory: string;
  readonly pd: PdClient;
  /** How the store can be reached; the id is found here. */
  readonly store: Omit<StoreDescriptor, 'storeId'>;
  readonly logger?: Logger | undefined;
}

interface JoinRecord {
  readonly clusterId: string;
  readonly storeId: StoreId;
  /** The region with which the store tries to bootstrap the cluster. */
  readonly region?: Region;
}

const RETRY_MS = 500;

/**
 * Retries until PD responds. Rejects with DiskError, with StoreError 'mismatch' if the directory belongs to another
 * cluster, and with any PdError other than 'unavailable'.
 */
export async function joinCluster(options: JoinOptions): Promise<Bootstrap> {
  const { disk, directory, pd } = options;
  await disk.makeDirectory(directory);
  const path = `${directory}/JOIN`;
  let record = await readRecord(disk, path);
  if (record !== undefined && record.clusterId !== String(pd.clusterId)) {
    throw new StoreError('mismatch', `${directory} belongs to cluster ${record.clusterId}, not ${pd.clusterId}`);
  }
  const isMade = await retryUntilPdResponds(options, () => pd.isBootstrapped());
  if (record === undefined) {
    record = await newRecord(options, isMade);
    await disk.replaceFile(path, Buffer.from(`${JSON.stringify(record)}\n`));
  }
  const { storeId, region } = record;
  const isOurs = region !== undefined && (await bootstrap(options, storeId, region));
  return { clusterId: Number(pd.clusterId), storeId, region: isOurs ? region : undefined };
}

/** Deletes the `JOIN` file once the store holds its identity. */
export async function finishJoin(disk: Disk, directory: string): Promise<void> {
  if (await isJoining(disk, directory)) await disk.remove(`${directory}/JOIN`);
}

/** Returns whether a store has begun to join a cluster in the directory, and may not have finished. */
export async function isJoining(disk: Disk, directory: string): Promise<boolean> {
  return (await disk.readFile(`${directory}/JOIN`)) !== undefined;
}

async function readRecord(disk: Disk, path: string): Promise<JoinRecord | undefined> {
  const bytes = await disk.readFile(path);
  if (bytes === undefined) return undefined;
  try {
    return JSON.parse(Buffer.from(bytes).toString()) as JoinRecord;
  } catch (error) {
    reportIfBug(error);
    throw new StoreError('corrupt', `${path} cannot be read: it is not valid JSON`);
  }
}

async function newRecord(options: JoinOptions, isMade: boolean): Promise<JoinRecord> {
  const { pd } = options;
  const firstId = await retryUntilPdResponds(options, () => pd.allocateIds(isMade ? 1 : 3));
  const identity = { clusterId: String(pd.clusterId), storeId: firstId as StoreId };
  if (isMade) return identity;
  const region: Region = {
    regionId: (firstId + 1) as RegionId,
    range: { start: '' as Region['range']['start'] },
    epoch: { confVer: 1, version: 1 },
    peers: [{ peerId: (firstId + 2) as PeerId, storeId: identity.storeId, role: 'voter' }],
  };
  return { ...identity, region };
}

/** Returns whether this region bootstrapped the cluster, now or in an earlier attempt whose response was lost. */
async function bootstrap(options: JoinOptions, storeId: StoreId, region: Region): Promise<boolean> {
  const { pd, store, logger } = options;
  try {
    await retryUntilPdResponds(options, () => pd.bootstrap({ ...store, storeId }, region));
    return true;
  } catch (error) {
    if (!(error instanceof PdError) || error.kind !== 'already-bootstrapped') throw error;
  }
  const known = await retryUntilPdResponds(options, () => pd.getRegionById(region.regionId));
  logger?.info({ storeId, isFirst: known !== undefined }, 'the cluster already exists; this store joins it');
  return known !== undefined;
}

/** Repeats a request while PD is unreachable. */
export function retryUntilPdResponds<T>(
  { timers, logger }: Pick<JoinOptions, 'timers' | 'logger'>,
  request: () => Promise<T>,
): Promise<T> {
  return retry(request, {
    timers,
    intervalMs: RETRY_MS,
    shouldRetry: (error) => error instanceof PdError && error.kind === 'unavailable',
    onFirstFailure: (err) => logger?.warn({ err }, 'PD is not responding; retrying'),
  });
}
