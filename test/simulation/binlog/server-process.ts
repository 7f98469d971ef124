/**
 * A simulated machine with everything that `shoal start` runs: store, PD, SQL and binlog. A second binlog node with its
 * own files can be stopped and started.
 */

import { createLogger, TemporaryFiles, type Ts } from '../../../base/index.ts';
import { BinlogNode } from '../../../binlog/index.ts';
import { openSql, type SqlLayer, serverUuid } from '../../../sql/index.ts';
import { type ChangeFeed, openStandaloneStore, openStorage, type Storage } from '../../../tikv-lite/index.ts';
import type { CrashableEngine } from '../../tikv-lite/kv/crashable-engine.ts';
import { FaultEngine } from '../../tikv-lite/kv/fault-engine.ts';
import type { SimulatedMachine } from '../env/index.ts';

export interface ServerLife {
  readonly storage: Storage;
  readonly sql: SqlLayer;
  readonly nodes: Map<string, BinlogNode>;
  /** Opens the log in a directory of its own. */
  openNode(name: string): Promise<BinlogNode>;
  close(): Promise<void>;
}

const SEGMENT_BYTES = 1 << 18;
/** The GC life time is short, so that versions expire while they may still be needed. */
const GARBAGE = { intervalMs: 500, lifeMs: 2000 } as const;
const MAX_FILE_BYTES = 1 << 15;
/** Small enough that transactions spill to disk. */
const MERGE_BYTES = 1 << 13;
const SMALL_REGIONS = { splitBytes: 1 << 13, splitKeys: 60 };

export interface ServerOptions {
  readonly machine: SimulatedMachine;
  readonly memory: CrashableEngine;
  /** Wraps the change feed of a binlog node, to plant faults. */
  readonly followed: (feed: ChangeFeed) => ChangeFeed;
  /** The SQL layer knows of the binlog, so that it also logs statements and explicit GTIDs. */
  readonly servesBinlog?: boolean;
}

export async function bootServer({ machine, memory, followed, servesBinlog }: ServerOptions): Promise<ServerLife> {
  const { clock, timers, disk, random } = machine;
  const logger = createLogger({ level: 'silent' });
  const store = await openStandaloneStore(machine, {
    directory: '/data',
    pdDirectory: '/pd',
    address: 'server:4000',
    segmentBytes: SEGMENT_BYTES,
    splitLimits: SMALL_REGIONS,
    openEngine: () => Promise.resolve(new FaultEngine(memory.open())),
    logger,
  });
  const nodes = new Map<string, BinlogNode>();
  /** The timestamp that each stopped node last needed. */
  const needs = new Map<string, Ts>();
  const neededAfter = (): Ts | undefined => {
    for (const [name, node] of nodes) needs.set(name, node.neededAfter);
    return [...needs.values()].sort((a, b) => (a < b ? -1 : 1))[0];
  };
  const storage = await openStorage({
    host: store.node.host,
    oracle: store.pd,
    clock,
    timers,
    gc: { ...GARBAGE, neededAfter },
  });
  const openFiles = (directory: string): Promise<TemporaryFiles> =>
    TemporaryFiles.open(disk, { directory, quotaBytes: 1 << 30 });
  const temporaryFiles = await openFiles('/binlog-tmp');
  const openNode = async (name: string): Promise<BinlogNode> => {
    const node = await BinlogNode.open({
      env: machine,
      logger,
      directory: `/${name}`,
      storage,
      feed: followed(store.feed),
      temporaryFiles,
      memoryBytes: MERGE_BYTES,
      serverUuid: await serverUuid(storage, random),
      settings: { serverId: 1, serverVersion: '8.0.44', maxFileBytes: MAX_FILE_BYTES, rowMetadata: 'full' },
    });
    nodes.set(name, node);
    return node;
  };
  await openNode('binlog-a');
  await openNode('binlog-b');
  const sql = await openSql({
    env: machine,
    storage,
    version: '0.1.0',
    systemTimeZone: 'UTC',
    variables: {},
    binlog: servesBinlog === true ? nodes.get('binlog-a') : undefined,
    temporaryFiles: await openFiles('/tmp'),
  });
  return {
    storage,
    sql,
    nodes,
    openNode,
    close: async () => {
      await sql.close();
      for (const node of nodes.values()) await node.close();
      await temporaryFiles.close();
      await storage.close();
      await store.close();
    },
  };
}
