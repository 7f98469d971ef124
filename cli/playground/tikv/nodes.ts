/**
 * Plans the PD members and stores of a local TiKV cluster, with the configuration file of each.
 *
 * TiKV's defaults assume that a store has a server to itself. The settings here let several stores share a laptop. Those
 * that affect transactions, Raft, the change feed and region sizes keep their defaults.
 */

import { join, resolve } from 'node:path';
import { AUTHORITY, pathsOf } from '../../certificates/certificate-directory.ts';
import type { TikvPrograms } from './programs.ts';

/** Settings by their dotted names, such as `raftstore.apply-pool-size`. */
export type TikvSettings = Readonly<Record<string, string | number | boolean | readonly string[]>>;

export interface NodePlacement {
  readonly name: string;
  readonly port: number;
  /** The peer port of a PD member, or the status port of a store. */
  readonly secondPort: number;
  /** Store labels, such as `zone=a,disk=ssd`. */
  readonly labels?: string | undefined;
}

export interface TikvLayout {
  readonly programs: TikvPrograms;
  /** Each node gets a subdirectory with its name. */
  readonly directory: string;
  readonly pd: readonly NodePlacement[];
  readonly stores: readonly NodePlacement[];
  /** For mutual TLS, a certificate directory with a certificate called `node`. */
  readonly certificates?: string | undefined;
  readonly storeSettings?: TikvSettings | undefined;
  readonly pdSettings?: TikvSettings | undefined;
}

export interface TikvNode extends NodePlacement {
  readonly role: 'pd' | 'store';
  readonly program: string;
  readonly directory: string;
  /** The port that serves HTTP, such as `/metrics`. */
  readonly statusPort: number;
  readonly certificates: string | undefined;
  readonly configFile: string;
  readonly logFile: string;
  readonly settings: TikvSettings;
}

export const LOOPBACK = '127.0.0.1';
/** The number of replicas of each region, if a new cluster has that many stores. PD keeps the number that it began with. */
export const REPLICAS = 3;

const LOG_ROTATION: TikvSettings = { 'log.file.max-size': 50, 'log.file.max-backups': 1 };

const PD_SETTINGS: TikvSettings = {
  'dashboard.enable-telemetry': false,
  // TiDB Dashboard is of no use without TiDB.
  'pd-server.dashboard-address': 'none',
  // By default, a store whose disk is 80 % full gets no replicas.
  'schedule.high-space-ratio': 0.97,
  'schedule.low-space-ratio': 0.99,
  'schedule.patrol-region-interval': '100ms',
};

const STORE_SETTINGS: TikvSettings = {
  // Memory. TiKV derives its overall limit from the size of the block cache, by default 45 % of the machine's memory.
  'storage.block-cache.capacity': '512MB',
  'storage.scheduler-concurrency': 65_536,
  'storage.txn-status-cache-capacity': 500_000,
  'rocksdb.defaultcf.write-buffer-size': '32MB',
  'rocksdb.writecf.write-buffer-size': '32MB',
  'rocksdb.lockcf.write-buffer-size': '16MB',
  'memory.enable-heap-profiling': false,
  // Disk. By default, each store reserves 5 % of the disk and keeps up to 10 GB of Raft logs.
  'storage.reserve-space': '0KB',
  'storage.reserve-raft-space': '0KB',
  'raft-engine.target-file-size': '32MB',
  'raft-engine.purge-threshold': '512MB',
  'raft-engine.enable-log-recycle': false,
  'rocksdb.max-total-wal-size': '256MB',
  // TiKV does not start unless the limit on open files is 1,000 above these. The defaults need more than 120,000.
  'rocksdb.max-open-files': 1000,
  'raftdb.max-open-files': 100,
  // Threads.
  'server.grpc-concurrency': 1,
  'readpool.unified.max-thread-count': 2,
  'storage.scheduler-worker-pool-size': 2,
  'raftstore.store-pool-size': 1,
  'raftstore.apply-pool-size': 1,
  'rocksdb.max-background-jobs': 2,
  'rocksdb.max-sub-compactions': 1,
  'import.num-threads': 1,
  'log-backup.enable': false,
};

function tlsSettings(certificates: string | undefined, caName: string): TikvSettings {
  if (certificates === undefined) return {};
  const { certificate, key } = pathsOf(resolve(certificates), 'node');
  return {
    [`security.${caName}`]: pathsOf(resolve(certificates), AUTHORITY).certificate,
    'security.cert-path': certificate,
    'security.key-path': key,
  };
}

function labelSettings(labels: string | undefined): TikvSettings {
  const pairs = (labels?.split(',') ?? []).map((label) => label.split('=', 2));
  return Object.fromEntries(pairs.map(([key, value = '']) => [`server.labels.${key}`, value]));
}

/** Returns the PD members, followed by the stores. */
export function planTikv(layout: TikvLayout): readonly TikvNode[] {
  const { programs, pd, stores, certificates } = layout;
  const urlOf = (port: number): string => `${certificates === undefined ? 'http' : 'https'}://${LOOPBACK}:${port}`;
  const directoryOf = ({ name }: NodePlacement): string => resolve(layout.directory, name);
  const nodeOf = (role: TikvNode['role'], place: NodePlacement, settings: TikvSettings): TikvNode => {
    const directory = directoryOf(place);
    const stem = join(directory, role === 'pd' ? 'pd' : 'tikv');
    return {
      ...place,
      role,
      program: programs[role],
      directory,
      statusPort: role === 'pd' ? place.port : place.secondPort,
      certificates,
      configFile: `${stem}.toml`,
      logFile: `${stem}.log`,
      settings: { ...LOG_ROTATION, 'log.file.filename': `${stem}.log`, ...settings },
    };
  };
  return [
    ...pd.map((place) =>
      nodeOf('pd', place, {
        ...PD_SETTINGS,
        // PD neither splits nor merges a region that lacks replicas.
        'replication.max-replicas': Math.min(REPLICAS, stores.length),
        ...layout.pdSettings,
        ...tlsSettings(certificates, 'cacert-path'),
        name: place.name,
        'initial-cluster': pd.map(({ name, secondPort }) => `${name}=${urlOf(secondPort)}`).join(','),
        'data-dir': join(directoryOf(place), 'data'),
        'client-urls': urlOf(place.port),
        'peer-urls': urlOf(place.secondPort),
      }),
    ),
    ...stores.map((place) =>
      nodeOf('store', place, {
        ...STORE_SETTINGS,
        ...layout.storeSettings,
        ...labelSettings(place.labels),
        ...tlsSettings(certificates, 'ca-path'),
        'storage.data-dir': join(directoryOf(place), 'data'),
        'server.addr': `${LOOPBACK}:${place.port}`,
        'server.status-addr': `${LOOPBACK}:${place.secondPort}`,
        'pd.endpoints': pd.map(({ port }) => `${LOOPBACK}:${port}`),
      }),
    ),
  ];
}
