/** The checks before anything is copied. They collect all problems, so that the user can solve them at once. */

import { formatCount } from '../base/index.ts';
import { quoteAccount, quoteIdentifier, quoteString } from '../parser/index.ts';
import { isSystemDatabase, selectsDatabase, selectsObject } from '../sql/index.ts';
import { globalPrivileges, parseRevoke, readAccount, readAccounts } from './accounts.ts';
import type { Connection } from './connection.ts';
import { ERRNO, ignoreErrnos, MigrationError } from './errors.ts';
import { grantedDatabase, hasLiteralGrants, widensGrants } from './literal-grants.ts';
import { binlogRetention, isServiceDatabase } from './managed-services.ts';
import type { Migration } from './migration.ts';
import { listDatabases, listObjects, type MigrationProblem, problemWith, type Schema } from './schema.ts';
import { cascadeTargets, foreignKeySwitchers, logsReplicatedChanges, readBinlogFilter } from './source-binlog.ts';
import { readSourceSchema } from './source-schema.ts';
import { plainName } from './sql-text.ts';
import { createState, dropState } from './state.ts';
import { createStoredPrograms, createTables, dropDatabases, dropStoredPrograms } from './target-schema.ts';
import { compareSystemZones, zoneDependentColumns } from './time-zones.ts';

/** Without these privileges, the source would hide some objects without an error. */
const SCHEMA_READ_PRIVILEGES = ['SELECT', 'SHOW VIEW', 'TRIGGER', 'EVENT'];
const SOURCE_PRIVILEGES = [...SCHEMA_READ_PRIVILEGES, 'LOCK TABLES', 'REPLICATION SLAVE', 'REPLICATION CLIENT'];
const MARIADB_PRIVILEGE_ALIASES: Readonly<Record<string, string>> = { 'BINLOG MONITOR': 'REPLICATION CLIENT' };
/** Settings that change what the statements of an application do. */
const COMPARED_SETTINGS = ['sql_mode', 'time_zone', 'transaction_isolation', 'lower_case_table_names'];
/** A source that keeps its binlog for less time may purge the snapshot's position during a long copy. */
const MIN_RETENTION_SECONDS = 24 * 3600;

interface MissingGrant {
  readonly level: string;
  readonly privileges: readonly string[];
}

export function throwIfProblems(problems: readonly MigrationProblem[], outcome: string): void {
  if (problems.length === 0) return;
  const names = new Set(problems.flatMap(({ excludable }) => excludable ?? []));
  const lines = [
    `found ${formatCount(problems.length, 'problem')}; ${outcome}`,
    ...problems.map(({ text }) => `  - ${text}`),
  ];
  if (names.size > 0) lines.push(`Change these on the source, or leave them out with --exclude '${[...names].join()}'`);
  throw new MigrationError(lines.join('\n'));
}

async function ownGrants(server: Connection): Promise<readonly string[]> {
  return (await server.rows('SHOW GRANTS')).map(([grant = '']) => grant);
}

async function missingPrivileges(server: Connection, required: readonly string[]): Promise<readonly string[]> {
  const names = globalPrivileges(await ownGrants(server)).map((name) => MARIADB_PRIVILEGE_ALIASES[name] ?? name);
  return names.includes('ALL PRIVILEGES') ? [] : required.filter((name) => !names.includes(name));
}

/** Returns what the source's account must be granted, by level. A partial revoke matters only on a database that is read. */
async function missingSourceGrants({ source, state: { selection } }: Migration): Promise<readonly MissingGrant[]> {
  const revokes = (await ownGrants(source)).flatMap((grant) => parseRevoke(grant) ?? []);
  const neededOn = (database: string): readonly string[] => {
    // A service may also restrict a database of its own that does not exist.
    if (isServiceDatabase(database) && !selection.databases.includes(database)) return [];
    if (selectsDatabase(selection, database)) return SOURCE_PRIVILEGES;
    return database === 'mysql' && selection.hasAccounts ? ['SELECT'] : [];
  };
  return [
    { level: '*.*', privileges: await missingPrivileges(source, SOURCE_PRIVILEGES) },
    ...revokes.map(({ database, privileges }) => ({
      level: `${quoteIdentifier(database)}.*`,
      privileges: neededOn(database).filter((name) => privileges.includes(name)),
    })),
  ].filter(({ privileges }) => privileges.length > 0);
}

/** Warns about the changes that replication will miss. The comparisons find them. */
async function warnAboutUnloggedChanges({ source, progress, state }: Migration): Promise<void> {
  if (!(await logsReplicatedChanges(source))) {
    progress.warn(
      'the source has log_replica_updates = OFF; if it is a replica, its binlog lacks the replicated changes',
    );
  }
  const filter = await readBinlogFilter(source);
  if (filter !== undefined) {
    progress.warn(`the source filters its binlog with ${filter.text}, so the cutover will compare all rows again`);
    for (const { name } of await listDatabases(source)) {
      if (!selectsDatabase(state.selection, name) || filter.logs(name)) continue;
      const remedy = 'restart the source without the filter, or stop all writes to that database before the copy';
      progress.warn(
        `the source's binlog leaves out the database ${name}, so its changes are not replicated; ${remedy}`,
      );
    }
  }
  const switchers = (await foreignKeySwitchers(source)).map(plainName);
  if (switchers.length > 0 && (await cascadeTargets(source)).size > 0) {
    progress.warn(
      `foreign_key_checks is changed by ${switchers.join(', ')}, which the binlog cannot always show; ` +
        'the cutover will compare the tables with cascading foreign keys again',
    );
  }
}

async function checkBinlog(migration: Migration): Promise<readonly MigrationProblem[]> {
  const { source, progress } = migration;
  const settings = await source.variables('log_bin', 'binlog_format');
  if (settings['log_bin'] !== 'ON') return [{ text: 'the source has no binlog; restart it with --log-bin' }];
  const problems: MigrationProblem[] = [];
  if (settings['binlog_format'] !== 'ROW') {
    const remedy = 'set it to ROW globally, and reconnect the clients';
    problems.push({ text: `the source has binlog_format = ${settings['binlog_format']}; ${remedy}` });
  }
  // The missing privilege is reported as a problem of its own.
  await ignoreErrnos(warnAboutUnloggedChanges(migration), ERRNO.accessDenied);
  const retention = await binlogRetention(source);
  if (retention?.seconds === 0) {
    progress.warn(`the source purges its binlog as soon as it can, even during the copy; ${retention.remedy} first`);
  } else if (retention !== undefined && retention.seconds < MIN_RETENTION_SECONDS) {
    progress.warn(
      `the source keeps its binlog for ${retention.seconds} s; ${retention.remedy} if the copy takes longer`,
    );
  }
  return problems;
}

async function checkTarget({ source, target, progress, state }: Migration): Promise<readonly MigrationProblem[]> {
  const problems: MigrationProblem[] = [];
  const [theirs, ours] = [await source.variables(...COMPARED_SETTINGS), await target.variables(...COMPARED_SETTINGS)];
  for (const [name, value] of Object.entries(theirs)) {
    if (value !== ours[name]) progress.warn(`${name} is '${value}' on the source and '${ours[name]}' on the target`);
  }
  if ((await target.variables('log_bin'))['log_bin'] !== 'ON') {
    problems.push({ text: 'the target has no binlog, which replication and the way back need; start it with one' });
  }
  const missing = await missingPrivileges(target, ['CREATE', 'DROP', 'INSERT', 'CREATE USER', 'SUPER']);
  if (missing.length > 0) {
    problems.push({ text: `the account on the target lacks ${missing.join(', ')}; use one with all privileges` });
  }
  return [...problems, ...(await checkTargetDatabasesEmpty(target, state))];
}

/** The copy turns partial_revokes on if the source has it, which must not break the target's own accounts. */
async function checkGrantPatterns(migration: Migration): Promise<readonly MigrationProblem[]> {
  const { source, target, progress, state } = migration;
  if (state.selection.hasAccounts && (await hasLiteralGrants(target)) && !(await hasLiteralGrants(source)))
    progress.warn('only the target has partial_revokes on, so database grants that are patterns match nothing there');
  if (!(await widensGrants(migration))) return [];
  const problems: MigrationProblem[] = [];
  for (const name of state.ownAccounts) {
    const pattern = (await readAccount(target, name)).grants.find((grant) => /[%\\]/.test(grantedDatabase(grant)));
    if (pattern === undefined) continue;
    const remedy = 'grant each database by its plain name there, or use --no-accounts';
    problems.push({
      text: `the source has partial_revokes on, which would disable a pattern on the target: ${pattern}; ${remedy}`,
    });
  }
  return problems;
}

async function checkTargetDatabasesEmpty(
  target: Connection,
  state: Migration['state'],
): Promise<readonly MigrationProblem[]> {
  const selected = state.ownDatabases.filter((name) => selectsDatabase(state.selection, name));
  const objects = await listObjects(target, selected);
  return selected.flatMap((database) => {
    const first = objects.find((object) => object.database === database);
    if (first === undefined) return [];
    const remedy = `drop the database ${database} there, or choose other databases with --databases or --exclude`;
    return [{ text: `the target is not empty: it has the ${first.kind.toLowerCase()} ${plainName(first)}; ${remedy}` }];
  });
}

async function unknownDatabases({ source, state }: Migration): Promise<readonly MigrationProblem[]> {
  const names = (await listDatabases(source)).map(({ name }) => name);
  const unknown = state.selection.databases.filter((name) => !names.includes(name) || isSystemDatabase(name));
  return unknown.map((name) => ({ text: `the source has no user database named ${name}` }));
}

/** Finds the foreign keys between a migrated table and one that stays on the source. */
export async function checkForeignKeys({
  source,
  target,
  progress,
  state,
}: Migration): Promise<readonly MigrationProblem[]> {
  const rows =
    await source.rows(`SELECT DISTINCT CONSTRAINT_SCHEMA, TABLE_NAME, UNIQUE_CONSTRAINT_SCHEMA, REFERENCED_TABLE_NAME
    FROM information_schema.REFERENTIAL_CONSTRAINTS`);
  const problems: MigrationProblem[] = [];
  for (const [database = '', name = '', parentDatabase = '', parentName = ''] of rows) {
    const child = { kind: 'TABLE', database, name } as const;
    const parent = { database: parentDatabase, name: parentName };
    const hasChild = selectsObject(state.selection, child);
    if (hasChild === selectsObject(state.selection, parent)) continue;
    const problem = problemWith(child, `its foreign key refers to ${plainName(parent)}, which is not migrated`);
    if (!hasChild) {
      progress.warn(
        `table ${plainName(child)} is not migrated, so the target cannot enforce its foreign key to ${plainName(parent)}`,
      );
    } else if ((await listObjects(target, [parentDatabase])).some((object) => object.name === parentName)) {
      progress.warn(`${problem.text}; replication stops if the target's own table lacks a parent row`);
    } else problems.push(problem);
  }
  return problems;
}

function summarizeSchema({ databases, tables, programs }: Schema, accounts: number): string {
  const views = programs.filter(({ kind }) => kind === 'VIEW').length;
  const parts = [
    formatCount(databases.length, 'database'),
    formatCount(tables.length, 'table'),
    formatCount(views, 'view'),
  ];
  return `${parts.join(', ')}, ${formatCount(programs.length - views, 'stored program')} and ${formatCount(accounts, 'account')}`;
}

/** Leaves the target as it was before the trial. */
export async function undoSchemaDryRun(migration: Migration): Promise<void> {
  await dropStoredPrograms(migration);
  await dropDatabases(migration, migration.state.databases);
  await dropState(migration.target);
}

/** Creates every object, without rows, on the target. The objects stay there. */
async function dryRunSchemaCreation(migration: Migration): Promise<readonly MigrationProblem[]> {
  const { target, progress, state } = migration;
  const taken = (await listObjects(target, state.ownDatabases)).map(({ database }) => database);
  const schema = await readSourceSchema(migration, {
    ...state.selection,
    excluded: [...state.selection.excluded, ...taken],
  });
  const accounts = await readAccounts(migration);
  progress.line(`Checking ${summarizeSchema(schema, accounts.length)}`);
  for (const change of schema.changes) progress.warn(change);
  for (const table of schema.tables.filter(({ isTransactional }) => !isTransactional)) {
    progress.warn(`table ${plainName(table)} is not InnoDB, so its writers wait while it is copied or compared`);
  }
  for (const table of schema.tables) {
    for (const { name } of zoneDependentColumns(table)) {
      progress.warn(
        `table ${plainName(table)}: Shoal computes the virtual column ${name} in the writer's time zone, not the reader's`,
      );
    }
  }
  await createState(target, state);
  const tables = await createTables(migration, schema);
  return [...schema.unreadable, ...tables, ...(await createStoredPrograms(migration, schema, accounts))];
}

/** Throws with a list of all problems. If there is none, the trial objects stay on the target. */
export async function runChecks(migration: Migration): Promise<void> {
  const { source, progress } = migration;
  const problems = [...(await checkBinlog(migration)), ...(await unknownDatabases(migration))];
  const missing = await missingSourceGrants(migration);
  for (const { level, privileges } of missing) {
    const account = quoteAccount((await source.value('SELECT CURRENT_USER()')) ?? '', quoteString);
    problems.push({
      text: `the source's account lacks privileges; run GRANT ${privileges.join(', ')} ON ${level} TO ${account}`,
    });
  }
  problems.push(
    ...(await checkTarget(migration)),
    ...(await checkGrantPatterns(migration)),
    ...(await checkForeignKeys(migration)),
  );
  await compareSystemZones(migration);
  const mayTry =
    !missing.some(({ privileges }) => privileges.includes('SELECT')) &&
    (await missingPrivileges(migration.target, ['CREATE USER'])).length === 0;
  if (mayTry) {
    problems.push(
      ...(await progress.during(
        () => 'Creating the objects on the target',
        () => dryRunSchemaCreation(migration),
      )),
    );
    if (problems.length > 0) await undoSchemaDryRun(migration);
  }
  throwIfProblems(problems, 'nothing was copied');
}
