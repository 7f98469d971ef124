/** The servers that scenarios and random interleavings run on, and how to ask them which connections wait for a lock. */

import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import mysql, { type Connection } from 'mysql2/promise';
import { startCluster, TIKV_ONLY } from '../../support/cluster-process.ts';
import { untilReplicated } from '../../support/cluster-view.ts';
import { freePorts } from '../../support/free-ports.ts';
import { startMySql } from '../../support/mysql-server.ts';
import { startNodes } from '../../support/node-cluster.ts';
import { PlaygroundProcess } from '../../support/playground-process.ts';
import { type RoleProcess, startRole } from '../../support/role-process.ts';
import { startStoreServer, startTikvOnlyServer } from '../support/store-server.ts';
import type { System } from './scenario-file.ts';

const WAITING_FOR_NAMES = `SELECT id FROM information_schema.processlist
  WHERE state LIKE 'Waiting for % lock' OR state = 'User lock'`;

/** Shoal's thread ids are its connection ids. This table covers all gateways, and the process list only one. */
const WAITING_FOR_ROWS = 'SELECT requesting_thread_id FROM performance_schema.data_lock_waits';

/**
 * MySQL caches `innodb_trx` for as long as it is polled, so row lock waits come from the performance schema. When a
 * write moves a record, InnoDB creates its waiting locks again under the writer's thread id. The table lock of
 * the waiting transaction still has the right one.
 */
const WAITING_IN_MYSQL = `SELECT t.processlist_id FROM performance_schema.data_lock_waits w
  JOIN performance_schema.data_locks l ON l.engine_transaction_id = w.requesting_engine_transaction_id AND l.lock_type = 'TABLE'
  JOIN performance_schema.threads t ON t.thread_id = l.thread_id
  UNION ${WAITING_FOR_NAMES}`;

function connectTo(url: string): Promise<Connection> {
  // Without FOUND_ROWS, an UPDATE reports the rows that it changed.
  return mysql.createConnection({ uri: url, flags: ['-FOUND_ROWS'], rowsAsArray: true });
}

export async function firstColumn(connection: Connection, sql: string): Promise<string[]> {
  const [rows] = await connection.query(sql);
  return (rows as unknown as unknown[][]).map(([value]) => String(value));
}

export class Target {
  readonly system: System;
  /** One for each gateway. */
  readonly #urls: readonly string[];
  readonly #observers: readonly Connection[];
  readonly #stop: () => Promise<unknown>;
  #lastPoll: Promise<unknown> = Promise.resolve();
  /** The poll that has not begun yet. */
  #nextPoll: Promise<ReadonlySet<number>> | undefined;

  private constructor(system: System, urls: readonly string[], observers: Connection[], stop: () => Promise<unknown>) {
    this.system = system;
    this.#urls = urls;
    this.#observers = observers;
    this.#stop = stop;
  }

  /** Uses running servers. Several URLs are the gateways of one cluster. */
  static async at(
    urls: readonly string[],
    { isTikv = false, stop = async (): Promise<unknown> => undefined } = {},
  ): Promise<Target> {
    const observers = await Promise.all(urls.map(connectTo));
    const [comment] = await firstColumn(observers[0] as Connection, 'SELECT @@version_comment');
    const system = comment !== 'Shoal' ? 'mysql' : urls.length > 1 ? 'cluster' : 'shoal';
    return new Target(isTikv ? 'tikv' : system, urls, observers, stop);
  }

  /** Starts one gateway and one store in the TiKV-only mode, both in this process. */
  static async tikvOnlyInProcess(): Promise<Target> {
    const server = await startTikvOnlyServer();
    return Target.at([`mysql://root@127.0.0.1:${server.port}`], { isTikv: true, stop: server.close });
  }

  /** Starts two gateways on the TiKV cluster that has this PD. */
  static async onTikv(pd: string): Promise<Target> {
    const directory = await mkdtemp(join(tmpdir(), 'shoal-isolation-'));
    const gateways: RoleProcess[] = [];
    const stop = async (): Promise<void> => {
      await Promise.all(gateways.map((gateway) => gateway.end('SIGTERM')));
      await rm(directory, { recursive: true, force: true });
    };
    try {
      const ports = await freePorts(2);
      for (const port of ports) {
        const own = ['--data-dir', join(directory, String(port)), '--sql-port', String(port), '--status-port', '0'];
        gateways.push(await startRole('sql', ['--pd', pd, ...own]));
      }
      return await Target.at(
        ports.map((port) => `mysql://root@127.0.0.1:${port}`),
        { isTikv: true, stop },
      );
    } catch (error) {
      await stop();
      throw error;
    }
  }

  /** Starts three nodes. Sessions are on different nodes, so a leader is local for one of them and remote for the others. */
  static async onNodes(): Promise<Target> {
    const cluster = await startNodes(3);
    try {
      await untilReplicated(cluster, 3);
      return await Target.at(
        cluster.nodes.map(({ url }) => url),
        { stop: cluster.stop },
      );
    } catch (error) {
      await cluster.stop();
      throw error;
    }
  }

  /** Starts MySQL 8.0, Shoal in this process, a playground with two gateways, or two gateways in the TiKV-only mode. */
  static async start(system: System): Promise<Target> {
    if (system === 'tikv') {
      const cluster = await startCluster({ stores: 1, gateways: 2, environment: TIKV_ONLY });
      return Target.at(
        cluster.gateways.map(({ url }) => url),
        { isTikv: true, stop: cluster.stop },
      );
    }
    if (system === 'mysql') {
      // The binlog is on by default. Without it, an UPDATE does not read every column, and writes a row that it leaves unchanged.
      const server = await startMySql(['--log-bin=binlog']);
      return Target.at([server.url], { stop: server.stop });
    }
    if (system === 'shoal') {
      const server = await startStoreServer();
      return Target.at([`mysql://root@127.0.0.1:${server.port}`], { stop: server.close });
    }
    const directory = await mkdtemp(join(tmpdir(), 'shoal-isolation-'));
    const playground = await PlaygroundProcess.start(['--data-dir', directory, '--gateways', '2']);
    const gateways = playground.parts.filter(({ role }) => role === 'sql');
    const urls = gateways.map(({ host, port }) => `mysql://root@${host}:${port}`);
    const stop = async (): Promise<void> => {
      await playground.end('SIGTERM');
      await rm(directory, { recursive: true, force: true });
    };
    return Target.at(urls, { stop });
  }

  get hasSeveralGateways(): boolean {
    return this.#urls.length > 1;
  }

  /** Consecutive numbers connect to different gateways. */
  connect(number: number): Promise<Connection> {
    return connectTo(this.#urls[number % this.#urls.length] as string);
  }

  /** Returns the ids of the connections that wait for a lock. Concurrent callers share a poll that begins after their calls. */
  waiting(): Promise<ReadonlySet<number>> {
    this.#nextPoll ??= this.#lastPoll.then(() => {
      this.#nextPoll = undefined;
      return this.#poll();
    });
    this.#lastPoll = Promise.allSettled([this.#nextPoll]);
    return this.#nextPoll;
  }

  async #poll(): Promise<ReadonlySet<number>> {
    const first = this.system === 'mysql' ? WAITING_IN_MYSQL : `${WAITING_FOR_ROWS} UNION ${WAITING_FOR_NAMES}`;
    const lists = this.#observers.map((observer, at) => firstColumn(observer, at === 0 ? first : WAITING_FOR_NAMES));
    return new Set((await Promise.all(lists)).flat().map(Number));
  }

  async close(): Promise<void> {
    for (const observer of this.#observers) observer.destroy();
    await this.#stop();
  }
}
