/** Opens a binlog node in a process's data directory, with the default settings. */

import { join } from 'node:path';
import {
  type Env,
  MEGABYTE,
  memoryShares,
  ResourceStack,
  reportIfBug,
  TemporaryFiles,
  version,
  withResource,
  withTimeout,
} from '../base/index.ts';
import { type BinlogSettings, binlogStartKey, decodeBinlogStart, serverUuid, serverVersion } from '../sql/index.ts';
import type { Storage } from '../tikv-lite/index.ts';
import { BinlogNode, type BinlogOptions } from './binlog-node.ts';
import { endLog } from './start-record.ts';

/** The free disk space that the binlog leaves for data. */
const RESERVED_DISK_BYTES = 64 * MEGABYTE;
const MAX_MEMORY_BYTES = 64 * MEGABYTE;
/** How long a server that starts without a binlog waits for the end of its former one. */
const FINISH_TIMEOUT_MS = 5000;

/** MySQL's defaults, except for full row metadata, which most consumers need. The server id is set separately. */
const SETTINGS: Omit<BinlogSettings, 'serverId'> = {
  // The events have MySQL 8.0's format whatever clients are told, and replicas do not support a newer source.
  serverVersion: serverVersion(version, '8.0'),
  maxFileBytes: 1024 * MEGABYTE,
  rowMetadata: 'full',
};

/**
 * Derives a server id other than 1 from the UUID. A replica rejects a source with its own server_id, and most servers
 * keep MySQL's default of 1.
 */
function serverIdOf(uuid: string): number {
  return Math.max(2, Number.parseInt(uuid.slice(0, 8), 16) >>> 1);
}

export interface BinlogNodeHost
  extends Pick<BinlogOptions, 'logger' | 'storage' | 'feed' | 'others' | 'forker' | 'featureVersion'> {
  readonly env: Env;
  /** The process's data directory, in which the binlog has a subdirectory. */
  readonly directory: string;
}

/** Opens the node and registers it with `opened`, which closes it. */
export async function openBinlogNode(place: BinlogNodeHost, opened: ResourceStack): Promise<BinlogNode> {
  const { env, directory, storage } = place;
  const temporaryFiles = opened.add(
    await TemporaryFiles.open(env.disk, {
      directory: join(directory, 'binlog-tmp'),
      quotaBytes: Number.MAX_SAFE_INTEGER,
      reserveBytes: RESERVED_DISK_BYTES,
    }),
  );
  const uuid = await serverUuid(storage, env.random);
  return opened.add(
    await BinlogNode.open({
      ...place,
      directory: join(directory, 'binlog'),
      reserveBytes: RESERVED_DISK_BYTES,
      temporaryFiles,
      memoryBytes: Math.min(MAX_MEMORY_BYTES, memoryShares(env.host).statementBytes / 4),
      serverUuid: uuid,
      settings: { ...SETTINGS, serverId: serverIdOf(uuid) },
    }),
  );
}

/** Switches the binlog off, if there is one. It first writes the last commits, to learn which GTIDs they have. */
export async function finishLog(place: BinlogNodeHost): Promise<void> {
  if (!(await hasLog(place.storage))) return;
  const end = await withResource(new ResourceStack(), async (opened) => {
    const node = await openBinlogNode(place, opened);
    return withTimeout(place.env.timers, FINISH_TIMEOUT_MS, node.status().catch(reportIfBug));
  }).catch(reportIfBug);
  await endLog(place.storage, end);
}

/**
 * Returns whether the store has an active binlog. If so, a process that writes to the store must write the binlog too.
 */
export async function hasLog(storage: Storage): Promise<boolean> {
  const start = await storage.getLatest(binlogStartKey);
  return start !== undefined && decodeBinlogStart(start).hasEnded !== true;
}
