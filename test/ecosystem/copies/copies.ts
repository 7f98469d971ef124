/** Starts the source of a round, makes each kind of copy, and verifies it. */

import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { NAMED_ZONES } from '../../fuzz/conditions.ts';
import { MigrateProcess } from '../../support/migrate-process.ts';
import { type MySqlSettings, startMySql } from '../../support/mysql-server.ts';
import { AttachedReplica } from '../replica/attached-replica.ts';
import { eventually, firstRow, ReplicaPair } from '../sources/replica-pair.ts';
import { MYSQL_OPTIONS, type TestServer } from '../sources/servers.ts';
import { type Replica, type Round, withConnection } from './round.ts';

export interface Servers {
  /** Starts an empty Shoal server or cluster in the system time zone of the round. */
  startShoal(): Promise<TestServer>;
  /** Registers work for `stopAll`, which also runs at the end of the round. */
  atEnd(cleanUp: () => unknown): void;
  stopAll(): Promise<void>;
}

function zonesOf({ systemZone }: Round): MySqlSettings {
  return { systemTimeZone: systemZone, timeZones: NAMED_ZONES };
}

async function startForRound(servers: Servers): Promise<number> {
  const { port, stop } = await servers.startShoal();
  servers.atEnd(stop);
  return port;
}

async function startShoalReplica(servers: Servers, sourcePort: number): Promise<Replica & { readonly port: number }> {
  const port = await startForRound(servers);
  const pair = await ReplicaPair.open(sourcePort, port);
  servers.atEnd(() => pair.close());
  await pair.follow();
  return { name: 'Shoal replica', port, catchUp: () => pair.catchUp(), skip: () => pair.follow() };
}

function execute(port: number, sql: string): Promise<unknown> {
  return withConnection(port, (connection) => connection.query(sql));
}

function waitForLogBackup(port: number): Promise<void> {
  return withConnection(port, async (connection) => {
    const end = await firstRow(connection, 'SHOW MASTER STATUS');
    await eventually('the binlog is backed up', async () => {
      const saved = await firstRow(connection, 'SHOW BACKUP LOGS STATUS');
      return saved['File'] === end['File'] && Number(saved['Position']) >= Number(end['Position']);
    });
  });
}

async function verifyRestore(round: Round, servers: Servers, name: string, statement: string): Promise<void> {
  const { port, stop } = await servers.startShoal();
  try {
    if (await round.check(name, () => execute(port, statement))) await round.verify(name, 'Shoal', port);
  } finally {
    await stop();
  }
}

export async function copyFromShoal(round: Round, servers: Servers): Promise<void> {
  const folder = await mkdtemp(join(tmpdir(), 'shoal-copies-'));
  try {
    await replicateAndRestore(round, servers, folder);
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

async function replicateAndRestore(round: Round, servers: Servers, folder: string): Promise<void> {
  const [early, late] = ['early', 'late'].map((name) => `'local://${join(folder, name)}'`);
  const port = await startForRound(servers);
  const shoal = await startShoalReplica(servers, port);
  const mySql = await AttachedReplica.start(port, zonesOf(round));
  servers.atEnd(() => mySql.stop());
  const replicas = [shoal, { name: 'MySQL replica', catchUp: () => mySql.catchUp(), skip: () => mySql.restart() }];

  await round.run('begin', port, replicas);
  await execute(port, `BACKUP LOGS TO ${early}`);
  await execute(port, `BACKUP DATABASE * TO ${early}`);
  await round.run('finish', port, replicas);
  await execute(port, `BACKUP DATABASE * TO ${late}`);
  await round.readSource(port);
  await round.verify(shoal.name, 'Shoal', shoal.port);
  await round.verify('MySQL replica', 'MySQL', mySql.port);

  await waitForLogBackup(port);
  await servers.stopAll();
  const databases = round.workloads.map(({ schema }) => schema.database).join(', ');
  await verifyRestore(
    round,
    servers,
    'whole restore from the log',
    `RESTORE DATABASE * FROM ${early} RESTORED_TS = 'end'`,
  );
  await verifyRestore(
    round,
    servers,
    'partial restore from the log',
    `RESTORE DATABASE ${databases} FROM ${early} RESTORED_TS = 'end'`,
  );
  await verifyRestore(round, servers, 'restore from a later snapshot', `RESTORE DATABASE * FROM ${late}`);
}

/** Throws the command's error without the progress and the warnings before it, which name unrelated databases. */
async function migrate(port: number, args: readonly string[]): Promise<void> {
  const command = new MigrateProcess(port, args);
  if ((await command.ended) !== 0) throw new Error(command.output.replace(/^.*\nshoal: /s, ''));
}

export async function copyFromMySql(round: Round, servers: Servers): Promise<void> {
  const { port, url, stop } = await startMySql(MYSQL_OPTIONS, zonesOf(round));
  servers.atEnd(stop);
  const replica = await startShoalReplica(servers, port);
  const target = await startForRound(servers);
  // A snapshot does not say in which zone a virtual value was computed, so a migration assumes the default zone.
  const migrated = round.workloads.filter(({ schema }) => !schema.hasZonedVirtuals || schema.zone === round.systemZone);
  const exclusions = round.workloads.flatMap((each) =>
    migrated.includes(each) ? [] : ['--exclude', each.schema.database],
  );

  await round.run('begin', port, [replica]);
  const isCopied = await round.check('migration', () => migrate(target, [url, ...exclusions]));
  await round.run('finish', port, [replica]);
  await round.readSource(port);
  await round.verify(replica.name, 'Shoal', replica.port);
  await execute(port, 'SET GLOBAL super_read_only = ON');
  if (isCopied && (await round.check('migration', () => migrate(target, ['--cutover'])))) {
    await round.verify('migration', 'Shoal', target, migrated);
  }
}
