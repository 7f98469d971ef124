/**
 * A replication channel: the cluster applies each transaction and each DDL statement of a source exactly once, whichever
 * gateway runs the channel. The source is a single Shoal server on a machine without faults.
 */

import { Duplex } from 'node:stream';
import { type Connection, createLogger, ResourceStack } from '../../../base/index.ts';
import { openBinlogNode } from '../../../binlog/index.ts';
import { type ClientSession, MySqlServer, openSql } from '../../../sql/index.ts';
import { MemoryEngine, openStandaloneStore, openStorage } from '../../../tikv-lite/index.ts';
import type { ClientContext } from '../binlog/gateway-clients.ts';
import { openSession, query } from '../binlog/tables.ts';
import type { SimulatedMachine } from '../env/index.ts';
import type { Trace } from '../support/trace.ts';
import { type JobWorkload, numbersOf } from './workload.ts';

export const REPLICATION_MARKS = ['a transaction was replicated', 'a DDL statement was replicated'] as const;

const PORT = 3306;
const COLUMNS = "SELECT COUNT(*) FROM information_schema.columns WHERE table_schema = 'shop'";

function streamOf(connection: Connection): Duplex {
  const stream = new Duplex({
    read: () => undefined,
    write: (bytes: Buffer, _encoding, done) => {
      connection.write(Buffer.from(bytes));
      done();
    },
    destroy: (error, done) => {
      connection.close();
      done(error);
    },
  });
  connection.onData((bytes) => stream.push(Buffer.from(bytes)));
  connection.onClose(() => stream.destroy());
  return stream;
}

/** Starts the source, and returns a session on it. */
async function startSource(env: SimulatedMachine): Promise<ClientSession> {
  const { clock, timers } = env;
  const logger = createLogger({ level: 'silent' });
  const place = { directory: '/data', pdDirectory: '/data/pd', address: `source:${PORT}`, cacheBytes: 0 };
  const { node, pd, feed } = await openStandaloneStore(env, { ...place, openEngine: async () => new MemoryEngine() });
  const storage = await openStorage({ host: node.host, oracle: pd, clock, timers });
  const binlog = await openBinlogNode({ env, logger, directory: '/data', storage, feed }, new ResourceStack());
  const sql = await openSql({ env, storage, binlog, version: '0.1.0', systemTimeZone: 'UTC', variables: {} });
  const limits = { maxConnections: 100, connectTimeoutMs: 10_000 };
  const server = new MySqlServer(env, sql.sessions, { host: '', port: PORT, version: sql.context.version, ...limits });
  await env.network.listen({ host: 'source', port: PORT }, (connection) => server.accept(streamOf(connection)));
  return openSession(sql, 1_000_000);
}

export class ReplicationWorkload implements JobWorkload {
  readonly #trace: Trace;
  readonly #machine: SimulatedMachine;
  #source: ClientSession | undefined;
  /** The statements of the source run one at a time. */
  #last: Promise<unknown> = Promise.resolve();
  #count = 0;

  /** The machine must be named `source`. */
  constructor(trace: Trace, machine: SimulatedMachine) {
    this.#trace = trace;
    this.#machine = machine;
  }

  async setUp(session: ClientSession): Promise<void> {
    this.#source = await startSource(this.#machine);
    // Without a key, a row that is applied twice appears twice.
    for (const sql of ['CREATE DATABASE shop', 'CREATE TABLE shop.sale (n INT)'])
      await this.#onSource((source) => query(source, sql));
    await query(
      session,
      `CHANGE REPLICATION SOURCE TO SOURCE_HOST = 'source', SOURCE_PORT = ${PORT}, SOURCE_USER = 'root',
        SOURCE_AUTO_POSITION = 1, SOURCE_CONNECT_RETRY = 1`,
    );
    await query(session, 'START REPLICA');
  }

  #onSource<T>(use: (source: ClientSession) => Promise<T>): Promise<T> {
    const result = this.#last.then(() => use(this.#source as ClientSession));
    this.#last = result;
    return result;
  }

  async step({ session, random }: ClientContext): Promise<void> {
    const choice = random.below(16);
    const n = ++this.#count;
    if (choice === 0) {
      await query(session, n % 2 === 0 ? 'STOP REPLICA' : 'STOP REPLICA SQL_THREAD');
      await query(session, 'START REPLICA');
      return;
    }
    const sql =
      choice === 1 ? `ALTER TABLE shop.sale ADD c${n} INT` : `INSERT INTO shop.sale (n) VALUES (${n}), (-${n})`;
    await this.#onSource((source) => query(source, sql));
  }

  async verify(session: ClientSession): Promise<string | undefined> {
    // A client may have died after STOP REPLICA, and an outage may have used up the applier's retries.
    await query(session, 'START REPLICA');
    for (const sql of [COLUMNS, 'SELECT n FROM shop.sale ORDER BY n']) {
      const wanted = await this.#onSource((source) => numbersOf(source, sql));
      const found = await numbersOf(session, sql);
      if (found.join() !== wanted.join()) return `${sql} gives ${found.join()} instead of ${wanted.join()}`;
      if (sql !== COLUMNS && found.length > 0) this.#trace.mark('a transaction was replicated');
      if (sql === COLUMNS && Number(found[0]) > 1) this.#trace.mark('a DDL statement was replicated');
    }
    return undefined;
  }
}
