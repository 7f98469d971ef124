/**
 * Prepares the source to follow the target after the cutover. The way back has the migration's selection: the target
 * leaves other statements out of the binlog that it sends, and the source's own table rules leave out other rows.
 */

import { quoteString } from '../parser/index.ts';
import { parseReplicaSelections, type Selection } from '../sql/index.ts';
import type { Connection } from './connection.ts';
import type { Migration } from './migration.ts';
import type { Login } from './options.ts';
import { effectiveSelection, isPartial, replicationFilter, tableFilterRules, unionOf } from './selection.ts';

/** Records on the target what the source may receive, including what earlier migrations have moved from there. */
async function registerFailbackFilter({ target, state }: Migration): Promise<Selection> {
  const selections = new Map(parseReplicaSelections((await target.value('SELECT @@binlog_replica_selections')) ?? ''));
  const [earlier, own] = [selections.get(state.sourceId), effectiveSelection(state)];
  const selection = earlier === undefined ? own : unionOf(earlier, own);
  const text = JSON.stringify(Object.fromEntries(selections.set(state.sourceId, selection)));
  await target.run(`SET GLOBAL binlog_replica_selections = ${quoteString(text)}`);
  return selection;
}

/** Returns the statements that stop the migrated events on the source, and no others. */
async function stopEvents(
  { source, isMariaDb, state }: Migration,
  alterEvents: readonly string[],
): Promise<readonly string[]> {
  if (!isPartial(state.selection)) return [`SET ${isMariaDb ? 'GLOBAL' : 'PERSIST'} event_scheduler = OFF;`];
  if (alterEvents.length === 0) return [];
  const changes = [
    'SET sql_log_bin = 0;',
    ...alterEvents.map((alter) => `${alter} DISABLE ON SLAVE;`),
    'SET sql_log_bin = 1;',
  ];
  const isReadOnly = (await source.variables('super_read_only'))['super_read_only'] === 'ON';
  return isReadOnly ? ['SET GLOBAL super_read_only = OFF;', ...changes, 'SET GLOBAL super_read_only = ON;'] : changes;
}

/** Returns the statements that raise the source's gtid_mode to ON, one step at a time. */
function gtidModeSteps(mode: string | undefined): readonly string[] {
  const modes = ['OFF', 'OFF_PERMISSIVE', 'ON_PERMISSIVE', 'ON'];
  const steps = modes.slice(modes.indexOf(mode ?? 'OFF') + 1).map((next) => `SET PERSIST gtid_mode = ${next};`);
  return steps.length === 0 ? [] : ['SET PERSIST enforce_gtid_consistency = ON;', ...steps];
}

/** Returns whether the source must use TLS to reach the target, because the target or this command's login requires it. */
async function needsTls(target: Connection, { sslMode = 'PREFERRED' }: Login): Promise<boolean> {
  if (sslMode !== 'DISABLED' && sslMode !== 'PREFERRED') return true;
  return (await target.variables('require_secure_transport'))['require_secure_transport'] === 'ON';
}

async function mySqlFailback(
  { source, target }: Migration,
  login: Login,
  selection: Selection,
): Promise<readonly string[]> {
  const { host, port, user } = login;
  const security = (await needsTls(target, login)) ? 'SOURCE_SSL = 1' : 'GET_SOURCE_PUBLIC_KEY = 1';
  const { gtid_mode: mode } = await source.variables('gtid_mode');
  const executed = (await source.value('SELECT @@GLOBAL.gtid_executed')) ?? '';
  // What the target has logged of its own before the cutover is not for the source.
  const own = await target.value(`SELECT GTID_SUBTRACT(@@GLOBAL.gtid_executed, ${quoteString(executed)})`);
  return [
    ...gtidModeSteps(mode),
    ...(own ? [`SET GLOBAL gtid_purged = '+${own.replaceAll('\n', '')}';`] : []),
    `CHANGE REPLICATION SOURCE TO SOURCE_HOST = ${quoteString(host)}, SOURCE_PORT = ${port}, SOURCE_USER = ${quoteString(user)},`,
    `  SOURCE_PASSWORD = '', SOURCE_AUTO_POSITION = 1, ${security} FOR CHANNEL 'shoal';`,
    `CHANGE REPLICATION FILTER ${replicationFilter(selection)} FOR CHANNEL 'shoal';`,
    "START REPLICA FOR CHANNEL 'shoal';",
  ];
}

/** MariaDB reads a binlog of its own, which begins when it is turned on. */
async function mariaDbFailback(
  { target, progress }: Migration,
  login: Login,
  selection: Selection,
): Promise<readonly string[]> {
  const { host, port, user } = login;
  const security = (await needsTls(target, login)) ? ' MASTER_SSL = 1,' : '';
  if ((await target.variables('binlog_mariadb'))['binlog_mariadb'] === 'ON') {
    progress.warn('binlog_mariadb was already ON; if the target has logged changes in it, set it OFF and ON again now');
  }
  await target.run('SET GLOBAL binlog_mariadb = ON');
  return [
    ...Object.entries(tableFilterRules(selection)).map(
      ([rule, values]) => `SET GLOBAL replicate_${rule} = ${quoteString(values.join())};`,
    ),
    `CHANGE MASTER TO MASTER_HOST = ${quoteString(host)}, MASTER_PORT = ${port}, MASTER_USER = ${quoteString(user)},`,
    `  MASTER_PASSWORD = '',${security} MASTER_USE_GTID = no, MASTER_LOG_FILE = 'mariadb.000001', MASTER_LOG_POS = 4;`,
    'START SLAVE;',
  ];
}

/** Returns the statements for the source. `alterEvents` has the start of an ALTER EVENT for each running migrated event. */
export async function prepareFailback(
  migration: Migration,
  login: Login,
  alterEvents: readonly string[],
): Promise<readonly string[]> {
  const { isMariaDb, progress } = migration;
  const selection = await registerFailbackFilter(migration);
  if (isPartial(selection)) {
    const options = Object.entries(tableFilterRules(selection)).flatMap(([rule, values]) =>
      values.map((value) => `  replicate_${rule} = ${isMariaDb ? '' : 'shoal:'}${value}`),
    );
    progress.warn(
      `the source forgets the filter of the way back when it restarts; add this to its option file:\n${options.join('\n')}`,
    );
  }
  return [
    'SET NAMES utf8mb4;',
    ...(await stopEvents(migration, alterEvents)),
    ...(await (isMariaDb ? mariaDbFailback : mySqlFailback)(migration, login, selection)),
  ];
}
