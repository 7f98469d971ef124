/**
 * Compares both servers by checksums while the source is being written. The channel is paused, the source opens a
 * snapshot, the channel advances to exactly that position, and the target opens a snapshot too. Replication continues
 * while the two snapshots are read.
 */

import { defined } from '../../base/index.ts';
import { counted } from '../progress.ts';
import { advanceTo, startChannel, stopChannel, waitForPosition } from './channel.ts';
import type { Connection } from './connection.ts';
import { MAX_PASSES, tooMuchDdl } from './copy.ts';
import { ERRNO, MigrationError, unlessErrno } from './errors.ts';
import type { Migration } from './migration.ts';
import { listDatabases, listObjects, type ObjectName, type Schema, type Table } from './schema.ts';
import { selectsDatabase, selectsObject } from './selection.ts';
import {
  describePosition,
  openSnapshot,
  readPosition,
  readTables,
  type Snapshot,
  startSnapshotTransaction,
} from './snapshot.ts';
import { plainName } from './sql-text.ts';
import { checksum } from './table-copy.ts';

const MAX_LISTED = 50;
/** The errors of a target that has applied DDL since its snapshot. */
const CHANGED = [ERRNO.definitionChanged, ERRNO.noSuchTable, ERRNO.unknownColumn];

interface Comparison {
  /** The tables that have been compared, with the source's row count. */
  readonly compared: Map<string, number>;
  readonly changed: Set<string>;
  readonly differences: string[];
}

/** Compares the names of all objects. The target must not be applying DDL. */
async function missingObjects({ target, state }: Migration, schema: Schema): Promise<readonly string[]> {
  const { selection, ownDatabases, databases } = state;
  const isMigrated = (name: string): boolean =>
    selectsDatabase(selection, name) && (databases.includes(name) || !ownDatabases.includes(name));
  const names = (await listDatabases(target)).map(({ name }) => name).filter(isMigrated);
  const labels = (objects: readonly ObjectName[]): ReadonlySet<string> =>
    new Set(objects.map((object) => `${object.kind.toLowerCase()} ${plainName(object)}`));
  const theirs = labels([...schema.tables, ...schema.programs]);
  // An event that has run for the last time is dropped on the source without a binlog entry.
  const ours = labels((await listObjects(target, names)).filter((object) => selectsObject(selection, object)));
  return [
    ...[...theirs].filter((label) => !ours.has(label)).map((label) => `${label} is missing on the target`),
    ...[...ours]
      .filter((label) => !theirs.has(label) && !label.startsWith('event '))
      .map((label) => `${label} exists only on the target`),
  ];
}

/** Records nothing if DDL on the target has prevented the comparison. */
async function compareTable(
  source: Connection,
  target: Connection,
  table: Table,
  comparison: Comparison,
): Promise<void> {
  const [theirs, ours] = await Promise.all([checksum(source, table), unlessErrno(checksum(target, table), ...CHANGED)]);
  if (ours === undefined) return;
  comparison.compared.set(plainName(table), theirs.rows);
  if (theirs.rows !== ours.rows || theirs.sum !== ours.sum) {
    const counts = `${counted(theirs.rows, 'row')} on the source and ${ours.rows.toLocaleString('en-US')} on the target`;
    comparison.differences.push(`table ${plainName(table)} has different checksums, with ${counts}`);
  }
}

/** Opens snapshots of both servers at the same position, and compares their lists of objects. */
async function openSnapshots(
  migration: Migration,
  comparison: Comparison,
): Promise<{ snapshot: Snapshot; readers: readonly Connection[] }> {
  const { servers, source, target, threads } = migration;
  const readers = await Promise.all(Array.from({ length: threads }, () => servers.openReader()));
  await waitForPosition(migration, await readPosition(source));
  await stopChannel(target);
  try {
    const wants = (table: Table): boolean => !comparison.compared.has(plainName(table));
    const snapshot = await openSnapshot(migration, {
      hasAccounts: false,
      wants,
      pins: () => comparison.changed.size > 0,
    });
    await advanceTo(migration, snapshot.position);
    await Promise.all(readers.map(startSnapshotTransaction));
    comparison.differences.push(...(await missingObjects(migration, snapshot.schema)));
    return { snapshot, readers };
  } finally {
    await stopChannel(target);
    await startChannel(target);
  }
}

/** Compares the tables that have not been compared yet. Returns whether none is left. */
async function comparePass(migration: Migration, comparison: Comparison): Promise<boolean> {
  const { servers, progress } = migration;
  const { compared, changed, differences } = comparison;
  const { snapshot, readers } = await openSnapshots(migration, comparison);
  if (differences.length > 0) return true;
  const { tables } = snapshot;
  progress.line(`Comparing ${counted(tables.length, 'table')} at ${describePosition(snapshot.position)}`);
  const total = compared.size + tables.length;
  const compare = (worker: number, table: Table): Promise<void> =>
    compareTable(
      defined(snapshot.readers[worker], 'a reader'),
      defined(readers[worker], 'a reader'),
      table,
      comparison,
    );
  const status = (): string => `Comparing: ${compared.size} of ${counted(total, 'table')}`;
  await progress.during(status, () => readTables(migration, snapshot, compare));
  for (const name of tables.map(plainName)) if (!compared.has(name)) changed.add(name);
  servers.close(readers);
  return compared.size === total || differences.length > 0;
}

/** Throws if the servers differ. The channel must be running, and is running afterwards. */
export async function compareServers(migration: Migration): Promise<void> {
  const comparison: Comparison = { compared: new Map(), changed: new Set(), differences: [] };
  const { compared, changed, differences } = comparison;
  for (let pass = 1; !(await comparePass(migration, comparison)); pass++) {
    if (pass === MAX_PASSES) throw tooMuchDdl([...changed].filter((name) => !compared.has(name)));
  }
  if (differences.length > 0) {
    const lines = differences.slice(0, MAX_LISTED).map((text) => `  - ${text}`);
    const remedy = 'Make sure that nothing else writes to the target, then repair it with shoal migrate --resync';
    throw new MigrationError([`found ${counted(differences.length, 'difference')}`, ...lines, remedy].join('\n'));
  }
  const rows = [...compared.values()].reduce((sum, count) => sum + count, 0);
  migration.progress.line(`Checksums are equal: ${counted(rows, 'row')} in ${counted(compared.size, 'table')}`);
}
