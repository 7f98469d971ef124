/** `shoal migrate`: chooses the steps that remain, from the flags and from the state that the target has recorded. */

import { type Selection, selectsAccount, selectsDatabase } from '../sql/index.ts';
import { listAccounts } from './accounts.ts';
import { CHANNEL, createChannel, removeChannel, restartChannel, startChannel } from './channel.ts';
import { runChecks, undoSchemaDryRun } from './checks.ts';
import { compareServers } from './compare.ts';
import type { Connection } from './connection.ts';
import { copySnapshot } from './copy.ts';
import { cutOver } from './cutover.ts';
import { MigrationError } from './errors.ts';
import { findManagedService } from './managed-services.ts';
import { type Migration, MigrationConnections, updateState } from './migration.ts';
import type { Login, MigrateFlags, MigrationHost, Progress, SourceUrl } from './options.ts';
import { copyRootPassword } from './root-password.ts';
import { listDatabases } from './schema.ts';
import { pauseRowExpiry, warnAboutShoalObjects } from './shoal-source.ts';
import { dropState, loadState, type MigrationState } from './state.ts';
import { adoptReplicatedObjects } from './target-schema.ts';

function selectionFromArguments(url: SourceUrl | undefined, flags: MigrateFlags): Selection {
  const databases = new Set([...(url?.database === undefined ? [] : [url.database]), ...(flags.databases ?? [])]);
  return { databases: [...databases].sort(), excluded: flags.exclude ?? [], hasAccounts: flags.accounts };
}

/** The provider's accounts would let it log in to the target. A database that the user names is migrated. */
async function withoutServiceObjects(source: Connection, selection: Selection, progress: Progress): Promise<Selection> {
  const service = await findManagedService(source);
  const isAdded = (name: string): boolean =>
    name.includes('@')
      ? selectsAccount(selection, name)
      : selection.databases.length === 0 && selectsDatabase(selection, name);
  const added = service?.objects.filter(isAdded) ?? [];
  if (added.length > 0) progress.warn(`not copied, because they belong to ${service?.name}: ${added.join(', ')}`);
  return { ...selection, excluded: [...selection.excluded, ...added] };
}

async function identifyServer(server: Connection): Promise<{ id: string; isMariaDb: boolean; isShoal: boolean }> {
  const { server_uuid, server_id = '', version = '' } = await server.variables('server_uuid', 'server_id', 'version');
  return { id: server_uuid ?? server_id, isMariaDb: version.includes('MariaDB'), isShoal: await server.isShoal() };
}

async function newMigrationState(
  target: Connection,
  known: Pick<MigrationState, 'source' | 'sourceId'>,
  selection: Selection,
): Promise<MigrationState> {
  return {
    ...known,
    phase: 'checking',
    selection,
    ownDatabases: (await listDatabases(target)).map(({ name }) => name),
    ownAccounts: await listAccounts(target),
    databases: [],
    accounts: [],
    allowedLocalFiles: (await target.variables('local_infile'))['local_infile'] === 'ON',
  };
}

/** Connects to the source, and continues the recorded migration or begins a new one. */
async function openMigration(
  { env, progress, withPassword }: MigrationHost,
  { servers, target }: Pick<Migration, 'servers' | 'target'>,
  url: SourceUrl | undefined,
  flags: MigrateFlags,
): Promise<Migration> {
  const saved = await loadState(target);
  const isBegun = saved !== undefined && saved.phase !== 'checking';
  const login: Login | undefined = url?.login ?? saved?.source;
  if (!isBegun && (flags.cutover || flags.resync)) throw new MigrationError('the target has no migration in progress');
  if (login === undefined) throw new MigrationError('name the source, as in shoal migrate mysql://USER@HOST:3306');
  const sourceLogin = withPassword(login);
  const source = await servers.openSource(sourceLogin);
  const { id, ...kind } = await identifyServer(source);
  if (id === (await identifyServer(target)).id)
    throw new MigrationError('the source and the target are the same server');
  const { password: _, ...address } = login;
  const parts = { env, servers, sourceLogin, source, target, ...kind, threads: flags.threads, progress };
  if (isBegun && saved.sourceId !== id) {
    const remedy = 'finish it with --cutover or end it with --abandon';
    throw new MigrationError(
      `the target is migrating from another server, ${saved.source.host}:${saved.source.port}; ${remedy}`,
    );
  }
  if (isBegun) return { ...parts, state: { ...saved, source: address } };
  if (saved !== undefined) await undoSchemaDryRun({ ...parts, state: saved });
  const selection = await withoutServiceObjects(source, selectionFromArguments(url, flags), progress);
  return { ...parts, state: await newMigrationState(target, { source: address, sourceId: id }, selection) };
}

/** A migration that has begun keeps its selection. Exclusions can be added whenever the data is about to be copied. */
function addExclusions(migration: Migration, given: Selection, willCopy: boolean): void {
  const { state, progress } = migration;
  const { databases, excluded, hasAccounts } = state.selection;
  if (
    (given.databases.length > 0 && given.databases.join() !== databases.join()) ||
    (hasAccounts && !given.hasAccounts)
  ) {
    throw new MigrationError('--databases and --no-accounts cannot change during a migration; omit them to resume');
  }
  const added = given.excluded.filter((name) => !excluded.includes(name));
  if (added.length === 0) return;
  if (!willCopy) throw new MigrationError('the copy is complete; add --resync to exclude more');
  progress.warn(`whatever the target already has of ${added.join(', ')} stays there, and is no longer updated`);
  migration.state = {
    ...state,
    selection: { ...state.selection, excluded: [...excluded, ...added] },
    databases: state.databases.filter((name) => !added.includes(name)),
    accounts: state.accounts.filter((name) => !added.includes(name)),
  };
}

async function copyAndReplicate(migration: Migration, isResync: boolean): Promise<void> {
  const { servers, target, progress } = migration;
  if (migration.state.phase === 'stopped' && !isResync)
    throw new MigrationError('the cutover has begun; finish it with --cutover');
  if (migration.state.phase === 'replicating' && !isResync) {
    await updateState(migration, {});
    await restartChannel(migration);
  } else {
    if (['replicating', 'stopped'].includes(migration.state.phase)) await adoptReplicatedObjects(migration);
    await updateState(migration, { phase: 'copying', verified: undefined });
    await removeChannel(target);
    if (migration.isShoal) await pauseRowExpiry(target);
    await progress.during(
      () => 'Waiting for the statements of an earlier command to end',
      () => servers.waitForEarlierWorkers(target),
    );
    await createChannel(migration, await copySnapshot(migration));
    await updateState(migration, { phase: 'replicating' });
    await startChannel(target);
  }
  progress.line(`Replicating on the channel '${CHANNEL}'`);
  await compareServers(migration);
  progress.line(
    'Shoal keeps following the source. To switch over, stop all writes to the source and run shoal migrate --cutover',
  );
}

async function abandonMigration(target: Connection, progress: Progress): Promise<void> {
  const state = await loadState(target);
  if (state === undefined) throw new MigrationError('the target has no migration in progress');
  await removeChannel(target);
  if (!state.allowedLocalFiles) await target.run('SET GLOBAL local_infile = OFF');
  await dropState(target);
  progress.line(
    `Abandoned the migration. Its accounts and these databases stay on the target: ${state.databases.join(', ')}`,
  );
}

async function runMigrationSteps(
  host: MigrationHost,
  servers: MigrationConnections,
  url: SourceUrl | undefined,
  flags: MigrateFlags,
): Promise<void> {
  const { progress } = host;
  if (flags.allowSourceWrites && !flags.cutover) throw new MigrationError('--allow-source-writes needs --cutover');
  if (flags.compareAll && !flags.cutover) throw new MigrationError('--compare-all needs --cutover');
  const target = await servers.openTarget();
  if (flags.abandon) return abandonMigration(target, progress);
  const migration = await openMigration(host, { servers, target }, url, flags);
  const { phase } = migration.state;
  if (phase === 'checking') {
    if (migration.isShoal) await warnAboutShoalObjects(migration);
    await runChecks(migration);
    if (flags.check) await undoSchemaDryRun(migration);
    progress.line('The checks found no problem');
    if (flags.check) return;
  } else if (flags.check) {
    throw new MigrationError('the migration has already begun; run the command without --check to resume it');
  }
  addExclusions(migration, selectionFromArguments(url, flags), phase === 'copying' || flags.resync === true);
  if (flags.cutover) await cutOver(migration, flags);
  else await copyAndReplicate(migration, flags.resync === true);
  await copyRootPassword(migration);
}

/** Without `url`, the recorded migration continues. Rejects with MigrationError. */
export async function migrate(host: MigrationHost, url: SourceUrl | undefined, flags: MigrateFlags): Promise<void> {
  const servers = new MigrationConnections(host, flags);
  await runMigrationSteps(host, servers, url, flags).finally(() => servers.end());
}
