/** An in-process server without sockets: one durable store, an optional binlog, and the SQL layer. */

import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createLogger, ResourceStack, realEnv } from '../../base/index.ts';
import { openBinlogNode } from '../../binlog/index.ts';
import { openSql, type SqlSession } from '../../sql/index.ts';
import { openStandaloneStore, openStorage } from '../../tikv-lite/index.ts';

export interface ServerOptions {
  readonly cacheBytes: number;
  readonly hasBinlog: boolean;
}

export interface Server {
  openSession(connectionId: number): Promise<SqlSession>;
  close(): Promise<void>;
}

const ADDRESSES = { address: '127.0.0.1:0', statusAddress: '127.0.0.1:0' };

/** Opens the server in a temporary directory that is removed on close. */
export async function openServer({ cacheBytes, hasBinlog }: ServerOptions): Promise<Server> {
  const opened = new ResourceStack();
  const directory = opened.add(await mkdtemp(join(tmpdir(), 'shoal-bench-')), (it) => rm(it, { recursive: true }));
  const logger = createLogger({ level: 'warn' });
  const lone = await openStandaloneStore(realEnv, {
    directory,
    pdDirectory: join(directory, 'pd'),
    cacheBytes,
    logger,
    ...ADDRESSES,
  });
  const { node, pd, feed } = opened.add(lone, (it) => it.close());
  const { clock, timers } = realEnv;
  const storage = opened.add(await openStorage({ host: node.host, oracle: pd, clock, timers }), (it) => it.close());
  const place = { env: realEnv, logger, directory, storage, feed };
  const binlog = hasBinlog ? await openBinlogNode(place, opened) : undefined;
  const options = { env: realEnv, storage, binlog, version: 'bench', systemTimeZone: 'UTC', variables: {} };
  const sql = opened.add(await openSql(options), (it) => it.close());
  const control = {
    disconnect: (): void => undefined,
    tlsDetails: (): undefined => undefined,
    async *requestLocalFile(): AsyncGenerator<Uint8Array> {},
  };
  return {
    openSession: (connectionId) => {
      const identity = {
        user: 'root',
        host: 'localhost',
        connectionId,
        database: undefined,
        collationId: 255,
        attributes: new Map<string, string>(),
        tls: false,
        capabilities: 0,
      };
      return sql.sessions.open(identity, control);
    },
    close: () => opened.close(),
  };
}
