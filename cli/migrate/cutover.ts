/** Ends a migration: the target takes over, and the user gets the statements that make the source follow it. */

import { setTimeout as delay } from 'node:timers/promises';
import { quoteString } from '../../parser/index.ts';
import { counted } from '../progress.ts';
import type { LoginFlags } from '../shell/login-flags.ts';
import { removeChannel, restartChannel, waitForPosition } from './channel.ts';
import { compareServers } from './compare.ts';
import { MigrationError } from './errors.ts';
import { type Migration, updateState } from './migration.ts';
import { readSchema } from './schema.ts';
import { isPartial, selectsObject } from './selection.ts';
import { describePosition, type Position, readPosition } from './snapshot.ts';
import { quoteQualified } from './sql-text.ts';
import { dropState } from './state.ts';
import { raiseCounters } from './target-schema.ts';

/** A source that is not read-only must write nothing for this long. */
const QUIET_MS = 3000;

/** Throws if the source has committed anything since `before`. */
async function requireNoWrites(migration: Migration, before: Position): Promise<void> {
  const now = await readPosition(migration.source);
  if (now.gtids === undefined ? describePosition(now) === describePosition(before) : now.gtids === before.gtids) return;
  const variable = migration.isMariaDb ? 'read_only' : 'super_read_only';
  const lines = [
    `the source is still being written: its binlog has moved from ${describePosition(before)} to ${describePosition(now)}`,
    `Replication continues. Stop the applications, run SET GLOBAL ${variable} = ON on the source, and try again.`,
  ];
  if (isPartial(migration.state.selection))
    lines.push('If only other databases are written, add --allow-source-writes.');
  throw new MigrationError(lines.join('\n'));
}

async function finishReplication(migration: Migration, allowsWrites: boolean): Promise<void> {
  const { source, progress } = migration;
  await restartChannel(migration);
  const position = await readPosition(source);
  if (!allowsWrites && (await source.variables('super_read_only'))['super_read_only'] !== 'ON') {
    await delay(QUIET_MS);
    await requireNoWrites(migration, position);
    progress.warn('the source still accepts writes; whatever it commits after the cutover will not reach Shoal');
  }
  await compareServers(migration);
  await waitForPosition(migration, await readPosition(source));
  if (!allowsWrites) await requireNoWrites(migration, position);
  await updateState(migration, { phase: 'stopped' });
}

/** Enables the events that are enabled on the source. Returns their number. */
async function enableEvents({ source, target, state }: Migration): Promise<number> {
  const rows = await source.rows(
    "SELECT EVENT_SCHEMA, EVENT_NAME, DEFINER FROM information_schema.EVENTS WHERE STATUS = 'ENABLED'",
  );
  const events = rows.map(([database = '', name = '', definer = '']) => ({ database, name, definer }));
  const migrated = events.filter((event) => selectsObject(state.selection, event));
  for (const event of migrated) {
    const at = event.definer.lastIndexOf('@');
    // Without the clause, the current account would become the definer.
    const definer = `${quoteString(event.definer.slice(0, at))}@${quoteString(event.definer.slice(at + 1))}`;
    await target.run(`ALTER DEFINER = ${definer} EVENT ${quoteQualified(event)} ENABLE`);
  }
  return migrated.length;
}

/** Returns the statements that raise the source's gtid_mode to ON, one step at a time. */
function gtidModeSteps(mode: string | undefined): readonly string[] {
  const modes = ['OFF', 'OFF_PERMISSIVE', 'ON_PERMISSIVE', 'ON'];
  const steps = modes.slice(modes.indexOf(mode ?? 'OFF') + 1).map((next) => `SET PERSIST gtid_mode = ${next};`);
  return steps.length === 0 ? [] : ['SET PERSIST enforce_gtid_consistency = ON;', ...steps];
}

async function mySqlWayBack(
  { source, target }: Migration,
  { host, port, user }: LoginFlags,
): Promise<readonly string[]> {
  const { gtid_mode: mode } = await source.variables('gtid_mode');
  const executed = (await source.value('SELECT @@GLOBAL.gtid_executed')) ?? '';
  // What the target has logged of its own before the cutover is not for the source.
  const own = await target.value(`SELECT GTID_SUBTRACT(@@GLOBAL.gtid_executed, ${quoteString(executed)})`);
  return [
    'SET PERSIST event_scheduler = OFF;',
    ...gtidModeSteps(mode),
    ...(own ? [`SET GLOBAL gtid_purged = '+${own.replaceAll('\n', '')}';`] : []),
    `CHANGE REPLICATION SOURCE TO SOURCE_HOST = ${quoteString(host)}, SOURCE_PORT = ${port}, SOURCE_USER = ${quoteString(user)},`,
    "  SOURCE_PASSWORD = '', SOURCE_AUTO_POSITION = 1, GET_SOURCE_PUBLIC_KEY = 1 FOR CHANNEL 'shoal';",
    "START REPLICA FOR CHANNEL 'shoal';",
  ];
}

/** MariaDB reads a binlog of its own, which begins when it is turned on. */
async function mariaDbWayBack(
  { target, progress }: Migration,
  { host, port, user }: LoginFlags,
): Promise<readonly string[]> {
  if ((await target.variables('binlog_mariadb'))['binlog_mariadb'] === 'ON') {
    progress.warn('binlog_mariadb was already ON; if the target has logged changes in it, set it OFF and ON again now');
  }
  await target.run('SET GLOBAL binlog_mariadb = ON');
  return [
    'SET GLOBAL event_scheduler = OFF;',
    `CHANGE MASTER TO MASTER_HOST = ${quoteString(host)}, MASTER_PORT = ${port}, MASTER_USER = ${quoteString(user)},`,
    "  MASTER_PASSWORD = '', MASTER_USE_GTID = no, MASTER_LOG_FILE = 'mariadb.000001', MASTER_LOG_POS = 4;",
    'START SLAVE;',
  ];
}

export async function cutOver(migration: Migration, targetLogin: LoginFlags, allowsWrites: boolean): Promise<void> {
  const { source, target, progress, state } = migration;
  if (state.phase === 'checking' || state.phase === 'copying') {
    throw new MigrationError('the copy is not complete; run shoal migrate without --cutover first');
  }
  if (state.phase === 'replicating') await finishReplication(migration, allowsWrites);
  await removeChannel(target);
  await raiseCounters(target, (await readSchema(source, state.selection)).tables);
  const statements = await (migration.isMariaDb ? mariaDbWayBack : mySqlWayBack)(migration, targetLogin);
  const events = await enableEvents(migration);
  progress.line(`Stopped replication and enabled ${counted(events, 'event')}. Applications can now write to Shoal.`);
  progress.line(
    "For a way back, run these statements on the source. Fill in Shoal's password, and its address as the source sees it.",
  );
  progress.line(`\n${statements.join('\n')}\n`);
  await dropState(target);
}
