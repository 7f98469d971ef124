/**
 * A MariaDB replica as a CDC consumer. It replicates by file and position, because it does not support MySQL's GTIDs.
 * It cannot read MySQL's JSON either, unless it reads the binlog that Shoal writes for MariaDB.
 */

import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import type { Connection, RowDataPacket } from 'mysql2/promise';
import { freePorts } from '../../support/free-ports.ts';
import { type Consumer, type ConsumerKind, FOLLOWED, type Surroundings } from './consumer.ts';
import { connectTo } from './mysql-replica.ts';

const START_ATTEMPTS = 300;
const RETRY_MS = 200;
/** The location of Debian's client authentication plugins, which the server would not find by default. */
const CLIENT_PLUGINS = '/usr/lib/x86_64-linux-gnu/libmariadb3/plugin';

async function connectSoon(port: number): Promise<Connection> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await connectTo(port);
    } catch (error) {
      if (attempt === START_ATTEMPTS) throw error;
      await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
    }
  }
}

interface Place {
  readonly file: string;
  readonly position: number;
}

async function start(
  { source, directory }: Surroundings,
  { file, position }: Place,
  { serverId, ignores = [] }: { readonly serverId: number; readonly ignores?: readonly string[] },
): Promise<Consumer> {
  const [data, plugins] = [join(directory, 'data'), join(directory, 'plugins')];
  mkdirSync(plugins);
  cpSync(join(CLIENT_PLUGINS, 'caching_sha2_password.so'), join(plugins, 'caching_sha2_password.so'));
  const common = ['--no-defaults', `--datadir=${data}`, '--user=root'];
  const made = spawnSync('mariadb-install-db', [
    ...common,
    '--auth-root-authentication-method=normal',
    '--skip-test-db',
  ]);
  if (made.status !== 0) throw new Error(`mariadb-install-db: ${String(made.stderr).slice(-500)}`);
  const [port = 0] = await freePorts(1);
  const own = [
    `--port=${port}`,
    '--bind-address=127.0.0.1',
    `--socket=${join(directory, 'socket')}`,
    `--server-id=${serverId}`,
    ...ignores.map((table) => `--replicate-wild-ignore-table=${table}`),
  ];
  const server = spawn('mariadbd', [...common, ...own, `--plugin-dir=${plugins}`], { stdio: 'ignore' });
  const connection = await connectSoon(port);
  await connection.query(
    `CHANGE MASTER TO MASTER_HOST = ?, MASTER_PORT = ?, MASTER_USER = ?, MASTER_PASSWORD = ?, MASTER_CONNECT_RETRY = 1,
       MASTER_LOG_FILE = ?, MASTER_LOG_POS = ?`,
    [source.host, source.port, source.user, source.password, file, position],
  );
  await connection.query('START SLAVE');
  return {
    copy: { connection, prefix: FOLLOWED },
    stop: async () => {
      await connection.query('STOP SLAVE');
    },
    resume: async () => {
      await connection.query('START SLAVE');
    },
    complaint: async () => {
      const [[status]] = await connection.query<RowDataPacket[]>('SHOW SLAVE STATUS');
      const errors = [status?.['Last_IO_Error'], status?.['Last_SQL_Error']].filter((text) => text !== '');
      // an unknown type of column stops it without a word
      if (errors.length === 0 && status?.['Slave_SQL_Running'] === 'No') errors.push('it stopped without a word');
      return errors.length === 0 ? undefined : errors.join('; ');
    },
    close: async () => {
      connection.destroy();
      const ended = once(server, 'exit');
      server.kill('SIGTERM');
      await ended;
    },
  };
}

const COMMON = {
  needs: {
    tools: ['mariadbd', 'mariadb-install-db'],
    debian: ['mariadb-server-core', 'mariadb-client-core'],
    prepare: [],
  },
  comparesDefinitions: false,
} as const;

export const mariadbReplica: ConsumerKind = {
  ...COMMON,
  name: 'mariadb',
  knowsOldCollations: true,
  faults: { 'followed.documents': 'knows no column of type JSON' },
  start: (around) => start(around, around.source.start, { serverId: 3004, ignores: [`${FOLLOWED}.documents`] }),
};

/** It begins where that log does: in front of the first row. */
export const replicaOfOwnLog: ConsumerKind = {
  ...COMMON,
  name: 'mariadb-log',
  setting: 'binlog_mariadb = ON',
  start: (around) => start(around, { file: 'mariadb.000001', position: 4 }, { serverId: 3005 }),
};
