/** Real MySQL servers as replicas: MySQL 8.0 by GTIDs and by file position, and MySQL 9 by GTIDs. */

import mysql, { type Connection, type RowDataPacket } from 'mysql2/promise';
import { type MySqlVersion, startMySql } from '../../support/mysql-server.ts';
import { type Consumer, type ConsumerKind, FOLLOWED, type Surroundings } from './consumer.ts';

/** Options for low memory use and no binlog syncs. */
export const SMALL_SERVER = ['--performance-schema=OFF', '--innodb-buffer-pool-size=64M', '--sync-binlog=0'] as const;
const GTIDS = ['--log-bin=binlog', '--gtid-mode=ON', '--enforce-gtid-consistency=ON'] as const;

/** A server that takes the GTIDs of others. */
export async function startWithGtids(serverId: number, options: readonly string[] = [], version: MySqlVersion = '8.0') {
  return startMySql([`--server-id=${serverId}`, ...GTIDS, ...SMALL_SERVER, ...options], { version });
}

export async function connectTo(port: number): Promise<Connection> {
  const options = { host: '127.0.0.1', port, user: 'root', charset: 'utf8mb4', timezone: 'Z' } as const;
  const connection = await mysql.createConnection(options);
  await connection.query("SET time_zone = '+00:00'");
  return connection;
}

/** Marks the source's GTIDs from before the first table as already executed. */
export async function skipWhatWas(connection: Connection, gtids: string, version: MySqlVersion = '8.0'): Promise<void> {
  await connection.query(version === '8.0' ? 'RESET MASTER' : 'RESET BINARY LOGS AND GTIDS');
  await connection.query('SET GLOBAL gtid_purged = ?', [gtids]);
}

async function startReplica(
  surroundings: Surroundings,
  serverId: number,
  place: string,
  version: MySqlVersion = '8.0',
): Promise<Consumer> {
  const { host, port, user, password, start } = surroundings.source;
  const server = await startWithGtids(serverId, [], version);
  const connection = await connectTo(server.port);
  await skipWhatWas(connection, start.gtids, version);
  await connection.query(
    `CHANGE REPLICATION SOURCE TO SOURCE_HOST = ?, SOURCE_PORT = ?, SOURCE_USER = ?, SOURCE_PASSWORD = ?,
       SOURCE_CONNECT_RETRY = 1, SOURCE_RETRY_COUNT = 60, GET_SOURCE_PUBLIC_KEY = 1, ${place}`,
    [host, port, user, password],
  );
  await connection.query('START REPLICA');
  return {
    copy: { connection, prefix: FOLLOWED },
    stop: async () => {
      await connection.query('STOP REPLICA');
    },
    resume: async () => {
      // Discards the relay log, so that the replica must request the unapplied events again.
      if (place === AUTO_POSITION) await connection.query('RESET REPLICA');
      await connection.query('START REPLICA');
    },
    complaint: async () => {
      const [[status]] = await connection.query<RowDataPacket[]>('SHOW REPLICA STATUS');
      const errors = [status?.['Last_IO_Error'], status?.['Last_SQL_Error']].filter((text) => text !== '');
      return errors.length === 0 ? undefined : errors.join('; ');
    },
    close: async () => {
      connection.destroy();
      await server.stop();
    },
  };
}

const AUTO_POSITION = 'SOURCE_AUTO_POSITION = 1';
const needs = { tools: [], prepare: [] } as const;

export const replicaByGtid: ConsumerKind = {
  name: 'mysql-gtid',
  needs,
  start: (surroundings) => startReplica(surroundings, 3001, AUTO_POSITION),
};

export const newerReplica: ConsumerKind = {
  name: 'mysql-9',
  needs,
  start: (surroundings) => startReplica(surroundings, 3009, AUTO_POSITION, '9'),
};

export const replicaByPosition: ConsumerKind = {
  name: 'mysql-position',
  needs,
  start: (surroundings) => {
    const { file, position } = surroundings.source.start;
    return startReplica(surroundings, 3002, `SOURCE_LOG_FILE = '${file}', SOURCE_LOG_POS = ${position}`);
  },
};
