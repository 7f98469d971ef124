/** Creates and drops the source's objects on the target. The target itself decides what it supports. */

import { createHash } from 'node:crypto';
import { withCleanup } from '../base/index.ts';
import { quoteIdentifier } from '../parser/index.ts';
import { selectsDatabase, selectsObject } from '../sql/index.ts';
import { type Account, createAccounts, dropAccounts, grantPrivileges, listAccounts } from './accounts.ts';
import { type Connection, SESSION_SETTINGS, type Warning } from './connection.ts';
import { ERRNO, ignoreErrnos, MigrationError, ServerError } from './errors.ts';
import { columnsWithoutDefault, exactDefinition } from './exact-definition.ts';
import { type Migration, updateState } from './migration.ts';
import {
  listDatabases,
  listObjects,
  type MigrationProblem,
  type ObjectName,
  problemWith,
  type Schema,
  type StoredProgramOrView,
  showCreateTable,
  type Table,
} from './schema.ts';
import { replaceInBytes, sqlName } from './sql-text.ts';
import { loadTableFingerprints, saveFingerprint } from './state.ts';

const ENABLED_EVENT = /^(.*? ON COMPLETION (?:NOT )?PRESERVE )(?:ENABLE|DISABLE ON REPLICA)\b/s;
/** MySQL's warnings about deprecated syntax, which say nothing about the copy. */
const DEPRECATION_WARNING_CODES = [1287, 1681, 3719, 3720, 3778, 4095];

/** Without strict mode, these are warnings that a default is lost, or that a key, a type or a comment is changed. */
const LOSS_WARNING_CODES = [1071, 1101, 1246, 1628, 1629, 1688];

function isLoss({ errno, message }: Warning): boolean {
  return LOSS_WARNING_CODES.includes(errno) && !message.startsWith('MySQL replicas cannot follow');
}

/** Shoal refuses DATA DIRECTORY, INDEX DIRECTORY and TABLESPACE only if it honors the rest of a definition. */
const LOCATION_ERRNOS = [1031, 3121, 3510];

/** Where the source keeps a table means nothing on the target, which ignores it with a warning, as a replica does. */
async function runWithoutLocations(target: Connection, statement: Buffer): Promise<readonly Warning[]> {
  const result = await ignoreErrnos(target.run(statement), ...LOCATION_ERRNOS);
  if (result !== undefined) return result.warnings;
  await target.run('SET pseudo_replica_mode = ON');
  return (await withCleanup(target.run(statement), () => target.run('SET pseudo_replica_mode = OFF'))).warnings;
}

/** Runs CREATE, and returns the target's warnings or its error. An event stays disabled until the cutover. */
export async function createObject(
  target: Connection,
  object: Table | StoredProgramOrView,
): Promise<readonly Warning[] | ServerError> {
  const { kind, database, definition } = object;
  const statement = kind === 'EVENT' ? replaceInBytes(definition, ENABLED_EVENT, '$1DISABLE ON SLAVE') : definition;
  try {
    await target.run(`USE ${quoteIdentifier(database)}`);
    if ('settings' in object) await target.run(`SET ${object.settings}`);
    const warnings = await runWithoutLocations(target, statement);
    const loss = kind === 'TABLE' ? warnings.find(isLoss) : undefined;
    if (loss !== undefined) {
      await dropObjects(target, [object]);
      return new ServerError('the target', loss.errno, loss.message);
    }
    const drops = kind === 'TABLE' ? columnsWithoutDefault(definition).map((name) => `ALTER ${name} DROP DEFAULT`) : [];
    if (drops.length > 0) await target.run(`ALTER TABLE ${sqlName(object)} ${drops.join(', ')}`);
    return warnings;
  } catch (error) {
    if (error instanceof ServerError) return error;
    throw error;
  } finally {
    if ('settings' in object) await target.run(`SET ${SESSION_SETTINGS}`);
  }
}

/** Creates an object and reports the warnings. Returns the target's error if it refuses. */
async function createAndReportWarnings(
  { target, progress }: Migration,
  object: Table | StoredProgramOrView,
): Promise<ServerError | undefined> {
  const outcome = await createObject(target, object);
  if (outcome instanceof ServerError) return outcome;
  for (const { errno, message } of outcome) {
    if (!DEPRECATION_WARNING_CODES.includes(errno)) progress.warn(problemWith(object, message).text);
  }
  return undefined;
}

function creationFailureProblem(object: ObjectName, { reason, errno }: ServerError): MigrationProblem {
  return problemWith(object, `${reason} (error ${errno})`);
}

export async function dropObjects(target: Connection, objects: readonly ObjectName[]): Promise<void> {
  for (const object of objects.toReversed()) await target.run(`DROP ${object.kind} IF EXISTS ${sqlName(object)}`);
}

/** Lists the migration's objects on the target. An excluded object may be the user's replacement for it. */
async function copiedObjects(
  { target, state }: Migration,
  databases = state.databases,
): Promise<readonly ObjectName[]> {
  return (await listObjects(target, databases)).filter((object) => selectsObject(state.selection, object));
}

/** Drops the migration's accounts, views and stored programs. No trigger may exist while rows are copied. */
export async function dropStoredPrograms(migration: Migration): Promise<void> {
  const objects = await copiedObjects(migration);
  await dropObjects(
    migration.target,
    objects.filter(({ kind }) => kind !== 'TABLE'),
  );
  await dropAccounts(migration);
}

/** Removes what the migration created in the databases, and the databases unless the target had them before. */
export async function dropDatabases(migration: Migration, names: readonly string[]): Promise<void> {
  const { target, state } = migration;
  for (const name of names) {
    if (state.ownDatabases.includes(name)) await dropObjects(target, await copiedObjects(migration, [name]));
    else await target.run(`DROP DATABASE IF EXISTS ${quoteIdentifier(name)}`);
  }
}

/**
 * Adds the databases that replication has created to those of the migration, so that a new copy can replace them. What
 * only the target has may be the user's own, and is never dropped.
 */
export async function adoptReplicatedObjects(migration: Migration): Promise<void> {
  const { source, target, progress } = migration;
  const { selection, databases, ownDatabases, accounts, ownAccounts } = migration.state;
  const namesOn = async (server: Connection): Promise<string[]> =>
    (await listDatabases(server)).map(({ name }) => name);
  const added = (await namesOn(target)).filter(
    (name) => selectsDatabase(selection, name) && !ownDatabases.includes(name) && !databases.includes(name),
  );
  const theirs = await namesOn(source);
  const stray = added.find((name) => !theirs.includes(name));
  if (stray !== undefined) {
    throw new MigrationError(
      `only the target has the database ${stray}; drop it there, or keep it with --exclude '${stray}'`,
    );
  }
  const known = [...accounts, ...ownAccounts, ...(await listAccounts(source))];
  for (const name of await listAccounts(target)) {
    if (!known.includes(name))
      progress.warn(`only the target has the account ${name}; drop it if the source has dropped it`);
  }
  await updateState(migration, { databases: [...databases, ...added] });
}

async function createDatabases(migration: Migration, { databases }: Schema): Promise<readonly MigrationProblem[]> {
  const { target, state } = migration;
  const names = databases.map(({ name }) => name);
  const [own] = await listObjects(
    target,
    names.filter((name) => !state.databases.includes(name)),
  );
  if (own !== undefined) {
    throw new MigrationError(
      `the target has its own database ${own.database}; drop it, or add --exclude '${own.database}'`,
    );
  }
  await dropDatabases(
    migration,
    state.databases.filter((name) => !names.includes(name)),
  );
  await updateState(migration, { databases: names });
  const problems: MigrationProblem[] = [];
  for (const { name, collation } of databases) {
    try {
      await target.run(`CREATE DATABASE IF NOT EXISTS ${quoteIdentifier(name)} COLLATE ${collation}`);
      if (state.phase !== 'checking') await target.run(`ALTER DATABASE ${quoteIdentifier(name)} COLLATE ${collation}`);
    } catch (error) {
      if (!(error instanceof ServerError)) throw error;
      problems.push({ excludable: name, text: `database ${name}: ${error.reason} (error ${error.errno})` });
    }
  }
  return problems;
}

async function fingerprintOf(target: Connection, table: Table): Promise<string> {
  const { definition } = await showCreateTable(target, table);
  // The copied rows may decide the format of a vector column.
  const stable = replaceInBytes(definition, / \/\*T!\[vector_format].*?\*\//g, '');
  return createHash('sha256').update(table.definition).update(stable).digest('hex');
}

/** Gives the target the databases and tables of the schema. A table that is unchanged on both sides keeps its rows. */
export async function createTables(migration: Migration, schema: Schema): Promise<readonly MigrationProblem[]> {
  const { target } = migration;
  const problems = [...(await createDatabases(migration, schema))];
  const fingerprints = await loadTableFingerprints(target);
  const missing = new Map<string, Table>();
  for (const table of schema.tables) {
    const definition = await exactDefinition(migration, table);
    if (Buffer.isBuffer(definition)) missing.set(sqlName(table), { ...table, definition });
    else problems.push(definition);
  }
  for (const found of await copiedObjects(migration)) {
    const key = sqlName(found);
    const table = missing.get(key);
    if (table !== undefined && fingerprints.get(key) === (await fingerprintOf(target, table))) missing.delete(key);
    else await dropObjects(target, [found]);
  }
  for (const table of missing.values()) {
    const error = await createAndReportWarnings(migration, table);
    if (error === undefined) await saveFingerprint(target, table, await fingerprintOf(target, table));
    else problems.push(creationFailureProblem(table, error));
  }
  return problems;
}

/** Raises the AUTO_INCREMENT counters to the source's, so that the ids of deleted rows are not used again. */
export async function raiseAutoIncrementCounters(target: Connection, tables: readonly Table[]): Promise<void> {
  for (const table of tables) {
    if (table.nextId === undefined || table.nextId <= ((await showCreateTable(target, table)).nextId ?? 0n)) continue;
    await target.run(`ALTER TABLE ${sqlName(table)} AUTO_INCREMENT = ${table.nextId}`);
  }
}

/** Creates programs in order. A view that names a missing table is tried again for as long as other views succeed. */
async function createInDependencyOrder(
  migration: Migration,
  programs: readonly StoredProgramOrView[],
): Promise<readonly MigrationProblem[]> {
  const problems: MigrationProblem[] = [];
  for (let pending = programs; ;) {
    const waiting = new Map<StoredProgramOrView, ServerError>();
    for (const program of pending) {
      const error = await createAndReportWarnings(migration, program);
      if (error === undefined) continue;
      if (program.kind === 'VIEW' && error.errno === ERRNO.noSuchTable) waiting.set(program, error);
      else problems.push(creationFailureProblem(program, error));
    }
    if (waiting.size === pending.length)
      return [...problems, ...[...waiting].map(([view, error]) => creationFailureProblem(view, error))];
    pending = [...waiting.keys()];
  }
}

/** Creates accounts, views and stored programs. Events stay disabled, because their changes arrive by replication. */
export async function createStoredPrograms(
  migration: Migration,
  schema: Schema,
  accounts: readonly Account[],
): Promise<readonly MigrationProblem[]> {
  const refusedAccounts = await createAccounts(migration, accounts);
  const created = accounts.filter(({ name }) => !refusedAccounts.some(({ excludable }) => excludable === name));
  const refusedPrograms = await createInDependencyOrder(migration, schema.programs);
  return [...refusedPrograms, ...refusedAccounts, ...(await grantPrivileges(migration, created))];
}
