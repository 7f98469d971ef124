/**
 * Compares both servers by checksums while the source is being written. The channel is paused, the source opens a
 * snapshot, the channel advances to exactly that position, and the target opens a snapshot too. Replication continues
 * while the two snapshots are read.
 */

import { defined, formatCount } from '../base/index.ts';
import { replicateUpToPosition, startChannel, stopChannel, waitForPosition } from './channel.ts';
import { storedColumns } from './column-values.ts';
import { compareAccounts } from './compare-accounts.ts';
import { compareDefinitions } from './compare-definitions.ts';
import type { Connection } from './connection.ts';
import { MAX_PASSES, repeatedSchemaChangeError } from './copy.ts';
import { ERRNO, ignoreErrnos, MigrationError } from './errors.ts';
import { type Migration, updateState } from './migration.ts';
import type { Table } from './schema.ts';
import {
  describePosition,
  openSnapshot,
  readPosition,
  readTables,
  type Snapshot,
  startSnapshotTransaction,
} from './snapshot.ts';
import { plainName, sqlName } from './sql-text.ts';
import { type Checksum, checksum } from './table-copy.ts';
import { beginVerification, definitionHash } from './verified-tables.ts';

const MAX_LISTED_DIFFERENCES = 50;
/** The errors of a target that has applied DDL since its snapshot. */
const SCHEMA_CHANGE_ERRNOS = [ERRNO.definitionChanged, ERRNO.noSuchTable, ERRNO.unknownColumn];

interface Comparison {
  /** The source's definitions were compared after a translation that the user may notice. */
  isTranslated: boolean;
  /** Tables for which this is true are not compared. */
  readonly isVerified: (table: Table) => boolean;
  readonly skipped: Set<string>;
  /** The tables that have been compared, with the source's row count. */
  readonly compared: Map<string, { readonly table: Table; readonly rows: number }>;
  readonly changed: Set<string>;
  readonly differences: string[];
}

/** The target's checksum is undefined if DDL has changed its table since the snapshot. */
function checksumsOf(source: Connection, target: Connection, table: Table): Promise<[Checksum, Checksum | undefined]> {
  return Promise.all([checksum(source, table), ignoreErrnos(checksum(target, table), ...SCHEMA_CHANGE_ERRNOS)]);
}

/** A new copy would not remove such a difference. */
async function differsOnlyInVirtualColumns(source: Connection, target: Connection, table: Table): Promise<boolean> {
  const stored = { ...table, columns: storedColumns(table) };
  if (stored.columns.length === 0 || stored.columns.length === table.columns.length) return false;
  const [theirs, ours] = await checksumsOf(source, target, stored);
  return theirs.rows === ours?.rows && theirs.sum === ours.sum;
}

/** Records nothing if DDL on the target has prevented the comparison. */
async function compareTable(
  source: Connection,
  target: Connection,
  table: Table,
  comparison: Comparison,
): Promise<void> {
  const [theirs, ours] = await checksumsOf(source, target, table);
  if (ours === undefined) return;
  comparison.compared.set(plainName(table), { table, rows: theirs.rows });
  if (theirs.rows === ours.rows && theirs.sum === ours.sum) return;
  if (await differsOnlyInVirtualColumns(source, target, table)) {
    const remedy = `make them STORED on the source, or add --exclude '${plainName(table)}'`;
    comparison.differences.push(
      `table ${plainName(table)}: the target computes other values for its virtual columns; ${remedy}`,
    );
  } else {
    const counts = `${formatCount(theirs.rows, 'row')} on the source and ${ours.rows.toLocaleString('en-US')} on the target`;
    comparison.differences.push(`table ${plainName(table)} has different checksums, with ${counts}`);
  }
}

/** Opens snapshots of both servers at the same position, and compares their definitions and accounts. */
async function openSnapshots(
  migration: Migration,
  comparison: Comparison,
): Promise<{ snapshot: Snapshot; readers: readonly Connection[] }> {
  const { servers, source, target, threads } = migration;
  const readers = await Promise.all(Array.from({ length: threads }, () => servers.openReader()));
  await waitForPosition(migration, await readPosition(source));
  await stopChannel(target);
  try {
    const wants = (table: Table): boolean =>
      !comparison.compared.has(plainName(table)) && !comparison.isVerified(table);
    const snapshot = await openSnapshot(migration, {
      wants,
      pins: () => comparison.changed.size > 0,
    });
    await replicateUpToPosition(migration, snapshot.position);
    await Promise.all(readers.map(startSnapshotTransaction));
    for (const change of snapshot.schema.changes) migration.progress.warn(change);
    comparison.isTranslated ||= snapshot.schema.changes.length > 0;
    comparison.differences.push(
      ...(await compareDefinitions(migration, snapshot.schema)),
      ...(await compareAccounts(migration, snapshot.accounts, snapshot.schema)),
    );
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
  for (const table of snapshot.schema.tables)
    if (comparison.isVerified(table)) comparison.skipped.add(plainName(table));
  progress.line(`Comparing ${formatCount(tables.length, 'table')} at ${describePosition(snapshot.position)}`);
  const total = compared.size + tables.length;
  const compare = (worker: number, table: Table): Promise<void> =>
    compareTable(
      defined(snapshot.readers[worker], 'a reader'),
      defined(readers[worker], 'a reader'),
      table,
      comparison,
    );
  const status = (): string => `Comparing: ${compared.size} of ${formatCount(total, 'table')}`;
  await progress.during(status, () => readTables(migration, snapshot, compare));
  for (const name of tables.map(plainName)) if (!compared.has(name)) changed.add(name);
  servers.close(readers);
  return compared.size === total || differences.length > 0;
}

/**
 * Throws if the servers differ. The channel must be running, and is running afterwards. The rows of the tables that
 * `isVerified` selects are not compared.
 */
export async function compareServers(
  migration: Migration,
  isVerified: Comparison['isVerified'] = () => false,
): Promise<void> {
  const { progress } = migration;
  const comparison: Comparison = {
    isVerified,
    skipped: new Set(),
    compared: new Map(),
    changed: new Set(),
    differences: [],
    isTranslated: false,
  };
  const { skipped, compared, changed, differences } = comparison;
  const before = await beginVerification(migration);
  for (let pass = 1; !(await comparePass(migration, comparison)); pass++) {
    if (pass === MAX_PASSES) throw repeatedSchemaChangeError([...changed].filter((name) => !compared.has(name)));
  }
  if (differences.length > 0) {
    await updateState(migration, { verified: undefined });
    const lines = differences.slice(0, MAX_LISTED_DIFFERENCES).map((text) => `  - ${text}`);
    const remedy = 'Make sure that nothing else writes to the target, then repair it with shoal migrate --resync';
    throw new MigrationError([`found ${formatCount(differences.length, 'difference')}`, ...lines, remedy].join('\n'));
  }
  const counts = [...compared.values()];
  const rows = counts.reduce((sum, count) => sum + count.rows, 0);
  const exceptions = comparison.isTranslated ? ', apart from the changes that the warnings name' : '';
  progress.line(`Definitions ${migration.state.selection.hasAccounts ? 'and accounts ' : ''}are equal${exceptions}`);
  progress.line(`Checksums are equal: ${formatCount(rows, 'row')} in ${formatCount(compared.size, 'table')}`);
  if (skipped.size > 0) {
    const reason = 'only replication has changed them since the last comparison';
    progress.line(`Skipped the rows of ${formatCount(skipped.size, 'large table')}, because ${reason}`);
    return;
  }
  const tables = counts.map(
    ({ table, rows }) => [sqlName(table), { rows, definition: definitionHash(table) }] as const,
  );
  await updateState(migration, { verified: before && { ...before, tables: Object.fromEntries(tables) } });
}
