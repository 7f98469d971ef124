/**
 * The past of a database on real servers: its aged tables, the record of its binlog, and the actions from which
 * `ageing-steps.ts` is made.
 */

import { setTimeout as delay } from 'node:timers/promises';
import { createConnection } from 'mysql2/promise';
import { physicalMsOf, type SeededRandom, type Ts } from '../../../base/index.ts';
import { AgedTables, type RunSql } from './aged-tables.ts';
import { BinlogRecord, type LogEnd } from './binlog-record.ts';
import { type CollectionProgress, DELETION_MARGIN_MS, PERIOD_MS } from './collection-watch.ts';
import type { Deployment } from './deployment.ts';
import type { ServerTime } from './server-time.ts';

export interface PastOptions {
  readonly deployment: Deployment;
  readonly time: ServerTime;
  readonly random: SeededRandom;
  /** The folder for backups. */
  readonly directory: string;
}

const SIZES = { rows: 1500, tables: 6, partitions: 128 };
const WAIT_MS = 180_000;
const POLL_MS = 100;
const COLLECTION_POLL_MS = 5;
/** A cluster may return these while it recovers from a restart or a clock jump. 1598 means that no binlog node answers. */
export const RECOVERY_ERRORS: readonly unknown[] = [1030, 1180, 1598, 8027, 9001];

/** Polls until `pending` returns undefined. Otherwise, it returns what is still missing. */
export async function untilDone(pending: () => Promise<string | undefined>, pollMs = POLL_MS): Promise<void> {
  for (const endMs = performance.now() + WAIT_MS; ; await delay(pollMs)) {
    const missing = await pending();
    if (missing === undefined) return;
    if (performance.now() > endMs) throw new Error(`after ${WAIT_MS / 1000} s, ${missing}`);
  }
}

export async function withSession<T>(url: string, work: (run: RunSql, id: number) => Promise<T>): Promise<T> {
  const options = { uri: url, rowsAsArray: true, supportBigNumbers: true, connectTimeout: WAIT_MS };
  const connection = await createConnection(options);
  // A killed server resets its connections.
  connection.on('error', () => undefined);
  const run: RunSql = async (sql) => {
    // The driver's own timeout would keep this process alive after a lost connection.
    const timer = new AbortController();
    const timeOut = async (): Promise<never> => {
      await delay(WAIT_MS, undefined, { signal: timer.signal });
      throw new Error(`no answer within ${WAIT_MS / 1000} s`);
    };
    const [rows] = await Promise.race([connection.query(sql), timeOut()])
      .catch((error: Error) => {
        error.message += `, in ${sql.slice(0, 100)}`;
        throw error;
      })
      .finally(() => timer.abort());
    return Array.isArray(rows) ? (rows as unknown[][]) : [];
  };
  try {
    return await work(run, connection.threadId);
  } finally {
    connection.destroy();
  }
}

export class Past {
  readonly tables = new AgedTables(SIZES);
  readonly binlog = new BinlogRecord();
  readonly deployment: Deployment;
  readonly random: SeededRandom;
  readonly directory: string;
  /** What has happened since `takeEvents`. */
  readonly #events: string[] = [];
  readonly #time: ServerTime;

  constructor({ deployment, time, random, directory }: PastOptions) {
    this.deployment = deployment;
    this.random = random;
    this.directory = directory;
    this.#time = time;
  }

  note(event: string): void {
    this.#events.push(event);
  }

  takeEvents(): string {
    return this.#events.splice(0).join(', ');
  }

  /** Returns the address of a random SQL server. */
  anyUrl(): string {
    const { urls } = this.deployment;
    return urls[Math.floor(this.random.float() * urls.length)]!;
  }

  session<T>(work: (run: RunSql) => Promise<T>): Promise<T> {
    return withSession(this.anyUrl(), work);
  }

  /** As `untilDone`, and it also waits while a cluster recovers. */
  #untilServed(url: string, pending: (run: RunSql) => Promise<string | undefined>): Promise<void> {
    return untilDone(() =>
      withSession(url, pending).catch((error: Error & { readonly errno?: number }) => {
        if (this.deployment.isSingle || !RECOVERY_ERRORS.includes(error.errno)) throw error;
        return `a server still fails: ${error.message}`;
      }),
    );
  }

  /** Waits until every SQL server reads from the stores, and no DDL job is running. */
  async untilSettled(): Promise<void> {
    for (const url of this.deployment.urls)
      await this.#untilServed(url, async (run) => {
        const [job] = await run('SELECT state, query FROM information_schema.ddl_jobs WHERE end_time IS NULL');
        return job && `a DDL job has not ended: ${job.join(' ')}`;
      });
  }

  async restart(signal: 'SIGKILL' | 'SIGTERM'): Promise<void> {
    const victims = await this.deployment.restart(signal, this.random);
    this.note(`${signal === 'SIGKILL' ? 'crash' : 'restart'} of ${victims}`);
    await this.untilSettled();
  }

  /**
   * Lets the GC life time pass, and waits until garbage collection has begun or finished deleting what was dropped before.
   * No transaction of the test may be open.
   */
  async passTime(until: keyof CollectionProgress): Promise<void> {
    this.note(until === 'begunMs' ? 'GC begins' : 'GC');
    const [[ts] = []] = await this.session(async (run) => {
      await run('START TRANSACTION WITH CONSISTENT SNAPSHOT');
      return run('SELECT trx_id FROM information_schema.innodb_trx WHERE trx_mysql_thread_id = CONNECTION_ID()');
    });
    // Timestamps are ahead of a clock that was set back.
    const nowMs = physicalMsOf(BigInt(String(ts)) as Ts);
    this.#time.shiftBy(Math.max(0, nowMs - this.#time.nowMs) + PERIOD_MS);
    await untilDone(async () => {
      const behindMs = nowMs + DELETION_MARGIN_MS - this.deployment.collection[until];
      return behindMs > 0 ? `garbage collection is still ${behindMs} ms behind` : undefined;
    }, COLLECTION_POLL_MS);
    if (!this.deployment.isSingle) await this.untilSettled();
  }

  /** Compares the tables and every copy of the binlog with their models. Throws ModelViolation. */
  async verify(): Promise<void> {
    await this.#untilServed(this.anyUrl(), async (run) =>
      (await this.tables.verify(run)) ? undefined : 'a DDL job has not ended',
    );
    const { urls, binlogDirectories } = this.deployment;
    if (binlogDirectories.size === 0) return;
    for (const url of urls)
      await this.#untilServed(url, async (run) => {
        const end: LogEnd = await this.binlog.readEnd(run);
        return url === urls[0] ? this.binlog.compare(binlogDirectories, end) : undefined;
      });
  }
}
