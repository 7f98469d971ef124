/**
 * A test server that runs SQL and returns the resulting binlog events. It uses a real in-memory store and a binlog
 * node.
 */

import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createLogger, type Host, realEnv, TemporaryFiles } from '../../../base/index.ts';
import type { LogForker } from '../../../binlog/binlog-node.ts';
import {
  BinlogNode,
  type ParsedEvent,
  type PeerBinlogNodes,
  SessionDecoder,
  SourceDecoder,
} from '../../../binlog/index.ts';
import { SqlError } from '../../../engine/index.ts';
import { openSql } from '../../../sql/index.ts';
import type { ChangeFeed } from '../../../tikv-lite/index.ts';
import { openMemoryStore } from '../../sql/support/memory-store.ts';
import { SqlHarness } from '../../sql/support/sql-harness.ts';
import { CollectingClient, REQUEST } from '../serve/collecting-client.ts';

export interface LoggedServerOptions {
  /** As on TiKV, transactions commit order records, and the change feed has no statement order. */
  readonly hasOrderRecords?: boolean;
  /** The memory limit for transactions that wait to be written. */
  readonly memoryBytes?: number;
  readonly featureVersion?: number;
  /** The host that the binlog nodes see. */
  readonly binlogHost?: Host;
}

function withoutOrder(feed: ChangeFeed): ChangeFeed {
  return {
    subscribe: ({ listener, ...request }) =>
      feed.subscribe({
        ...request,
        listener: {
          changes: (changes) => listener.changes(changes.map((change) => ({ ...change, order: undefined }))),
          resolved: (ts) => listener.resolved(ts),
        },
      }),
  };
}

export async function openLoggedServer({
  hasOrderRecords = false,
  memoryBytes = 1 << 26,
  binlogHost = realEnv.host,
  ...more
}: LoggedServerOptions = {}) {
  const directory = await mkdtemp(join(tmpdir(), 'shoal-logged-'));
  const store = await openMemoryStore({ recordsOrder: hasOrderRecords });
  const { storage } = store;
  const feed = hasOrderRecords ? withoutOrder(store.feed) : store.feed;
  const temporaryFiles = new TemporaryFiles(realEnv.disk, {
    directory: join(directory, 'tmp'),
    quotaBytes: 1 << 30,
  });
  /** Each writer of the same log has its own directory. */
  const openNode = (
    name = 'log',
    others?: PeerBinlogNodes,
    adapt = (own: ChangeFeed) => own,
    forker?: LogForker,
    disk = realEnv.disk,
  ): Promise<BinlogNode> =>
    BinlogNode.open({
      env: { ...realEnv, disk, host: binlogHost },
      logger: createLogger({ level: 'silent' }),
      directory: join(directory, name),
      storage,
      feed: adapt(feed),
      temporaryFiles,
      memoryBytes,
      serverUuid: '11111111-2222-3333-4444-555555555555',
      settings: { serverId: 7, serverVersion: '8.0.44', maxFileBytes: 1 << 30, rowMetadata: 'full' },
      others,
      forker,
    });
  const binlog = await openNode();
  const layer = await openSql({
    env: realEnv,
    storage,
    version: '0.1.0',
    systemTimeZone: 'UTC',
    variables: {},
    binlog,
    ...more,
    openDecoder: () => new SessionDecoder(),
    openSourceDecoder: () => new SourceDecoder(),
  });
  const sql = SqlHarness.over(layer);
  return {
    sql,
    catalog: layer.catalog,
    /** Opens another session, which the caller need not close. */
    session: (connectionId: number) => SqlHarness.over(layer, connectionId),
    forget: () => store.forget(),
    /** Like `forget`, but PD does not learn of it. */
    collectGarbage: async () => storage.collectGarbage(await storage.currentTs()),
    binlog,
    openNode,
    directory,
    /** All of the log so far, in one file. */
    async file(): Promise<Buffer> {
      await binlog.status();
      const client = new CollectingClient();
      await binlog.dump(REQUEST, client);
      return [...client.files().values()].at(-1) ?? Buffer.alloc(0);
    },
    /** Runs the statements, which may fail, then `last`, and returns their events. */
    async log(statements: readonly string[], last?: () => Promise<void>): Promise<readonly ParsedEvent[]> {
      const before = await binlog.status();
      for (const statement of statements) {
        await sql.query(statement).catch((error: unknown) => {
          if (!(error instanceof SqlError)) throw error;
        });
      }
      await last?.();
      await binlog.status();
      const client = new CollectingClient();
      await binlog.dump({ ...REQUEST, ...before }, client);
      return client.read();
    },
    async close(): Promise<void> {
      await sql.close();
      await binlog.close();
      await temporaryFiles.close();
      await store.close();
      await rm(directory, { recursive: true });
    },
  };
}
